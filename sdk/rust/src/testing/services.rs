//! The C tables of a test host. The plugin's side of the crate thus runs as it does in the daemon.
//!
//! SAFETY, for each function: `host` points to a living `Table`, and the crate keeps the contract of
//! services.h.

use super::endpoints::{self, Reply};
use super::options::{self, Value};
use super::select::select;
use crate::abi::{self, Chars, Sink, Text};
use crate::declare::{OptionSpec, nanoseconds};
use crate::{Error, Result, Role, Status, quote};
use std::collections::HashMap;
use std::ffi::{CStr, c_void};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{SystemTime, UNIX_EPOCH};

#[derive(Default)]
pub struct State {
    pub given: HashMap<&'static str, Vec<String>>,
    values: HashMap<String, Vec<Value>>,
    /// By whether it is JSON-RPC, by endpoint, and by method or path.
    pub scripts: HashMap<(bool, String, String), Reply>,
    pub urls: HashMap<String, String>,
    pub role: Option<Role>,
    pub time: Option<SystemTime>,
    pub metrics: HashMap<(String, String), f64>,
    pub log: Vec<String>,
    pub requests: Vec<String>,
}

#[repr(C)]
pub struct Table {
    host: abi::Host,
    state: Mutex<State>,
}

impl Table {
    pub fn new() -> Self {
        let host = abi::Host {
            size: abi::size::<abi::Host>(),
            abi_major: abi::ABI_MAJOR,
            abi_minor: abi::ABI_MINOR,
            instance: Text::of("test"),
            service,
        };
        Self {
            host,
            state: Mutex::default(),
        }
    }
}

type Raw = *const abi::Host;

