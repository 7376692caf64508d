//! Tephra, through its own client. A stream is a tag.

use tephra_client::{AppendCondition, Client, Event, Position, Query, QueryItem, Tag, Tags};

use crate::store::{EVENT_NAME, PAYLOAD, Result, Store};

pub struct Tephra {
    client: Client,
}

impl Tephra {
    pub fn connect(address: &str) -> Result<Self> {
        let client = Client::connect(address)?;
        Ok(Self { client })
    }
}

impl Store for Tephra {
    fn append(&mut self, stream: &str, count: usize, last: Option<u64>) -> Result<u64> {
        let mut events = Vec::with_capacity(count);
        for _ in 0..count {
            events.push(Event::new(EVENT_NAME, [stream], PAYLOAD.to_vec())?);
        }
        let mut condition = AppendCondition::new(query(stream)?);
        if let Some(position) = last {
            condition = condition.after(Position::new(position));
        }
        Ok(self.client.append(events, Some(condition))?.last.get())
    }

    fn read(&mut self, stream: &str) -> Result<usize> {
        let (events, _) = self.client.read_all(query(stream)?, Position::ZERO, None)?;
        Ok(events.len())
    }

    fn scan(&mut self) -> Result<usize> {
        let mut count = 0;
        for event in self.client.read(Query::all(), Position::ZERO, None)? {
            event?;
            count += 1;
        }
        Ok(count)
    }
}

fn query(stream: &str) -> Result<Query> {
    let tags = Tags::new([Tag::new(stream)?])?;
    Ok(Query::item(QueryItem::with_tags(tags)))
}
