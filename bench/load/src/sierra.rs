//! SierraDB, through plain commands.

use crate::ids::IdGenerator;
use crate::resp::Connection;
use crate::store::{EVENT_NAME, PAYLOAD, Result, Store};

pub struct Sierra {
    connection: Connection,
    ids: Option<IdGenerator>,
}

impl Sierra {
    /// Without a generator, the server assigns the event ids.
    pub fn connect(address: &str, ids: Option<IdGenerator>) -> Result<Self> {
        let connection = Connection::open(address)?;
        Ok(Self { connection, ids })
    }

    fn next_ids(&mut self, count: usize) -> Vec<String> {
        match &mut self.ids {
            Some(ids) => (0..count).map(|_| ids.next_id()).collect(),
            None => Vec::new(),
        }
    }
}

impl Store for Sierra {
    fn append(&mut self, stream: &str, count: usize, last: Option<u64>) -> Result<u64> {
        let expected = last.map_or("empty".into(), |version| version.to_string());
        let ids = self.next_ids(count);
        let mut words: Vec<&[u8]> = match count {
            1 => vec![b"EAPPEND"],
            _ => vec![b"EMAPPEND", tag(stream)?.as_bytes()],
        };
        for index in 0..count {
            words.extend([
                stream.as_bytes(),
                EVENT_NAME.as_bytes(),
                b"PAYLOAD",
                PAYLOAD,
            ]);
            if index == 0 {
                words.extend_from_slice(&[b"EXPECTED_VERSION", expected.as_bytes()]);
            }
            if let Some(id) = ids.get(index) {
                words.extend_from_slice(&[b"EVENT_ID", id.as_bytes()]);
            }
        }

        let reply = self.connection.call(&words)?;
        let last_event = match count {
            1 => &reply,
            _ => &reply.field("events")?.list()?[count - 1],
        };
        Ok(last_event.field("stream_version")?.number()?.try_into()?)
    }

    fn read(&mut self, stream: &str) -> Result<usize> {
        let page = self.connection.call(&[
            b"ESCAN",
            stream.as_bytes(),
            b"0",
            b"+",
            b"FIELDS",
            b"3",
            b"stream_version",
            b"event_name",
            b"payload",
        ])?;
        Ok(page.field("events")?.list()?.len())
    }

    fn scan(&mut self) -> Result<usize> {
        let mut token = Vec::new();
        let mut count = 0;
        loop {
            let page = self.connection.call(&[
                b"EFEED",
                b"AFTER",
                &token,
                b"COUNT",
                b"1000",
                b"FIELDS",
                b"4",
                b"stream_id",
                b"stream_version",
                b"event_name",
                b"payload",
            ])?;
            count += page.field("events")?.list()?.len();
            if page.field("caught_up")?.boolean()? {
                return Ok(count);
            }
            token = page.field("token")?.text()?.to_vec();
        }
    }
}

/// Returns the `{tag}` at the end of a stream's name.
fn tag(stream: &str) -> Result<&str> {
    let start = stream.find('{').ok_or("the stream has no tag")?;
    Ok(&stream[start..])
}
