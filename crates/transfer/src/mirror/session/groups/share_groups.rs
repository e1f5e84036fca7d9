//! Finds the share groups that a switch would leave behind. They commit no offsets that could be copied, so on this cluster
//! they would repeat the whole topic, or skip their backlog.

use crate::mirror::clients::Clients;
use crate::mirror::report::problems::{Problem, Severity};
use productionkafka_kafka_client::groups::coordinators::ListedGroup;
use std::collections::BTreeMap;

/// One problem for each of these groups of the source that reads a mirrored topic, or may.
pub async fn left_behind(clients: &Clients, by_broker: BTreeMap<i32, Vec<ListedGroup>>) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (broker, listed) in by_broker {
        for (name, described) in clients.source.describe_groups(broker, listed).await {
            let about = format!("group {name}");
            let group = match described {
                Ok(group) => group,
                Err(error) => {
                    let what = format!("share group {name} may read a mirrored topic");
                    problems.push(Problem::failed(about, &what, &error));
                    continue;
                }
            };

            let mut partitions = group.offsets.keys().chain(&group.unreadable);
            if let Some(id) = partitions.find(|id| clients.settings.copy_of(&id.topic).is_some()) {
                let text = format!(
                    "share group {name} reads topic {}, and its progress can't be copied: before a switch, let it finish \
                     and delete it, or leave it out of spec.groups",
                    id.topic
                );
                problems.push(Problem::new(Severity::Missing, about, text));
            }
        }
    }
    problems
}
