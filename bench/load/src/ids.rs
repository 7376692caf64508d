//! Event ids.

use std::hash::{BuildHasher, RandomState};
use std::time::UNIX_EPOCH;

/// 2^64 divided by the golden ratio, whose multiples are spread evenly.
pub const GOLDEN_RATIO: u64 = 0x9E37_79B9_7F4A_7C15;

pub enum IdKind {
    Random,
    TimeOrdered,
}

pub struct IdGenerator {
    kind: IdKind,
    state: u64,
}

impl IdGenerator {
    pub fn new(kind: IdKind) -> Self {
        let state = RandomState::new().hash_one(0);
        Self { kind, state }
    }

    /// Returns a UUID of version 4 or 7.
    pub fn next_id(&mut self) -> String {
        let (high, low) = (self.random(), self.random());
        let (version, first_48_bits) = match self.kind {
            IdKind::Random => (4, high >> 16),
            IdKind::TimeOrdered => (7, epoch_millis()),
        };
        format!(
            "{:08x}-{:04x}-{version}{:03x}-8{:03x}-{:012x}",
            first_48_bits >> 16,
            first_48_bits & 0xffff,
            high & 0xfff,
            low >> 52,
            low & 0xffff_ffff_ffff
        )
    }

    /// SplitMix64.
    fn random(&mut self) -> u64 {
        self.state = self.state.wrapping_add(GOLDEN_RATIO);
        let mut bits = self.state;
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        bits ^ (bits >> 31)
    }
}

fn epoch_millis() -> u64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64
}
