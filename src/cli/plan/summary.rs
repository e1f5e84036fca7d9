//! Joins the plans of all resources of the input.

use super::changes::{self, ResourceChange};
use super::report::{self, Detail, Document, section};
use super::spec_changes::SpecChanges;
use super::topics_and_users::Comparison;
use crate::cli::validate::problem::Severity;
use crate::cli::validate::report::Entry;
use crate::controller::dry_run::{ObjectAction, Preview, Verdict};
use serde_json::{Value, json};
use std::collections::{BTreeSet, HashSet};

pub struct ClusterPlan {
    pub preview: Preview,
    pub spec_changes: SpecChanges,
}

#[derive(Default)]
pub struct Summary {
    /// The errors and warnings of all resources, and the files that weren't checked.
    pub problems: Vec<Entry>,
    pub clusters: Vec<ClusterPlan>,
    /// `None` if the input has no topic and no user.
    pub others: Option<Comparison>,
    pub skipped_kinds: BTreeSet<String>,
    /// What changes for the clusters if their operator is upgraded to this version.
    pub changed_defaults: Vec<String>,
}

impl Summary {
    fn previews(&self) -> impl Iterator<Item = &Preview> {
        self.clusters.iter().map(|cluster| &cluster.preview)
    }

    fn changes(&self) -> impl Iterator<Item = &ResourceChange> {
        self.others.iter().flat_map(|others| &others.changes)
    }

    pub fn verdict(&self) -> Verdict {
        if self.problems.iter().any(|problem| problem.severity == Severity::Error) {
            return Verdict::Held;
        }

        let of_others = self.changes().map(|change| {
            if change.findings.is_empty() {
                Verdict::Changes
            } else {
                Verdict::Held
            }
        });
        let all = self.previews().map(Preview::verdict).chain(of_others);
        all.max_by_key(|verdict| report::code(*verdict))
            .unwrap_or(Verdict::Nothing)
    }

    fn lines(&self, part: fn(&ResourceChange) -> &Vec<String>) -> Vec<String> {
        let of_each = self
            .changes()
            .flat_map(|change| part(change).iter().map(|line| format!("{}: {line}", change.resource)));
        of_each.collect()
    }

    fn destructive_changes(&self) -> Vec<String> {
        let mut all = Vec::new();
        for cluster in &self.clusters {
            let plan = &cluster.preview;
            let mut add = |line: &str| all.push(format!("ProductionKafka {}/{}: {line}", plan.namespace, plan.name));
            for note in plan.lost_access.iter().chain(&cluster.spec_changes.lasting) {
                add(note);
            }
            if plan.exists {
                for loss in plan.settings.iter().filter_map(changes::of_default) {
                    add(&loss);
                }
            }
            if plan.dynamic_quorum {
                add("the quorum becomes dynamic");
            }
            // During the soak of an earlier upgrade, the levels rise whatever this edit does. `status` says when.
            let is_due_to_edit = cluster.spec_changes.affects_upgrade;
            for level in plan.levels.iter().filter(|level| level.automatic && is_due_to_edit) {
                add(&format!(
                    "{} rises to {}, which rules out a downgrade",
                    level.feature, level.to
                ));
            }
            for object in &plan.objects {
                if matches!(object.action, ObjectAction::Delete) && object.kind == "PersistentVolumeClaim" {
                    add(&format!("PVC {} is deleted", object.name));
                }
            }
        }

        all.extend(self.lines(|change| &change.destructive));
        all
    }

