//! The judge asks what edits have done. It plays random histories in the simulation, computes the effects after every write
//! of the operator, and compares them with the specs that a person has applied. The five rules are in `rules`.
//!
//! It must not use the crate `decisions`, or it would repeat that crate's mistakes.
//!
//! The number of a history determines its steps. `JUDGE_HISTORY=17` plays one and prints its writes, and
//! `JUDGE_HISTORIES=5000` plays that many. With both variables, the histories begin at that number and aren't shrunk.

mod admission;
mod dice;
mod edits;
mod effects;
mod kafka;
mod rules;
mod schemas;
mod specs;
mod steps;
mod world;

use super::simulation::{on_one_thread, sample_seed};
use rules::Violation;
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use steps::{Author, Step};
use world::World;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/tests/judge");
/// Histories in every run of the tests.
const SAMPLE: u64 = 60;

fn read_yaml<T: serde::de::DeserializeOwned>(file: &str) -> T {
    let text = std::fs::read_to_string(format!("{FOLDER}/{file}")).unwrap();
    serde_json::from_value(crate::cli::manifests::yaml::from_str(&text).unwrap()).unwrap()
}

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

/// Plays the steps that `next` returns, up to the first violation. A panic is one, too, so that its history is named.
fn play(mut next: impl FnMut(&World) -> Option<Step>) -> (Vec<String>, Result<(), Violation>) {
    let mut world = World::new();
    let steps = async {
        while let Some(step) = next(&world) {
            Box::pin(world.take(&step)).await?;
        }
        Box::pin(world.end()).await
    };

    let played = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| on_one_thread(steps)));
    let played = played.unwrap_or_else(|_| Err(Violation::new("panic", "see above")));
    if number("JUDGE_HISTORY").is_some() && number("JUDGE_HISTORIES").is_none() {
        println!("{}", world.simulation.trace().join("\n"));
    }
    (world.story, played)
}

fn replay(steps: &[Step]) -> (Vec<String>, Result<(), Violation>) {
    let mut steps = steps.iter().cloned();
    play(|_| steps.next())
}

/// Leaves out each step, and each changed field, without which the same rule is still broken in the same way.
fn shrink(mut steps: Vec<Step>, kind: &str) -> Vec<Step> {
    let still_fails = |steps: &[Step]| replay(steps).1.is_err_and(|violation| violation.kind == kind);

    // The first step creates the cluster.
    for index in (1..steps.len()).rev() {
        let mut fewer = steps.clone();
        fewer.remove(index);
        if still_fails(&fewer) {
            steps = fewer;
            continue;
        }

        for change in (0..steps[index].count_changes()).rev() {
            let mut smaller = steps.clone();
            smaller[index].remove_change(change);
            if still_fails(&smaller) {
                steps = smaller;
            }
        }
    }
    steps
}

/// Prints the first history with each kind of violation. `failures`: the numbers of all such histories.
fn judge(history: u64, failures: &Mutex<BTreeMap<String, Vec<u64>>>) {
    let mut author = Author::new(history);
    let mut steps = Vec::new();
    let (mut story, played) = play(|world| {
        let step = author.next(world)?;
        steps.push(step.clone());
        Some(step)
    });
    let Err(mut violation) = played else { return };

    let is_first = {
        let mut failures = failures.lock().unwrap();
        let of_kind = failures.entry(violation.kind.clone()).or_default();
        of_kind.push(history);
        of_kind.len() == 1
    };
    if !is_first {
        return;
    }

    if number("JUDGE_HISTORY").is_none()
        && let (shorter, Err(same)) = replay(&shrink(steps, &violation.kind))
    {
        story = shorter;
        violation = same;
    }
    println!("# JUDGE_HISTORY={history}\n{}\n# => {violation}\n", story.join("\n"));
}

#[test]
fn no_edit_does_what_nobody_wrote() {
    let given = number("JUDGE_HISTORY");
    let count = number("JUDGE_HISTORIES");
    let of_commit = || u64::try_from(sample_seed()).unwrap() * SAMPLE;
    let first = given.or(count.map(|_| 0)).unwrap_or_else(of_commit);
    let all = first..first + count.unwrap_or(if given.is_some() { 1 } else { SAMPLE });

    let next = AtomicU64::new(all.start);
    let failures = Mutex::default();
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                let own = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
                own.take_while(|history| all.contains(history))
                    .for_each(|history| judge(history, &failures));
            });
        }
    });

    let failures = failures.into_inner().unwrap();
    let lines = failures
        .iter()
        .map(|(kind, histories)| format!("{kind}: {histories:?}\n"));
    println!("histories {all:?} were played");
    assert!(failures.is_empty(), "{}", lines.collect::<String>());
}

#[test]
fn the_judge_shares_no_code_with_the_decisions() {
    let forbidden = ["productionkafka", "decisions"].join("_");
    let entries = walkdir::WalkDir::new(FOLDER).into_iter().map(Result::unwrap);
    let files: Vec<_> = entries.filter(|entry| entry.file_type().is_file()).collect();

    assert!(files.len() > 10);
    for file in files {
        let text = std::fs::read_to_string(file.path()).unwrap();
        assert!(!text.contains(&forbidden), "{}", file.path().display());
    }
}
