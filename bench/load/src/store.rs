//! The operations that both stores offer.

pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

pub const EVENT_NAME: &str = "Added";
pub const PAYLOAD: &[u8] = &[b'x'; 256];

pub trait Store {
    /// Appends `count` events if the stream is at `last`, and returns the stream's new position.
    fn append(&mut self, stream: &str, count: usize, last: Option<u64>) -> Result<u64>;

    /// Reads one stream, and returns the number of events.
    fn read(&mut self, stream: &str) -> Result<usize>;

    /// Reads all streams, and returns the number of events.
    fn scan(&mut self) -> Result<usize>;
}
