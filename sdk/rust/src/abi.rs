//! The structures and constants of plugin.h and services.h that checks and observers need.
//! The macros also list each of them for the test, which compares them with the headers.

use std::ffi::{c_char, c_void};

macro_rules! constants {
    ($($type:ty { $($name:ident = $value:expr),* $(,)? })*) => {
        $($(pub const $name: $type = $value;)*)*

        #[cfg(test)]
        fn constants() -> Vec<(&'static str, String)> {
            vec![$($((stringify!($name), format!("{:?}", $name)),)*)*]
        }
    };
}

macro_rules! structures {
    ($($name:ident = $c_name:ident { $($field:ident: $type:ty),* $(,)? })*) => {
        $(
            #[repr(C)]
            #[derive(Clone, Copy)]
            pub struct $name { $(pub $field: $type),* }
        )*

        /// Pairs of a C expression and the value that it must have.
        #[cfg(test)]
        fn layout() -> Vec<(String, usize)> {
            use std::mem::{align_of, size_of, MaybeUninit};
            let mut all = Vec::new();
            $(
                let c_name = stringify!($c_name);
                all.push((format!("sizeof({c_name})"), size_of::<$name>()));
                all.push((format!("_Alignof({c_name})"), align_of::<$name>()));
                let value = MaybeUninit::<$name>::uninit();
                $(
                    let field = stringify!($field).trim_end_matches('_');
                    // SAFETY: this computes an address within `value`, and reads nothing.
                    let address = unsafe { std::ptr::addr_of!((*value.as_ptr()).$field) };
                    let offset = address as usize - value.as_ptr() as usize;
                    all.push((format!("offsetof({c_name}, {field})"), offset));
                    all.push((format!("sizeof((({c_name}*)0)->{field})"), size_of::<$type>()));
                )*
            )*
            all
        }
    };
}

constants! {
    u16 { ABI_MAJOR = 0, ABI_MINOR = 3 }
    u32 { ABI_MAGIC = 0x314e_4443, SINGLE = 1 }
    i32 {
        OK = 0, ALREADY = 1,
        BAD_CONFIG = -1, UNSUPPORTED = -2, TIMED_OUT = -3, CANCELLED = -4, UNREACHABLE = -5,
        REMOTE_ERROR = -6, INTERNAL = -7, TRUNCATED = -8, REFUSED = -9, NOT_FOUND = -10,
    }
    u32 { BOOL = 1, INT = 2, REAL = 3, STRING = 4, DURATION = 5, BYTES = 6, CHOICE = 7, ENDPOINT = 8 }
    u32 { REQUIRED = 1, SECRET = 2, LIVE = 4, LIST = 8 }
    u32 { GAUGE = 1, COUNTER = 2 }
    u32 { UNKNOWN = 0, HEALTHY = 1, UNHEALTHY = 2, DEGRADED = 3 }
    u32 {
        HARD = 0, STALE = 1, NODE_DOWN = 2, SUPERVISOR_DOWN = 3, BUILDER_UNREACHABLE = 4,
        BUILDER_PARTIAL = 5, BUILDER_DOWN = 6,
    }
    i32 { LOG_DEBUG = 1, LOG_INFO = 2, LOG_WARN = 3, LOG_ERROR = 4 }
    u32 { FOLLOWER = 1, LEADER = 2 }
    u32 { JSON_MISSING = 0, JSON_NULL = 1, JSON_BOOL = 2, JSON_NUMBER = 3 }
    u32 { JSON_STRING = 4, JSON_ARRAY = 5, JSON_OBJECT = 6 }
    u32 { FITS_INT64 = 1, FITS_UINT64 = 2, FITS_REAL = 4 }
    &str {
        HEALTH_CHECK = "conductor.health-check/1", OBSERVER = "conductor.observer/1",
        LOG = "conductor.host.log/1", CLOCK = "conductor.host.clock/1",
        METRICS = "conductor.host.metrics/1", CONFIG = "conductor.host.config/1",
        ROLE = "conductor.host.role/1", RPC = "conductor.host.rpc/1",
    }
}

