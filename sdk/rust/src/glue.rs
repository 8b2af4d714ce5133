//! The C entry points behind [`export!`](crate::export). Nothing here is for the author of a plugin.
//! The unsafe functions rely on the host to keep the contract of plugin.h.

use crate::abi::{self, Chars, This};
use crate::declare::{Item, equal, nanoseconds};
use crate::panics::guard;
use crate::{
    About, Call, Error, Event, HealthCheck, Host, Observer, Result, Status, host::time_of,
};
use std::ffi::{CStr, CString, c_void};
use std::marker::PhantomData;
use std::ptr::{addr_of, addr_of_mut, null, null_mut};
use std::sync::{Mutex, PoisonError};
use std::time::UNIX_EPOCH;

pub use crate::abi::Entry;

/// Declares the plugins of this library, and exports them. Use it once in a library.
///
/// Each block names a kind and a type, then has an [`About`](crate::About), and then the plugin's
/// [`Opt`](crate::Opt)s, [`Gauge`](crate::Gauge)s, [`Counter`](crate::Counter)s and
/// [`Reason`](crate::Reason)s. They become constants of the type, such as `Self::CHAT`.
///
/// ```
/// use conductor_sdk::prelude::*;
///
/// struct Chat(Endpoint);
///
/// export! {
///     Observer for Chat {
///         About::new("org.example.chat", "Chat", "1.0", "Posts each event");
///         const CHAT: Opt<Endpoint> = Opt::new("chat", "the receiver");
///         const POSTS: Labelled<Counter> = Counter::new("posts", "Posted events").label("kind");
///     }
///     // The blocks of further plugins follow here.
/// }
///
/// impl Observer for Chat {
///     fn new(host: &Host) -> Result<Self> {
///         Ok(Self(host.option(Self::CHAT)?))
///     }
///
///     fn observe(&mut self, host: &Host, call: &Call, event: &Event) -> Result<()> {
///         let body = format!(r#"{{"text": {}}}"#, quote(&event.line));
///         call.post(&self.0, "", &body)?.error_for_status()?;
///         host.add(Self::POSTS.with(&event.kind), 1);
///         Ok(())
///     }
/// }
/// ```
#[macro_export]
macro_rules! export {
    ($($kind:ident for $plugin:ty {
        $about:expr;
        $($(#[$attribute:meta])* const $name:ident: $type:ty = $value:expr;)*
    })+) => {
        $(
            impl $plugin {
                $($(#[$attribute])* pub(crate) const $name: $type = $value;)*
            }
        )+

        const _: () = {
            struct ConductorLibrary;

            impl $crate::glue::Library for ConductorLibrary {
                const PLUGINS: &'static [$crate::glue::Export] = &[$(
                    $crate::glue::Export::new::<$crate::glue::kind::$kind<$plugin>>(
                        $about,
                        &[$(<$plugin>::$name.item()),*],
                    )
                ),+];
            }

            #[used]
            #[unsafe(link_section = ".note.conductord")]
            static CONDUCTOR_NOTES: [$crate::glue::Note; [$(stringify!($kind)),+].len()] =
                $crate::glue::notes(<ConductorLibrary as $crate::glue::Library>::PLUGINS);

            #[unsafe(export_name = "conductor_plugin_v1")]
            static CONDUCTOR_ENTRY: $crate::glue::Entry = $crate::glue::entry::<ConductorLibrary>();
        };
    };
}

pub trait Library {
    const PLUGINS: &'static [Export];
}

pub struct Export {
    about: About,
    kind: &'static str,
    items: &'static [Item],
    create: unsafe fn(*const abi::Host, *const abi::Call, *mut *const abi::Plugin) -> i32,
}

impl Export {
    pub const fn new<K: Kind>(about: About, items: &'static [Item]) -> Self {
        let mut rest = items;
        while let [item, later @ ..] = rest {
            let mut at = 0;
            while at < later.len() {
                assert!(
                    !item.collides_with(&later[at]),
                    "an option, metric or reason is declared twice"
                );
                at += 1;
            }
            rest = later;
        }
        Self {
            about,
            kind: K::ID,
            items,
            create: create::<K>,
        }
    }

    /// The result is never freed, because a library is never unloaded.
    fn descriptor(&self) -> abi::Descriptor {
        let chars = |text: &str| CString::new(text).unwrap_or_default().into_raw() as Chars;
        let (mut options, mut metrics, mut reasons) = (Vec::new(), Vec::new(), Vec::new());
        for item in self.items {
            match item {
                Item::Option(option) => options.push(abi::Opt {
                    key: chars(option.key),
                    summary: chars(option.summary),
                    fallback: option.fallback.map_or(null(), chars),
                    choices: option.choices.map_or(null(), chars),
                    min: option.range.0,
                    max: option.range.1,
                    type_: option.type_,
                    flags: option.flags,
                }),
                Item::Metric(metric) => metrics.push(abi::Metric {
                    name: chars(metric.name),
                    summary: chars(metric.summary),
                    label: metric.label.map_or(null(), chars),
                    type_: metric.type_,
                    flags: 0,
                }),
                Item::Reason(slug) => reasons.push(chars(slug)),
            }
        }
        reasons.push(null());
        abi::Descriptor {
            size: abi::size::<abi::Descriptor>(),
            flags: self.about.flags,
            option_count: options.len() as u32,
            option_stride: abi::size::<abi::Opt>(),
            metric_count: metrics.len() as u32,
            metric_stride: abi::size::<abi::Metric>(),
            id: chars(self.about.id),
            kind: chars(self.kind),
            name: chars(self.about.name),
            version: chars(self.about.version),
            summary: chars(self.about.summary),
            options: options.leak().as_ptr(),
            metrics: metrics.leak().as_ptr(),
            reasons: reasons.leak().as_ptr(),
            interval_ns: self.about.interval_ns,
            timeout_ns: self.about.timeout_ns,
        }
    }
}

/// The ELF note of note.h.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Note {
    name_size: u32,
    text_size: u32,
    type_: u32,
    name: [u8; 12],
    text: [u8; 244],
}

pub const fn notes<const N: usize>(plugins: &[Export]) -> [Note; N] {
    let empty = Note {
        name_size: 11,
        text_size: 244,
        type_: 1,
        name: *b"conductord\0\0",
        text: [0; 244],
    };
    let (mut notes, mut index) = ([empty; N], 0);
    while index < N {
        let Export { about, kind, .. } = &plugins[index];
        let mut earlier = 0;
        while earlier < index {
            assert!(
                !equal(plugins[earlier].about.id, about.id),
                "two plugins have the same id"
            );
            earlier += 1;
        }
        let version = [
            b'0' + abi::ABI_MAJOR as u8,
            b'.',
            b'0' + abi::ABI_MINOR as u8,
        ];
        let parts: [&[u8]; 9] = [
            b"abi=",
            &version,
            b"\nkind=",
            kind.as_bytes(),
            b"\nid=",
            about.id.as_bytes(),
            b"\nversion=",
            about.version.as_bytes(),
            b"\n",
        ];
        let (mut part, mut length) = (0, 0);
        while part < parts.len() {
            let mut at = 0;
            while at < parts[part].len() {
                assert!(
                    length + 1 < empty.text.len(),
                    "id and version are too long for the ELF note"
                );
                notes[index].text[length] = parts[part][at];
                (at, length) = (at + 1, length + 1);
            }
            part += 1;
        }
        index += 1;
    }
    notes
}

pub const fn entry<L: Library>() -> Entry {
    Entry {
        size: abi::size::<Entry>(),
        magic: abi::ABI_MAGIC,
        abi_major: abi::ABI_MAJOR,
        abi_minor: abi::ABI_MINOR,
        min_host_minor: 0,
        reserved: 0,
        describe: describe::<L>,
        create: create_by_id::<L>,
    }
}

extern "C" fn describe<L: Library>(index: u32) -> *const abi::Descriptor {
    struct Descriptors(Vec<abi::Descriptor>);
    // SAFETY: the descriptors point to memory that neither changes nor is freed.
    unsafe impl Send for Descriptors {}
    // One static serves every `L`, because the exported symbol allows only one in a library.
    static ALL: Mutex<Descriptors> = Mutex::new(Descriptors(Vec::new()));

    let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
    if all.0.is_empty() {
        all.0 = L::PLUGINS.iter().map(Export::descriptor).collect();
    }
    all.0
        .get(index as usize)
        .map_or(null(), |descriptor| descriptor)
}

unsafe fn is(id: Chars, wanted: &str) -> bool {
    unsafe { !id.is_null() && CStr::from_ptr(id).to_bytes() == wanted.as_bytes() }
}

unsafe extern "C" fn create_by_id<L: Library>(
    id: Chars,
    host: *const abi::Host,
    call: *const abi::Call,
    out: *mut *const abi::Plugin,
) -> i32 {
    unsafe {
        match L::PLUGINS.iter().find(|plugin| is(id, plugin.about.id)) {
            Some(plugin) if abi::is_complete(host) && !out.is_null() => {
                (plugin.create)(host, call, out)
            }
            _ => abi::UNSUPPORTED,
        }
    }
}

/// What differs between checks and observers.
pub trait Kind {
    const ID: &'static str;
    const TABLE: *const c_void;
    type Plugin;
    fn new(host: &Host) -> Result<Self::Plugin>;
    fn start(plugin: &mut Self::Plugin, host: &Host, call: &Call) -> Result<()>;
}

/// The names that `export!` accepts as a kind.
pub mod kind {
    pub struct HealthCheck<T>(super::PhantomData<T>);
    pub struct Observer<T>(super::PhantomData<T>);
}

macro_rules! kinds {
    ($($kind:ident: $id:ident, $work:ident;)*) => {$(
        impl<T: $kind> Kind for kind::$kind<T> {
            const ID: &'static str = abi::$id;
            const TABLE: *const c_void = {
                let table: &'static abi::$kind =
                    &abi::$kind { size: abi::size::<abi::$kind>(), reserved: 0, $work: $work::<T> };
                (table as *const abi::$kind).cast()
            };
            type Plugin = T;
            fn new(host: &Host) -> Result<T> {
                T::new(host)
            }
            fn start(plugin: &mut T, host: &Host, call: &Call) -> Result<()> {
                plugin.start(host, call)
            }
        }
    )*};
}

kinds! {
    HealthCheck: HEALTH_CHECK, judge;
    Observer: OBSERVER, observe;
}

struct Instance<T> {
    table: abi::Plugin,
    host: Host,
    /// `None` once it is stopped.
    plugin: Option<T>,
}

/// The host keeps a pointer to `table`, so no mutable reference may cover the whole instance.
unsafe fn parts<'a, T>(this: This) -> (&'a Host, &'a mut Option<T>) {
    unsafe {
        let instance = this.cast::<Instance<T>>();
        (
            &*addr_of!((*instance).host),
            &mut *addr_of_mut!((*instance).plugin),
        )
    }
}

