use crate::declare::{Item, OptionSpec, line, nanoseconds};
use crate::{Error, Host, Result, Status, abi};
use std::ffi::CString;
use std::marker::PhantomData;
use std::time::Duration;

/// An option of a plugin. [`Host::option`] reads it as a `T`.
///
/// | `T` | In the configuration |
/// |---|---|
/// | `bool`, `i64`, `f64`, `String` | `true`, `3`, `0.5`, `"text"` |
/// | [`Duration`], [`Bytes`] | `"90s"`, `"64KiB"` |
/// | [`Endpoint`] | the name of a table `[endpoints.NAME]`, `"node"` or `"execution"` |
/// | `Option` of these | may be left out |
/// | `Vec` of these | a list, which is empty if it is left out |
///
/// Any other option is required unless it has a default.
pub struct Opt<T>(pub(crate) OptionSpec, PhantomData<fn() -> T>);

impl<T: OptionValue> Opt<T> {
    /// `key` is the name in the table `options`, and `summary` is its help text.
    pub const fn new(key: &'static str, summary: &'static str) -> Self {
        assert!(!key.is_empty(), "an option needs a key");
        let spec = OptionSpec {
            key: line(key),
            summary: line(summary),
            fallback: None,
            choices: None,
            range: T::RANGE,
            type_: T::TYPE,
            flags: T::FLAGS,
        };
        Self(spec, PhantomData)
    }

    /// The default, written as in the configuration but without quotes.
    pub const fn default(mut self, value: &'static str) -> Self {
        self.0.fallback = Some(line(value));
        self.0.flags &= !abi::REQUIRED;
        self
    }

    /// Makes the configuration set a list.
    pub const fn required(mut self) -> Self {
        assert!(
            self.0.fallback.is_none(),
            "a required option has no default"
        );
        self.0.flags |= abi::REQUIRED;
        self
    }

    /// Marks the option as safe to change by a reload. A plugin in a process of its own takes every
    /// change anyway, as a new instance.
    pub const fn live(mut self) -> Self {
        self.0.flags |= abi::LIVE;
        self
    }

    /// The inclusive bounds of a number, of a size, or of a string's length in bytes.
    pub const fn range(mut self, min: i64, max: i64) -> Self {
        assert!(
            matches!(
                self.0.type_,
                abi::INT | abi::REAL | abi::BYTES | abi::STRING
            ),
            "range() is for numbers, sizes and strings"
        );
        assert!(min <= max, "the range is empty");
        self.0.range = (min, max);
        self
    }

    /// The inclusive bounds of a duration.
    pub const fn between(mut self, min: Duration, max: Duration) -> Self {
        assert!(T::TYPE == abi::DURATION, "between() is for durations");
        self.0.range = (nanoseconds(min), nanoseconds(max));
        assert!(self.0.range.0 <= self.0.range.1, "the range is empty");
        self
    }

    /// Limits a string to these values, written as `"a|b|c"`.
    pub const fn choices(mut self, choices: &'static str) -> Self {
        assert!(T::TYPE == abi::STRING, "choices() is for strings");
        self.0.choices = Some(line(choices));
        self.0.type_ = abi::CHOICE;
        self
    }

    /// The string comes from `{ file = "…" }` or `{ env = "…" }`, and is masked in the log.
    pub const fn secret(mut self) -> Self {
        assert!(T::TYPE == abi::STRING, "secret() is for strings");
        self.0.flags |= abi::SECRET;
        self
    }

    #[doc(hidden)]
    pub const fn item(self) -> Item {
        assert!(
            self.0.flags & abi::SECRET == 0 || self.0.fallback.is_none(),
            "a secret has no default"
        );
        Item::Option(self.0)
    }
}

/// The value of an option that is a size.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Bytes(pub u64);

/// A server that a plugin may call. Only an option can name one. The daemon keeps its address and
/// credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint(String);

impl Endpoint {
    /// Its name in the configuration.
    pub fn name(&self) -> &str {
        &self.0
    }
}

/// The types that an [`Opt`] can have.
pub trait OptionValue: Read {}
impl<T: Read> OptionValue for T {}

