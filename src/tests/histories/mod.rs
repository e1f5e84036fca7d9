//! Random histories of a cluster: edits, annotations, users, topics, hibernation, restores, expiring certificates and
//! faults, in any order. The invariants are checked after every write, and the cluster must settle once the faults end.
//!
//! The number of a history determines its events. `HISTORY=17` plays one and prints its writes; `HISTORIES=5000` plays
//! that many. A history that fails is shrunk to the fewest events that break the same invariant. With both variables,
//! the histories begin at that number and aren't shrunk.

mod access;
pub mod addresses;
mod backup;
mod behaviour;
mod capacity;
mod certificates;
mod clients;
mod connect;
mod ending;
mod events;
mod grey_failures;
mod invariants;
mod out_of_service;
mod previews;
pub mod records;
mod teams;
mod themes;
mod tiered_storage;
mod ways_back;
mod witness;
mod world;

use super::simulation::on_one_thread;
use events::Step;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestCaseError, TestError, TestRng, TestRunner};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use themes::{History, Start};
use world::World;

/// Histories in every run of the tests.
const SAMPLE: u64 = 20;
const GREY_SAMPLE: u64 = 12;
/// Failures that are shrunk for each invariant, because shrinking plays a history many times.
const MAX_SHRUNK_FAILURES: usize = 3;

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

/// Returns the first violation. A panic is one, too, so that its history is named and the others are still played.
fn play(start: Start, steps: &[Step]) -> Result<(), String> {
    let played = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| play_to_its_end(start, steps)));
    played.unwrap_or_else(|_| Err("panic: see above".to_owned()))
}

fn play_to_its_end(start: Start, steps: &[Step]) -> Result<(), String> {
    on_one_thread(async {
        let mut world = World::new(start).await;
        let played = Box::pin(world.play(steps)).await;
        if number("HISTORY").is_some() && number("HISTORIES").is_none() {
            println!("{}", world.simulation.trace().join("\n"));
        }
        played?;

        Box::pin(ways_back::compare_with_new_cluster(&world, start, steps)).await
    })
}

/// A violation begins with the name of its invariant.
fn invariant(violation: &str) -> &str {
    violation.split_once(": ").map_or(violation, |(name, _)| name)
}

fn runner(history: u64) -> TestRunner {
    let seed = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, &history.to_be_bytes());
    let config = Config {
        max_shrink_iters: 60,
        failure_persistence: None,
        ..Config::default()
    };
    TestRunner::new_with_rng(config, TestRng::from_seed(RngAlgorithm::ChaCha, seed.as_ref()))
}

/// `failures`: how often each invariant was broken so far.
fn failure(history: u64, generate: fn(u64) -> History, failures: &Mutex<BTreeMap<String, usize>>) -> Option<String> {
    let mut runner = runner(history);
    let History { start, steps } = generate(history);
    let start = start.new_tree(&mut runner).unwrap().current();
    let tree = steps.new_tree(&mut runner).unwrap();
    let mut steps = tree.current();
    let mut violation = play(start, &steps).err()?;

    let broken = invariant(&violation).to_owned();
    let count = *failures
        .lock()
        .unwrap()
        .entry(broken.clone())
        .and_modify(|count| *count += 1)
        .or_insert(1);
    if count <= MAX_SHRUNK_FAILURES && number("HISTORY").is_none() {
        let shrunk = runner.run_one(tree, |steps| match play(start, &steps) {
            Err(violation) if invariant(&violation) == broken => Err(TestCaseError::fail(violation)),
            _ => Ok(()),
        });
        if let Err(TestError::Fail(reason, shortest)) = shrunk {
            violation = reason.to_string();
            steps = shortest;
        }
    }

    let steps: String = steps.iter().map(|step| format!("\n  {step}")).collect();
    Some(format!("HISTORY={history} {start:?}{steps}\n  => {violation}"))
}

#[test]
fn random_histories_harm_nothing_and_end_in_a_quiet_cluster() {
    play_all(themes::history, SAMPLE);
}

#[test]
fn no_step_and_no_advice_makes_a_grey_failure_worse() {
    play_all(|_| grey_failures::history(), GREY_SAMPLE);
}

fn play_all(generate: fn(u64) -> History, sample: u64) {
    let first = number("HISTORY");
    let count = number("HISTORIES").unwrap_or(if first.is_some() { 1 } else { sample });
    let all = first.unwrap_or(0)..first.unwrap_or(0) + count;
    let next = AtomicU64::new(all.start);
    let failures = Mutex::default();
    let threads = std::thread::available_parallelism().map_or(1, usize::from);

    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                let own = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
                for history in own.take_while(|history| all.contains(history)) {
                    if let Some(report) = failure(history, generate, &failures) {
                        println!("{report}\n");
                    }
                }
            });
        }
    });

    let failures = failures.into_inner().unwrap();
    println!(
        "{} histories, {} failed",
        all.end - all.start,
        failures.values().sum::<usize>()
    );
    assert!(failures.is_empty(), "{failures:#?}");
}
