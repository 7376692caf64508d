//! The requests that each client sends.

use std::str::FromStr;
use std::time::{Duration, Instant};

use crate::ids::GOLDEN_RATIO;
use crate::store::{Result, Store};

const FILLED_STREAMS: u64 = 5000;

/// Appends move to a new stream once a stream has at least this many events.
const EVENTS_PER_STREAM: usize = 10;

pub enum Work {
    Append,
    Grow,
    Fill,
    Read,
    Scan,
}

impl FromStr for Work {
    type Err = String;

    fn from_str(name: &str) -> std::result::Result<Self, String> {
        match name {
            "append" => Ok(Self::Append),
            "grow" => Ok(Self::Grow),
            "fill" => Ok(Self::Fill),
            "read" => Ok(Self::Read),
            "scan" => Ok(Self::Scan),
            _ => Err(format!("unknown work {name}")),
        }
    }
}

/// One completed request.
pub struct Sample {
    pub events: usize,
    pub latency: Duration,
}

/// The stream to which a client currently appends.
#[derive(Default)]
struct OpenStream {
    number: u64,
    events: usize,
    last: Option<u64>,
}

pub struct Workload {
    pub work: Work,
    pub clients: u64,
    pub deadline: Instant,
    pub size: usize,
    pub name: String,
}

impl Workload {
    pub fn run(&self, store: &mut dyn Store, client: u64) -> Result<Vec<Sample>> {
        let mut samples = Vec::new();
        let mut stream = OpenStream::default();
        let mut request = client; // unique across clients
        while self.includes(request) {
            let started = Instant::now();
            let events = match self.work {
                Work::Append => self.append(store, client, &mut stream)?,
                Work::Grow => self.create(store, &self.new_stream(client, request))?,
                Work::Fill => self.create(store, &filled_stream(request))?,
                Work::Read => self.read(store, request)?,
                Work::Scan => self.scan(store)?,
            };
            let latency = started.elapsed();
            samples.push(Sample { events, latency });
            request += self.clients;
        }
        Ok(samples)
    }

    fn includes(&self, request: u64) -> bool {
        match self.work {
            Work::Grow | Work::Fill => request < FILLED_STREAMS,
            Work::Append | Work::Read | Work::Scan => Instant::now() < self.deadline,
        }
    }

    fn append(&self, store: &mut dyn Store, client: u64, stream: &mut OpenStream) -> Result<usize> {
        let name = self.new_stream(client, stream.number);
        stream.last = Some(store.append(&name, self.size, stream.last)?);
        stream.events += self.size;
        if stream.events >= EVENTS_PER_STREAM {
            *stream = OpenStream {
                number: stream.number + 1,
                ..OpenStream::default()
            };
        }
        Ok(self.size)
    }

    fn create(&self, store: &mut dyn Store, stream: &str) -> Result<usize> {
        store.append(stream, self.size, None)?;
        Ok(self.size)
    }

    fn read(&self, store: &mut dyn Store, request: u64) -> Result<usize> {
        let hash = request.wrapping_mul(GOLDEN_RATIO) >> 32;
        let stream = filled_stream(hash % FILLED_STREAMS);
        let events = store.read(&stream)?;
        if events != self.size {
            return Err(format!("{stream} has {events} events instead of {}", self.size).into());
        }
        Ok(events)
    }

    fn scan(&self, store: &mut dyn Store) -> Result<usize> {
        let events = store.scan()?;
        if events < self.size {
            return Err(format!("the store has only {events} of {} events", self.size).into());
        }
        Ok(events)
    }

    fn new_stream(&self, client: u64, number: u64) -> String {
        format!("cart-{{{}-{client}-{number}}}", self.name)
    }
}

fn filled_stream(number: u64) -> String {
    format!("item-{{{number}}}")
}
