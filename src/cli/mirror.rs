//! `mirror`: shows a `KafkaMirror`, and changes which of two clusters accepts writes. It only edits resources. The
//! mirrors of both clusters do the rest, and refuse what would lose records.

mod summary;
pub(super) mod switch_checks;

use self::summary::summary;
use super::flags::{KubeFlags, OutputFlag};
use super::manifests::yaml;
use super::output;
use crate::cli::kubernetes::field_managers;
use crate::k8s::client::ClientError;
use kube::ResourceExt;
use kube::api::{Api, ListParams, Patch};
use productionkafka_api::{
    AclOperation, AclPermission, AclResource, AclResourceType, AclRule, ConditionType, ExtraMetadata, KafkaMirror,
    KafkaMirrorStatus, KafkaUser, KafkaUserSpec, MirrorPhase, MirrorRole, MirrorWrites, Pattern, PatternType,
    ProductionKafka, UserAuthentication, UserAuthenticationType, conditions,
};
use productionkafka_transfer::mirror::settings::{PREFIX, REQUEST_FORMAT};
use serde_json::json;
use std::time::{Duration, Instant};

/// Time for a switch. It normally takes seconds.
const TAKEOVER_TIMEOUT: Duration = Duration::from_mins(5);

/// Arguments of `mirror`.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Show what the mirror does, and what a failover would lose now.
    Status(MirrorArgs),
    /// Take over from the source cluster. Without --accept-loss, the operator waits until nothing would be lost.
    Promote {
        #[command(flatten)]
        place: MirrorArgs,
        /// Take over at once. Records that aren't copied yet exist only on the source cluster.
        #[arg(long)]
        accept_loss: bool,
    },
    /// Let the cluster of this mirror take over while both clusters run. Nothing is lost.
    Switch {
        #[command(flatten)]
        place: MirrorArgs,
        /// Context of the kubeconfig for the cluster that accepts writes now.
        #[arg(long, value_name = "CONTEXT")]
        from_context: String,
        /// Context for the cluster that takes over, to which the mirror belongs. By default, the current one.
        #[arg(long, value_name = "CONTEXT")]
        to_context: Option<String>,
    },
    /// Print the problems, and accept them: lost records are no longer listed, and copying continues if it waits for a decision.
    Acknowledge(MirrorArgs),
    /// Print the KafkaUser that the mirror needs on the source cluster.
    Permissions(MirrorArgs),
}

#[derive(Debug, clap::Args)]
struct MirrorArgs {
    /// The KafkaMirror resource.
    name: String,
    #[command(flatten)]
    kube: KubeFlags,
    #[command(flatten)]
    output: OutputFlag,
}

#[derive(Debug, thiserror::Error)]
pub enum MirrorError {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error("read KafkaMirror {0}")]
    Read(String, #[source] kube::Error),
    #[error("change KafkaMirror {0}")]
    Write(String, #[source] kube::Error),
    #[error(
        "there's no KafkaMirror in context {0} that copies these topics from this cluster, with the same names: create \
         one, so that the cluster can follow"
    )]
    NoWayBack(String),
    #[error("several KafkaMirrors copy these topics from this cluster ({0}): set spec.role of both sides by hand")]
    SeveralWaysBack(String),
    #[error("KafkaMirror {name} isn't ready for a switch, so nothing was changed: {why}")]
    NotReady { name: String, why: String },
    #[error(
        "spec.role of KafkaMirror {0} was changed back, so the takeover has stopped: commit the roles to Git, or suspend \
         Argo CD or Flux and run this command again"
    )]
    Undone(String),
    #[error("not done after {} s: {next}", after.as_secs())]
    Overdue { after: Duration, next: String },
    #[error(transparent)]
    Yaml(#[from] yaml::YamlError),
}