/// Runs code of the plugin, and reports its error or panic to the host.
unsafe fn run(
    host: &Host,
    call: *const abi::Call,
    action: impl FnOnce(&Call) -> Result<()>,
) -> i32 {
    unsafe {
        if !abi::is_complete(call) {
            return abi::INTERNAL;
        }
        match guard(host, || action(&Call::new(host, &*call))) {
            Ok(()) => abi::OK,
            Err(error) => {
                (*call).error.write(&error.to_string());
                error.status() as i32
            }
        }
    }
}

unsafe fn run_on<T>(
    this: This,
    call: *const abi::Call,
    action: impl FnOnce(&mut T, &Host, &Call) -> Result<()>,
) -> i32 {
    unsafe {
        let (host, plugin) = parts::<T>(this);
        run(host, call, |call| {
            action(
                plugin.as_mut().ok_or("the instance is stopped")?,
                host,
                call,
            )
        })
    }
}

/// BAD_CONFIG from `new` or `start` ends the start of the daemon. The answer of a server, such as
/// HTTP 401, must not have that effect merely because `?` has passed it on.
fn at_start(error: Error) -> Error {
    match error.status() {
        Status::BadConfig if error.from_endpoint => Error::new(Status::RemoteError, error),
        _ => error,
    }
}

unsafe fn create<K: Kind>(
    host: *const abi::Host,
    call: *const abi::Call,
    out: *mut *const abi::Plugin,
) -> i32 {
    unsafe {
        let host = Host::new(host, None);
        let status = run(&host, call, |_| {
            let plugin = Some(K::new(&host).map_err(at_start)?);
            let table = abi::Plugin {
                size: abi::size::<abi::Plugin>(),
                reserved: 0,
                self_: null_mut(),
                start: start::<K>,
                stop: stop::<K::Plugin>,
                destroy: destroy::<K::Plugin>,
                extension: extension::<K>,
            };
            let instance = Box::into_raw(Box::new(Instance {
                table,
                host: host.clone(),
                plugin,
            }));
            (*instance).table.self_ = instance.cast();
            *out = addr_of!((*instance).table);
            Ok(())
        });
        if status < 0 {
            host.revoke();
        }
        status
    }
}

