use crate::abi;
use std::fmt;

/// The result of most functions of a plugin.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The kind of an [`Error`]. An observer gets its event again after `Unreachable`, `RemoteError`
/// and `TimedOut`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[repr(i32)]
pub enum Status {
    /// An operator must change something. From `new` or `start`, the daemon refuses the
    /// configuration.
    BadConfig = abi::BAD_CONFIG,
    /// This plugin, host or node cannot do it.
    Unsupported = abi::UNSUPPORTED,
    /// The deadline has passed.
    TimedOut = abi::TIMED_OUT,
    /// The daemon no longer wants the result.
    Cancelled = abi::CANCELLED,
    /// There was no response.
    Unreachable = abi::UNREACHABLE,
    /// The response was an error or invalid. A retry may succeed.
    RemoteError = abi::REMOTE_ERROR,
    /// The plugin has failed.
    Internal = abi::INTERNAL,
    /// A text was too long.
    Truncated = abi::TRUNCATED,
    /// The request was rejected, and a retry would fail too.
    Refused = abi::REFUSED,
    /// There is no such thing.
    NotFound = abi::NOT_FOUND,
}

impl Status {
    pub(crate) fn of(code: i32) -> Self {
        use Status::*;
        [
            BadConfig,
            Unsupported,
            TimedOut,
            Cancelled,
            Unreachable,
            RemoteError,
            Truncated,
            Refused,
            NotFound,
        ]
        .into_iter()
        .find(|status| *status as i32 == code)
        .unwrap_or(Internal)
    }
}

/// A failed call, with a status and a text for the log.
///
/// `?` converts strings and all errors of the standard library, with [`Status::Internal`]. That
/// conversion is the reason why this type does not implement [`std::error::Error`] itself.
#[derive(Clone, Debug)]
pub struct Error {
    status: Status,
    message: String,
    pub(crate) from_endpoint: bool,
    skipped: bool,
    pub(crate) code: Option<i64>,
    pub(crate) http: Option<u16>,
}

impl Error {
    /// An error with this status, as in `.map_err(|e| Error::new(Status::Unreachable, e))`.
    pub fn new(status: Status, message: impl fmt::Display) -> Self {
        Self {
            status,
            message: message.to_string(),
            from_endpoint: false,
            skipped: false,
            code: None,
            http: None,
        }
    }

    /// An observer returns this for an event that it does not select. If the event is about a
    /// problem, another member then posts it. From any other function it counts as `Internal`.
    pub fn skipped() -> Self {
        Self {
            skipped: true,
            ..Self::new(Status::Internal, "the event is not selected")
        }
    }

    /// Whether it comes from [`Error::skipped`].
    pub fn is_skipped(&self) -> bool {
        self.skipped
    }

    /// What the daemon is told.
    pub fn status(&self) -> Status {
        self.status
    }

    /// The code of a node's JSON-RPC error.
    pub fn code(&self) -> Option<i64> {
        self.code
    }

    /// The HTTP status with which a request has failed.
    pub fn http_status(&self) -> Option<u16> {
        self.http
    }
}

impl fmt::Display for Error {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.write_str(&self.message)
    }
}

impl<E: Into<Box<dyn std::error::Error>>> From<E> for Error {
    fn from(error: E) -> Self {
        let error = error.into();
        let chain = std::iter::successors(Some(&*error), |cause| (*cause).source());
        let texts: Vec<_> = chain.take(16).map(ToString::to_string).collect();
        Self::new(Status::Internal, texts.join(": "))
    }
}
