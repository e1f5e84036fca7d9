//! Commits the translated offsets of groups in the cluster of the copies.
//!
//! A group that `spec.groups` selects is always moved. Without that field, a group that commits here itself is left
//! alone: it would skip or repeat records.

use super::shadow::{self, Author, Shadow};
use super::{Groups, Round};
use crate::mirror::report::problems::{Problem, Severity};
use crate::mirror::session::state::SessionContext;
use crate::mirror::session::translation;
use futures::future::join_all;
use productionkafka_kafka_client::groups::coordinators::{Coordinator, GroupPositions};
use productionkafka_kafka_client::{CommittedOffset, ErrorCode, KafkaError, LogPosition, Positions, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::Instant;

/// Groups that are moved at the same time, also during a takeover.
const MAX_CONCURRENT_COMMITS: usize = 8;

/// One group in one round.
struct Move<'a> {
    shared: &'a SessionContext,
    group: &'a str,
    wanted: Positions,
    /// What the group and its shadow have here.
    stored: Positions,
    shadow: Positions,
    /// Unchanged offsets are committed, too.
    is_renewal: bool,
}

enum Outcome {
    Followed,
    /// The group is left alone, for this reason.
    Independent(&'static str),
}

impl Groups {
    /// Commits the positions that the target has differently, or all if they have to be renewed. Returns the groups
    /// that are left alone.
    pub(super) async fn commit_positions(&mut self, round: &mut Round) -> BTreeSet<String> {
        let shared = &*self.shared;
        let settings = &shared.clients.settings;
        let is_renewal = self.renewed_at.is_none_or(|at| at.elapsed() >= settings.renewal());

        let wanted = wanted_positions(round);
        let with_shadow = |group: &String| [group.clone(), shadow::name(&settings.name, group)];
        let names: Vec<String> = wanted.keys().flat_map(with_shadow).collect();
        let mut current = shared.clients.target.positions_of(&names, false).await;

        let mut moves = Vec::new();
        let mut problems = Vec::new();
        for (group, wanted) in &wanted {
            match with_shadow(group).map(|name| take(&mut current, &name)) {
                [Ok(stored), Ok(shadow)] => moves.push(Move {
                    shared,
                    group,
                    wanted: wanted.clone(),
                    stored,
                    shadow,
                    is_renewal,
                }),
                [Err(error), _] | [_, Err(error)] => problems.push(not_moved(group, &error)),
            }
        }

        let mut independent = BTreeSet::new();
        for chunk in moves.chunks(MAX_CONCURRENT_COMMITS) {
            let outcomes = join_all(chunk.iter().map(Move::carry_out)).await;
            for (Move { group, .. }, outcome) in chunk.iter().zip(outcomes) {
                match outcome {
                    Ok(Outcome::Followed) => {}
                    Ok(Outcome::Independent(why)) => {
                        problems.push(left_alone(group, why));
                        independent.insert((*group).to_owned());
                    }
                    Err(error) => problems.push(not_moved(group, &error)),
                }
            }
        }

        // A group with a lasting problem must not make every round a renewal.
        if is_renewal && !problems.iter().any(|problem| problem.severity == Severity::Transient) {
            self.renewed_at = Some(Instant::now());
        }
        round.problems.extend(problems);
        independent
    }
}

fn wanted_positions(round: &Round) -> BTreeMap<String, Positions> {
    let mut wanted: BTreeMap<String, Positions> = BTreeMap::new();
    for entry in &round.entries {
        // Without a leader epoch, because those of the source mean nothing in the target.
        let position = CommittedOffset {
            next: LogPosition::at(entry.translation.target_offset),
            note: entry.metadata.clone(),
        };
        let of_group = wanted.entry(entry.key.group.clone()).or_default();
        of_group.insert(entry.key.id.clone(), position);
    }
    wanted
}

fn take(answers: &mut GroupPositions, group: &str) -> Result<Positions, KafkaError> {
    let answer = answers.remove(group);
    answer.unwrap_or_else(|| Err(KafkaError::missing("OffsetFetch", &group)))
}

impl Move<'_> {
    async fn carry_out(&self) -> Result<Outcome, KafkaError> {
        if self.shared.clients.settings.spec.groups.is_some() {
            return self.follow().await;
        }

        let mut shadows = self.wanted.keys().filter_map(|id| self.shadow.get(id));
        if self.author() != Author::Mirror && shadows.any(|position| Shadow::parse(position).is_none()) {
            return Ok(Outcome::Independent("the mirror's note about it can't be read"));
        }

        match self.author() {
            Author::Mirror => self.follow().await,
            Author::FormerEra if self.is_one_application().await? => {
                // No application moves away after a drill, so what the group commits here from now on is its own.
                if self.shared.was_drill {
                    self.follow().await
                } else {
                    self.adopt().await
                }
            }
            Author::FormerEra | Author::Group => self.leave_alone().await,
        }
    }

    fn stored_offset(&self, id: &TopicPartition) -> Option<i64> {
        Some(self.stored.get(id)?.next.offset)
    }

