use crate::abi::{self, Text};
use crate::declare::OptionSpec;
use crate::{Counter, Error, Gauge, Result, Series, Status};
use std::ffi::CString;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The daemon's services for one instance.
///
/// A clone is cheap, and any thread may use it. Once the instance is destroyed, its functions do
/// nothing or return [`Status::Cancelled`].
#[derive(Clone)]
pub struct Host(Arc<Shared>);

struct Shared {
    /// Each use of a service holds the read lock, so `revoke` waits for those that have begun.
    table: RwLock<Table>,
    stopping: AtomicBool,
    instance: String,
    before_option: Option<BeforeOption>,
}

/// A test host has no descriptor, so it learns of each option when the plugin reads it.
pub(crate) type BeforeOption = unsafe fn(*const abi::Host, &OptionSpec) -> Result<()>;

struct Table(*const abi::Host);

// SAFETY: services.h allows any thread to call the services.
unsafe impl Send for Table {}
unsafe impl Sync for Table {}

/// The level of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
#[repr(i32)]
pub enum Level {
    Debug = abi::LOG_DEBUG,
    Info = abi::LOG_INFO,
    Warn = abi::LOG_WARN,
    Error = abi::LOG_ERROR,
}

/// A member's role in Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Raft does not run yet.
    Unknown,
    /// The member does not lead.
    Follower,
    /// The member leads.
    Leader,
}

pub(crate) trait Service {
    const ID: &'static str;
}

macro_rules! services {
    ($($table:ident = $id:ident),*) => {$(
        impl Service for abi::$table {
            const ID: &'static str = abi::$id;
        }
    )*};
}
services!(
    Log = LOG,
    Clock = CLOCK,
    Metrics = METRICS,
    Config = CONFIG,
    Role = ROLE,
    Rpc = RPC
);

// SAFETY, for each call of a service: `with` keeps the host alive, and the arguments outlive the call.
impl Host {
    /// The name of the instance in the configuration.
    pub fn instance(&self) -> &str {
        &self.0.instance
    }

    /// Writes a line with pairs of key and value. The daemon takes 50 lines at once and then 10 a
    /// second, and cuts each text at 4 KiB.
    pub fn log(&self, level: Level, message: &str, pairs: &[(&str, &str)]) {
        let pairs: Vec<_> = pairs
            .iter()
            .map(|(key, value)| abi::Pair {
                key: Text::of(key),
                value: Text::of(value),
            })
            .collect();
        let count = pairs.len() as u32;
        let _ = self.with(|host, log: &abi::Log| unsafe {
            (log.write)(host, level as i32, Text::of(message), pairs.as_ptr(), count)
        });
    }

    /// Sets a gauge.
    pub fn set<'a>(&self, gauge: impl Into<Series<'a, Gauge>>, value: f64) {
        let gauge = gauge.into();
        let name = CString::new(gauge.name).unwrap_or_default();
        let _ = self.with(|host, metrics: &abi::Metrics| unsafe {
            (metrics.gauge)(host, name.as_ptr(), Text::of(gauge.label_value), value)
        });
    }

    /// Increases a counter.
    pub fn add<'a>(&self, counter: impl Into<Series<'a, Counter>>, delta: u64) {
        let counter = counter.into();
        let name = CString::new(counter.name).unwrap_or_default();
        let _ = self.with(|host, metrics: &abi::Metrics| unsafe {
            (metrics.count)(host, name.as_ptr(), Text::of(counter.label_value), delta)
        });
    }

    /// This member's role. It may change at any time, so it cannot serve as a lock.
    pub fn role(&self) -> Role {
        match self.with(|host, role: &abi::Role| unsafe { (role.current)(host) }) {
            Ok(abi::LEADER) => Role::Leader,
            Ok(abi::FOLLOWER) => Role::Follower,
            _ => Role::Unknown,
        }
    }

    /// The time on the host's clock, which a test can set.
    pub fn now(&self) -> SystemTime {
        self.with(|host, clock: &abi::Clock| unsafe { (clock.unix_ns)(host) })
            .map_or_else(|_| SystemTime::now(), time_of)
    }

    pub(crate) fn monotonic_ns(&self) -> Result<u64> {
        self.with(|host, clock: &abi::Clock| unsafe { (clock.monotonic_ns)(host) })
    }

    /// # Safety
    /// `table` must be complete, and stay valid until `revoke` has returned.
    pub(crate) unsafe fn new(table: *const abi::Host, before_option: Option<BeforeOption>) -> Self {
        unsafe {
            Self(Arc::new(Shared {
                table: RwLock::new(Table(table)),
                stopping: AtomicBool::new(false),
                instance: (*table).instance.copy(),
                before_option,
            }))
        }
    }

    pub(crate) fn before_option(&self) -> Option<BeforeOption> {
        self.0.before_option
    }

    /// `action` must not run code of the plugin, which could take the lock a second time.
    pub(crate) fn with<S: Service, R>(
        &self,
        action: impl FnOnce(*const abi::Host, &S) -> R,
    ) -> Result<R> {
        let id = CString::new(S::ID)?;
        let table = self.0.table.read().unwrap_or_else(PoisonError::into_inner);
        if table.0.is_null() {
            return Err(Error::new(Status::Cancelled, "the instance has ended"));
        }
        unsafe {
            let service = ((*table.0).service)(table.0, id.as_ptr()).cast::<S>();
            if !abi::is_complete(service) {
                return Err(Error::new(
                    Status::Unsupported,
                    format!("the host lacks {}", S::ID),
                ));
            }
            Ok(action(table.0, &*service))
        }
    }

    pub(crate) fn begin_stop(&self) {
        self.0.stopping.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.0.stopping.load(Ordering::Relaxed)
    }

    pub(crate) fn revoke(&self) {
        self.begin_stop();
        self.0
            .table
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .0 = std::ptr::null();
    }
}

pub(crate) fn time_of(unix_ns: i64) -> SystemTime {
    UNIX_EPOCH + Duration::from_nanos(unix_ns.max(0) as u64)
}