pub unsafe fn state<'a>(host: Raw) -> MutexGuard<'a, State> {
    unsafe {
        (*host.cast::<Table>())
            .state
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

unsafe fn owned(text: Chars) -> String {
    unsafe { CStr::from_ptr(text).to_string_lossy().into_owned() }
}

unsafe extern "C" fn service(_: Raw, id: Chars) -> *const c_void {
    unsafe {
        macro_rules! table {
        ($type:ident { $($function:ident),* }) => {{
            static TABLE: abi::$type = abi::$type { size: abi::size::<abi::$type>(), reserved: 0, $($function),* };
            std::ptr::addr_of!(TABLE).cast()
        }};
    }
        match owned(id).as_str() {
            abi::LOG => table!(Log { write }),
            abi::CLOCK => table!(Clock {
                monotonic_ns,
                unix_ns
            }),
            abi::METRICS => table!(Metrics { gauge, count }),
            abi::ROLE => table!(Role { current }),
            abi::RPC => table!(Rpc {
                json,
                get,
                select,
                post
            }),
            abi::CONFIG => {
                use count_values as count;
                table!(Config {
                    count,
                    integer,
                    real,
                    string
                })
            }
            _ => std::ptr::null(),
        }
    }
}

unsafe extern "C" fn write(host: Raw, _: i32, message: Text, pairs: *const abi::Pair, count: u32) {
    unsafe {
        let mut line = message.copy();
        for pair in (0..count as usize).map(|at| *pairs.add(at)) {
            line += &format!(" {}={}", pair.key.copy(), pair.value.copy());
        }
        state(host).log.push(line);
    }
}

// The crate asks for it only to compare it with a deadline, and these calls have none.
unsafe extern "C" fn monotonic_ns(_: Raw) -> u64 {
    0
}

unsafe extern "C" fn unix_ns(host: Raw) -> i64 {
    unsafe {
        let time = state(host).time.unwrap_or_else(SystemTime::now);
        time.duration_since(UNIX_EPOCH).map_or(0, nanoseconds)
    }
}

unsafe extern "C" fn gauge(host: Raw, name: Chars, label: Text, value: f64) {
    unsafe {
        state(host)
            .metrics
            .insert((owned(name), label.copy()), value);
    }
}

unsafe extern "C" fn count(host: Raw, name: Chars, label: Text, delta: u64) {
    unsafe {
        *state(host)
            .metrics
            .entry((owned(name), label.copy()))
            .or_default() += delta as f64;
    }
}

unsafe extern "C" fn current(host: Raw) -> u32 {
    unsafe {
        match state(host).role {
            Some(Role::Leader) => abi::LEADER,
            Some(Role::Unknown) => abi::UNKNOWN,
            _ => abi::FOLLOWER,
        }
    }
}

pub unsafe fn prepare_option(host: Raw, option: &OptionSpec) -> Result<()> {
    unsafe {
        let mut state = state(host);
        let values = options::values(option, state.given.get(option.key)).map_err(|why| {
            Error::new(Status::BadConfig, format!("option {}: {why}", option.key))
        })?;
        state.values.insert(option.key.into(), values);
        Ok(())
    }
}

unsafe extern "C" fn count_values(host: Raw, key: Chars) -> u32 {
    unsafe { state(host).values.get(&owned(key)).map_or(0, Vec::len) as u32 }
}

unsafe fn read(host: Raw, key: Chars, index: u32, take: impl FnOnce(&Value)) -> i32 {
    unsafe {
        let state = state(host);
        let value = state
            .values
            .get(&owned(key))
            .and_then(|all| all.get(index as usize));
        value.map(take).map_or(abi::NOT_FOUND, |()| abi::OK)
    }
}

unsafe extern "C" fn integer(host: Raw, key: Chars, index: u32, out: *mut i64) -> i32 {
    unsafe { read(host, key, index, |value| *out = value.integer) }
}

unsafe extern "C" fn real(host: Raw, key: Chars, index: u32, out: *mut f64) -> i32 {
    unsafe { read(host, key, index, |value| *out = value.real) }
}

unsafe extern "C" fn string(host: Raw, key: Chars, index: u32, out: Sink) -> i32 {
    unsafe { read(host, key, index, |value| out.write(&value.text)) }
}

/// `body` is `None` for a GET. An error is the object for the plugin.
unsafe fn request(
    host: Raw,
    rpc: bool,
    endpoint: Text,
    target: Text,
    body: Option<String>,
) -> Result<Reply, String> {
    unsafe {
        let (endpoint, target) = (endpoint.copy(), target.copy());
        let mut state = state(host);
        let shown = format!(
            "{endpoint} {target} {}",
            body.as_deref().unwrap_or_default()
        );
        state.requests.push(shown.trim_end().into());
        if let Some(reply) = state.scripts.get(&(rpc, endpoint.clone(), target.clone())) {
            return Ok(reply.clone());
        }
        let url = state.urls.get(&endpoint).cloned();
        drop(state);
        let reply = match (url, body) {
            (None, _) => Err(format!("the test has no answer for {target:?}").into()),
            (Some(url), Some(params)) if rpc => {
                let method = quote(&target);
                let call =
                    format!(r#"{{"jsonrpc":"2.0","id":1,"method":{method},"params":{params}}}"#);
                endpoints::send(&url, Some(&call))
            }
            (Some(url), body) => endpoints::send(&(url + &target), body.as_deref()),
        };
        reply.map_err(|error| endpoints::error_object(&error.to_string(), 0))
    }
}

unsafe extern "C" fn json(
    host: Raw,
    _: *const abi::Call,
    endpoint: Text,
    method: Text,
    params: Text,
    out: Sink,
) -> i32 {
    unsafe {
        let (status, text) = match request(host, true, endpoint, method, Some(params.copy())) {
            Ok(reply) => endpoints::result_of(&reply),
            Err(object) => (abi::UNREACHABLE, object),
        };
        out.write(&text);
        status
    }
}

unsafe fn page(reply: Result<Reply, String>, http_status: *mut i32, out: Sink) -> i32 {
    unsafe {
        out.write(
            reply
                .as_ref()
                .map_or_else(|object| object, |reply| &reply.body),
        );
        reply.map_or(abi::UNREACHABLE, |reply| {
            *http_status = reply.status.into();
            abi::OK
        })
    }
}

unsafe extern "C" fn get(
    host: Raw,
    _: *const abi::Call,
    endpoint: Text,
    path: Text,
    status: *mut i32,
    out: Sink,
) -> i32 {
    unsafe { page(request(host, false, endpoint, path, None), status, out) }
}

unsafe extern "C" fn post(
    host: Raw,
    _: *const abi::Call,
    endpoint: Text,
    path: Text,
    body: Text,
    status: *mut i32,
    out: Sink,
) -> i32 {
    unsafe {
        page(
            request(host, false, endpoint, path, Some(body.copy())),
            status,
            out,
        )
    }
}
