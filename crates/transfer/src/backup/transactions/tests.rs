//! Plays producers, their coordinators and an observer in a random order, one write or one answer at a time. As with
//! librdkafka, nothing in a batch names its transaction.

use super::cut::{Cut, find};
use super::error::CutError;
use super::window::{LoggedOffsetCommit, Offsets, Scan, Window};
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::records::{OffsetCommit, TransactionChange, TransactionPart, TransactionStep};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

const FULL_SCANS: usize = 4;

fn data(number: u64) -> TopicPartition {
    TopicPartition::new("out", i32::try_from(number).unwrap())
}

fn offsets_log() -> TopicPartition {
    TopicPartition::new("__consumer_offsets", 0)
}

fn coordinator(producer: i64) -> TopicPartition {
    TopicPartition::new("__transaction_state", i32::try_from(producer % 2).unwrap())
}

#[derive(Clone)]
enum Entry {
    Change(TransactionStep),
    /// With the number of its transaction.
    Batch(TransactionPart, i64),
}

struct Kafka {
    random: u64,
    /// The most writes between two answers to the observer.
    speed: u64,
    logs: BTreeMap<TopicPartition, Vec<(i64, Entry)>>,
    /// What each producer and its coordinator have yet to write for the current transaction.
    queues: Vec<VecDeque<(TopicPartition, Entry)>>,
    transactions: i64,
    aborted: BTreeSet<i64>,
}

