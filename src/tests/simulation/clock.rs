//! Time and random numbers of a simulation. They are thread-local, so simulations on different threads don't affect
//! each other.

use jiff::Timestamp;
use std::cell::Cell;
use std::time::Duration;

/// Midnight (UTC), so that the date doesn't change before a run has settled.
const START: i64 = 1_780_272_000;

thread_local! {
    static NOW: Cell<i64> = const { Cell::new(START) };
    static DRAWN: Cell<u64> = const { Cell::new(0) };
    static SLOW_KEYS: Cell<bool> = const { Cell::new(false) };
}

pub fn reset() {
    NOW.set(START);
    DRAWN.set(0);
    SLOW_KEYS.set(false);
}

/// Lets a reconciliation create only one key. Takes effect with the operator's next process.
pub fn slow_keys() {
    SLOW_KEYS.set(true);
}

/// How long a reconciliation may take to create keys.
pub fn keys_for() -> Duration {
    if SLOW_KEYS.get() { Duration::ZERO } else { Duration::MAX }
}

/// The current time and the number of random values, for `resume`.
pub fn position() -> (i64, u64) {
    (NOW.get(), DRAWN.get())
}

/// Continues from the `position` of another run.
pub fn resume((seconds, drawn): (i64, u64)) {
    NOW.set(seconds);
    DRAWN.set(drawn);
}

pub fn advance(seconds: i64) {
    NOW.set(NOW.get() + seconds);
}

/// Seconds since the epoch.
pub fn seconds() -> i64 {
    NOW.get()
}

pub fn now() -> Timestamp {
    Timestamp::from_second(seconds()).unwrap()
}

/// Every call in a run returns other bytes, even if the operator is killed in between.
pub fn random(bytes: &mut [u8; 32]) -> bool {
    DRAWN.set(DRAWN.get() + 1);
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &DRAWN.get().to_be_bytes());
    bytes.copy_from_slice(digest.as_ref());
    true
}