pub type Chars = *const c_char;
pub type This = *mut c_void;
pub type Create = unsafe extern "C" fn(Chars, *const Host, *const Call, *mut *const Plugin) -> i32;

structures! {
    Text = conductor_text { data: *const u8, size: usize }
    Sink = conductor_sink { self_: This, append: Option<unsafe extern "C" fn(This, Text) -> i32> }
    Call = conductor_call {
        size: u32, cancel_fd: i32, deadline_ns: u64,
        cancelled: Option<unsafe extern "C" fn(*const Call) -> i32>,
        error: Sink,
    }
    Host = conductor_host {
        size: u32, abi_major: u16, abi_minor: u16, instance: Text,
        service: unsafe extern "C" fn(*const Host, Chars) -> *const c_void,
    }
    Opt = conductor_option {
        key: Chars, summary: Chars, fallback: Chars, choices: Chars,
        min: i64, max: i64, type_: u32, flags: u32,
    }
    Metric = conductor_metric { name: Chars, summary: Chars, label: Chars, type_: u32, flags: u32 }
    Descriptor = conductor_descriptor {
        size: u32, flags: u32,
        option_count: u32, option_stride: u32, metric_count: u32, metric_stride: u32,
        id: Chars, kind: Chars, name: Chars, version: Chars, summary: Chars,
        options: *const Opt, metrics: *const Metric, reasons: *const Chars,
        interval_ns: u64, timeout_ns: u64,
    }
    Plugin = conductor_plugin {
        size: u32, reserved: u32, self_: This,
        start: unsafe extern "C" fn(This, *const Call) -> i32,
        stop: unsafe extern "C" fn(This, *const Call),
        destroy: unsafe extern "C" fn(This),
        extension: unsafe extern "C" fn(This, Chars) -> *const c_void,
    }
    Entry = conductor_entry {
        size: u32, magic: u32, abi_major: u16, abi_minor: u16, min_host_minor: u16, reserved: u16,
        describe: extern "C" fn(u32) -> *const Descriptor,
        create: Create,
    }
    Finding = conductor_finding {
        size: u32, verdict: u32, fault_class: u32, reserved: u32, since_unix_ns: i64,
        reason: Sink, detail: Sink,
    }
    HealthCheck = conductor_health_check {
        size: u32, reserved: u32,
        judge: unsafe extern "C" fn(This, *const Call, *mut Finding) -> i32,
    }
    Event = conductor_event {
        size: u32, planned: u32, unix_ns: i64, term: u64,
        kind: Text, member: Text, reason: Text, by: Text, line: Text, json: Text,
    }
    Observer = conductor_observer {
        size: u32, reserved: u32,
        observe: unsafe extern "C" fn(This, *const Call, *const Event) -> i32,
    }
    Pair = conductor_pair { key: Text, value: Text }
    Log = conductor_log {
        size: u32, reserved: u32,
        write: unsafe extern "C" fn(*const Host, i32, Text, *const Pair, u32),
    }
    Clock = conductor_clock {
        size: u32, reserved: u32,
        monotonic_ns: unsafe extern "C" fn(*const Host) -> u64,
        unix_ns: unsafe extern "C" fn(*const Host) -> i64,
    }
    Metrics = conductor_metrics {
        size: u32, reserved: u32,
        gauge: unsafe extern "C" fn(*const Host, Chars, Text, f64),
        count: unsafe extern "C" fn(*const Host, Chars, Text, u64),
    }
    Config = conductor_config {
        size: u32, reserved: u32,
        count: unsafe extern "C" fn(*const Host, Chars) -> u32,
        integer: unsafe extern "C" fn(*const Host, Chars, u32, *mut i64) -> i32,
        real: unsafe extern "C" fn(*const Host, Chars, u32, *mut f64) -> i32,
        string: unsafe extern "C" fn(*const Host, Chars, u32, Sink) -> i32,
    }
    Role = conductor_role {
        size: u32, reserved: u32,
        current: unsafe extern "C" fn(*const Host) -> u32,
    }
    Json = conductor_json {
        size: u32, kind: u32, fits: u32, boolean: u32,
        as_int64: i64, as_uint64: u64, as_real: f64, length: u64, raw: Text, text: Sink,
    }
    Rpc = conductor_rpc {
        size: u32, reserved: u32,
        json: unsafe extern "C" fn(*const Host, *const Call, Text, Text, Text, Sink) -> i32,
        get: unsafe extern "C" fn(*const Host, *const Call, Text, Text, *mut i32, Sink) -> i32,
        select: unsafe extern "C" fn(*const Host, Text, Text, *mut Json) -> i32,
        post: unsafe extern "C" fn(*const Host, *const Call, Text, Text, Text, *mut i32, Sink) -> i32,
    }
}

