//! What Kubernetes does by itself: garbage collection, pods and volumes of StatefulSets, kubelets that start pods, Jobs
//! that run, finish and expire. Each call of `step` advances them by one step.

use super::apiserver::{Apiserver, State};
use super::invariants::Actor;
use super::kafka::{Kafka, brokers, metadata_claim, node_id, replication};
use super::request::Key;
use super::secrets::{self, Credentials};
use super::{clock, scheduler};
use base64::{Engine, engine::general_purpose::STANDARD};
use productionkafka_decisions::model::principals::ACL_JOB;
use productionkafka_decisions::model::start_check::BLOCKED_EXIT_CODE;
use productionkafka_decisions::render::labels;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::Arc;

pub fn step(api: &Apiserver, kafka: &Kafka) {
    collect_garbage(&mut api.state());
    end_pods(&mut api.state(), &kafka.state().unreachable.clone());
    scheduler::step(&mut api.state());
    let sizes = scheduler::expand(&mut api.state());
    kafka.state().replication.sizes.extend(sizes);

    let has_leader = kafka.quorum().1.is_some();
    let dead = kafka.state().dead.clone();
    let starting = starting_pods(api).into_iter();
    for (key, pod) in starting.filter(|(_, pod)| !dead.contains(&node_id(pod))) {
        kubelet(api, kafka, &key, pod, has_leader);
    }

    pods_of_stateful_sets(&mut api.state());
    super::helper_pods::step(&mut api.state());

    bring_files(api, kafka);
    judge_trust(api, kafka);

    brokers::update(kafka);
    replication::copy(&mut kafka.state());
    kafka.step();

    let jobs = api.state().list("jobs");
    for (key, job) in jobs {
        run(api, kafka, &key, job);
    }
}

fn is_ready(pod: &Value) -> bool {
    pod["status"]["conditions"][0]["status"] == "True"
}

fn starting_pods(api: &Apiserver) -> Vec<(Key, Value)> {
    let state = api.state();
    let starting = state.of_kind("pods").filter(|(_, pod)| !is_ready(pod));
    starting.map(|(key, pod)| (key.clone(), pod.clone())).collect()
}

/// Kubelets stop the pods that are being deleted, unless their Kubernetes node is unreachable.
fn end_pods(state: &mut State, unreachable: &BTreeSet<i32>) {
    let ended = state.of_kind("pods").filter(|(_, pod)| {
        pod.pointer("/metadata/deletionTimestamp").is_some() && !unreachable.contains(&node_id(pod))
    });
    let ended: Vec<Key> = ended.map(|(key, _)| key.clone()).collect();
    for key in ended {
        state.end(&key);
    }
}

/// Deletes objects whose owners are all gone.
fn collect_garbage(state: &mut State) {
    let alive: BTreeSet<&str> = state
        .all()
        .map(|(_, object)| object["metadata"]["uid"].as_str().unwrap())
        .collect();
    let orphaned = |object: &Value| {
        let owners = object.pointer("/metadata/ownerReferences").and_then(Value::as_array);
        owners.is_some_and(|owners| {
            !owners.is_empty()
                && owners
                    .iter()
                    .all(|owner| !alive.contains(owner["uid"].as_str().unwrap()))
        })
    };

    let gone: Vec<Key> = state
        .all()
        .filter(|(_, object)| orphaned(object))
        .map(|(key, _)| key.clone())
        .collect();

    for key in gone {
        state.delete(Actor::Other, &key);
    }
}

