//! What people and applications do in a history, and how a history's number chooses that.

use super::edits::{Change, Editor};
use super::effects::APPLICATIONS_TOPICS;
use super::world::World;
use crate::tests::simulation::Key;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::sync::LazyLock;

const EVENTS_IN_HISTORY: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub struct Resource {
    pub kind: String,
    /// It may begin with another namespace and a slash.
    pub name: String,
}

impl Resource {
    pub fn cluster() -> Self {
        Self {
            kind: "ProductionKafka".to_owned(),
            name: "orders".to_owned(),
        }
    }

    pub fn key(&self) -> Key {
        Key::new(&format!("{}s", self.kind.to_lowercase()), &self.name)
    }
}

#[derive(Deserialize)]
struct Manifest {
    #[serde(flatten)]
    resource: Resource,
    spec: Value,
}

static MANIFESTS: LazyLock<Vec<Manifest>> = LazyLock::new(|| super::read_yaml("manifests.yaml"));

#[derive(Clone)]
pub enum Event {
    Create {
        resource: Resource,
        spec: Value,
    },
    /// Applies the resource's manifest with these changes, also if the resource was deleted.
    Edit {
        resource: Resource,
        changes: Vec<Change>,
        /// The person first takes back the edits that were rejected.
        reverts: bool,
    },
    Delete {
        resource: Resource,
        /// If the resource doesn't go, the person removes its finalizers.
        is_forced: bool,
    },
    /// Deletes objects in the cluster's namespace, as far as the admission policies allow, and applies the cluster again.
    DeleteObjects {
        plurals: Vec<&'static str>,
        percent: usize,
        seed: u64,
        is_operator_down: bool,
    },
    /// All resources are created again from their manifests, without statuses.
    RestoreFromGit,
    /// An application creates this topic through Kafka's API.
    CreateTopic(&'static str),
    /// The operator is killed at its write with this number, counted from now.
    KillOperator(usize),
}

#[derive(Clone)]
pub struct Step {
    pub event: Event,
    /// How many ticks pass before the next step. `None`: until the operator is idle.
    pub ticks: Option<usize>,
}

impl Step {
    pub const fn count_changes(&self) -> usize {
        match &self.event {
            Event::Edit { changes, .. } => changes.len(),
            _ => 0,
        }
    }

    pub fn remove_change(&mut self, index: usize) {
        if let Event::Edit { changes, .. } = &mut self.event {
            changes.remove(index);
        }
    }
}

/// Writes a history step by step, because each edit starts from a manifest of that time.
pub struct Author {
    editor: Editor,
    beginning: VecDeque<Step>,
    /// The few resources that this history is about. Faults need several events on the same one.
    subjects: Vec<Resource>,
    events_left: usize,
}

impl Author {
    pub fn new(history: u64) -> Self {
        let mut editor = Editor::new(history);
        let dice = &mut editor.dice;

        let drawn: Vec<&Manifest> = (0..=dice.below(2)).map(|_| dice.pick(&MANIFESTS)).collect();
        let subjects = drawn.iter().map(|manifest| manifest.resource.clone()).collect();

        // The first manifests are those of the cluster.
        let mut manifests = vec![&MANIFESTS[dice.below(2)]];
        for manifest in drawn {
            let is_needed = |other: &&Manifest| {
                let name = &other.resource.name;
                manifest.spec["connect"] == *name || name.starts_with(&format!("{}-", manifest.resource.name))
            };
            for manifest in MANIFESTS.iter().filter(is_needed).chain([manifest]) {
                if manifests.iter().all(|known| known.resource != manifest.resource) {
                    manifests.push(manifest);
                }
            }
        }

        let last = manifests.len() - 1;
        let create = |(index, manifest): (usize, &Manifest)| Step {
            event: Event::Create {
                resource: manifest.resource.clone(),
                spec: manifest.spec.clone(),
            },
            ticks: (index != last).then_some(0),
        };
        Self {
            beginning: manifests.into_iter().enumerate().map(create).collect(),
            editor,
            subjects,
            events_left: EVENTS_IN_HISTORY,
        }
    }

    pub fn next(&mut self, world: &World) -> Option<Step> {
        if let Some(step) = self.beginning.pop_front() {
            return Some(step);
        }
        self.events_left = self.events_left.checked_sub(1)?;

        let event = self.event(world);
        let dice = &mut self.editor.dice;
        let is_hurried = matches!(event, Event::KillOperator(_)) || dice.chance(15);
        let ticks = is_hurried.then(|| dice.below(4));
        Some(Step { event, ticks })
    }

    fn event(&mut self, world: &World) -> Event {
        let dice = &mut self.editor.dice;
        let existing = world.specs.resources();
        let candidates = if dice.chance(85) { &self.subjects } else { &existing };
        let resource = dice.pick(candidates).clone();

        if world.is_hibernated() && dice.chance(35) {
            return hibernation(false);
        }
        if world.stored(&resource).is_none() && dice.chance(60) {
            return self.edit(world, resource);
        }

        match dice.below(100) {
            0..58 => self.edit(world, resource),
            58..72 => Event::Delete {
                resource,
                is_forced: dice.chance(60),
            },
            72..80 => hibernation(true),
            80..89 => Event::CreateTopic(dice.pick::<&str>(&APPLICATIONS_TOPICS)),
            89..92 => Event::RestoreFromGit,
            92..96 => Event::KillOperator(1 + dice.below(6)),
            _ => {
                let mut plurals = vec![
                    "productionkafkas",
                    "persistentvolumeclaims",
                    "configmaps",
                    "secrets",
                    "statefulsets",
                    "services",
                    "pods",
                ];
                plurals.retain(|_| dice.chance(70));
                Event::DeleteObjects {
                    plurals,
                    percent: *dice.pick(&[30, 100, 100]),
                    seed: dice.roll(),
                    is_operator_down: dice.chance(50),
                }
            }
        }
    }

    fn edit(&mut self, world: &World, resource: Resource) -> Event {
        let reverts = self.editor.dice.chance(75);
        let written = world.specs.manifest(&resource, reverts).unwrap();
        let stored = world.stored(&resource);

        Event::Edit {
            changes: self.editor.edit(&resource.kind, &written, stored.as_ref()),
            resource,
            reverts,
        }
    }
}

pub fn hibernation(is_hibernated: bool) -> Event {
    let maintenance = json!({"canarySoak": "1s", "listenerOverlap": "30s", "hibernated": is_hibernated});
    Event::Edit {
        resource: Resource::cluster(),
        changes: vec![json!({"op": "add", "path": "/maintenance", "value": maintenance})],
        reverts: true,
    }
}