pub const fn size<T>() -> u32 {
    std::mem::size_of::<T>() as u32
}

/// False if the pointer is null, or if the table ends before the last member of `T`.
///
/// # Safety
/// A pointer that is not null must point to a table that begins with its size.
pub unsafe fn is_complete<T>(table: *const T) -> bool {
    unsafe { !table.is_null() && *table.cast::<u32>() >= size::<T>() }
}

impl Text {
    pub fn of(text: &(impl AsRef<[u8]> + ?Sized)) -> Self {
        let bytes = text.as_ref();
        Self {
            data: bytes.as_ptr(),
            size: bytes.len(),
        }
    }

    /// # Safety
    /// The text must be valid while the result is in use.
    pub unsafe fn bytes(&self) -> &[u8] {
        unsafe {
            match self.size {
                0 => &[], // `data` may be null, which a slice does not allow
                size => std::slice::from_raw_parts(self.data, size),
            }
        }
    }

    /// # Safety
    /// The text must be valid.
    pub unsafe fn copy(&self) -> String {
        unsafe { String::from_utf8_lossy(self.bytes()).into_owned() }
    }
}

impl Sink {
    /// The host may use the result until `buffer` is used again.
    pub fn filling(buffer: &mut Vec<u8>) -> Self {
        unsafe extern "C" fn append(buffer: This, text: Text) -> i32 {
            unsafe {
                let buffer = &mut *buffer.cast::<Vec<u8>>();
                if buffer.try_reserve(text.size).is_err() {
                    return 0;
                }
                buffer.extend_from_slice(text.bytes());
                1
            }
        }
        Self {
            self_: (buffer as *mut Vec<u8>).cast(),
            append: Some(append),
        }
    }

    /// # Safety
    /// The sink must belong to a call that runs on this thread.
    pub unsafe fn write(&self, text: &str) {
        unsafe {
            if let Some(append) = self.append {
                append(self.self_, Text::of(text));
            }
        }
    }
}

#[test]
fn the_c_compiler_sees_the_same_layout_and_constants() {
    use std::io::Write;
    use std::process::{Command, Stdio};

    let mut facts: Vec<_> = layout()
        .iter()
        .map(|(c, value)| format!("{c} == {value}"))
        .collect();
    facts.extend(
        constants()
            .iter()
            .map(|(name, value)| match value.starts_with('"') {
                true => format!("__builtin_strcmp(CONDUCTOR_{name}, {value}) == 0"),
                false => format!("CONDUCTOR_{name} == {value}"),
            }),
    );
    // An installed SDK has its headers on the compiler's default path.
    let headers = concat!("-I", env!("CARGO_MANIFEST_DIR"), "/../include");
    let mut compiler = Command::new("cc")
        .args(["-std=c11", "-fsyntax-only", headers, "-xc", "-"])
        .stdin(Stdio::piped())
        .spawn()
        .unwrap();
    let mut source = compiler.stdin.take().unwrap();
    writeln!(source, "#include <conductor/services.h>").unwrap();
    for fact in facts {
        writeln!(source, "_Static_assert({fact}, {fact:?});").unwrap();
    }
    drop(source);
    assert!(compiler.wait().unwrap().success());
}