impl Kafka {
    fn below(&mut self, limit: u64) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.random >> 33) % limit
    }

    fn transaction(&mut self, producer: i64) -> VecDeque<(TopicPartition, Entry)> {
        self.transactions += 1;
        let number = self.transactions;

        let mut written: Vec<_> = (0..=self.below(4)).map(|_| data(self.below(3))).collect();
        written.push(offsets_log());
        let partitions: BTreeSet<_> = written.iter().cloned().collect();

        let (prepare, marker, complete) = if self.below(5) == 0 {
            self.aborted.insert(number);
            (TransactionStep::Other, TransactionPart::Abort, TransactionStep::Other)
        } else {
            let prepare = TransactionStep::PrepareCommit(partitions.clone());
            (prepare, TransactionPart::Commit, TransactionStep::CompleteCommit)
        };

        let mut markers = Vec::from_iter(partitions);
        markers.sort_by_cached_key(|_| self.below(100));

        let mut queue = VecDeque::from([(coordinator(producer), Entry::Change(TransactionStep::Other))]);
        queue.extend(
            written
                .into_iter()
                .map(|id| (id, Entry::Batch(TransactionPart::Records, number))),
        );
        queue.push_back((coordinator(producer), Entry::Change(prepare)));
        queue.extend(markers.into_iter().map(|id| (id, Entry::Batch(marker, number))));
        queue.push_back((coordinator(producer), Entry::Change(complete)));
        queue
    }

    fn run(&mut self, writes: u64) {
        for _ in 0..writes {
            // Higher producers are slower, so some stay in one step for the whole window.
            let count = self.below(self.queues.len() as u64) + 1;
            let index = usize::try_from(self.below(count)).unwrap();
            let producer = i64::try_from(index).unwrap();

            if self.queues[index].is_empty() {
                self.queues[index] = self.transaction(producer);
            }
            let (id, entry) = self.queues[index].pop_front().unwrap();
            self.logs.entry(id).or_default().push((producer, entry));
        }
    }

    fn ends(&mut self, ids: &[TopicPartition]) -> Offsets {
        let mut ends = Offsets::new();
        for id in ids {
            let writes = self.below(self.speed + 1);
            self.run(writes);
            ends.insert(id.clone(), self.entries(id).last().map_or(0, |(offset, _)| offset + 1));
        }
        ends
    }

    fn entries(&self, id: &TopicPartition) -> impl Iterator<Item = (i64, &(i64, Entry))> {
        (0..).zip(self.logs.get(id).into_iter().flatten())
    }

    /// By producer, the first offset of its open transaction.
    fn open_transactions(&self, id: &TopicPartition) -> BTreeMap<i64, i64> {
        let mut open = BTreeMap::new();
        for (offset, (producer, entry)) in self.entries(id) {
            if matches!(entry, Entry::Batch(TransactionPart::Records, _)) {
                open.entry(*producer).or_insert(offset);
            } else {
                open.remove(producer);
            }
        }
        open
    }

    fn committing(&self) -> BTreeSet<i64> {
        let is_committing = |queue: &VecDeque<(TopicPartition, Entry)>| {
            matches!(
                queue.front(),
                Some((
                    _,
                    Entry::Batch(TransactionPart::Commit, _) | Entry::Change(TransactionStep::CompleteCommit)
                ))
            )
        };
        let producers = (0..).zip(&self.queues).filter(|(_, queue)| is_committing(queue));
        producers.map(|(producer, _)| producer).collect()
    }

    /// In the order of `observe`.
    fn observe(&mut self, scans: usize) -> Result<Window, CutError> {
        let written = [data(0), data(1), data(2), offsets_log()];
        let coordinators = [coordinator(0), coordinator(1)];
        let mut window = Window::default();

        let end = self.ends(&[offsets_log()])[&offsets_log()];
        let stable = self.open_transactions(&offsets_log()).into_values().min();
        let mut begin = self.ends(&written);
        begin.insert(offsets_log(), stable.unwrap_or(end));
        begin.extend(self.ends(&coordinators));

        for id in &written {
            for (producer, first) in self.open_transactions(id) {
                if first < begin[id] {
                    window.add_batch(id, first, producer, TransactionPart::Records);
                }
            }
        }

        let mut before = self.ends(&coordinators);
        for number in 1..=scans {
            let ends = self.ends(&written);
            let after = self.ends(&coordinators);
            let before = std::mem::replace(&mut before, after.clone());
            window.scans.push(Scan { before, ends, after });

            if number == FULL_SCANS {
                window.committing = self.committing();
            }
        }

        for (id, first) in &begin {
            for (offset, (producer, entry)) in self.entries(id).filter(|(offset, _)| offset >= first) {
                add(&mut window, id, offset, *producer, entry.clone())?;
            }
        }
        Ok(window)
    }

    fn assert_whole(&self, cut: &Cut, seed: u64) {
        let mut is_included = BTreeMap::new();
        for id in cut.ends.keys() {
            for (offset, (producer, entry)) in self.entries(id) {
                if let Entry::Batch(TransactionPart::Records, number) = entry
                    && !self.aborted.contains(number)
                {
                    let includes = cut.includes(id, *producer, offset);
                    let others = is_included.entry(*number).or_insert(includes);
                    assert_eq!(*others, includes, "seed {seed}: transaction {number} is split");
                }
            }
        }

        // Each transaction commits its own number as an offset.
        let committed = cut
            .offset_commits
            .iter()
            .map(|commit| commit.position.as_ref().unwrap().0);
        let committed: BTreeSet<i64> = committed.collect();
        let mut expected = is_included.iter().filter(|(_, is_included)| **is_included);
        assert!(
            committed.iter().all(|number| is_included.get(number) == Some(&true)),
            "seed {seed}"
        );
        assert!(expected.next().is_some(), "seed {seed}: the cut is empty");
    }
}

fn add(window: &mut Window, id: &TopicPartition, offset: i64, producer: i64, entry: Entry) -> Result<(), CutError> {
    let (part, number) = match entry {
        Entry::Change(step) => return window.add_change(id, offset, TransactionChange { producer, step }),
        Entry::Batch(part, number) => (part, number),
    };

    window.add_batch(id, offset, producer, part);
    if *id == offsets_log() && part == TransactionPart::Records {
        commit_offset(window, offset, producer, TopicPartition::new("in", 0), number);
    }
    Ok(())
}

