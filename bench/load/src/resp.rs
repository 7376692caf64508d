//! A blocking RESP3 connection that decodes every reply completely.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use crate::store::Result;

const CRLF: &[u8] = b"\r\n";
const READ_BUFFER_BYTES: usize = 64 * 1024;

pub enum Value {
    Null,
    Boolean(bool),
    Number(i64),
    Text(Vec<u8>),
    /// An array, or the alternating keys and values of a map.
    List(Vec<Value>),
}

impl Value {
    pub fn boolean(&self) -> Result<bool> {
        match self {
            Self::Boolean(value) => Ok(*value),
            _ => Err("expected a boolean".into()),
        }
    }

    pub fn number(&self) -> Result<i64> {
        match self {
            Self::Number(value) => Ok(*value),
            _ => Err("expected a number".into()),
        }
    }

    pub fn text(&self) -> Result<&[u8]> {
        match self {
            Self::Text(value) => Ok(value),
            _ => Err("expected a string".into()),
        }
    }

    pub fn list(&self) -> Result<&[Value]> {
        match self {
            Self::List(values) => Ok(values),
            _ => Err("expected an array or a map".into()),
        }
    }

    pub fn field(&self, key: &str) -> Result<&Value> {
        for entry in self.list()?.chunks_exact(2) {
            if entry[0].text()? == key.as_bytes() {
                return Ok(&entry[1]);
            }
        }
        Err(format!("the reply lacks the field {key}").into())
    }
}

pub struct Connection {
    socket: BufReader<TcpStream>,
    line: Vec<u8>,
}

impl Connection {
    pub fn open(address: &str) -> Result<Self> {
        let socket = TcpStream::connect(address)?;
        socket.set_nodelay(true)?;
        let mut connection = Self {
            socket: BufReader::with_capacity(READ_BUFFER_BYTES, socket),
            line: Vec::new(),
        };
        connection.call(&[b"HELLO", b"3"])?;
        Ok(connection)
    }

    pub fn call(&mut self, words: &[&[u8]]) -> Result<Value> {
        let mut request = format!("*{}\r\n", words.len()).into_bytes();
        for word in words {
            write!(request, "${}\r\n", word.len())?;
            request.extend_from_slice(word);
            request.extend_from_slice(CRLF);
        }
        self.socket.get_mut().write_all(&request)?;
        self.read_value()
    }

    fn read_value(&mut self) -> Result<Value> {
        self.line.clear();
        self.socket.read_until(b'\n', &mut self.line)?;
        let Some([kind, rest @ ..]) = self.line.strip_suffix(CRLF) else {
            return Err("the server closed the connection".into());
        };
        let text = str::from_utf8(rest)?;
        match kind {
            b'_' => Ok(Value::Null),
            b'#' => Ok(Value::Boolean(text == "t")),
            b':' => Ok(Value::Number(text.parse()?)),
            b'+' => Ok(Value::Text(rest.to_vec())),
            b'$' => self.read_text(text.parse()?),
            b'*' => self.read_list(text.parse()?),
            b'%' => self.read_list(2 * text.parse::<usize>()?),
            _ => Err(format!("the server replied: {text}").into()),
        }
    }

    fn read_text(&mut self, length: usize) -> Result<Value> {
        let mut bytes = vec![0; length + CRLF.len()];
        self.socket.read_exact(&mut bytes)?;
        bytes.truncate(length);
        Ok(Value::Text(bytes))
    }

    fn read_list(&mut self, length: usize) -> Result<Value> {
        let mut values = Vec::with_capacity(length);
        for _ in 0..length {
            values.push(self.read_value()?);
        }
        Ok(Value::List(values))
    }
}
