//! The subcommand `plan` in the simulation, with the simulated API server and Kafka.

use super::clock;
use super::driver::{CLUSTER, Simulation};
use super::kafka::kafka_admin::SimulatedNetwork;
use crate::cli::plan::context;
use crate::controller::dry_run::{Preview, draft};
use crate::controller::{Environment, Settings};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

impl Simulation {
    /// The cluster's resource as a user would write it, without what the API server and the operator add.
    pub fn file(&self) -> Value {
        let mut resource = self.get(CLUSTER.0, CLUSTER.1).unwrap();
        let fields = resource.as_object_mut().unwrap();
        fields.remove("status");
        let metadata = fields["metadata"].as_object_mut().unwrap();
        metadata.retain(|field, _| matches!(field.as_str(), "name" | "namespace" | "annotations" | "labels"));
        resource
    }

    /// Runs `plan` for a resource, and fails if that changes anything.
    pub async fn plan(&self, file: Value) -> Preview {
        let settings = Settings {
            operator_image: "docker.io/productionkafka/operator:0.1.0".into(),
            operator_namespace: None,
            lease: None,
            metrics_from: Vec::new(),
            cluster_domain: "cluster.local".into(),
            may_delete_volumes: true,
            protects: true,
            allows_exceptions: true,
        };
        let world = Environment {
            now: clock::now,
            random: clock::random,
            keys_for: clock::keys_for(),
            ..Environment::real()
        };
        let connector = Arc::new(SimulatedNetwork(Arc::clone(&self.kafka)));
        let context = context(self.api.client(), settings, connector, world);

        let writes_before = self.writes();
        let state_before = self.end_state();
        let resource = serde_json::from_value(file).unwrap();
        let plan = Box::pin(draft(&context, &resource, None)).await.unwrap();

        assert_eq!(
            self.trace().split_off(writes_before),
            Vec::<String>::new(),
            "a plan writes"
        );
        assert_eq!(self.end_state(), state_before, "a plan changes nothing");
        plan
    }

    /// The same on a computer that can't reach Kafka.
    pub async fn plan_without_kafka(&self, file: Value) -> Preview {
        let was_cut_off = std::mem::replace(&mut self.kafka.state().cut_off, true);
        let plan = self.plan(file).await;
        self.kafka.state().cut_off = was_cut_off;
        plan
    }

    /// The operator's objects as `kind name`, and their content without status and versions.
    pub fn object_contents(&self) -> BTreeMap<String, String> {
        const KINDS: [(&str, &str); 9] = [
            ("configmaps", "ConfigMap"),
            ("secrets", "Secret"),
            ("services", "Service"),
            ("networkpolicies", "NetworkPolicy"),
            ("poddisruptionbudgets", "PodDisruptionBudget"),
            ("persistentvolumeclaims", "PersistentVolumeClaim"),
            ("statefulsets", "StatefulSet"),
            ("jobs", "Job"),
            ("tlsroutes", "TLSRoute"),
        ];

        let state = self.api.state();
        let mut all = BTreeMap::new();
        for (plural, kind) in KINDS {
            for (key, object) in state.of_kind(plural) {
                let mut content = object.clone();
                content.as_object_mut().unwrap().remove("status");
                let metadata = content["metadata"].as_object_mut().unwrap();
                // It only notes what the removal of a node or a volume has left behind.
                if let Some(Value::Object(annotations)) = metadata.get_mut("annotations") {
                    annotations.remove("productionkafka.dev/unused");
                }
                // These are changed and changed back while a listener moves.
                if !matches!(kind, "Service" | "NetworkPolicy") {
                    metadata.retain(|field, _| !matches!(field.as_str(), "resourceVersion" | "generation"));
                }
                all.insert(format!("{kind} {}", key.name), content.to_string());
            }
        }

        all
    }

    /// What has happened to the objects, in the form of [`planned_objects`].
    pub fn objects_changed_since(&self, before: &BTreeMap<String, String>) -> BTreeSet<String> {
        let after = self.object_contents();
        let change = |name: &String| match (before.get(name), after.get(name)) {
            (None, _) => Some(format!("Create {name}")),
            (_, None) => Some(format!("Delete {name}")),
            (old, new) => (old != new).then(|| format!("Change {name}")),
        };
        before.keys().chain(after.keys()).filter_map(change).collect()
    }

    /// Applies a resource that was planned.
    pub fn apply(&self, file: &Value) {
        self.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["spec"] = file["spec"].clone();
            if let Some(annotations) = file.pointer("/metadata/annotations") {
                resource["metadata"]["annotations"] = annotations.clone();
            }
        });
    }
}

/// Each as `action kind name`.
pub fn planned_objects(plan: &Preview) -> BTreeSet<String> {
    plan.objects
        .iter()
        .map(|object| format!("{:?} {} {}", object.action, object.kind, object.name))
        .collect()
}
