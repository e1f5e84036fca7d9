//! Evens out how full the volumes of each broker are, by moving replicas between its log directories (KIP-113).
//!
//! It compares the sizes of replicas, not the used bytes: Kafka deletes the files of a moved replica a minute later.

use super::input::{BrokerState, LogDirSpace, PartitionId, PlannerInput};
use super::load::float;
use super::plan::Work;

/// Moves are planned if the used fractions of two volumes differ by more than this, until they differ by `AIM`.
const MAX_DIFFERENCE: f64 = 0.08;
const AIM: f64 = 0.02;
/// A move that makes its target fuller than its source must shrink their difference to less than this fraction.
const MIN_IMPROVEMENT: f64 = 0.9;
/// Bounds the planning time. The next plan finds the remaining moves.
const MAX_PLANNED_PER_BROKER: usize = 50;
const MAX_ONGOING_PER_BROKER: usize = 2;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDirMove {
    pub broker: i32,
    pub id: PartitionId,
    pub from: String,
    pub to: String,
    /// The bytes that are left to copy.
    pub bytes: u64,
}

impl LogDirMove {
    pub const fn work(&self) -> Work {
        Work {
            replicas: 1,
            bytes: self.bytes,
        }
    }

    /// The request that cancels this move: Kafka cancels it if the target is the replica's current log directory.
    #[must_use]
    pub fn cancellation(&self) -> Self {
        Self {
            to: self.from.clone(),
            ..self.clone()
        }
    }

    /// Whether the target volume is too full to finish the move.
    pub fn lacks_room(&self, input: &PlannerInput) -> bool {
        let mut dirs = input.log_dirs.get(&self.broker).into_iter().flatten();
        self.bytes > 0 && dirs.any(|dir| dir.path == self.to && dir.free == 0)
    }
}

/// The moves that brokers are making, whoever has requested them.
pub fn ongoing(input: &PlannerInput) -> Vec<LogDirMove> {
    let mut moves = Vec::new();
    for (broker, dirs) in &input.log_dirs {
        for target in dirs {
            for (id, copied) in &target.incoming {
                let source = dirs.iter().find_map(|dir| Some((dir, dir.replicas.get(id)?)));
                moves.extend(source.map(|(source, bytes)| LogDirMove {
                    broker: *broker,
                    id: id.clone(),
                    from: source.path.clone(),
                    to: target.path.clone(),
                    bytes: bytes.saturating_sub(*copied),
                }));
            }
        }
    }
    moves
}

/// The moves that are left to begin on the serving brokers.
pub fn plan(input: &PlannerInput) -> Vec<LogDirMove> {
    let ongoing = ongoing(input);
    let mut moves = Vec::new();

    for broker in input
        .brokers
        .iter()
        .filter(|broker| broker.state == BrokerState::Serving)
    {
        let mut volumes = broker_volumes(input, broker.id, &ongoing);
        if difference(&volumes) > MAX_DIFFERENCE {
            let next = || (difference(&volumes) > AIM).then(|| next_move(broker.id, &mut volumes))?;
            moves.extend(std::iter::from_fn(next).take(MAX_PLANNED_PER_BROKER));
        }
    }
    moves
}

/// Those of the planned moves that may begin now.
pub fn next_batch(planned: &[LogDirMove], ongoing: &[LogDirMove]) -> Vec<LogDirMove> {
    let of_each_broker = planned.chunk_by(|left, right| left.broker == right.broker);
    let batches = of_each_broker.flat_map(|moves| {
        let broker = moves.first().map(|next| next.broker);
        let busy = ongoing.iter().filter(|other| Some(other.broker) == broker).count();
        moves.iter().take(MAX_ONGOING_PER_BROKER.saturating_sub(busy))
    });
    batches.cloned().collect()
}

/// A volume as it will be after the ongoing and the planned moves.
struct Volume<'a> {
    path: &'a str,
    total: f64,
    stored: f64,
    /// Free bytes. Outgoing replicas add nothing, because a replica takes space on both volumes while it is copied.
    free: u64,
    /// The replicas that may still be moved off this volume.
    replicas: Vec<(&'a PartitionId, u64)>,
}

impl Volume<'_> {
    fn usage(&self) -> f64 {
        self.stored / self.total
    }
}

fn broker_volumes<'a>(input: &'a PlannerInput, broker: i32, ongoing: &[LogDirMove]) -> Vec<Volume<'a>> {
    let dirs = input.log_dirs.get(&broker).map_or(&[][..], Vec::as_slice);
    let own = || ongoing.iter().filter(|next| next.broker == broker);

    let volume = |dir: &'a LogDirSpace| {
        let staying = dir.replicas.iter().filter(|(id, _)| own().all(|next| next.id != **id));
        let replicas: Vec<_> = staying.map(|(id, bytes)| (id, *bytes)).collect();
        let to_come: u64 = own().filter(|next| next.to == dir.path).map(|next| next.bytes).sum();
        let sizes = replicas.iter().map(|(_, bytes)| bytes).chain(dir.incoming.values());

        Volume {
            path: &dir.path,
            total: float(dir.total.max(1)),
            stored: sizes.copied().chain([to_come]).map(float).sum(),
            free: dir.free.saturating_sub(to_come),
            replicas,
        }
    };
    dirs.iter().map(volume).collect()
}

fn difference(volumes: &[Volume<'_>]) -> f64 {
    let usages = || volumes.iter().map(Volume::usage);
    usages().fold(0.0, f64::max) - usages().fold(f64::INFINITY, f64::min)
}

/// Plans one move to the emptiest volume, from the fullest volume that has a replica of a suitable size.
fn next_move(broker: i32, volumes: &mut [Volume<'_>]) -> Option<LogDirMove> {
    volumes.sort_by(|left, right| left.usage().total_cmp(&right.usage()));
    let (target, sources) = volumes.split_first_mut()?;

    sources.iter_mut().rev().find_map(|source| {
        let difference = source.usage() - target.usage();
        let left = |bytes: u64| (difference - float(bytes) / source.total - float(bytes) / target.total).abs();

        let fitting = source.replicas.iter().enumerate().filter(|(_, (_, bytes))| {
            let overshoots = float(*bytes) / source.total + float(*bytes) / target.total > difference;
            (1..=target.free).contains(bytes) && (!overshoots || left(*bytes) < MIN_IMPROVEMENT * difference)
        });
        let best = fitting.min_by(|(_, first), (_, second)| left(first.1).total_cmp(&left(second.1)));
        let (position, _) = if difference > AIM { best? } else { return None };

        let (id, bytes) = source.replicas.swap_remove(position);
        source.stored -= float(bytes);
        target.stored += float(bytes);
        target.free -= bytes;
        Some(LogDirMove {
            broker,
            id: id.clone(),
            from: source.path.to_owned(),
            to: target.path.to_owned(),
            bytes,
        })
    })
}