pub trait Read: Sized {
    const TYPE: u32;
    const RANGE: (i64, i64);
    const FLAGS: u32;
    fn read(values: &Values) -> Option<Self>;
}

pub trait Scalar: Read {
    fn read_at(values: &Values, index: u32) -> Option<Self>;
}

const UNCHECKED: (i64, i64) = (1, 0);
const NOT_NEGATIVE: (i64, i64) = (0, i64::MAX);

macro_rules! scalars {
    ($($rust:ty: $type:ident, $range:expr, $getter:ident, $convert:expr;)*) => {$(
        impl Read for $rust {
            const TYPE: u32 = abi::$type;
            const RANGE: (i64, i64) = $range;
            const FLAGS: u32 = abi::REQUIRED;
            fn read(values: &Values) -> Option<Self> {
                Self::read_at(values, 0)
            }
        }
        impl Scalar for $rust {
            fn read_at(values: &Values, index: u32) -> Option<Self> {
                values.$getter(index).and_then($convert)
            }
        }
    )*};
}

scalars! {
    bool: BOOL, UNCHECKED, integer, |value| Some(value != 0);
    i64: INT, UNCHECKED, integer, Some;
    f64: REAL, UNCHECKED, real, Some;
    String: STRING, UNCHECKED, string, Some;
    Duration: DURATION, NOT_NEGATIVE, integer, |value| value.try_into().ok().map(Duration::from_nanos);
    Bytes: BYTES, NOT_NEGATIVE, integer, |value| value.try_into().ok().map(Bytes);
    Endpoint: ENDPOINT, UNCHECKED, string, |name| Some(Endpoint(name));
}

impl<T: Scalar> Read for Option<T> {
    const TYPE: u32 = T::TYPE;
    const RANGE: (i64, i64) = T::RANGE;
    const FLAGS: u32 = 0;
    fn read(values: &Values) -> Option<Self> {
        match values.count() {
            0 => Some(None),
            _ => T::read(values).map(Some),
        }
    }
}

impl<T: Scalar> Read for Vec<T> {
    const TYPE: u32 = T::TYPE;
    const RANGE: (i64, i64) = T::RANGE;
    const FLAGS: u32 = abi::LIST;
    fn read(values: &Values) -> Option<Self> {
        (0..values.count())
            .map(|index| T::read_at(values, index))
            .collect()
    }
}

/// The values of one option. It exists only within `Host::with`, so the host is alive.
pub struct Values<'a> {
    host: *const abi::Host,
    config: &'a abi::Config,
    key: CString,
}

// SAFETY, for each call: the host is alive, and the key and the output outlive the call.
impl Values<'_> {
    fn count(&self) -> u32 {
        unsafe { (self.config.count)(self.host, self.key.as_ptr()) }
    }

    fn integer(&self, index: u32) -> Option<i64> {
        let mut value = 0;
        let status =
            unsafe { (self.config.integer)(self.host, self.key.as_ptr(), index, &mut value) };
        (status >= 0).then_some(value)
    }

    fn real(&self, index: u32) -> Option<f64> {
        let mut value = 0.0;
        let status = unsafe { (self.config.real)(self.host, self.key.as_ptr(), index, &mut value) };
        (status >= 0).then_some(value)
    }

    fn string(&self, index: u32) -> Option<String> {
        let mut value = Vec::new();
        let sink = abi::Sink::filling(&mut value);
        let status = unsafe { (self.config.string)(self.host, self.key.as_ptr(), index, sink) };
        String::from_utf8(value).ok().filter(|_| status >= 0)
    }
}

impl Host {
    /// The value of an option, which is fixed for the life of the instance. A value that is missing
    /// or invalid gives [`Status::BadConfig`].
    pub fn option<T: OptionValue>(&self, option: Opt<T>) -> Result<T> {
        let name = option.0.key;
        let key = CString::new(name)?;
        if let Some(prepare) = self.before_option() {
            // SAFETY: the function has come with this host's table, which `with` keeps alive.
            self.with(|host, _: &abi::Config| unsafe { prepare(host, &option.0) })??;
        }
        self.with(|host, config| T::read(&Values { host, config, key }))?
            .ok_or_else(|| {
                Error::new(
                    Status::BadConfig,
                    format!("no valid value for option {name}"),
                )
            })
    }
}
