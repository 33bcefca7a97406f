//! A client that shows replies exactly as they are sent.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};

use crate::support::{TIMEOUT, wait_for};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Value {
    /// A status, error, number or null: its line, with the type.
    Line(String),
    Bulk(Vec<u8>),
    /// An array, map or push: its type, and its elements.
    List(char, Vec<Value>),
}

impl std::fmt::Debug for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Line(line) => f.write_str(line),
            Self::Bulk(bytes) => write!(f, "\"{}\"", bytes.escape_ascii()),
            Self::List(kind, elements) => write!(f, "{kind}{elements:?}"),
        }
    }
}

pub(super) struct Connection(BufReader<TcpStream>);

impl Connection {
    /// Connects as soon as the server is listening.
    pub(super) fn new(server: SocketAddr) -> Self {
        let stream = wait_for("the server lets a client in", || TcpStream::connect(server).ok());
        stream.set_nodelay(true).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.set_write_timeout(Some(TIMEOUT)).unwrap();
        Self(BufReader::new(stream))
    }

    pub(super) fn send(&mut self, bytes: &[u8]) {
        self.0.get_mut().write_all(bytes).unwrap();
    }

    /// Sends inline commands together, one for each line, and returns their replies as text.
    pub(super) fn ask_all(&mut self, lines: &str) -> Vec<String> {
        self.send(format!("{lines}\n").as_bytes());
        lines.lines().map(|_| format!("{:?}", self.receive().unwrap())).collect()
    }

    pub(super) fn ask(&mut self, line: &str) -> String {
        self.ask_all(line).concat()
    }

    pub(super) fn receive(&mut self) -> io::Result<Value> {
        let mut line = Vec::new();
        if self.0.read_until(b'\n', &mut line)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let line = String::from_utf8_lossy(line.strip_suffix(b"\r\n").expect("a whole line")).into_owned();
        let kind = line.chars().next().expect("a type");
        Ok(match (kind, line[1..].parse::<usize>()) {
            ('$', Ok(length)) => {
                let mut bytes = vec![0; length + 2];
                self.0.read_exact(&mut bytes)?;
                assert_eq!(bytes.split_off(length), b"\r\n");
                Value::Bulk(bytes)
            }
            ('*' | '>' | '%', Ok(length)) => {
                let length = if kind == '%' { 2 * length } else { length };
                Value::List(kind, (0..length).map(|_| self.receive()).collect::<Result<_, _>>()?)
            }
            _ => Value::Line(line),
        })
    }
}

/// A command as client libraries send it.
pub(super) fn encode(words: &[Vec<u8>], to: &mut Vec<u8>) {
    to.extend(format!("*{}\r\n", words.len()).into_bytes());
    for word in words {
        to.extend([format!("${}\r\n", word.len()).as_bytes(), word, b"\r\n"].concat());
    }
}
