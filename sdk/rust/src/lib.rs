//! Health checks and observers for conductord.
//!
//! A plugin is a type that implements [`HealthCheck`] or [`Observer`] and is named in [`export!`].
//! Its crate has `crate-type = ["cdylib"]`, and needs no `unsafe`. [`testing`] runs it in
//! `cargo test`.
//!
//! ```
#![doc = include_str!("../examples/l1-age/src/lib.rs")]
//! ```
//!
//! # Life of an instance
//!
//! The daemon calls `new`, `start`, and then `judge` or `observe`, one call at a time. To stop the
//! instance it drops the value, so join your threads in [`Drop`].
//!
//! # Panics
//!
//! A panic fails the call, and the log gets its message, place and trace. The instance gets further
//! calls, in the state in which the panic has left it. A trace has names unless the library is
//! stripped, and line numbers with `debug = 1` in the profile. `panic = "abort"` does not compile.
//! Every backtrace, also that of a debugger, ends where the daemon has called the plugin.
#![warn(missing_docs)]

#[cfg(not(panic = "unwind"))]
compile_error!("a panic must fail only one call: remove `panic = \"abort\"` from the profile");
#[cfg(not(all(target_os = "linux", target_pointer_width = "64")))]
compile_error!("conductord's plugins are for 64-bit Linux");

#[allow(missing_docs)] // the headers describe each member
mod abi;
mod call;
mod declare;
mod error;
#[doc(hidden)]
pub mod glue;
mod host;
mod json;
mod kinds;
mod options;
mod panics;
pub mod testing;

pub use call::{Call, Response};
pub use declare::{About, Counter, Gauge, Labelled, Reason, Series};
pub use error::{Error, Result, Status};
pub use host::{Host, Level, Role};
pub use json::{FromJson, Json, quote};
pub use kinds::{Event, Fault, Finding, HealthCheck, Observer, Verdict};
pub use options::{Bytes, Endpoint, Opt, OptionValue};

/// Everything that a plugin names, for `use conductor_sdk::prelude::*`.
pub mod prelude {
    pub use crate::{
        About, Bytes, Call, Counter, Endpoint, Error, Event, Fault, Finding, Gauge, HealthCheck,
        Host, Json, Labelled, Level, Observer, Opt, Reason, Response, Result, Role, Status,
        Verdict, export, quote,
    };
}