    pub fn text(&self, detail: Detail) -> String {
        let mut text = String::new();
        section(&mut text, "problems", self.problems.iter().map(ToString::to_string));
        section(
            &mut text,
            "can't be undone, or takes something away",
            self.destructive_changes(),
        );
        section(
            &mut text,
            "defaults that change when the operator is upgraded (CHANGELOG.md has the steps)",
            self.changed_defaults.clone(),
        );
        for cluster in &self.clusters {
            text.push_str(&report::of_manifest(
                &cluster.preview,
                &cluster.spec_changes.fields,
                detail,
            ));
        }

        if let Some(others) = &self.others {
            if others.changes.is_empty() {
                text.push_str("topics and users: nothing would change\n");
            }

            let new = self.changes().filter(|change| change.is_new);
            section(
                &mut text,
                "new topics and users",
                new.map(|change| change.resource.clone()),
            );
            section(
                &mut text,
                "other changes of topics and users",
                self.lines(|change| &change.changes),
            );
            section(
                &mut text,
                "changes that wait until their resource is valid",
                self.lines(|change| &change.waiting),
            );

            let printed: HashSet<String> = self.problems.iter().map(Entry::description).collect();
            let warnings = others.warnings.iter().filter(|warning| !printed.contains(*warning));
            section(&mut text, "warnings", warnings.cloned());
            section(&mut text, "not known of topics and users", others.notes.clone());
        }

        section(&mut text, "kinds that the plan leaves out", self.skipped_kinds.clone());
        text
    }

    /// The plan of a single cluster is also at the top level.
    pub fn json(&self) -> Value {
        let of_cluster = |cluster: &ClusterPlan| {
            let mut document = json!(Document::of(&cluster.preview));
            if let Some(fields) = document.as_object_mut() {
                fields.insert("changedFields".to_owned(), json!(cluster.spec_changes.fields));
            }
            document
        };
        let clusters: Vec<Value> = self.clusters.iter().map(of_cluster).collect();
        let mut document = match clusters.as_slice() {
            [Value::Object(only)] => only.clone(),
            _ => serde_json::Map::new(),
        };

        for (name, value) in [
            ("verdict", json!(self.verdict())),
            ("exitCode", json!(report::code(self.verdict()))),
            ("problems", json!(self.problems)),
            ("destructive", json!(self.destructive_changes())),
            ("changedDefaults", json!(self.changed_defaults)),
            ("clusters", json!(clusters)),
            ("topicsAndUsers", json!(self.others)),
            ("skippedKinds", json!(self.skipped_kinds)),
        ] {
            document.insert(name.to_owned(), value);
        }
        document.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controller::dry_run::LevelChange;

    #[test]
    fn a_rising_feature_level_comes_first_only_for_the_edit_that_causes_it() {
        for affects_upgrade in [true, false] {
            let level = LevelChange {
                feature: "metadata.version".to_owned(),
                from: 30,
                to: 33,
                automatic: true,
            };
            let cluster = ClusterPlan {
                preview: Preview {
                    levels: vec![level],
                    ..Preview::default()
                },
                spec_changes: SpecChanges {
                    affects_upgrade,
                    ..SpecChanges::default()
                },
            };
            let summary = Summary {
                clusters: vec![cluster],
                ..Summary::default()
            };

            let text = summary.text(Detail::Brief);

            assert_eq!(text.starts_with("can't be undone"), affects_upgrade, "{text}");
            assert!(text.contains("metadata.version from 30 to 33"), "{text}");
        }
    }

    #[test]
    fn a_line_break_in_a_name_forges_no_line() {
        let summary = Summary {
            skipped_kinds: ["A\n::stop-commands::x".to_owned()].into(),
            ..Summary::default()
        };

        assert!(!summary.text(Detail::Brief).contains("\n::"));
    }

    #[test]
    fn users_that_are_locked_out_come_first_and_once() {
        let notes = vec!["app is locked out".to_owned()];
        let plan = Preview {
            lost_access: notes.clone(),
            notes,
            ..Preview::default()
        };
        let summary = Summary {
            clusters: vec![ClusterPlan {
                preview: plan,
                spec_changes: SpecChanges::default(),
            }],
            ..Summary::default()
        };

        let text = summary.text(Detail::Brief);

        assert!(text.starts_with("can't be undone"), "{text}");
        assert_eq!(text.matches("app is locked out").count(), 1, "{text}");
        assert_eq!(summary.json()["notes"], json!(["app is locked out"]));
    }
}
