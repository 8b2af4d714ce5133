use crate::abi::{self, Sink, Text};
use crate::{Error, Host, Result, Status};
use std::fmt;

/// Returns `text` as a JSON string, with its quotes.
///
/// ```
/// let params = format!("[{}, false]", conductor_sdk::quote("a\"\\\n"));
/// assert_eq!(params, r#"["a\"\\\u000a", false]"#);
/// ```
pub fn quote(text: &str) -> String {
    let mut quoted = String::from('"');
    for character in text.chars() {
        match character {
            '"' | '\\' => quoted.extend(['\\', character]),
            '\0'..='\x1f' => quoted.push_str(&format!("\\u{:04x}", character as u32)),
            _ => quoted.push(character),
        }
    }
    quoted + "\""
}

/// One JSON value. The host parses it, so a plugin needs no JSON library.
#[derive(Clone)]
pub struct Json {
    host: Host,
    raw: String,
}

impl Host {
    /// Wraps a JSON text for reading.
    pub fn json(&self, text: impl Into<String>) -> Json {
        Json {
            host: self.clone(),
            raw: text.into(),
        }
    }
}

impl Json {
    /// The value at an RFC 6901 pointer such as `/transactions/0`; `""` is the whole value. If it is
    /// missing or has another type, the error is [`Status::RemoteError`].
    pub fn get<T: FromJson>(&self, pointer: &str) -> Result<T> {
        let mut string = Vec::new();
        let mut value = abi::Json {
            size: abi::size::<abi::Json>(),
            kind: abi::JSON_MISSING,
            fits: 0,
            boolean: 0,
            as_int64: 0,
            as_uint64: 0,
            as_real: 0.0,
            length: 0,
            raw: Text::of(""),
            text: Sink::filling(&mut string),
        };
        // SAFETY: all arguments outlive the call.
        let status = self.host.with(|host, rpc: &abi::Rpc| unsafe {
            (rpc.select)(host, Text::of(&self.raw), Text::of(pointer), &mut value)
        })?;
        let (status, problem) = match status {
            // An invalid pointer is a bug of the plugin, which no operator can correct.
            abi::BAD_CONFIG => (Status::Internal, "is not a JSON pointer"),
            i32::MIN..=-1 => (Status::of(status), "cannot be read from the answer"),
            _ => match T::convert(Found {
                within: self,
                value,
                string,
            }) {
                Some(converted) => return Ok(converted),
                None => (
                    Status::RemoteError,
                    "of the answer is missing or has another type",
                ),
            },
        };
        Err(Error::new(status, format!("{pointer:?} {problem}")))
    }

    /// The JSON text, for example for a parser of your choice.
    pub fn raw(&self) -> &str {
        &self.raw
    }
}

impl fmt::Debug for Json {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.write_str(&self.raw)
    }
}

/// The types that [`Json::get`] returns.
///
/// | Type | Value |
/// |---|---|
/// | `bool`, `String`, [`Json`] | a boolean, a string, anything |
/// | `i64`, `u64`, `u128` | a whole number or a quantity such as `"0x1b4"`, exactly |
/// | `f64` | a number or a quantity of up to 256 bits, rounded |
/// | `Option<T>` | also `null`, or a missing value |
/// | `Vec<T>` | an array |
pub trait FromJson: Convert {}
impl<T: Convert> FromJson for T {}

pub trait Convert: Sized {
    fn convert(found: Found) -> Option<Self>;
}

pub struct Found<'a> {
    within: &'a Json,
    value: abi::Json,
    string: Vec<u8>,
}

macro_rules! numbers {
    ($($type:ty: $fits:ident, $field:ident;)*) => {$(
        impl Convert for $type {
            fn convert(found: Found) -> Option<Self> {
                (found.value.fits & abi::$fits != 0).then_some(found.value.$field)
            }
        }
    )*};
}

numbers! {
    i64: FITS_INT64, as_int64;
    u64: FITS_UINT64, as_uint64;
    f64: FITS_REAL, as_real;
}

impl Convert for u128 {
    fn convert(found: Found) -> Option<Self> {
        if found.value.kind != abi::JSON_STRING {
            return Json::convert(found)?.raw.parse().ok();
        }
        let string = String::convert(found)?;
        let digits = string
            .strip_prefix("0x")
            .filter(|digits| !digits.starts_with('+'))?;
        Self::from_str_radix(digits, 16).ok()
    }
}

impl Convert for bool {
    fn convert(found: Found) -> Option<Self> {
        (found.value.kind == abi::JSON_BOOL).then_some(found.value.boolean != 0)
    }
}

impl Convert for String {
    fn convert(found: Found) -> Option<Self> {
        String::from_utf8(found.string)
            .ok()
            .filter(|_| found.value.kind == abi::JSON_STRING)
    }
}

impl Convert for Json {
    fn convert(found: Found) -> Option<Self> {
        // SAFETY: `raw` is a slice of the text that `found` borrows.
        (found.value.kind != abi::JSON_MISSING)
            .then(|| found.within.host.json(unsafe { found.value.raw.copy() }))
    }
}

impl<T: Convert> Convert for Option<T> {
    fn convert(found: Found) -> Option<Self> {
        match found.value.kind {
            abi::JSON_MISSING | abi::JSON_NULL => Some(None),
            _ => T::convert(found).map(Some),
        }
    }
}

impl<T: Convert> Convert for Vec<T> {
    fn convert(found: Found) -> Option<Self> {
        let length = (found.value.kind == abi::JSON_ARRAY).then_some(found.value.length)?;
        let array = Json::convert(found)?;
        // The host parses the whole text for each lookup, so a lookup for each element would take
        // quadratic time. It has validated the text, so commas and brackets suffice to split it.
        let (mut depth, mut in_string, mut escaped) = (0, false, false);
        let elements = array
            .raw
            .trim()
            .strip_prefix('[')?
            .strip_suffix(']')?
            .split(|character| {
                match character {
                    _ if escaped => escaped = false,
                    '\\' => escaped = true,
                    '"' => in_string = !in_string,
                    '[' | '{' if !in_string => depth += 1,
                    ']' | '}' if !in_string => depth -= 1,
                    _ => {}
                }
                character == ',' && depth == 0 && !in_string
            });
        elements
            .take(length as usize)
            .map(|element| array.host.json(element).get("").ok())
            .collect()
    }
}
