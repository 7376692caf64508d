//! One load generator for SierraDB and Tephra. bench/install-peers builds it.
//!
//! Each thread has one connection with one request in flight.

mod ids;
mod resp;
mod sierra;
mod store;
mod tephra;
mod workload;

use std::process::ExitCode;
use std::thread;
use std::time::{Duration, Instant};

use ids::{IdGenerator, IdKind};
use sierra::Sierra;
use store::{Result, Store};
use tephra::Tephra;
use workload::{Sample, Workload};

const USAGE: &str = "\
usage: load STORE PORT WORK THREADS SECONDS SIZE NAME

Prints events/s, the p50 and p99 of a request in ms, and the number of events.

STORE  tephra, sierra (no event ids), sierra-v4 (random ids) or sierra-v7 (time-ordered ids)
WORK   append  appends transactions of SIZE events to new streams
       grow    creates 5,000 new streams of SIZE events, regardless of SECONDS
       fill    like grow, but creates the streams for read
       read    reads random streams, which must have SIZE events
       scan    reads the whole store, which must have at least SIZE events
NAME   distinguishes the new streams from those of other runs";

fn connect(store: &str, port: u16) -> Result<Box<dyn Store>> {
    let address = format!("127.0.0.1:{port}");
    let ids = match store {
        "tephra" => return Ok(Box::new(Tephra::connect(&address)?)),
        "sierra" => None,
        "sierra-v4" => Some(IdGenerator::new(IdKind::Random)),
        "sierra-v7" => Some(IdGenerator::new(IdKind::TimeOrdered)),
        _ => return Err(format!("unknown store {store}").into()),
    };
    Ok(Box::new(Sierra::connect(&address, ids)?))
}

fn run_clients(store: &str, port: u16, workload: &Workload) -> Result<Vec<Sample>> {
    thread::scope(|scope| {
        let clients: Vec<_> = (0..workload.clients)
            .map(|client| scope.spawn(move || workload.run(connect(store, port)?.as_mut(), client)))
            .collect();
        let mut samples = Vec::new();
        for client in clients {
            samples.extend(client.join().map_err(|_| "a client panicked")??);
        }
        Ok(samples)
    })
}

fn report(mut samples: Vec<Sample>, elapsed: Duration) -> Result<()> {
    if samples.is_empty() {
        return Err("no request was sent".into());
    }
    samples.sort_by_key(|sample| sample.latency);
    let millis = |percentile: usize| {
        let sample = &samples[samples.len() * percentile / 100];
        sample.latency.as_secs_f64() * 1000.0
    };
    let events: usize = samples.iter().map(|sample| sample.events).sum();
    let rate = events as f64 / elapsed.as_secs_f64();
    println!("{rate:.0} {:.2} {:.2} {events}", millis(50), millis(99));
    Ok(())
}

fn run(arguments: &[String]) -> Result<()> {
    let [store, port, work, threads, seconds, size, name] = arguments else {
        return Err(USAGE.into());
    };
    let started = Instant::now();
    let workload = Workload {
        work: work.parse()?,
        clients: threads.parse()?,
        deadline: started + Duration::try_from_secs_f64(seconds.parse()?)?,
        size: size.parse()?,
        name: name.clone(),
    };
    let samples = run_clients(store, port.parse()?, &workload)?;
    report(samples, started.elapsed())
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match run(&arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}
