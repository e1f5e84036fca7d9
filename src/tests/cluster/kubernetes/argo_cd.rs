//! If Argo CD tracks objects by label, it considers those with `app.kubernetes.io/instance` and without an owner its
//! own, and deletes them because they aren't in Git. Annotations must prevent that.

use crate::tests::simulation::{Simulation, on_one_thread};
use serde_json::Value;

const KINDS: [&str; 3] = ["persistentvolumeclaims", "configmaps", "secrets"];

/// Objects that Argo CD might delete, and whether their annotations prevent it.
fn endangered(simulation: &Simulation) -> Vec<(&'static str, String, bool)> {
    let state = simulation.api.state();
    let of_kind = |kind: &'static str| {
        state
            .list(kind)
            .into_iter()
            .map(move |(key, object)| (kind, key.name, object))
    };
    let is_tracked = |object: &Value| {
        let metadata = &object["metadata"];
        metadata["labels"]["app.kubernetes.io/instance"] == "orders" && metadata["ownerReferences"].is_null()
    };
    let is_kept = |object: &Value| {
        let annotations = &object["metadata"]["annotations"];
        annotations["argocd.argoproj.io/compare-options"] == "IgnoreExtraneous"
            && annotations["argocd.argoproj.io/sync-options"] == "Prune=false,Delete=false"
    };

    let all = KINDS.into_iter().flat_map(of_kind);
    all.filter(|(_, _, object)| is_tracked(object))
        .map(|(kind, name, object)| (kind, name, is_kept(&object)))
        .collect()
}

fn without_annotations(object: &mut Value) {
    let annotations = object["metadata"]["annotations"].as_object_mut();
    annotations.unwrap().retain(|name, _| !name.starts_with("argocd."));
}

#[test]
fn argo_cd_does_not_delete_objects_that_outlive_their_resource() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;

        let all = endangered(&simulation);
        for kind in KINDS {
            assert!(
                all.iter().any(|(found_kind, _, _)| *found_kind == kind),
                "{kind}: {all:?}"
            );
        }
        assert!(all.iter().all(|(_, _, is_kept)| *is_kept), "{all:?}");

        // Version 0.1.0 created the objects without these annotations, and had no list of users. One PVC isn't used by any
        // Kafka node.
        simulation.kill();
        for (kind, name, _) in all.iter().filter(|(_, name, _)| name != "orders-managed-users") {
            simulation.edit(kind, name, without_annotations);
        }
        let claim = all.iter().find(|(kind, _, _)| *kind == KINDS[0]).unwrap();
        let mut unused = simulation.get(KINDS[0], &claim.1).unwrap();
        unused["metadata"].as_object_mut().unwrap().remove("uid");
        simulation.put(KINDS[0], "unused", unused);

        let pods = simulation.pod_uids();
        simulation.settle().await.unwrap();

        let now = endangered(&simulation);
        assert_eq!(now.len(), all.len() + 1);
        assert!(now.iter().all(|(_, _, is_kept)| *is_kept), "{now:?}");
        assert_eq!(simulation.pod_uids(), pods, "nothing restarts for annotations");
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}