fn commit_offset(window: &mut Window, offset: i64, producer: i64, partition: TopicPartition, position: i64) {
    let commit = OffsetCommit {
        group: producer.to_string(),
        partition,
        position: Some((position, String::new())),
    };
    window
        .offset_commits
        .entry(offsets_log())
        .or_default()
        .push(LoggedOffsetCommit {
            offset,
            producer: Some(producer),
            commit,
        });
}

/// Returns how many of 300 histories have a cut.
fn count_cuts(producers: usize, speed: u64, scans: usize) -> usize {
    let has_cut = |seed: &u64| {
        let mut kafka = Kafka {
            random: *seed,
            speed,
            logs: BTreeMap::new(),
            queues: vec![VecDeque::new(); producers],
            transactions: 0,
            aborted: BTreeSet::new(),
        };
        kafka.run(400);

        match kafka.observe(scans).and_then(|window| find(&window, FULL_SCANS)) {
            Ok(cut) => {
                kafka.run(400);
                kafka.assert_whole(&cut, *seed);
                true
            }
            Err(CutError::Unaligned(_)) => false,
            Err(error) => panic!("seed {seed}: {error}"),
        }
    };
    (0..300).filter(has_cut).count()
}

#[test]
fn producers_that_never_pause_have_a_cut_and_it_splits_no_transaction() {
    assert!(count_cuts(8, 2, 100) >= 290);
}

#[test]
fn an_observer_that_is_too_slow_or_too_brief_finds_no_cut_rather_than_a_wrong_one() {
    for (producers, speed, scans) in [(2, 4, FULL_SCANS), (3, 8, 10), (12, 1, FULL_SCANS)] {
        assert!((1..300).contains(&count_cuts(producers, speed, scans)), "{producers}");
    }
}

#[test]
fn a_transaction_is_in_no_cut_without_the_one_whose_records_it_has_consumed() {
    let commit = |id: TopicPartition| Entry::Change(TransactionStep::PrepareCommit([id].into()));
    let complete = Entry::Change(TransactionStep::CompleteCommit);
    let scan = |before: [i64; 2], end: i64, after: [i64; 2]| Scan {
        before: (0..).map(coordinator).zip(before).collect(),
        ends: [(data(0), end), (offsets_log(), end)].into(),
        after: (0..).map(coordinator).zip(after).collect(),
    };

    let mut window = Window::default();
    for (producer, id) in [(0, data(0)), (1, offsets_log())] {
        window.add_batch(&id, 0, producer, TransactionPart::Records);
        window.add_batch(&id, 1, producer, TransactionPart::Commit);
        add(&mut window, &coordinator(producer), 0, producer, commit(id)).unwrap();
        add(&mut window, &coordinator(producer), 1, producer, complete.clone()).unwrap();
    }
    commit_offset(&mut window, 0, 1, data(0), 2);

    // The second coordinator answers late, after both commits.
    window.scans = vec![
        scan([0, 0], 0, [0, 2]),
        scan([0, 2], 2, [2, 2]),
        scan([2, 2], 2, [2, 2]),
    ];
    assert!(matches!(find(&window, 2), Err(CutError::Dependent)));

    let cut = find(&window, 3).unwrap();
    assert!(cut.includes(&data(0), 0, 0));
    assert_eq!(cut.offset_commits.len(), 1);
}

#[test]
fn a_marker_that_may_be_a_repetition_prevents_the_cut() {
    let scan = Scan {
        ends: [(data(0), 3)].into(),
        ..Scan::default()
    };
    let mut window = Window {
        scans: vec![scan; 2],
        ..Window::default()
    };
    for (offset, part) in (0..).zip([
        TransactionPart::Records,
        TransactionPart::Commit,
        TransactionPart::Commit,
    ]) {
        window.add_batch(&data(0), offset, 7, part);
    }

    assert!(matches!(find(&window, 2), Err(CutError::Irregular(7))));
}
