use conductor_sdk::prelude::*;
use std::time::{Duration, UNIX_EPOCH};

/// Unhealthy when the newest block of L1 is older than `max_age`.
struct L1Age {
    l1: Endpoint,
    max_age: Duration,
}

export! {
    HealthCheck for L1Age {
        About::new("org.example.l1-age-rust", "L1 age", "1.0", "L1's newest block is recent");
        const L1: Opt<Endpoint> = Opt::new("l1", "a node of L1").default("l1");
        const MAX_AGE: Opt<Duration> = Opt::new("max_age", "unhealthy above this").default("1m");
        const AGE: Gauge = Gauge::new("age_seconds", "Age of L1's newest block");
        const OLD: Reason = Reason::new("l1.old");
    }
}

impl HealthCheck for L1Age {
    fn new(host: &Host) -> Result<Self> {
        let (l1, max_age) = (host.option(Self::L1)?, host.option(Self::MAX_AGE)?);
        Ok(Self { l1, max_age })
    }

    fn judge(&mut self, host: &Host, call: &Call) -> Result<Finding> {
        let block = call.rpc(&self.l1, "eth_getBlockByNumber", r#"["latest", false]"#)?;
        let made = Duration::from_secs(block.get("/timestamp")?);
        let age = host.now().duration_since(UNIX_EPOCH)?.saturating_sub(made);
        host.set(Self::AGE, age.as_secs_f64());
        if age <= self.max_age {
            return Ok(Finding::healthy());
        }
        let detail = format!("the newest block is {} s old", age.as_secs());
        Ok(Finding::unhealthy(Self::OLD, detail))
    }
}

#[cfg(test)]
mod tests;
