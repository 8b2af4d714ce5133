//! The requests of a test host to a local server.

use super::select::find;
use crate::{Result, abi, quote};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

#[derive(Clone)]
pub struct Reply {
    pub status: u16,
    pub body: String,
}

/// HTTP/1.0 has no chunks, and its response ends with the connection.
pub fn send(url: &str, body: Option<&str>) -> Result<Reply> {
    let rest = url
        .strip_prefix("http://")
        .ok_or("the URL must begin with http://")?;
    let (address, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let path = path.strip_prefix('/').unwrap_or(path);
    let (verb, body) = body.map_or(("GET", ""), |body| ("POST", body));
    let request = format!(
        "{verb} /{path} HTTP/1.0\r\nHost: {address}\r\nContent-Type: application/json\r\n\
         Content-Length: {}\r\n\r\n{body}",
        body.len()
    );
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    stream.write_all(request.as_bytes())?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    let (head, body) = response
        .split_once("\r\n\r\n")
        .ok_or("the response is not HTTP")?;
    let status = head.split(' ').nth(1).unwrap_or_default().parse()?;
    Ok(Reply {
        status,
        body: body.into(),
    })
}

pub fn error_object(message: &str, http: u16) -> String {
    format!(r#"{{"code":0,"message":{},"http":{http}}}"#, quote(message))
}

/// The status and the text that the daemon gives for this response to a JSON-RPC call.
pub fn result_of(reply: &Reply) -> (i32, String) {
    let failed = |message: &str| (abi::REMOTE_ERROR, error_object(message, reply.status));
    let member = |pointer| find(&reply.body, pointer).ok().flatten();
    match (
        reply.status,
        member("/error").filter(|error| *error != "null"),
        member("/result"),
    ) {
        (200..=299, Some(error), _) => (abi::REMOTE_ERROR, error.into()),
        (200..=299, _, Some(result)) => (abi::OK, result.into()),
        (200..=299, ..) => failed("the response is not JSON-RPC"),
        _ => failed(&format!("HTTP status {}", reply.status)),
    }
}
