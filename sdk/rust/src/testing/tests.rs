use super::TestHost;
use crate::prelude::*;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::time::{Duration, UNIX_EPOCH};

const NODE: Opt<Endpoint> = Opt::new("node", "").default("node");

#[test]
fn options_follow_the_rules_of_the_daemon() -> Result<()> {
    const WAIT: Opt<Duration> = Opt::new("wait", "").default("1m1.5s");
    const SIZES: Opt<Vec<Bytes>> = Opt::new("sizes", "");
    const SHARE: Opt<f64> = Opt::new("share", "").range(0, 1);
    const MODE: Opt<Option<String>> = Opt::new("mode", "").choices("a|b");
    let test = TestHost::new();
    assert_eq!(test.host.option(WAIT)?, Duration::from_millis(61_500));
    assert_eq!(test.host.option(MODE)?, None);
    assert!(test.host.option(SHARE).is_err());
    test.option(SIZES, "1KiB");
    test.option(SIZES, "7");
    assert_eq!(test.host.option(SIZES)?, [Bytes(1024), Bytes(7)]);
    test.option(SHARE, "1.5");
    test.option(MODE, "c");
    test.option(WAIT, "5");
    assert_eq!(
        test.host.option(SHARE).unwrap_err().status(),
        Status::BadConfig
    );
    assert!(test.host.option(MODE).is_err() && test.host.option(WAIT).is_err());
    Ok(())
}

#[test]
fn json_is_read_as_in_the_daemon() -> Result<()> {
    let test = TestHost::new();
    let json = test.host.json(r#" {"a/b": [1, -2.5, "0x10", null], "s": "\ud83d\ude00\n", "big": "0x10000000000000000"} "#);
    assert_eq!(
        json.get::<Vec<Option<f64>>>("/a~1b")?,
        [Some(1.0), Some(-2.5), Some(16.0), None]
    );
    assert_eq!(json.get::<u64>("/a~1b/2")?, 16);
    assert_eq!(json.get::<String>("/s")?, "😀\n");
    assert_eq!(json.get::<f64>("/big")?, 2f64.powi(64));
    assert!(json.get::<u64>("/big").is_err() && json.get::<Option<bool>>("/none")?.is_none());
    for wrong in [
        "",
        "[1,]",
        "{\"a\" 1}",
        "01",
        "1.",
        "nan",
        "[1] 2",
        "\"\\x\"",
        &"[".repeat(99_999),
    ] {
        assert!(test.host.json(wrong).get::<Json>("").is_err(), "{wrong}");
    }
    Ok(())
}

#[test]
fn endpoints_are_scripted() -> Result<()> {
    let test = TestHost::new();
    let (node, call) = (test.host.option(NODE)?, test.host.background());
    assert_eq!(
        call.rpc(&node, "count", "[]").unwrap_err().status(),
        Status::Unreachable
    );
    test.fail("node", "count", -32000, "busy");
    assert_eq!(
        call.rpc(&node, "count", "[]").unwrap_err().code(),
        Some(-32000)
    );
    test.respond("node", "/hook", 503, "down");
    assert_eq!(call.post(&node, "/hook", "{}")?.status, 503);
    assert_eq!(test.requests().last().unwrap(), "node /hook {}");
    Ok(())
}

#[test]
fn an_endpoint_is_a_local_server() -> Result<()> {
    let (test, server) = (TestHost::new(), TcpListener::bind("127.0.0.1:0")?);
    test.endpoint("node", &format!("http://{}/api", server.local_addr()?));
    std::thread::spawn(move || {
        let (mut stream, _) = server.accept().unwrap();
        let lines = BufReader::new(&stream).lines().map(Result::unwrap);
        let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
        write!(stream, "HTTP/1.0 201 Created\r\n\r\n{}", head[0]).unwrap();
    });
    let page = test
        .host
        .background()
        .get(&test.host.option(NODE)?, "/health")?;
    assert_eq!(
        (page.status, &page.body[..]),
        (201, &b"GET /api/health HTTP/1.0"[..])
    );
    Ok(())
}

#[test]
fn the_test_sees_the_services_and_sets_role_and_time() {
    const RUNS: Labelled<Counter> = Counter::new("runs", "").label("kind");
    let test = TestHost::new();
    test.set_role(Role::Leader);
    test.set_time(UNIX_EPOCH + Duration::from_secs(5));
    test.host.add(RUNS.with("a"), 2);
    test.host.log(Level::Info, "ran", &[("kind", "a")]);
    assert_eq!(test.host.role(), Role::Leader);
    assert_eq!(
        test.event("elected", "").time,
        UNIX_EPOCH + Duration::from_secs(5)
    );
    assert_eq!(
        (test.metric("runs", "a"), test.log()),
        (Some(2.0), vec!["ran kind=a".into()])
    );
}