fn pods_of_stateful_sets(state: &mut State) {
    let is_reconciled = |key: &Key, set: &Value| {
        let pod = state.get(&Key::new("pods", &format!("{}-0", key.name)));
        let wanted = i32::from(!is_stopped(set));
        let is_there = if wanted == 0 {
            pod.is_none()
        } else {
            pod.is_some_and(is_ready)
        };
        is_there
            && set["status"]["readyReplicas"] == wanted
            && set["status"]["observedGeneration"] == set["metadata"]["generation"]
    };

    let pending = state
        .of_kind("statefulsets")
        .filter(|(key, set)| !is_reconciled(key, set));
    let sets: Vec<(Key, Value)> = pending.map(|(key, set)| (key.clone(), set.clone())).collect();

    for (key, set) in sets {
        let pod_name = format!("{}-0", key.name);
        let pod = Key::new("pods", &pod_name);
        if is_stopped(&set) {
            if let Some(mut object) = state.get(&pod).cloned() {
                object["metadata"]["deletionTimestamp"] = json!(clock::now().to_string());
                state.put(Actor::Other, &pod, object);
            }
        } else if state.get(&pod).is_none() {
            let template = &set["spec"]["template"];
            let owner = json!({
                "apiVersion": "apps/v1", "kind": "StatefulSet", "name": key.name, "uid": set["metadata"]["uid"],
                "controller": true,
            });
            let metadata = json!({
                "labels": template["metadata"]["labels"],
                "annotations": template["metadata"]["annotations"],
                "ownerReferences": [owner],
            });

            let mut spec = template["spec"].clone();
            if state.names_digests {
                for container in spec["containers"].as_array_mut().unwrap() {
                    container["image"] = json!(format!("{}@sha256:ab", container["image"].as_str().unwrap()));
                }
            }

            state.oracles.starts(&pod_name, template);
            let mut body = json!({
                "apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec,
                "status": {"phase": "Pending"},
            });
            scheduler::schedule(state, &mut body);
            state.put(Actor::Other, &pod, body);
        }

        status_of_set(state, &key, set);
    }
}

fn is_stopped(set: &Value) -> bool {
    set["spec"]["replicas"] == 0
}

fn status_of_set(state: &mut State, key: &Key, mut set: Value) {
    let pod = state.get(&Key::new("pods", &format!("{}-0", key.name)));
    let ready = pod.is_some_and(is_ready);
    let generation = &set["metadata"]["generation"];
    let replicas = i32::from(pod.is_some());
    set["status"] = json!({"replicas": replicas, "readyReplicas": i32::from(ready), "observedGeneration": generation});
    state.put(Actor::Other, key, set);
}