pub async fn run(args: Args) -> Result<(), MirrorError> {
    match args.command {
        Command::Status(place) => {
            let mirror = read(&mirrors(None, &place).await?, &place.name).await?;
            place.output.print(&mirror.status, || summary(&mirror));
            Ok(())
        }
        Command::Promote { place, accept_loss } => {
            let api = mirrors(None, &place).await?;
            let mirror = read(&api, &place.name).await?;
            place.output.progress(summary(&mirror));
            promote(&api, &place, accept_loss).await
        }
        Command::Switch {
            place,
            from_context,
            to_context,
        } => switch_primary(&place, &from_context, to_context).await,
        Command::Acknowledge(place) => acknowledge(&place).await,
        Command::Permissions(place) => {
            let mirror = read(&mirrors(None, &place).await?, &place.name).await?;
            let user = source_cluster_user(&mirror);
            let text = yaml::to_string(&user)?;
            place.output.print(&user, || text);
            Ok(())
        }
    }
}

async fn mirrors(context: Option<String>, place: &MirrorArgs) -> Result<Api<KafkaMirror>, MirrorError> {
    Ok(Api::default_namespaced(place.kube.in_context(context).client().await?))
}

async fn read(api: &Api<KafkaMirror>, name: &str) -> Result<KafkaMirror, MirrorError> {
    api.get(name)
        .await
        .map_err(|source| MirrorError::Read(name.to_owned(), source))
}

async fn edit(api: &Api<KafkaMirror>, name: &str, spec: serde_json::Value) -> Result<(), MirrorError> {
    let patch = json!({"spec": spec});
    field_managers::warn_about_reverts(&read(api, name).await?, &patch);

    let edited = api
        .patch(name, &field_managers::patch_params(), &Patch::Merge(patch))
        .await;
    edited
        .map(drop)
        .map_err(|source| MirrorError::Write(name.to_owned(), source))
}

/// A text that differs each time, for a field of the spec whose value counts only once.
fn new_request_id() -> String {
    jiff::Timestamp::now().strftime(REQUEST_FORMAT).to_string()
}

async fn acknowledge(place: &MirrorArgs) -> Result<(), MirrorError> {
    let api = mirrors(None, place).await?;
    let mirror = read(&api, &place.name).await?;
    place.output.print(&mirror.status, || summary::problems(&mirror));

    edit(&api, &place.name, json!({"acknowledge": new_request_id()})).await?;
    place
        .output
        .progress("acknowledged: losses leave the status shortly; what you can fix stays until it's fixed\n");
    Ok(())
}

async fn promote(api: &Api<KafkaMirror>, place: &MirrorArgs, accept_loss: bool) -> Result<(), MirrorError> {
    let loss = if accept_loss { "Accept" } else { "Refuse" };
    let spec = json!({"role": "Primary", "promotion": {"loss": loss, "request": new_request_id()}});
    edit(api, &place.name, spec).await?;
    wait_for_promotion(api, place, None, Instant::now()).await
}

/// The mirror of the cluster that hands over.
struct FormerPrimary {
    api: Api<KafkaMirror>,
    name: String,
}

async fn read_with_role(api: &Api<KafkaMirror>, name: &str, role: MirrorRole) -> Result<KafkaMirror, MirrorError> {
    let mirror = read(api, name).await?;
    if mirror.spec.role != role {
        return Err(MirrorError::Undone(name.to_owned()));
    }
    Ok(mirror)
}

fn has_taken_over(status: &KafkaMirrorStatus) -> bool {
    // After a drill, writes are allowed until the new pod has started. A primary cluster has no condition `CaughtUp`,
    // and a mistake in another field can keep it from being ready.
    let mut kinds = status.conditions.iter();
    let copies = kinds.any(|condition| condition.is(ConditionType::CaughtUp));
    let leads = status.phase == Some(MirrorPhase::Primary) && !copies;

    let is_ready = conditions::is_true(&status.conditions, ConditionType::Ready);
    (is_ready || leads) && status.writes == Some(MirrorWrites::Allowed)
}

