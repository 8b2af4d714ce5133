use crate::{Call, Host, Json, Reason, Result, abi};
use std::time::SystemTime;

/// A plugin that judges whether this member's sequencer is fit to lead.
pub trait HealthCheck: Sized + Send + 'static {
    /// Reads the options. It must change nothing and need no network, because `--check-config` and
    /// `plugin try` run it beside the daemon.
    fn new(host: &Host) -> Result<Self>;

    /// Starts the plugin's own threads, if it has any.
    fn start(&mut self, _host: &Host, _call: &Call) -> Result<()> {
        Ok(())
    }

    /// Runs the check once. After an error or a panic the check has no result, and the last verdict
    /// stays for `hold_for`. Return *unhealthy* only for a known fault.
    fn judge(&mut self, host: &Host, call: &Call) -> Result<Finding>;
}

/// A plugin that is told the events of this member's history.
pub trait Observer: Sized + Send + 'static {
    /// As [`HealthCheck::new`].
    fn new(host: &Host) -> Result<Self>;

    /// Starts the plugin's own threads, if it has any.
    fn start(&mut self, _host: &Host, _call: &Call) -> Result<()> {
        Ok(())
    }

    /// Gets the events in order. After an error with the [`Status`](crate::Status) `Unreachable`,
    /// `RemoteError` or `TimedOut` it gets the same event again. For an event that it does not
    /// select, it returns [`Error::skipped`](crate::Error::skipped). After another error or a panic
    /// the event is lost.
    fn observe(&mut self, host: &Host, call: &Call, event: &Event) -> Result<()>;
}

/// The result of a check. Its detail is free text for the log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Finding {
    pub(crate) verdict: u32,
    pub(crate) fault: Fault,
    pub(crate) reason: &'static str,
    pub(crate) detail: String,
    pub(crate) since: Option<SystemTime>,
}

impl Finding {
    /// The sequencer is fit to lead.
    pub fn healthy() -> Self {
        Self::new(abi::HEALTHY, Reason(""), String::new())
    }

    /// Shown as a warning. From a gate, it makes a leader hand over to a fully healthy member.
    pub fn degraded(reason: Reason, detail: impl Into<String>) -> Self {
        Self::new(abi::DEGRADED, reason, detail.into())
    }

    /// The sequencer is not fit to lead.
    pub fn unhealthy(reason: Reason, detail: impl Into<String>) -> Self {
        Self::new(abi::UNHEALTHY, reason, detail.into())
    }

    /// The check has no result, as after an error, but gives a reason.
    pub fn unknown(reason: Reason, detail: impl Into<String>) -> Self {
        Self::new(abi::UNKNOWN, reason, detail.into())
    }

    /// Sets the class of an unhealthy finding.
    pub fn fault(self, fault: Fault) -> Self {
        Self { fault, ..self }
    }

    /// Sets the time at which this state began, for display. Otherwise the daemon tracks it.
    pub fn since(self, time: SystemTime) -> Self {
        Self {
            since: Some(time),
            ..self
        }
    }

    /// What the check has found.
    pub fn verdict(&self) -> Verdict {
        match self.verdict {
            abi::HEALTHY => Verdict::Healthy,
            abi::DEGRADED => Verdict::Degraded,
            abi::UNHEALTHY => Verdict::Unhealthy,
            _ => Verdict::Unknown,
        }
    }

    /// The slug of the reason, which is empty for a healthy finding.
    pub fn reason(&self) -> &str {
        self.reason
    }

    /// The text for people.
    pub fn detail(&self) -> &str {
        &self.detail
    }

    fn new(verdict: u32, reason: Reason, detail: String) -> Self {
        Self {
            verdict,
            fault: Fault::Hard,
            reason: reason.0,
            detail,
            since: None,
        }
    }
}

/// Which constructor has made a [`Finding`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Verdict {
    Unknown,
    Healthy,
    Degraded,
    Unhealthy,
}

/// The class of an unhealthy finding. The plugin contract describes the effect of each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[repr(u32)]
pub enum Fault {
    /// The default.
    Hard = abi::HARD,
    /// Only the head is too old.
    Stale = abi::STALE,
    /// The consensus node does not answer.
    NodeDown = abi::NODE_DOWN,
    /// The supervisor does not answer.
    SupervisorDown = abi::SUPERVISOR_DOWN,
    /// rollup-boost does not answer.
    BuilderUnreachable = abi::BUILDER_UNREACHABLE,
    /// Only the builder is missing.
    BuilderPartial = abi::BUILDER_PARTIAL,
    /// rollup-boost reports that it cannot build.
    BuilderDown = abi::BUILDER_DOWN,
}

/// One entry of this member's history. Operators and nodes choose parts of its texts.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Event {
    /// Such as `elected`. The manual lists the kinds, and more may come.
    pub kind: String,
    /// The id of the member that the event is about.
    pub member: String,
    /// The cause, which may be empty.
    pub reason: String,
    /// The operator, which may be empty.
    pub by: String,
    /// True for a transfer without a fault, and for the election that follows it.
    pub planned: bool,
    /// When it happened.
    pub time: SystemTime,
    /// The term of Raft.
    pub term: u64,
    /// All of it for a person.
    pub line: String,
    /// All of it as an object.
    pub json: Json,
}