/// Advances a pod: it's pending, then its volume is formatted and Kafka runs, then it's ready once the quorum has a
/// leader.
fn kubelet(api: &Apiserver, kafka: &Kafka, key: &Key, mut pod: Value, has_leader: bool) {
    let running = pod.pointer("/status/containerStatuses/0/state/running").is_some();
    if kafka.state().unreachable.contains(&node_id(&pod)) {
        return;
    }
    if scheduler::is_stuck(&pod) {
        return;
    }

    if !running && is_image_missing(&pod) {
        let waiting = json!({"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}});
        pod["status"] = json!({
            "phase": "Pending",
            "conditions": [{
                "type": "Ready", "status": "False", "lastTransitionTime": pod["metadata"]["creationTimestamp"],
            }],
            "containerStatuses": [{
                "name": "kafka", "image": "", "imageID": "", "ready": false, "restartCount": 0, "state": waiting,
            }],
        });
        let mut state = api.state();
        state.oracles.fails(&key.name, &pod);
        state.put(Actor::Other, key, pod);
        return;
    }

    if !running {
        let claim = metadata_claim(&pod).and_then(|key| api.state().get(&key).cloned());
        let Some(claim) = claim else {
            return;
        };
        if !mounts_exist(&api.state(), &pod) {
            return;
        }

        scheduler::bind(&mut api.state(), &pod);
        if !kafka.format(&pod, &claim) {
            return;
        }

        if let Err(obstacle) = brokers::start(kafka, &pod) {
            let ended = json!({"terminated": {"exitCode": BLOCKED_EXIT_CODE, "message": obstacle.block().report(&format!("{obstacle:?}"))}});
            pod["status"]["containerStatuses"] = json!([{"name": "kafka", "state": {}, "lastState": ended}]);
            api.state().put(Actor::Other, key, pod);
            return;
        }
        kafka.start_with_settings(&pod, node_id(&pod));
    }

    let now = json!(clock::now().to_string());
    let before = pod.pointer("/status/containerStatuses/0/state/running/startedAt");
    let started = before.cloned().unwrap_or_else(|| now.clone());
    let ready = running && has_leader && !kafka.state().slow.contains(&node_id(&pod));
    let container = json!({
        "name": "kafka", "image": "kafka", "imageID": "kafka", "ready": ready, "restartCount": 0,
        "state": {"running": {"startedAt": started}},
    });

    let mut conditions =
        vec![json!({"type": "Ready", "status": if ready { "True" } else { "False" }, "lastTransitionTime": now})];
    let former = pod["status"]["conditions"].as_array().into_iter().flatten();
    conditions.extend(
        former
            .filter(|condition| condition["type"] == "PodReadyToStartContainers")
            .cloned(),
    );

    pod["status"] = json!({
        "phase": "Running",
        "podIP": format!("10.0.0.{}", node_id(&pod)),
        "conditions": conditions,
        "containerStatuses": [container],
    });
    api.state().put(Actor::Other, key, pod);
}

/// Reports running Kafka nodes, and the operator, that don't accept each other's certificate. That must never happen.
fn judge_trust(api: &Apiserver, kafka: &Kafka) {
    let operator = Credentials::of(&api.state(), "orders-operator-tls", ["tls.crt", "ca.crt"]);
    let running: BTreeSet<i32> = kafka.processes().iter().map(|process| process.id).collect();

    let mut state = kafka.state();
    let nodes = state.between_nodes.iter().filter(|(id, _)| running.contains(id));
    let all: Vec<(String, Arc<Credentials>)> = nodes
        .map(|(id, credentials)| (format!("node {id}"), Arc::clone(credentials)))
        .chain(operator.map(|credentials| ("the operator".to_owned(), credentials)))
        // Nobody accepts an expired certificate anyway.
        .filter(|(_, credentials)| !credentials.are_over())
        .collect();

    for (index, (name, credentials)) in all.iter().enumerate() {
        for (other_name, _) in all[index + 1..]
            .iter()
            .filter(|(_, other)| !credentials.get_along(other))
        {
            state
                .violations
                .insert(format!("{name} and {other_name} don't trust each other"));
        }
    }
}

/// Kubelets update the Secrets that running pods mount, once a minute.
fn bring_files(api: &Apiserver, kafka: &Kafka) {
    let minute = clock::seconds() / 60;
    let is_due = std::mem::replace(&mut kafka.state().mounted_in, minute) != minute;

    let state = api.state();
    for (_, pod) in state.of_kind("pods") {
        let id = node_id(pod);
        let runs = pod.pointer("/status/containerStatuses/0/state/running").is_some();
        if runs && !is_due {
            continue;
        }

        let files = secrets::certificates_of(&state, pod);
        let mut kafka_state = kafka.state();
        if runs {
            kafka_state.mounted.insert(id, files);
        } else {
            // Kafka reads the files when it starts.
            let node = pod["metadata"]["name"].as_str().unwrap().strip_suffix("-0").unwrap();
            let between = Credentials::of(&state, &format!("{node}-tls"), ["node.pem", "cluster-ca.crt"]);
            if let Some(credentials) = between {
                kafka_state.between_nodes.insert(id, credentials);
            }
            kafka_state.mounted.insert(id, files.clone());
            kafka_state.read.insert(id, files);
        }
    }
}

fn is_image_missing(pod: &Value) -> bool {
    let containers = pod["spec"]["containers"].as_array().into_iter().flatten();
    let mut images = containers.filter_map(|container| container["image"].as_str());
    images.any(|image| image.contains("no-such"))
}

fn mounts_exist(state: &State, pod: &Value) -> bool {
    let exists = |plural: &str, name: &Value| {
        name.as_str()
            .is_none_or(|name| state.get(&Key::new(plural, name)).is_some())
    };
    let has_items = |secret: &Value| {
        let name = secret["secretName"].as_str().unwrap_or_default();
        let stored = state.get(&Key::new("secrets", name));
        let mut items = secret["items"].as_array().into_iter().flatten();
        items.all(|item| stored.is_some_and(|stored| stored["data"].get(item["key"].as_str().unwrap()).is_some()))
    };

    pod["spec"]["volumes"].as_array().into_iter().flatten().all(|volume| {
        let projected = volume["projected"]["sources"].as_array().into_iter().flatten();
        exists("configmaps", &volume["configMap"]["name"])
            && exists("persistentvolumeclaims", &volume["persistentVolumeClaim"]["claimName"])
            && exists("secrets", &volume["secret"]["secretName"])
            && has_items(&volume["secret"])
            && projected.into_iter().all(|source| {
                exists("configmaps", &source["configMap"]["name"]) && exists("secrets", &source["secret"]["name"])
            })
    })
}

/// Advances a Job: it waits one step, does its work, and is deleted after its `ttlSecondsAfterFinished`.
fn run(api: &Apiserver, kafka: &Kafka, key: &Key, mut job: Value) {
    if let Some(ended) = job["status"]["endedAt"].as_i64() {
        let ttl = job["spec"]["ttlSecondsAfterFinished"].as_i64().unwrap();
        if clock::seconds() >= ended + ttl {
            api.state().delete(Actor::Other, key);
        }
        return;
    }

    let steps = job["status"]["steps"].as_i64().unwrap_or_default() + 1;
    job["status"] = json!({"active": 1, "steps": steps});

    let pod = json!({"spec": job["spec"]["template"]["spec"]});
    let documents = documents(&api.state(), &pod);
    let names = job_names(&api.state());
    let mounted = mounts_exist(&api.state(), &pod) && has_key(api, "orders-acl-sync-tls", "tls.key");

    if steps > 1 && kafka.state().jobs_fail {
        let failed =
            json!({"type": "Failed", "status": "True", "message": "Job has reached the specified backoff limit"});
        job["status"] = json!({"failed": 4, "endedAt": clock::seconds(), "conditions": [failed]});
    } else if steps > 1 && mounted && kafka.sync(&documents, &names) {
        let complete = json!({"type": "Complete", "status": "True"});
        job["status"] = json!({"succeeded": 1, "endedAt": clock::seconds(), "conditions": [complete]});
    }

    api.state().put(Actor::Other, key, job);
}

/// The principals under which brokers know an ACL Job. It may connect to any of the brokers.
fn job_names(state: &State) -> BTreeSet<String> {
    let brokers = state
        .of_kind("pods")
        .filter(|(_, pod)| pod["metadata"]["labels"].get(labels::BROKER).is_some());
    let name = |pod: &Value| match pod["metadata"]["annotations"].get(labels::PRINCIPALS) {
        Some(_) => ACL_JOB.reserved,
        None => ACL_JOB.subject,
    };
    brokers.map(|(_, pod)| format!("User:{}", name(pod))).collect()
}

/// The ACL documents in the ConfigMaps that the Job's pod mounts.
fn documents(state: &State, pod: &Value) -> Vec<String> {
    let volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    let sources = volumes.flat_map(|volume| volume["projected"]["sources"].as_array().into_iter().flatten());
    let names = sources.filter_map(|source| source["configMap"]["name"].as_str());
    let maps = names.filter_map(|name| state.get(&Key::new("configmaps", name)));
    maps.filter_map(|map| map["data"]["acls.json"].as_str())
        .map(str::to_owned)
        .collect()
}

fn has_key(api: &Apiserver, secret: &str, key: &str) -> bool {
    let state = api.state();
    let secret = state.get(&Key::new("secrets", secret));
    let data = secret
        .and_then(|secret| secret["data"][key].as_str())
        .unwrap_or_default();
    STANDARD.decode(data).is_ok_and(|bytes| !bytes.is_empty())
}
