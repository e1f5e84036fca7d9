//! Generates docs/reasons.md from the enums of reasons.

use productionkafka_decisions::planner::reasons::{
    BackupReason, CommonReason, ConnectReason, ConnectorReason, MirrorReason, RestoreReason, TopicReason, UserReason,
};
use strum::{EnumMessage, IntoEnumIterator};

const INTRODUCTION: &str = "\
# Reasons of conditions

<!-- `make crds` generates this page from the enums in crates/decisions/src/planner/reasons.rs. -->

`kubectl describe` shows each condition with one of these reasons, and a message with the details. A reason is that of
`Ready`, unless its row names another condition. Look under the resource's kind, and then under the common reasons.
Clusters have [their own reasons](status.md).
";

const MIRROR_NOTE: &str = "\
For `status.problems`, see the [runbook](runbooks/mirror.md). The conditions `CaughtUp`, `Complete` and `SwitchReady`
are `Unknown` until the pod has reported a current result.";

const CONNECTOR_NOTE: &str = "\
See also the [runbook](runbooks/connector.md).";

const BACKUP_NOTE: &str = "\
Unless records were lost, `Complete` has the reason of `Ready` while that is false. See also the
[runbook](runbooks/backup.md).";

/// The whole page.
pub fn markdown() -> String {
    let sections = [
        section::<CommonReason>("Common reasons", None),
        section::<TopicReason>("KafkaTopic", None),
        section::<UserReason>("KafkaUser", None),
        section::<MirrorReason>("KafkaMirror", Some(MIRROR_NOTE)),
        section::<ConnectReason>("KafkaConnect", None),
        section::<ConnectorReason>("KafkaConnector", Some(CONNECTOR_NOTE)),
        section::<BackupReason>("KafkaBackup", Some(BACKUP_NOTE)),
        section::<RestoreReason>("KafkaRestore", None),
    ];
    format!("{INTRODUCTION}{}", sections.concat())
}

fn section<R>(title: &str, note: Option<&str>) -> String
where
    R: IntoEnumIterator + EnumMessage + Into<&'static str>,
{
    let note = note.map_or_default(|text| format!("{text}\n\n"));
    let rows: String = R::iter().map(row).collect();

    format!("\n## {title}\n\n{note}| reason | what it means, and what to do |\n|---|---|\n{rows}")
}

fn row<R: EnumMessage + Into<&'static str>>(reason: R) -> String {
    let lines: Vec<&str> = reason.get_documentation().unwrap_or_default().lines().collect();
    let name: &'static str = reason.into();

    format!("| `{name}` | {} |\n", lines.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    #[test]
    fn the_page_of_reasons_matches_the_enums() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reasons.md");
        let is_current = std::fs::read_to_string(path).unwrap() == markdown();
        assert!(is_current, "docs/reasons.md isn't what the enums say: run `make crds`");
    }

    #[test]
    fn every_reason_is_described_in_one_sentence() {
        for line in markdown().lines().filter(|line| line.starts_with("| `")) {
            assert!(line.ends_with(". |") && line.matches(". ").count() == 1, "{line}");
        }
    }
}
