//! Joins the plans of all resources of the input.

use super::changes::{self, ResourceChange};
use super::report::{self, Document, section};
use super::topics_and_users::Comparison;
use crate::controller::dry_run::{ObjectAction, Preview, Verdict};
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub struct Summary {
    pub clusters: Vec<Preview>,
    /// `None` if the input has no topic and no user.
    pub others: Option<Comparison>,
    pub skipped_kinds: BTreeSet<String>,
}

impl Summary {
    fn changes(&self) -> impl Iterator<Item = &ResourceChange> {
        self.others.iter().flat_map(|others| &others.changes)
    }

    pub fn verdict(&self) -> Verdict {
        let of_others = self.changes().map(|change| {
            if change.findings.is_empty() {
                Verdict::Changes
            } else {
                Verdict::Held
            }
        });
        let all = self.clusters.iter().map(Preview::verdict).chain(of_others);
        all.max_by_key(|verdict| report::code(*verdict))
            .unwrap_or(Verdict::Nothing)
    }

    fn lines(&self, part: fn(&ResourceChange) -> &Vec<String>) -> Vec<String> {
        let of_each = self
            .changes()
            .flat_map(|change| part(change).iter().map(|line| format!("{}: {line}", change.resource)));
        of_each.collect()
    }

    fn destructive(&self) -> Vec<String> {
        let mut all = Vec::new();
        for plan in &self.clusters {
            let mut add = |line: &str| all.push(format!("ProductionKafka {}/{}: {line}", plan.namespace, plan.name));
            for note in &plan.lost_access {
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
            for level in plan.levels.iter().filter(|level| level.automatic) {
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

    pub fn text(&self) -> String {
        let mut text = String::new();
        section(
            &mut text,
            "can't be undone, or takes something away",
            self.destructive(),
        );
        text.extend(self.clusters.iter().map(report::text));

        if let Some(others) = &self.others {
            if others.changes.is_empty() {
                text.push_str("topics and users: nothing would change\n");
            }
            section(
                &mut text,
                "invalid topics and users",
                self.lines(|change| &change.findings),
            );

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
            section(&mut text, "warnings", others.warnings.clone());
            section(&mut text, "not known of topics and users", others.notes.clone());
        }

        section(&mut text, "kinds that the plan leaves out", self.skipped_kinds.clone());
        text
    }

    /// The plan of a single cluster is also at the top level.
    pub fn json(&self) -> Value {
        let clusters: Vec<Value> = self.clusters.iter().map(|plan| json!(Document::of(plan))).collect();
        let mut document = match clusters.as_slice() {
            [Value::Object(only)] => only.clone(),
            _ => serde_json::Map::new(),
        };

        for (name, value) in [
            ("verdict", json!(self.verdict())),
            ("exitCode", json!(report::code(self.verdict()))),
            ("destructive", json!(self.destructive())),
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

    #[test]
    fn users_that_are_locked_out_come_first_and_once() {
        let notes = vec!["app is locked out".to_owned()];
        let plan = Preview {
            lost_access: notes.clone(),
            notes,
            ..Preview::default()
        };
        let summary = Summary {
            clusters: vec![plan],
            others: None,
            skipped_kinds: BTreeSet::new(),
        };

        let text = summary.text();

        assert!(text.starts_with("can't be undone"), "{text}");
        assert_eq!(text.matches("app is locked out").count(), 1, "{text}");
        assert_eq!(summary.json()["notes"], json!(["app is locked out"]));
    }
}
