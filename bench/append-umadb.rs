// Appends to UmaDB and prints appends/s. bench/install-peers builds it.
//
//   append-umadb URL CLIENTS IN_FLIGHT APPENDS

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::Arc;
use std::time::Instant;
use umadb_client::UmaDbClient;
use umadb_dcb::{DcbEvent, DcbEventStoreAsync};

#[tokio::main]
async fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let number = |i: usize| arguments[i].parse::<i64>().expect("a number");
    let (clients, in_flight, appends) = (number(2), number(3), number(4));
    let left = Arc::new(AtomicI64::new(appends));
    let mut connected = Vec::new();
    for _ in 0..clients {
        let client = UmaDbClient::new(arguments[1].clone()).connect_async().await;
        connected.push(Arc::new(client.expect("a connection")));
    }
    let start = Instant::now();
    let mut tasks = Vec::new();
    for client in connected {
        for _ in 0..in_flight {
            let (client, left) = (client.clone(), left.clone());
            tasks.push(tokio::spawn(async move {
                loop {
                    let n = left.fetch_sub(1, Ordering::Relaxed);
                    if n <= 0 {
                        break;
                    }
                    let event = DcbEvent::new()
                        .event_type("UserCreated")
                        .tags([format!("s-{}", n * 7919 % 10_000)])
                        .data(vec![0; 128]);
                    client.append(vec![event], None, None).await.expect("an append");
                }
            }));
        }
    }
    for task in tasks {
        task.await.expect("a client");
    }
    println!("{:.0}", appends as f64 / start.elapsed().as_secs_f64());
}
