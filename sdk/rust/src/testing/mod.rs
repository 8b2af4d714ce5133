//! Runs a health check or an observer in `cargo test`, without a daemon.
//!
//! Give a [`TestHost`] the options and the answers of the endpoints, start the plugin, and call it.
//! `examples/l1-age/src/tests.rs` is a complete test.

mod endpoints;
mod options;
mod select;
mod services;
#[cfg(test)]
mod tests;

use crate::{Event, Finding, HealthCheck, Host, Observer, Opt, Result, Role, quote};
use endpoints::Reply;
use services::{State, Table};
use std::sync::MutexGuard;
use std::time::SystemTime;

/// Stands in for the daemon. Its calls have no deadline, and a panic of the plugin fails the test.
pub struct TestHost {
    host: Host,
    table: *mut Table,
}

impl TestHost {
    /// A host on a follower, whose endpoints are unreachable.
    pub fn new() -> Self {
        let table = Box::into_raw(Box::new(Table::new()));
        // SAFETY: a `Table` begins with the host's table, and `drop` revokes it before it is freed.
        let host = unsafe { Host::new(table.cast(), Some(services::prepare_option)) };
        Self { host, table }
    }

    /// Sets an option. Write the value as its default, and a secret as itself. Repeat the call for
    /// a list. The plugin's `host.option` fails if the daemon would refuse the value.
    pub fn option<T>(&self, option: Opt<T>, value: &str) {
        self.state()
            .given
            .entry(option.0.key)
            .or_default()
            .push(value.into());
    }

    /// From now on the endpoint responds to a JSON-RPC method with `result`, which is JSON text.
    pub fn answer(&self, endpoint: &str, method: &str, result: &str) {
        self.script(
            true,
            endpoint,
            method,
            200,
            format!(r#"{{"result":{result}}}"#),
        );
    }

    /// From now on the endpoint responds to a JSON-RPC method with an error object.
    pub fn fail(&self, endpoint: &str, method: &str, code: i64, message: &str) {
        let body = format!(
            r#"{{"error":{{"code":{code},"message":{}}}}}"#,
            quote(message)
        );
        self.script(true, endpoint, method, 200, body);
    }

    /// From now on the endpoint responds so to a GET or a POST of `path`.
    pub fn respond(&self, endpoint: &str, path: &str, status: u16, body: &str) {
        self.script(false, endpoint, path, status, body.into());
    }

    /// Sends the requests that have no scripted answer to a server at `http://HOST:PORT/PATH`.
    pub fn endpoint(&self, name: &str, url: &str) {
        self.state().urls.insert(name.into(), url.into());
    }

    /// Changes the member's role.
    pub fn set_role(&self, role: Role) {
        self.state().role = Some(role);
    }

    /// Stops the clock of [`Host::now`] at this time.
    pub fn set_time(&self, time: SystemTime) {
        self.state().time = Some(time);
    }

    /// Calls `new` and `start` of a check.
    pub fn start_check<T: HealthCheck>(&self) -> Result<T> {
        let mut check = T::new(&self.host)?;
        check.start(&self.host, &self.host.background())?;
        Ok(check)
    }

    /// Calls `new` and `start` of an observer.
    pub fn start_observer<T: Observer>(&self) -> Result<T> {
        let mut observer = T::new(&self.host)?;
        observer.start(&self.host, &self.host.background())?;
        Ok(observer)
    }

    /// Runs the check once.
    pub fn judge(&self, check: &mut impl HealthCheck) -> Result<Finding> {
        check.judge(&self.host, &self.host.background())
    }

    /// An event about `seq-1`, whose fields the test may change.
    pub fn event(&self, kind: &str, line: &str) -> Event {
        let json = format!(
            r#"{{"text":{},"kind":{},"member":"seq-1"}}"#,
            quote(line),
            quote(kind)
        );
        Event {
            kind: kind.into(),
            member: "seq-1".into(),
            reason: String::new(),
            by: String::new(),
            planned: false,
            time: self.host.now(),
            term: 1,
            line: line.into(),
            json: self.host.json(json),
        }
    }

    /// Tells the observer one event.
    pub fn observe(&self, observer: &mut impl Observer, event: &Event) -> Result<()> {
        observer.observe(&self.host, &self.host.background(), event)
    }

    /// Cancels the calls of the plugin's threads and drops the plugin, as the daemon does at its
    /// end. A plugin that joins its threads in `Drop` needs this.
    pub fn stop<T>(&self, plugin: T) {
        self.host.begin_stop();
        drop(plugin);
    }

    /// The value of a gauge or a counter. `label_value` is empty if the metric has no label.
    pub fn metric(&self, name: &str, label_value: &str) -> Option<f64> {
        self.state()
            .metrics
            .get(&(name.into(), label_value.into()))
            .copied()
    }

    /// The plugin's lines, each as `MESSAGE KEY=VALUE …`.
    pub fn log(&self) -> Vec<String> {
        self.state().log.clone()
    }

    /// The plugin's requests, each as `ENDPOINT METHOD_OR_PATH BODY`.
    pub fn requests(&self) -> Vec<String> {
        self.state().requests.clone()
    }

    fn script(&self, rpc: bool, endpoint: &str, target: &str, status: u16, body: String) {
        let key = (rpc, endpoint.into(), target.into());
        self.state().scripts.insert(key, Reply { status, body });
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // SAFETY: the table lives as long as `self`.
        unsafe { services::state(self.table.cast()) }
    }
}

impl Default for TestHost {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for TestHost {
    fn drop(&mut self) {
        self.host.revoke();
        // SAFETY: `new` has made the box, and no clone of the host reaches it any more.
        drop(unsafe { Box::from_raw(self.table) });
    }
}