    fn shadow_of(&self, id: &TopicPartition) -> Option<Shadow> {
        Shadow::parse(self.shadow.get(id)?)
    }

    fn author_in(&self, id: &TopicPartition) -> Author {
        shadow::author(self.stored_offset(id), self.shadow_of(id), self.shared.era)
    }

    fn author(&self) -> Author {
        let authors = self.wanted.keys().map(|id| self.author_in(id));
        authors.max().unwrap_or(Author::Mirror)
    }

    /// Whether the groups of this name on both clusters are one application. Only a mirror that has moved the group, in
    /// either direction, shows that. Without such proof, another application would skip or repeat records.
    async fn is_one_application(&self) -> Result<bool, KafkaError> {
        let of_peer = self.shadow_of_peer().await?;
        let is_moved = |position: &CommittedOffset| matches!(Shadow::parse(position), Some(Shadow::Moved { .. }));

        let mut noted_by_peer = self.wanted.keys().filter_map(|id| of_peer.get(id));
        if !noted_by_peer.all(is_moved) {
            return Ok(false);
        }

        let mut in_question = self.wanted.keys().filter(|id| self.author_in(id) == Author::FormerEra);
        Ok(in_question.any(|id| self.shadow.get(id).is_some_and(is_moved) || of_peer.contains_key(id)))
    }

    /// The group's shadow of the mirror that copied from here.
    async fn shadow_of_peer(&self) -> Result<Positions, KafkaError> {
        let Some(peer) = &self.shared.terms.peer else {
            return Ok(Positions::new());
        };

        let name = shadow::name(peer, self.group);
        let source = &self.shared.clients.source;
        let mut answers = source.positions_of(std::slice::from_ref(&name), false).await;
        take(&mut answers, &name)
    }

    async fn follow(&self) -> Result<Outcome, KafkaError> {
        let mut changes = self.wanted.clone();
        changes.retain(|id, wanted| {
            let has_no_shadow = self.author_in(id) != Author::Mirror;
            has_no_shadow || translation::needs_commit(self.stored.get(id), wanted, self.is_renewal)
        });

        // The shadow comes first. Otherwise the new offsets would look like the group's own after a crash.
        self.commit_shadow(self.shadows_of_moves(&changes)).await?;
        self.commit(self.group, changes).await?;
        Ok(Outcome::Followed)
    }

    /// The shadow comes last: consumers may stay here for a while after a switch, and Kafka rejects the commit until
    /// they have left. What they commit until then doesn't make the group independent.
    async fn adopt(&self) -> Result<Outcome, KafkaError> {
        self.commit(self.group, self.wanted.clone()).await?;
        self.commit_shadow(self.shadows_of_moves(&self.wanted)).await?;
        Ok(Outcome::Followed)
    }

    async fn leave_alone(&self) -> Result<Outcome, KafkaError> {
        let is_due = |id: &&TopicPartition| self.is_renewal || self.shadow_of(id) != Some(Shadow::Independent);
        let due = self.wanted.keys().filter(is_due);
        let shadows = due.map(|id| (id.clone(), Shadow::Independent.to_position()));

        self.commit_shadow(shadows.collect()).await?;
        Ok(Outcome::Independent("it has committed offsets here itself"))
    }

    fn shadows_of_moves(&self, changes: &Positions) -> Positions {
        let mut shadows = Positions::new();
        for (id, position) in changes {
            let shadow = Shadow::Moved {
                era: self.shared.era,
                previous: self.stored_offset(id),
                offset: position.next.offset,
            };
            shadows.insert(id.clone(), shadow.to_position());
        }
        shadows
    }

    async fn commit_shadow(&self, positions: Positions) -> Result<(), KafkaError> {
        let name = shadow::name(&self.shared.clients.settings.name, self.group);
        self.commit(&name, positions).await
    }

    async fn commit(&self, group: &str, positions: Positions) -> Result<(), KafkaError> {
        if positions.is_empty() {
            return Ok(());
        }

        let target = &self.shared.clients.target;
        target.set_positions(&mut Coordinator::of_group(group), positions).await
    }
}

fn left_alone(group: &str, why: &str) -> Problem {
    let text = format!(
        "group {group} isn't copied, because {why}: delete the group here to let it follow, or list the groups to \
         copy in spec.groups"
    );
    Problem::new(Severity::Difference, format!("group {group}"), text)
}

fn not_moved(group: &str, error: &KafkaError) -> Problem {
    let about = format!("group {group}");
    if error.code() != Some(ErrorCode::UNKNOWN_MEMBER_ID) {
        let what = format!("group {group} isn't copied: Kafka doesn't commit its offsets here");
        return Problem::failed(about, &what, error);
    }

    // Kafka accepts a commit from outside of a group only while the group is empty.
    let text = format!(
        "Kafka doesn't move group {group} here, because it has members here: stop them, or list only other groups in \
         spec.groups"
    );
    Problem::new(Severity::Difference, about, text)
}
