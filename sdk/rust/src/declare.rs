//! What a plugin declares. The checks are `const`, so a wrong declaration does not compile.

use crate::abi;
use std::marker::PhantomData;
use std::time::Duration;

/// The identity of a plugin, and the schedule that it asks for.
#[derive(Clone, Copy, Debug)]
pub struct About {
    pub(crate) id: &'static str,
    pub(crate) name: &'static str,
    pub(crate) version: &'static str,
    pub(crate) summary: &'static str,
    pub(crate) interval_ns: u64,
    pub(crate) timeout_ns: u64,
    pub(crate) flags: u32,
}

impl About {
    /// The configuration refers to the plugin by `id`, such as `org.example.l1-age`.
    pub const fn new(
        id: &'static str,
        name: &'static str,
        version: &'static str,
        summary: &'static str,
    ) -> Self {
        assert!(
            !id.is_empty() && !version.is_empty(),
            "a plugin needs an id and a version"
        );
        Self {
            id: line(id),
            name: line(name),
            version: line(version),
            summary: line(summary),
            interval_ns: 0,
            timeout_ns: 0,
            flags: 0,
        }
    }

    /// The time between checks, unless the configuration sets one.
    pub const fn interval(mut self, interval: Duration) -> Self {
        self.interval_ns = nanoseconds(interval) as u64;
        self
    }

    /// The time limit of a check, unless the configuration sets one.
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout_ns = nanoseconds(timeout) as u64;
        self
    }

    /// A reload stops the old instance before it creates the new one.
    pub const fn single(mut self) -> Self {
        self.flags |= abi::SINGLE;
        self
    }
}

/// Why a check is not healthy. Reasons are declared because they are label values of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reason(pub(crate) &'static str);

impl Reason {
    /// A slug such as `l1.old`.
    pub const fn new(slug: &'static str) -> Self {
        assert!(
            is_word(slug, b"._-") && slug.len() <= 64,
            "a reason has 1 to 64 characters of a-z, 0-9, '.', '_' and '-'"
        );
        Self(slug)
    }

    #[doc(hidden)]
    pub const fn item(self) -> Item {
        Item::Reason(self.0)
    }
}

/// A metric with a label. The daemon keeps 32 values of the label, and counts the rest as `other`.
#[derive(Clone, Copy, Debug)]
pub struct Labelled<M>(MetricSpec, PhantomData<M>);

impl<M> Labelled<M> {
    /// The series for this value of the label.
    pub fn with<'a>(&self, label_value: &'a str) -> Series<'a, M> {
        Series {
            name: self.0.name,
            label_value,
            metric: PhantomData,
        }
    }

    #[doc(hidden)]
    pub const fn item(self) -> Item {
        Item::Metric(self.0)
    }
}

/// A metric without a label, or one with a value for its label.
#[derive(Clone, Copy, Debug)]
pub struct Series<'a, M> {
    pub(crate) name: &'static str,
    pub(crate) label_value: &'a str,
    metric: PhantomData<M>,
}

macro_rules! metric {
    ($(#[$doc:meta])* $name:ident, $type:expr) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug)]
        pub struct $name(MetricSpec);

        impl $name {
            /// The daemon adds a prefix to `name`, and the instance as a label.
            pub const fn new(name: &'static str, summary: &'static str) -> Self {
                assert!(is_word(name, b"_"), "the name of a metric consists of a-z, 0-9 and '_'");
                Self(MetricSpec { name, summary: line(summary), label: None, type_: $type })
            }

            /// Gives the metric a label of this name.
            pub const fn label(self, name: &'static str) -> Labelled<Self> {
                assert!(is_word(name, b"_"), "the name of a label consists of a-z, 0-9 and '_'");
                Labelled(MetricSpec { label: Some(name), ..self.0 }, PhantomData)
            }

            #[doc(hidden)]
            pub const fn item(self) -> Item {
                Item::Metric(self.0)
            }
        }

        impl From<$name> for Series<'_, $name> {
            fn from(metric: $name) -> Self {
                Self { name: metric.0.name, label_value: "", metric: PhantomData }
            }
        }
    };
}

metric! {
    /// A metric for [`Host::set`](crate::Host::set).
    Gauge, abi::GAUGE
}
metric! {
    /// A metric for [`Host::add`](crate::Host::add).
    Counter, abi::COUNTER
}

#[derive(Clone, Copy, Debug)]
pub struct MetricSpec {
    pub(crate) name: &'static str,
    pub(crate) summary: &'static str,
    pub(crate) label: Option<&'static str>,
    pub(crate) type_: u32,
}

#[derive(Clone, Copy, Debug)]
pub struct OptionSpec {
    pub(crate) key: &'static str,
    pub(crate) summary: &'static str,
    pub(crate) fallback: Option<&'static str>,
    pub(crate) choices: Option<&'static str>,
    pub(crate) range: (i64, i64),
    pub(crate) type_: u32,
    pub(crate) flags: u32,
}

#[derive(Clone, Copy)]
pub enum Item {
    Option(OptionSpec),
    Metric(MetricSpec),
    Reason(&'static str),
}

impl Item {
    pub(crate) const fn collides_with(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Option(one), Self::Option(other)) => equal(one.key, other.key),
            (Self::Metric(one), Self::Metric(other)) => equal(one.name, other.name),
            (Self::Reason(one), Self::Reason(other)) => equal(one, other),
            _ => false,
        }
    }
}

pub(crate) const fn nanoseconds(time: Duration) -> i64 {
    match time.as_nanos() {
        count if count > i64::MAX as u128 => i64::MAX,
        count => count as i64,
    }
}

/// A NUL would end the C string early, and a line break would corrupt the ELF note.
pub(crate) const fn line(text: &'static str) -> &'static str {
    assert!(
        !contains(text.as_bytes(), 0) && !contains(text.as_bytes(), b'\n'),
        "a declared text must be one line without a NUL"
    );
    text
}

pub(crate) const fn equal(one: &str, other: &str) -> bool {
    let (one, other, mut at) = (one.as_bytes(), other.as_bytes(), 0);
    while at < one.len() && at < other.len() && one[at] == other[at] {
        at += 1;
    }
    at == one.len() && at == other.len()
}

const fn contains(bytes: &[u8], wanted: u8) -> bool {
    let mut at = 0;
    while at < bytes.len() && bytes[at] != wanted {
        at += 1;
    }
    at < bytes.len()
}

const fn is_word(text: &str, punctuation: &[u8]) -> bool {
    let (text, mut at) = (text.as_bytes(), 0);
    while at < text.len()
        && (matches!(text[at], b'a'..=b'z' | b'0'..=b'9') || contains(punctuation, text[at]))
    {
        at += 1;
    }
    at > 0 && at == text.len()
}