unsafe extern "C" fn start<K: Kind>(this: This, call: *const abi::Call) -> i32 {
    unsafe {
        run_on(this, call, |plugin, host, call| {
            K::start(plugin, host, call).map_err(at_start)
        })
    }
}

unsafe extern "C" fn stop<T>(this: This, _: *const abi::Call) {
    unsafe {
        let (host, plugin) = parts::<T>(this);
        host.begin_stop();
        // `stop` has no status, and the hook has logged a panic.
        let _ = guard(host, || {
            drop(plugin.take());
            Ok(())
        });
    }
}

unsafe extern "C" fn destroy<T>(this: This) {
    unsafe {
        stop::<T>(this, null());
        Box::from_raw(this.cast::<Instance<T>>()).host.revoke();
    }
}

unsafe extern "C" fn extension<K: Kind>(_: This, id: Chars) -> *const c_void {
    unsafe {
        match is(id, K::ID) {
            true => K::TABLE,
            false => null(),
        }
    }
}

unsafe extern "C" fn judge<T: HealthCheck>(
    this: This,
    call: *const abi::Call,
    out: *mut abi::Finding,
) -> i32 {
    unsafe {
        if !abi::is_complete(out) {
            return abi::INTERNAL;
        }
        run_on(this, call, |plugin: &mut T, host, call| {
            let (finding, out) = (plugin.judge(host, call)?, &mut *out);
            let since = finding
                .since
                .and_then(|time| time.duration_since(UNIX_EPOCH).ok());
            out.verdict = finding.verdict;
            out.fault_class = finding.fault as u32;
            out.since_unix_ns = since.map_or(0, nanoseconds);
            out.reason.write(finding.reason);
            out.detail.write(&finding.detail);
            Ok(())
        })
    }
}

unsafe extern "C" fn observe<T: Observer>(
    this: This,
    call: *const abi::Call,
    event: *const abi::Event,
) -> i32 {
    unsafe {
        if !abi::is_complete(event) {
            return abi::INTERNAL;
        }
        let mut success = abi::OK;
        let status = run_on(this, call, |plugin: &mut T, host, call| {
            let raw = &*event;
            let event = Event {
                kind: raw.kind.copy(),
                member: raw.member.copy(),
                reason: raw.reason.copy(),
                by: raw.by.copy(),
                planned: raw.planned != 0,
                time: time_of(raw.unix_ns),
                term: raw.term,
                line: raw.line.copy(),
                json: host.json(raw.json.copy()),
            };
            match plugin.observe(host, call, &event) {
                Err(error) if error.is_skipped() => success = abi::ALREADY,
                other => other?,
            }
            Ok(())
        });
        match status {
            abi::OK => success,
            failure => failure,
        }
    }
}
