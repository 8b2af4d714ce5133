//! A check and an observer that use the whole SDK, and misbehave as the option `does` says.
#![forbid(unsafe_code)]

use conductor_sdk::prelude::*;
use std::sync::Mutex;
use std::thread::{self, JoinHandle};
use std::time::Duration;

const HOUR: Duration = Duration::from_secs(3600);

/// The hosts of earlier instances, which the daemon has freed.
static KEPT: Mutex<Vec<Host>> = Mutex::new(Vec::new());

struct Probe {
    does: String,
    host: Host,
    thread: Option<JoinHandle<()>>,
}

struct Teller(Endpoint);

export! {
    HealthCheck for Probe {
        About::new("org.example.probe", "Probe", "1.0", "Uses the SDK")
            .interval(Duration::from_millis(200))
            .timeout(Duration::from_secs(2))
            .single();
        const DOES: Opt<String> = Opt::new("does", "its behaviour").default("nothing");
        const FLAG: Opt<bool> = Opt::new("flag", "a boolean").default("false");
        const COUNT: Opt<i64> = Opt::new("count", "an integer").default("1").range(-5, 5).live();
        const SHARE: Opt<f64> = Opt::new("share", "a real").default("0.5");
        const PAUSE: Opt<Duration> = Opt::new("pause", "a time").default("1s").between(Duration::ZERO, HOUR);
        const SIZE: Opt<Bytes> = Opt::new("size", "a size").default("1KiB");
        const COLOUR: Opt<String> = Opt::new("colour", "a choice").choices("red|green").default("red");
        const PORTS: Opt<Vec<i64>> = Opt::new("ports", "a list");
        const TOKEN: Opt<Option<String>> = Opt::new("token", "a secret").secret();
        const SERVER: Opt<Endpoint> = Opt::new("server", "an endpoint").default("node");
        const RUNS: Labelled<Counter> = Counter::new("runs", "Calls of judge").label("does");
        const SEEN: Reason = Reason::new("probe.seen");
    }
    Observer for Teller {
        About::new("org.example.teller", "Teller", "1.0", "Posts pauses");
        const TO: Opt<Endpoint> = Opt::new("to", "the receiver");
    }
}

#[inline(never)]
fn faulty_function(place: &str) {
    if !place.is_empty() {
        panic!("a bug in {place}");
    }
}

impl Probe {
    fn panic_in(&self, place: &str) {
        if self.does.strip_prefix("panic-") == Some(place) {
            faulty_function(&self.does[6..]);
        }
    }
}

impl HealthCheck for Probe {
    fn new(host: &Host) -> Result<Self> {
        let (does, host) = (host.option(Self::DOES)?, host.clone());
        match does.as_str() {
            "refuse" => return Err(Error::new(Status::BadConfig, "the author refuses")),
            "fail" => drop(does.parse::<u8>()?),
            "keep" => KEPT.lock()?.push(host.clone()),
            _ => {}
        }
        let probe = Self {
            does,
            host,
            thread: None,
        };
        probe.panic_in("new");
        Ok(probe)
    }

    fn start(&mut self, host: &Host, _: &Call) -> Result<()> {
        self.panic_in("start");
        let (host, panics) = (host.clone(), self.does == "panic-thread");
        self.thread = Some(thread::spawn(move || {
            faulty_function(if panics { host.instance() } else { "" });
            let ended = host.background().sleep(HOUR).unwrap_err();
            host.log(Level::Info, &format!("thread: {:?}", ended.status()), &[]);
        }));
        Ok(())
    }

    fn judge(&mut self, host: &Host, call: &Call) -> Result<Finding> {
        host.add(Self::RUNS.with(&self.does), 1);
        self.panic_in("judge");
        let server = host.option(Self::SERVER)?;
        let seen = match self.does.as_str() {
            "options" => {
                let token = host.option(Self::TOKEN)?;
                host.log(
                    Level::Warn,
                    "options read",
                    &[("token", token.as_deref().unwrap_or("none"))],
                );
                let numbers = (host.option(Self::COUNT)?, host.option(Self::SHARE)?);
                let units = (host.option(Self::PAUSE)?, host.option(Self::SIZE)?);
                let (flag, colour) = (host.option(Self::FLAG)?, host.option(Self::COLOUR)?);
                let (ports, role) = (host.option(Self::PORTS)?, host.role());
                format!("{flag} {numbers:?} {units:?} {colour} {ports:?} {role:?}")
            }
            "ask" => match call.rpc(&server, "ask", &format!("[{}]", quote("a\"\\\n\u{e9}"))) {
                Err(error) => format!("{:?} {:?} {error}", error.status(), error.code()),
                Ok(json) => {
                    let scalars: (bool, i64, f64, u128) = (
                        json.get("/b")?,
                        json.get("/i")?,
                        json.get("/f")?,
                        json.get("/wei")?,
                    );
                    let lists: (Vec<Vec<String>>, Vec<u64>) =
                        (json.get("/lists")?, json.get("/empty")?);
                    let absent: Option<u64> = json.get("/absent")?;
                    let wrong = json.get::<u64>("/i").map_err(|error| error.status());
                    let page = call.get(&server, "/page")?.status;
                    format!("{scalars:?} {lists:?} {absent:?} {wrong:?} {page}")
                }
            },
            "sleep" => {
                assert!(call.cancel_fd().is_some() && call.remaining().is_some());
                host.log(Level::Info, "sleep: begins", &[]);
                let ended = call.sleep(HOUR).unwrap_err();
                host.log(Level::Info, &format!("sleep: {:?}", ended.status()), &[]);
                return Err(ended);
            }
            "use-kept" => {
                let kept = KEPT.lock()?[0].clone();
                kept.log(Level::Error, "from a freed host", &[]);
                let asked = kept.background().get(&server, "").map(drop);
                format!(
                    "{:?} {:?}",
                    kept.role(),
                    asked.map_err(|error| error.status())
                )
            }
            _ => return Ok(Finding::healthy()),
        };
        Ok(Finding::degraded(Self::SEEN, seen))
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
            self.host.log(Level::Info, "dropped", &[]);
        }
        self.panic_in("drop");
    }
}

impl Observer for Teller {
    fn new(host: &Host) -> Result<Self> {
        Ok(Self(host.option(Self::TO)?))
    }

    fn observe(&mut self, _: &Host, call: &Call, event: &Event) -> Result<()> {
        match event.kind.as_str() {
            "paused" => {
                let (member, all) = (quote(&event.member), event.json.raw());
                let body = format!(r#"{{"member": {member}, "all": {all}}}"#);
                call.post(&self.0, "", &body)?.error_for_status()?;
            }
            "resumed" => faulty_function(&event.kind),
            _ => return Err(Error::skipped()),
        }
        Ok(())
    }
}
