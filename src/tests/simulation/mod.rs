//! A simulated environment for the operator: an API server, a Kafka cluster, kubelets and a clock, all deterministic
//! and in this process. Every write of the operator is numbered, and a test can make any of them fail or kill the
//! operator there.

mod apiserver;

pub mod clock;
mod connect;
mod driver;
pub mod dry_run;
mod end_state;
mod faults;
mod helper_pods;
mod invariants;
pub(super) mod kafka;
mod kube_controllers;
mod operator;
mod probe;
mod request;
mod rights;
mod scheduler;
pub mod secrets;
mod server_side_apply;
mod stored;
pub mod user_secrets;

use futures::future::LocalBoxFuture;
use std::ops::RangeInclusive;
use std::sync::LazyLock;

pub use apiserver::{Apiserver, State};
pub use driver::{CLUSTER, Simulation};
pub use faults::Fault;
pub use invariants::Actor;
pub use kafka::{Kafka, KafkaState, metadata_claim, node_id, served_file};
pub use probe::GreyFailure;
pub use request::Key;
pub use rights::Rights;

/// Runs a test on a runtime with a single thread: a simulation's time and random numbers are thread-local.
pub fn on_one_thread<T>(test: impl Future<Output = T>) -> T {
    block_on(Box::pin(test))
}

/// The box keeps the runtime from being compiled again for each of hundreds of tests.
fn block_on<T>(test: LocalBoxFuture<'_, T>) -> T {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap()
        .block_on(test)
}

/// Distance between the writes at which a test injects a fault. With `MORE_WRITES` in the environment it is `nightly`,
/// and with `EVERY_WRITE` it is 1, which takes minutes.
pub fn stride(nightly: usize) -> usize {
    let is_set = |name| std::env::var_os(name).is_some();
    if is_set("EVERY_WRITE") {
        1
    } else if is_set("MORE_WRITES") {
        nightly
    } else {
        7 * nightly
    }
}

/// The writes at which a test injects a fault: one of each [`stride`]. Which one depends on [`SAMPLE_SEED`], so that all
/// writes are tried over time.
pub fn sample(writes: RangeInclusive<usize>, nightly: usize) -> Vec<usize> {
    println!("to try the same writes again, set SAMPLE_SEED={}", *SAMPLE_SEED);
    one_of_each(writes, stride(nightly), *SAMPLE_SEED)
}

pub fn sample_seed() -> usize {
    *SAMPLE_SEED
}

/// The variable of this name, or else a number from Git's hashes of `src` and `crates` in the last commit. So the same code
/// gives the same result, also after a rebase. Outside of a repository it is 0.
static SAMPLE_SEED: LazyLock<usize> = LazyLock::new(|| {
    if let Ok(seed) = std::env::var("SAMPLE_SEED") {
        return seed.parse().expect("SAMPLE_SEED is a number");
    }

    let mut git = std::process::Command::new("git");
    git.args(["rev-parse", "HEAD:src", "HEAD:crates"])
        .current_dir(env!("CARGO_MANIFEST_DIR"));
    let hashes = git.output().map_or_default(|output| output.stdout);
    String::from_utf8_lossy(&hashes)
        .lines()
        .filter_map(|hash| usize::from_str_radix(hash.get(..6)?, 16).ok())
        .sum()
});

fn one_of_each(writes: RangeInclusive<usize>, stride: usize, seed: usize) -> Vec<usize> {
    let all: Vec<usize> = writes.collect();
    all.chunks(stride).map(|chunk| chunk[seed % chunk.len()]).collect()
}

#[test]
fn consecutive_seeds_sample_every_write() {
    let sampled: std::collections::BTreeSet<usize> = (100..107).flat_map(|seed| one_of_each(1..=30, 7, seed)).collect();

    assert_eq!(sampled, (1..=30).collect());
}
