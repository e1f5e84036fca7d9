//! Tests the policies of `examples/teams.yaml`: a team can manage its own topics and users, but not those of other
//! teams.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::setups::certificates::cluster::{CLUSTER, NAMESPACE};
use e2e_harness::{Context, Report};
use local_cluster::{exec, paths};
use serde_json::{Value, json};

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "teams that share a cluster can't touch each other's topics and users",
        || {
            let done = tries(context);
            let policies = ["kafka-topics-of-teams", "kafka-users-of-teams"];
            for kind in ["validatingadmissionpolicybinding", "validatingadmissionpolicy"] {
                context.kubectl(&[&["delete", kind][..], &policies].concat())?;
            }
            done
        },
    );
}

fn tries(context: &Context) -> Result<()> {
    let path = paths::repository().join("examples/teams.yaml");
    let text = std::fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))?;
    context.apply(&text.replace("namespace: kafka\n", &format!("namespace: {NAMESPACE}\n")))?;

    let topic = |name: &str, spec: &Value| object(NAMESPACE, ("KafkaTopic", name), json!({"cluster": CLUSTER}), spec);
    let scram = json!({"type": "ScramSha512"});
    let user = |name: &str, spec: &Value| {
        let usual = json!({"cluster": CLUSTER, "authentication": scram});
        object(NAMESPACE, ("KafkaUser", name), usual, spec)
    };
    let reads = |topic: &str| json!({"roles": [{"type": "Consumer", "topic": {"name": topic}, "group": {"name": "billing-x"}}]});
    let cluster = json!({"acls": [{"resource": {"type": "Cluster"}, "operations": ["Alter"]}]});
    let outsider = json!({"authentication": {"type": "External", "principalName": "shipping-app"}});

    let refused = [
        (
            topic("shipping-orders", &json!({})),
            "must begin with that of your team",
        ),
        (
            topic("billing-x", &json!({"topicName": "shipping-orders"})),
            "spec.topicName must begin",
        ),
        (user("shipping-app", &json!({})), "must begin with that of your team"),
        (user("billing-app", &reads("shipping-orders")), "spec.roles may name"),
        (user("billing-app", &cluster), "spec.acls may name"),
        (user("billing-app", &outsider), "credentials that the operator makes"),
    ];

    // A new policy takes effect after a short delay.
    context.wait_until("the policies are in force", std::time::Duration::from_secs(60), || {
        let first = refused.iter().all(|(object, _)| create(context, object).is_err());
        Ok(first.then_some(()))
    })?;

    for (object, because) in &refused {
        let said = create(context, object)
            .err()
            .map_or_default(|error| format!("{error:#}"));
        ensure!(said.contains(because), "{object}: not {because:?} but {said:?}");
    }

    create(context, &topic("billing-orders", &json!({})))?;
    create(context, &user("billing-app", &reads("billing-orders")))?;
    Ok(())
}

/// A resource of the operator. The fields in `given` replace those in `usual`.
pub fn object(namespace: &str, (kind, name): (&str, &str), mut usual: Value, given: &Value) -> Value {
    if let (Value::Object(usual), Value::Object(given)) = (&mut usual, given) {
        usual.extend(given.clone());
    }
    json!({
        "apiVersion": "productionkafka.dev/v1alpha1", "kind": kind,
        "metadata": {"name": name, "namespace": namespace}, "spec": usual,
    })
}

/// Creates an object as a member of the team, as a dry run.
fn create(context: &Context, object: &Value) -> Result<()> {
    let words = [
        "kubectl",
        "create",
        "--dry-run=server",
        "--as=ann",
        "--as-group=team:billing",
        "-f",
        "-",
    ];
    exec::output_with_input(&mut context.command(&words)?, &object.to_string()).map(drop)
}
