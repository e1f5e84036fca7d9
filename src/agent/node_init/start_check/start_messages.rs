//! Says why a broker doesn't start, and what ends the wait.

use productionkafka_decisions::model::start_check::StartCheck;
use productionkafka_decisions::planner::start_check::broker_start::StartObstacle;
use productionkafka_decisions::planner::start_check::start_decision::TIME_LIMIT;

const RUNBOOK: &str = "docs/runbooks/lost-replicas.md";

pub fn explain(obstacle: &StartObstacle, cluster: &StartCheck) -> String {
    let elect = format!(
        "`kubectl productionkafka elect {} -n {}`",
        cluster.cluster, cluster.namespace
    );
    let skip = format!("give the pod with the newest data the annotation accept-data-loss ({RUNBOOK})");
    let minutes = TIME_LIMIT.as_secs() / 60;

    match obstacle {
        StartObstacle::FewerRecords {
            partition,
            own_end,
            broker,
            end,
        } => format!(
            "it would lead {partition} and erase records: its log ends at offset {own_end}, and that of broker \
             {broker} at {end}; run {elect}"
        ),
        StartObstacle::NotCopied { partition, broker } => format!(
            "it has crashed, and can't copy the newer records of {partition} from broker {broker}; it goes on when \
             another broker runs, or after {minutes} minutes if broker {broker} waits, too; to start sooner, {skip}"
        ),
        StartObstacle::ReplicaUnknown { partition, broker } => format!(
            "it would lead {partition}, but may have lost records that broker {broker} has; start that broker, or run \
             {elect} to go on without it"
        ),
        StartObstacle::NoQuorum { partition } => format!(
            "it may have lost records of {partition}, no replica in sync answers, and the controllers have no \
             quorum; start the other nodes, or {skip}"
        ),
        StartObstacle::InSync { partition } => format!(
            "it may have lost records of {partition}, and Kafka still counts it as in sync; check the controllers"
        ),
        StartObstacle::QuorumRecovering => {
            "it has new volumes, and waits until the recovered quorum has a leader (docs/runbooks/quorum-loss.md)"
                .to_owned()
        }
        StartObstacle::Unreachable { cause } => {
            format!("a volume is empty or was restored, and no other broker answers; start them, or {skip}: {cause}")
        }
        StartObstacle::BrokerAbsent { broker, .. } => format!(
            "broker {broker} hasn't answered the comparison of logs, and may have records that others have lost in a \
             crash; the wait ends by itself when broker {broker} answers, or after {minutes} minutes in which no broker \
             reads its logs; only if its Kubernetes node stays down, run {elect} (docs/runbooks/power-cut.md)"
        ),
        StartObstacle::BrokerCopying { broker } => {
            format!(
                "broker {broker} copies records from it that were lost in a crash; it waits for up to {minutes} minutes"
            )
        }
    }
}
