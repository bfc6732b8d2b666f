// SPDX-License-Identifier: Apache-2.0
//! Registers, sharded by key: each node keeps a part of them, and forwards other requests.
//!
//!     server ADDRESS PORT LOG NODE_ADDRESS...
//!
//! A request is the line "FUNCTION KEY VALUE EXPECTED", and its response "CODE VALUE_FOUND".
//! An absent value is "null".

use std::collections::HashMap;
use std::error::Error;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;
use std::{env, process, thread};

const FORWARD_TIMEOUT: Duration = Duration::from_secs(1);

struct Registers {
    values: HashMap<String, String>,
    log: File,
}

impl Registers {
    fn open(path: &Path) -> io::Result<Registers> {
        let mut log = OpenOptions::new().read(true).append(true).create(true).open(path)?;
        let mut text = String::new();
        log.read_to_string(&mut text)?;
        // A torn record has zeros or lacks its end. It was never acknowledged.
        text.truncate(text.find('\0').unwrap_or(text.len()));
        text.truncate(text.rfind('\n').map_or(0, |end| end + 1));
        log.set_len(text.len() as u64)?;
        log.sync_all()?;
        File::open(path.with_file_name("."))?.sync_all()?;
        let records = text.lines().filter_map(|line| line.split_once(' '));
        let values = records.map(|(key, value)| (key.into(), value.into())).collect();
        Ok(Registers { values, log })
    }

    fn write(&mut self, key: &str, value: &str) -> io::Result<()> {
        self.log.write_all(format!("{key} {value}\n").as_bytes())?;
        self.log.sync_data()?; // without this, a power cut loses acknowledged writes
        self.values.insert(key.into(), value.into());
        Ok(())
    }

    fn execute(&mut self, function: &str, key: &str, value: &str, expected: &str) -> String {
        let found = self.values.get(key).map_or("null", String::as_str).to_owned();
        if function == "cas" && found != expected {
            return format!("value_mismatch {found}\n");
        }
        if function != "read" {
            if let Err(error) = self.write(key, value) {
                eprintln!("disk error: {error}"); // the contents of the log are unknown now
                process::exit(74);
            }
        }
        format!("ok {found}\n")
    }
}

struct Server {
    address: IpAddr,
    port: u16,
    nodes: Vec<IpAddr>,
    registers: Mutex<Registers>,
}

impl Server {
    /// Answers one request. After an error the connection closes without a response.
    fn serve(&self, mut client: TcpStream) -> Result<(), Box<dyn Error>> {
        let mut line = String::new();
        BufReader::new(&client).read_line(&mut line)?;
        let words: Vec<&str> = line.strip_suffix('\n').ok_or("no request")?.split(' ').collect();
        let [function, key, value, expected]: [&str; 4] = words[..].try_into()?;
        let owner = self.nodes[key.parse::<usize>()? % self.nodes.len()];
        if owner == self.address {
            let response = self.registers.lock().unwrap().execute(function, key, value, expected);
            return Ok(client.write_all(response.as_bytes())?);
        }
        let owner = SocketAddr::new(owner, self.port);
        let mut other = TcpStream::connect_timeout(&owner, FORWARD_TIMEOUT)?;
        other.set_read_timeout(Some(FORWARD_TIMEOUT))?;
        other.write_all(line.as_bytes())?;
        io::copy(&mut other, &mut client)?;
        Ok(())
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let args: Vec<String> = env::args().collect();
    let server: &Server = Box::leak(Box::new(Server {
        address: args[1].parse()?,
        port: args[2].parse()?,
        nodes: args[4..].iter().map(|node| node.parse()).collect::<Result<_, _>>()?,
        registers: Mutex::new(Registers::open(Path::new(&args[3]))?),
    }));
    for client in TcpListener::bind(("0.0.0.0", server.port))?.incoming().flatten() {
        thread::spawn(move || server.serve(client).ok());
    }
    Ok(())
}
