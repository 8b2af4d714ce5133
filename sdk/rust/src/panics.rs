//! Turns a panic into an error, and logs its trace. Each library has its own copy of the standard
//! library, so the hook sees only the panics of this library.

use crate::{Error, Host, Level, Result, Status};
use std::any::Any;
use std::backtrace::Backtrace;
use std::cell::RefCell;
use std::io::Write;
use std::panic::{self, AssertUnwindSafe, Location};
use std::sync::Once;

struct Running {
    host: Host,
    last_panic: Option<String>,
}

thread_local! {
    static RUNNING: RefCell<Option<Running>> = const { RefCell::new(None) };
}

/// Runs code of the plugin.
pub(crate) fn guard(host: &Host, action: impl FnOnce() -> Result<()>) -> Result<()> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| panic::set_hook(Box::new(|info| report(info.payload(), info.location()))));

    RUNNING.with(|running| {
        running.replace(Some(Running {
            host: host.clone(),
            last_panic: None,
        }))
    });
    let (mut action, mut outcome) = (Some(action), Ok(Ok(())));
    as_outermost_frame(&mut || {
        if let Some(action) = action.take() {
            outcome = panic::catch_unwind(AssertUnwindSafe(action));
        }
    });
    let last_panic = RUNNING
        .with(RefCell::take)
        .and_then(|running| running.last_panic);
    outcome.unwrap_or_else(|payload| {
        // The hook has not run if the plugin has replaced it, or has called resume_unwind.
        let text = last_panic.unwrap_or_else(|| describe(&*payload, None));
        // The destructor of a payload can panic too.
        let _ = panic::catch_unwind(AssertUnwindSafe(|| drop(payload))).map_err(std::mem::forget);
        Err(Error::new(Status::Internal, text))
    })
}

/// Logs before the stack unwinds, because a second panic in a destructor aborts the process.
fn report(payload: &(dyn Any + Send), place: Option<&Location>) {
    let (text, trace) = (describe(payload, place), trace());
    let host = RUNNING.try_with(|running| {
        running.borrow_mut().as_mut().map(|running| {
            running.last_panic = Some(text.clone());
            running.host.clone()
        })
    });
    match host {
        Ok(Some(host)) => host.log(Level::Error, &text, &[("trace", &trace)]),
        // The plugin's own threads belong to no instance. The daemon logs what the process prints.
        _ => drop(
            std::io::stderr().write_all(format!("a thread {text}\ntrace: {trace}\n").as_bytes()),
        ),
    }
}

fn describe(payload: &(dyn Any + Send), place: Option<&Location>) -> String {
    let message = payload.downcast_ref::<String>().map(String::as_str);
    let message = message
        .or_else(|| payload.downcast_ref::<&str>().copied())
        .unwrap_or("no message");
    match place {
        Some(place) => format!("panicked at {place}: {message}"),
        None => format!("panicked: {message}"),
    }
}

/// The frames on one line, because the log limits the rate of lines. The log also cuts long values,
/// so the innermost frame is first, and the frames that handle the panic are left out.
fn trace() -> String {
    let mut frames: Vec<String> = Vec::new();
    for line in Backtrace::force_capture()
        .to_string()
        .lines()
        .map(str::trim)
    {
        match (line.strip_prefix("at "), frames.last_mut()) {
            (Some(place), Some(frame)) => frame.push_str(&format!(" ({place})")),
            (Some(_), None) => {}
            _ if line.contains("__rust_end_short_backtrace") => frames.clear(),
            _ => frames.push(
                line.split_once(": ")
                    .map_or(line, |(_number, name)| name)
                    .into(),
            ),
        }
    }
    frames.retain(|frame| {
        ![
            "<unknown>",
            "std::panic",
            "core::panic",
            "__rust",
            "rust_begin_unwind",
        ]
        .iter()
        .any(|noise| frame.starts_with(noise))
    });
    match frames.is_empty() {
        true => "none, because the library is stripped".into(),
        false => frames.join(" < "),
    }
}

/// Calls `action`, which must not unwind, in such a way that a backtrace ends here.
///
/// `Backtrace` loads the debug information of every file that has a frame on the stack. That of the
/// daemon takes so much time and memory that the plugin's process would be ended for it.
#[inline(never)]
fn as_outermost_frame(mut action: &mut dyn FnMut()) {
    extern "C" fn enter(action: &mut &mut dyn FnMut()) {
        action();
    }
    // An undefined return address is DWARF's mark for the outermost frame of a stack.
    // SAFETY: this is an ordinary call of `enter`, with its argument in the register of the C ABI.
    #[cfg(target_arch = "x86_64")]
    unsafe {
        std::arch::asm!(
            ".cfi_remember_state", ".cfi_undefined rip", "call {}", ".cfi_restore_state",
            in(reg) enter as extern "C" fn(_), in("rdi") &mut action, clobber_abi("C"),
        );
    }
    #[cfg(target_arch = "aarch64")]
    unsafe {
        std::arch::asm!(
            ".cfi_remember_state", ".cfi_undefined x30", "blr {}", ".cfi_restore_state",
            in(reg) enter as extern "C" fn(_), in("x0") &mut action, clobber_abi("C"),
        );
    }
    #[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
    enter(&mut action);
}
