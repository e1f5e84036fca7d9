//! The commands that remove what is left of the old cluster.

use super::old_cluster::OldCluster;
use crate::cli::error::CommandError;
use crate::strimzi::convert::STRIMZI;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;

pub async fn commands(old: &OldCluster) -> Result<Vec<String>, CommandError> {
    let selector = old.selector();
    let kubectl = format!("kubectl -n {}", old.namespace());
    let for_topics = format!("kubectl -n {}", old.watched_namespace("topicOperator"));
    let for_users = format!("kubectl -n {}", old.watched_namespace("userOperator"));

    // The Topic Operator is stopped, so nothing else removes its finalizers.
    let patch = r#"--type=merge -p '{"metadata":{"finalizers":null}}'"#;
    let mut commands = vec![
        format!("{for_topics} get kafkatopics.{STRIMZI} -l {selector} -o name | xargs -r {for_topics} patch {patch}"),
        format!("{for_topics} delete kafkatopics.{STRIMZI} -l {selector}"),
        format!("{for_users} delete kafkausers.{STRIMZI} -l {selector}"),
        format!("{kubectl} delete kafkas.{STRIMZI} {}", old.name),
        format!("{kubectl} delete kafkanodepools.{STRIMZI} -l {selector}"),
    ];

    // The PVCs are named one by one, because those of the new cluster have almost the same names.
    let claims = old
        .objects::<PersistentVolumeClaim>()
        .list(&format!("{selector},strimzi.io/kind=Kafka"))
        .await?;
    if !claims.is_empty() {
        let names: Vec<String> = claims.iter().map(ResourceExt::name_any).collect();
        commands.push(format!("{kubectl} delete pvc --ignore-not-found {}", names.join(" ")));
    }
    Ok(commands)
}