/// Prints what the mirror waits for until applications can write here.
async fn wait_for_promotion(
    api: &Api<KafkaMirror>,
    place: &MirrorArgs,
    former: Option<&FormerPrimary>,
    begun: Instant,
) -> Result<(), MirrorError> {
    let mut last_action = String::new();
    let mut reported = std::collections::BTreeSet::new();
    loop {
        let mirror = read_with_role(api, &place.name, MirrorRole::Primary).await?;
        let generation = mirror.metadata.generation;
        let status = mirror.status.unwrap_or_default();

        let accepts_writes = has_taken_over(&status) && status.observed_generation == generation;

        let next = status.next_action.clone().unwrap_or_default();
        if next != last_action {
            place
                .output
                .progress(format_args!("{:>4} s  {next}\n", begun.elapsed().as_secs()));
            last_action = next;
        }

        for problem in status
            .problems
            .iter()
            .filter(|problem| reported.insert((*problem).clone()))
        {
            output::note(format_args!("warning: {problem}"));
        }

        if accepts_writes {
            place.output.print(&status, String::new);
            return Ok(());
        }
        if let Some(former) = former {
            read_with_role(&former.api, &former.name, MirrorRole::Standby).await?;
        }
        if begun.elapsed() > TAKEOVER_TIMEOUT {
            return Err(MirrorError::Overdue {
                after: TAKEOVER_TIMEOUT,
                next: last_action,
            });
        }
        output::activity::begin();
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

async fn switch_primary(place: &MirrorArgs, from: &str, to: Option<String>) -> Result<(), MirrorError> {
    let here = mirrors(to, place).await?;
    let mirror = read(&here, &place.name).await?;
    if let Some(why) = switch_checks::obstacle(&mirror) {
        return Err(MirrorError::NotReady {
            name: mirror.name_any(),
            why: why.to_owned(),
        });
    }

    let clusters: Api<ProductionKafka> = Api::default_namespaced(here.clone().into_client());
    let other = place.kube.in_context(Some(from.to_owned())).client().await?;
    let name = &mirror.spec.cluster;
    let cluster = clusters.get(name).await;
    let cluster = cluster.map_err(|source| MirrorError::Read(name.clone(), source))?;
    let own_id = cluster.status.and_then(|status| status.cluster_id);

    let there: Api<KafkaMirror> = Api::all(other.clone());
    let all = there.list(&ListParams::default()).await;
    let all = all.map_err(|source| MirrorError::Read(from.to_owned(), source))?;
    let ways = switch_checks::ways_back(&mirror, own_id.as_deref(), all.items);
    let back = match ways.as_slice() {
        [] => return Err(MirrorError::NoWayBack(from.to_owned())),
        [back] => back,
        several => return Err(MirrorError::SeveralWaysBack(switch_checks::names(several))),
    };
    let namespace = back.namespace().unwrap_or_default();
    let former = FormerPrimary {
        api: Api::namespaced(other, &namespace),
        name: back.name_any(),
    };

    let begun = Instant::now();
    place.output.progress(format_args!(
        "   0 s  the cluster in context {from} stops accepting writes\n"
    ));
    edit(&former.api, &former.name, json!({"role": "Standby"})).await?;
    edit(
        &here,
        &place.name,
        json!({"role": "Primary", "promotion": {"loss": "Refuse"}}),
    )
    .await?;
    wait_for_promotion(&here, place, Some(&former), begun).await
}

/// The user for the source cluster: it reads topics, their settings, committed offsets, and reports of mirrors.
fn source_cluster_user(mirror: &KafkaMirror) -> KafkaUser {
    let rule = |kind, pattern: &Pattern, operations: &[AclOperation]| AclRule {
        resource: AclResource {
            kind,
            name: Some(pattern.name.clone()),
            pattern_type: pattern.pattern_type,
        },
        operations: operations.to_vec(),
        permission: AclPermission::Allow,
        hosts: Vec::new(),
    };

    let reports = Pattern {
        name: PREFIX.to_owned(),
        pattern_type: PatternType::Prefixed,
    };
    let topics = mirror.spec.topics.iter();
    let topics = topics.map(|topic| {
        rule(
            AclResourceType::Topic,
            topic,
            &[AclOperation::Read, AclOperation::DescribeConfigs],
        )
    });
    let groups = mirror.spec.group_patterns();
    let groups = groups.iter().chain([&reports]);
    let groups = groups.map(|group| rule(AclResourceType::Group, group, &[AclOperation::Describe]));
    let reports = rule(AclResourceType::Topic, &reports, &[AclOperation::Read]);

    KafkaUser::new(
        &format!("mirror-{}", mirror.spec.cluster),
        KafkaUserSpec {
            pkcs12: false,
            secret_alias: None,
            cluster_namespace: None,
            listener: None,
            cluster: mirror.name_any(),
            authentication: UserAuthentication {
                both_mechanisms: false,
                kind: UserAuthenticationType::ScramSha512,
                password_from: None,
                principal_name: None,
                service_account_name: None,
                rotation: None,
            },
            acls: topics.chain(groups).chain([reports]).collect(),
            roles: Vec::new(),
            quotas: None,
            secret: ExtraMetadata::default(),
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mirror() -> KafkaMirror {
        let text = "
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaMirror
metadata: {name: east, namespace: kafka}
spec:
  cluster: orders
  source: {bootstrapServers: ['b:9094'], authentication: {type: ScramSha512, secretName: east}}
  topics: [{name: pay, patternType: Prefixed}]
  groups: [{name: billing}]
status:
  phase: WaitingForSource
  writes: Denied
  completeUntil: '2026-11-03T14:03:20Z'
  ifPromotedNow: {lostRecords: 12, rereadRecords: 3}
  countedAt: '2026-11-03T14:03:21Z'
  copied: {topics: 2, partitions: 9, groups: 1}
  nextAction: 'wait: the source cluster does not answer'
";
        yaml::typed(text).unwrap()
    }

    #[test]
    fn the_summary_says_what_a_failover_would_lose() {
        insta::assert_snapshot!(summary(&mirror()));
    }

    #[test]
    fn a_loss_that_nobody_has_counted_is_unknown() {
        let mut mirror = mirror();
        mirror.status.as_mut().unwrap().counted_at = None;
        assert!(summary(&mirror).contains("at least 12 records; how many more is unknown"));
        mirror.status.as_mut().unwrap().if_promoted_now = None;
        assert!(summary(&mirror).contains("would lose is unknown"));
    }

    #[test]
    fn problems_are_printed_before_they_are_acknowledged() {
        let mut mirror = mirror();
        assert_eq!(summary::problems(&mirror), "east reports no problems\n");
        mirror.status.as_mut().unwrap().problems = vec!["pay: 3 records are lost".into()];
        assert_eq!(summary::problems(&mirror), "east reports:\n  pay: 3 records are lost\n");
    }

    #[test]
    fn without_groups_the_user_may_describe_all_of_them() {
        for (groups, may) in [(None, true), (Some(Vec::new()), false)] {
            let mut mirror = mirror();
            mirror.spec.groups = groups;

            let acls = source_cluster_user(&mirror).spec.acls;
            let mut of_groups = acls.iter().filter(|rule| rule.resource.kind == AclResourceType::Group);
            assert_eq!(of_groups.any(|rule| rule.resource.name.as_deref() == Some("*")), may);
        }
    }

    #[test]
    fn the_other_cluster_needs_a_user_that_only_reads() {
        let user = source_cluster_user(&mirror());
        let writes = |rule: &AclRule| rule.operations.contains(&AclOperation::Write);
        assert!(!user.spec.acls.iter().any(writes));
        insta::assert_snapshot!(yaml::to_string(&user).unwrap());
    }
}
