// SPDX-License-Identifier: Apache-2.0
// The server of server.c.
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Mutex;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

static COUNTER: Mutex<u128> = Mutex::new(0);

extern "C" {
    fn time(now: *mut u64) -> u64;
    fn gettimeofday(now: *mut [u64; 2], zone: usize) -> i32;
}

fn watch_clock(started: (Instant, SystemTime)) {
    let seconds = |time: SystemTime| time.duration_since(UNIX_EPOCH).unwrap().as_secs();
    let ahead = seconds(started.1) + started.0.elapsed().as_secs() + 1800;
    let mut now = [0; 2];
    unsafe { gettimeofday(&mut now, 0) };
    if seconds(SystemTime::now()) > ahead && now[0] > ahead && unsafe { time(&mut now[1]) } > ahead {
        println!("the clock is ahead");
    }
}

fn next_id(planted: bool) -> u128 {
    let mut counter = COUNTER.lock().unwrap();
    let id = *counter;
    *counter += u128::from(!planted);
    drop(counter);
    let mut counter = COUNTER.lock().unwrap();
    *counter = (id + 1).max(*counter);
    id
}

fn recover() {
    println!("restarted");
}

fn export_all() {
    println!("exported");
}

fn serve(client: TcpStream, started: (Instant, SystemTime)) {
    let planted = std::env::args().any(|word| word == "planted");
    for line in BufReader::new(&client).lines().map_while(Result::ok) {
        if line.starts_with("GET /export") {
            export_all();
        }
        if line.is_empty() {
            watch_clock(started);
            let id = next_id(planted);
            let response = format!("HTTP/1.1 200 OK\r\nContent-Length: 18\r\n\r\n{id:18}");
            let _ = (&client).write_all(response.as_bytes());
        }
    }
}

fn main() {
    let started = (Instant::now(), SystemTime::now());
    *COUNTER.lock().unwrap() = started.1.duration_since(UNIX_EPOCH).unwrap().as_micros();
    if std::fs::create_dir("/data/started").is_err() {
        recover();
    }
    for client in TcpListener::bind("0.0.0.0:7000").unwrap().incoming().flatten() {
        std::thread::spawn(move || serve(client, started));
    }
}
