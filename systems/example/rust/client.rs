// SPDX-License-Identifier: Apache-2.0
//! Ordeal's client: each input line is one attempt, each output line its outcome.

use std::error::Error;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

/// Returns a number or a word of a request, or "null". Ordeal's lines have no spaces, so this
/// is enough for registers; use a JSON library for other workloads.
fn field<'a>(request: &'a str, name: &str) -> &'a str {
    let rest = request.split_once(&format!("\"{name}\":")).map_or("null", |(_, rest)| rest);
    rest.split([',', '}']).next().unwrap_or(rest).trim_matches('"')
}

fn exchange(mut server: TcpStream, line: &str, deadline: Instant) -> io::Result<String> {
    server.set_read_timeout(Some(deadline.saturating_duration_since(Instant::now())))?;
    server.write_all(line.as_bytes())?;
    let mut response = String::new();
    BufReader::new(server).read_line(&mut response)?;
    Ok(response)
}

/// Sends at most one request. Returns "fail" only if that certainly had no effect.
fn attempt(request: &str) -> Result<String, Box<dyn Error>> {
    let get = |name| field(request, name);
    let timeout = Duration::from_millis(get("timeout_ms").parse()?);
    let deadline = Instant::now() + timeout;
    let address = SocketAddr::new(get("host").parse()?, get("port").parse()?);
    let server = match TcpStream::connect_timeout(&address, timeout) {
        Ok(server) => server,
        // Nothing was sent.
        Err(_) => return Ok(r#""outcome":"fail","error":"no_connection""#.into()),
    };
    let line = ["function", "key", "value", "expected"].map(get).join(" ") + "\n";
    let response = exchange(server, &line, deadline).unwrap_or_default();
    Ok(match response.strip_suffix('\n').and_then(|whole| whole.split_once(' ')) {
        // It may have taken effect, or may yet.
        None => r#""outcome":"unknown","error":"no_response""#.into(),
        Some((code, found)) if get("function") == "read" || code == "value_mismatch" => {
            format!(r#""outcome":"ok","result":{{"code":"{code}","value":{found}}}"#)
        }
        Some((code, _)) => format!(r#""outcome":"ok","result":{{"code":"{code}"}}"#),
    })
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut lines = io::stdin().lines();
    lines.next(); // this client's number, and the nodes
    println!(r#"{{"protocol":1}}"#);
    for request in lines {
        let request = request?;
        println!(r#"{{"id":{},{}}}"#, field(&request, "id"), attempt(&request)?);
    }
    Ok(())
}
