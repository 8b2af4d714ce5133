use crate::abi::{self, Sink, Text};
use crate::{Endpoint, Error, Host, Json, Result, Status};
use std::os::unix::io::BorrowedFd;
use std::time::{Duration, Instant};

/// One call from the daemon, with its deadline and its cancellation.
///
/// Requests and [`sleep`](Self::sleep) end in time. Any other wait must watch
/// [`check`](Self::check) or [`cancel_fd`](Self::cancel_fd), because the daemon ends the plugin's
/// process if a call is 1 s late. Scoped threads can share a call to send requests in parallel.
pub struct Call<'a> {
    host: &'a Host,
    raw: Option<&'a abi::Call>,
}

// SAFETY: only the error sink of a call is bound to its thread, and this type does not use it.
unsafe impl Send for Call<'_> {}
unsafe impl Sync for Call<'_> {}

impl Host {
    /// A call for the plugin's own thread. It has no deadline, and is cancelled before the plugin is
    /// dropped. A request ends at the endpoint's timeout.
    pub fn background(&self) -> Call<'_> {
        Call {
            host: self,
            raw: None,
        }
    }
}

impl<'a> Call<'a> {
    pub(crate) fn new(host: &'a Host, raw: &'a abi::Call) -> Self {
        Self {
            host,
            raw: Some(raw),
        }
    }

    /// The time until the deadline, if there is one.
    pub fn remaining(&self) -> Option<Duration> {
        let left = self
            .raw?
            .deadline_ns
            .saturating_sub(self.host.monotonic_ns().ok()?);
        Some(Duration::from_nanos(left))
    }

    /// Fails with [`Status::TimedOut`] or [`Status::Cancelled`] once the call must return.
    pub fn check(&self) -> Result<()> {
        let over = match self.raw {
            // SAFETY: any thread may call this function until the call returns.
            Some(raw) => matches!(raw.cancelled, Some(cancelled) if unsafe { cancelled(raw) } == 1),
            None => self.host.is_stopping(),
        };
        if !over {
            Ok(())
        } else if self.remaining() == Some(Duration::ZERO) {
            Err(Error::new(Status::TimedOut, "the deadline has passed"))
        } else {
            Err(Error::new(Status::Cancelled, "the call was cancelled"))
        }
    }

    /// A descriptor that is readable once the call must return. Poll it, but do not read it.
    pub fn cancel_fd(&self) -> Option<BorrowedFd<'_>> {
        let fd = self.raw?.cancel_fd;
        // SAFETY: the host keeps it open until the call returns.
        (fd >= 0).then(|| unsafe { BorrowedFd::borrow_raw(fd) })
    }

    /// Waits for `time`, or fails as [`check`](Self::check) does.
    pub fn sleep(&self, time: Duration) -> Result<()> {
        // A call must return within 50 ms after its cancellation.
        const STEP: Duration = Duration::from_millis(10);
        let began = Instant::now();
        loop {
            self.check()?;
            match time.saturating_sub(began.elapsed()) {
                Duration::ZERO => return Ok(()),
                left => std::thread::sleep(left.min(STEP)),
            }
        }
    }

    /// Calls a JSON-RPC method, and returns its `result`. `params` is JSON text; put strings into it
    /// with [`quote`](crate::quote).
    pub fn rpc(&self, endpoint: &Endpoint, method: &str, params: &str) -> Result<Json> {
        // SAFETY: see `request`.
        let result = self.request(endpoint, |host, rpc, call, to, sink| unsafe {
            (rpc.json)(host, call, to, Text::of(method), Text::of(params), sink)
        })?;
        Ok(self.host.json(String::from_utf8_lossy(&result)))
    }

    /// Sends a GET for `path`, which is appended to the endpoint's URL. Any HTTP status is `Ok`.
    pub fn get(&self, endpoint: &Endpoint, path: &str) -> Result<Response> {
        let mut status = 0;
        // SAFETY: see `request`.
        let body = self.request(endpoint, |host, rpc, call, to, sink| unsafe {
            (rpc.get)(host, call, to, Text::of(path), &mut status, sink)
        })?;
        Ok(Response {
            status: status as u16,
            body,
            host: self.host.clone(),
        })
    }

    /// As [`get`](Self::get), but sends `json` in a POST.
    pub fn post(&self, endpoint: &Endpoint, path: &str, json: &str) -> Result<Response> {
        let mut status = 0;
        // SAFETY: see `request`.
        let body = self.request(endpoint, |host, rpc, call, to, sink| unsafe {
            (rpc.post)(
                host,
                call,
                to,
                Text::of(path),
                Text::of(json),
                &mut status,
                sink,
            )
        })?;
        Ok(Response {
            status: status as u16,
            body,
            host: self.host.clone(),
        })
    }

    /// The host, the call, the endpoint's name and the sink are valid while `send` runs.
    fn request(
        &self,
        endpoint: &Endpoint,
        send: impl FnOnce(*const abi::Host, &abi::Rpc, *const abi::Call, Text, Sink) -> i32,
    ) -> Result<Vec<u8>> {
        let call = self.raw.map_or(std::ptr::null(), |raw| raw);
        let mut body = Vec::new();
        let sink = Sink::filling(&mut body);
        let status = self
            .host
            .with(|host, rpc| send(host, rpc, call, Text::of(endpoint.name()), sink))?;
        if status >= 0 {
            return Ok(body);
        }
        let status = Status::of(status);
        let object = self.host.json(String::from_utf8_lossy(&body));
        let why: String = object
            .get("/message")
            .unwrap_or_else(|_| format!("{status:?}"));
        let number = |pointer| object.get::<i64>(pointer).ok().filter(|value| *value != 0);
        let mut error = Error::new(status, format!("{}: {why}", endpoint.name()));
        error.from_endpoint = true;
        error.code = number("/code");
        error.http = number("/http").and_then(|http| http.try_into().ok());
        Err(error)
    }
}

/// The response to a GET or a POST.
pub struct Response {
    /// The HTTP status.
    pub status: u16,
    /// The body, of at most 16 MiB.
    pub body: Vec<u8>,
    host: Host,
}

impl Response {
    /// Fails unless the status is 2xx. 408, 429 and 5xx give [`Status::RemoteError`], so an observer
    /// gets its event again. The others give [`Status::Refused`].
    pub fn error_for_status(self) -> Result<Self> {
        let status = match self.status {
            200..=299 => return Ok(self),
            408 | 429 | 500..=599 => Status::RemoteError,
            _ => Status::Refused,
        };
        let mut error = Error::new(status, format!("HTTP status {}", self.status));
        error.http = Some(self.status);
        Err(error)
    }

    /// The body as JSON.
    pub fn json(&self) -> Json {
        self.host.json(String::from_utf8_lossy(&self.body))
    }
}
