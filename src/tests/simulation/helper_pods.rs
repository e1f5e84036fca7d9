//! StatefulSets beside the Kafka nodes. Kubernetes replaces their pods itself, and a pod is ready as soon as it exists.

use super::apiserver::State;
use super::invariants::Actor;
use super::request::Key;
use serde_json::{Value, json};

/// More than any test has.
const MAX_REPLICAS: i64 = 4;

/// Creates or deletes one pod of each StatefulSet.
pub fn step(state: &mut State) {
    let sets = state.with_helpers("statefulsets").filter(|(key, _)| key.is_helper());
    let sets: Vec<Value> = sets.map(|(_, set)| set.clone()).collect();

    for set in sets {
        let name = set["metadata"]["name"].as_str().unwrap();
        let template = &set["spec"]["template"]["metadata"];

        for number in (0..MAX_REPLICAS).rev() {
            let key = Key::new("pods", &format!("{name}-{number}"));
            let is_wanted = Some(number) < set["spec"]["replicas"].as_i64();
            match state.get(&key) {
                Some(pod) if !is_wanted || pod["metadata"]["annotations"] != template["annotations"] => {
                    state.delete(Actor::Other, &key);
                }
                None if is_wanted && rejection(&set["spec"]["template"]["spec"]).is_none() => {
                    drop(state.put(Actor::Other, &key, pod(&set)));
                }
                _ => continue,
            }
            break;
        }
    }
}

/// Why admission rejects a pod with this spec: a PriorityClass that doesn't exist, or the memory limit `999Gi`.
pub fn rejection(spec: &Value) -> Option<&'static str> {
    if spec["priorityClassName"] == "no-such-class" {
        return Some("no PriorityClass with name no-such-class was found");
    }

    let exceeds_quota = spec["containers"][0]["resources"]["limits"]["memory"] == "999Gi";
    exceeds_quota.then_some(
        "exceeded quota: team, requested: limits.memory=999Gi, used: limits.memory=8Gi, limited: limits.memory=16Gi",
    )
}

fn pod(set: &Value) -> Value {
    let mut metadata = set["spec"]["template"]["metadata"].clone();
    let name = &set["metadata"]["name"];
    let uid = &set["metadata"]["uid"];
    metadata["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": name, "uid": uid}]);

    let status = json!({"phase": "Running", "podIP": "10.1.0.1", "conditions": [{"type": "Ready", "status": "True"}]});
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": []}, "status": status})
}
