//! Queries Kafka at the addresses of the pods, with the operator's certificate. If Kafka can't be reached, the status
//! is used instead, and the plan says so.

use super::Plan;
use super::draft::Draft;
use crate::api::{ProductionKafka, ProductionKafkaStatus};
use crate::controller::cluster::execute::broker_config::{BrokerConfigPlan, ConfigEdit, serving_brokers};
use crate::controller::cluster::snapshot::kafka::{KafkaAccess, KafkaSnapshot};
use crate::controller::cluster::snapshot::partitions;
use crate::planner::cluster::snapshot::pod::ClusterNodes;
use crate::planner::rolling_update::KafkaView;
use jiff::Timestamp;
use std::time::Duration;

/// Timeout of the first request. Kafka counts as unreachable after that.
const REACHED: Duration = Duration::from_secs(5);
/// Timeout of all further requests together.
const ANSWERED: Duration = Duration::from_secs(30);

/// Kafka's responses. All fields are `None` if no pod exists.
#[derive(Default)]
pub(crate) struct Asked {
    pub facts: Option<KafkaSnapshot>,
    pub view: Option<KafkaView>,
    pub edits: Option<Vec<ConfigEdit>>,
    /// Why Kafka can't be reached, although there are pods.
    pub silent: Option<String>,
}

/// Sends all queries, unless the cluster has no pods.
pub(crate) async fn ask(draft: &Draft<'_>) -> Asked {
    if draft.pods.is_empty() {
        return Asked::default();
    }
    match answers(draft).await {
        Ok(asked) => asked,
        Err(why) => Asked {
            silent: Some(why),
            ..Asked::default()
        },
    }
}

async fn answers(draft: &Draft<'_>) -> Result<Asked, String> {
    let stored = draft.certificates.as_ref();
    let stored = stored.ok_or("the Secrets with the certificates can't be read")?;
    let certs = stored.certs.as_ref().ok_or("there are no certificates yet")?;
    let nodes = ClusterNodes {
        cluster: draft.cluster,
        state: &draft.state,
        pods: &draft.pods,
    };
    let access = KafkaAccess::open(draft.context.connections.as_ref(), nodes, certs, &mut None);
    let access = access.ok_or("no pod has an address, or the operator's certificate can't be used")?;
    let first = tokio::time::timeout(REACHED, access.admin.describe_quorum(access.target())).await;
    let late = |bound: Duration| format!("no answer within {} s", bound.as_secs());
    first.map_err(|_| late(REACHED))?.map_err(|error| error.to_string())?;
    let all = tokio::time::timeout(ANSWERED, everything(draft, &access)).await;
    all.map_err(|_| late(ANSWERED))?
}

async fn everything(draft: &Draft<'_>, access: &KafkaAccess) -> Result<Asked, String> {
    let (admin, now) = (access.admin.as_ref(), || draft.context.now());
    let facts = access.observe(now()).await;
    if facts.partitions.is_none() {
        let why = facts.problem.unwrap_or_else(|| "no broker is ready".to_owned());
        return Err(why);
    }
    let view = partitions::observe(admin, now()).await;
    let brokers = serving_brokers(&draft.pods, &facts);
    let config = BrokerConfigPlan::new(draft.cluster, admin, brokers, now()).await;
    Ok(Asked {
        facts: Some(facts),
        view,
        edits: config.ok().map(|plan| plan.preview(draft.cluster)),
        silent: None,
    })
}

impl Asked {
    /// If Kafka can't be reached, notes that in the plan and adds what blocks restarts according to the status.
    pub fn tell(&self, resource: &ProductionKafka, plan: &mut Plan) {
        let Some(why) = &self.silent else { return };
        let status = resource.status.clone().unwrap_or_default();
        let as_of = as_of(&status).map_or_else(|| "an unknown time".to_owned(), |time| time.to_string());
        plan.notes.push(format!(
            "Kafka can't be reached from here: {why}. What blocks restarts is taken from the status, as of {as_of}, and \
             dynamic settings aren't compared"
        ));
        let rollout = status.rollout.unwrap_or_default();
        let next = status
            .next_action
            .filter(|next| ["wait: ", "fix: "].iter().any(|kind| next.starts_with(kind)));
        let held = rollout.blocked_by.into_iter();
        let held: Vec<String> = held.chain(next.filter(|_| plan.holds.is_empty())).collect();
        let mut known: Vec<String> = plan.holds.iter().map(|hold| hold.why.clone()).collect();
        for why in held {
            if !known
                .iter()
                .any(|known| known.contains(why.trim_start_matches("wait: ")))
            {
                known.push(why.clone());
                plan.hold(why);
            }
        }
    }
}

/// The time of the last change in the status.
fn as_of(status: &ProductionKafkaStatus) -> Option<Timestamp> {
    let rollout = status.rollout.as_ref().and_then(|rollout| rollout.since.clone());
    let conditions = status
        .conditions
        .iter()
        .map(|condition| &condition.last_transition_time);
    let times = conditions
        .chain(&rollout)
        .filter_map(|time| time.parse::<Timestamp>().ok());
    times.max()
}
