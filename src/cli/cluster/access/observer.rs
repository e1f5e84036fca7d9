//! Has the operator raise the level of the authorizer's log, and reads the logs of all nodes.

use crate::cli::cluster::selected::SelectedCluster;
use crate::cli::error::CommandError;
use crate::cli::output::terminal::Progress;
use crate::error::ReconcileError;
use crate::k8s::request::{allowed, bounded};
use futures::AsyncBufReadExt as _;
use futures::StreamExt as _;
use futures::future::join_all;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams, LogParams};
use kube::runtime::{WatchStreamExt as _, watcher};
use productionkafka_api::{AUDIT_UNTIL, KafkaUser, ProductionKafka};
use productionkafka_decisions::model::settings::log_levels::AUTHORIZER;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::users::access::address_history::Holder;
use productionkafka_decisions::planner::users::access::decision::Decision;
use productionkafka_decisions::planner::users::access::observations::{Observations, Pods};
use productionkafka_decisions::planner::users::access::rejected_login::RejectedLogin;
use productionkafka_decisions::planner::users::access::workload::{self, Workload};
use productionkafka_decisions::render::labels::BROKER;
use productionkafka_kafka_client::{AclBinding, AclFilter, KafkaAdmin as _, KafkaClient, KafkaError, Target};
use productionkafka_runtime::telemetry::with_causes;
use productionkafka_runtime::watch_stream;
use serde_json::json;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The command asks for this much at a time, so that the logging ends soon after it's killed.
const LEASE: SignedDuration = SignedDuration::from_mins(2);
/// How often the request is renewed, and the pods are listed.
const INTERVAL: Duration = Duration::from_secs(20);
/// The operator needs one reconciliation to set the level.
const START_TIMEOUT: Duration = Duration::from_secs(75);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
const PODS_PER_PAGE: u32 = 500;
/// Time to read the lines that were written before the end of the observation.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(20);
/// A pod that has ended keeps its address in its status, although another one may have it by now.
const RUNNING: &str = "status.phase!=Succeeded,status.phase!=Failed";

pub struct Observation {
    pub observed: Observations,
    /// Kafka's ACLs at the beginning and at the end.
    pub acls: BTreeSet<AclBinding>,
    pub duration: Duration,
    /// Why requests may be missing.
    pub gaps: BTreeSet<String>,
}

pub struct Observer<'a> {
    cluster: &'a SelectedCluster,
    kafka: KafkaClient,
    observed: RefCell<Observations>,
    gaps: RefCell<BTreeSet<String>>,
    /// The time of the last line that was read, by pod.
    read_until: RefCell<BTreeMap<String, Timestamp>>,
}

impl<'a> Observer<'a> {
    pub async fn run(cluster: &'a SelectedCluster, duration: Duration) -> Result<Observation, CommandError> {
        let observer = Self {
            cluster,
            kafka: cluster.kafka().await?,
            observed: RefCell::default(),
            gaps: RefCell::default(),
            read_until: RefCell::default(),
        };
        let mut acls = BTreeSet::from_iter(observer.kafka.describe_acls(AclFilter::any()).await?);
        let first_topics = observer.topics().await?;
        observer.assign_to_workloads().await?;

        observer.log_until(Timestamp::now() + LEASE).await?;
        let result = observer.observe_for(duration).await;
        if let Err(error) = observer.log_until(Timestamp::now()).await {
            crate::cli::output::note(format_args!("the logging ends within three minutes: {error}"));
        }
        let duration = result?;

        // A long observation must not be lost at its end.
        observer.note_failure(observer.assign_to_workloads().await);
        match observer.kafka.describe_acls(AclFilter::any()).await {
            Ok(last) => acls.extend(last),
            Err(error) => observer.note_gap(format!("can't read the ACLs again: {}", error.explain())),
        }
        match observer.topics().await {
            Ok(last) => observer.observed.borrow_mut().topics = &first_topics & &last,
            Err(error) => observer.note_gap(format!("can't list the topics again: {}", error.explain())),
        }
        Ok(observer.into_observation(acls, duration))
    }

    async fn topics(&self) -> Result<BTreeSet<String>, KafkaError> {
        Ok(self.kafka.layout(None).await?.topics.into_keys().collect())
    }

    fn into_observation(self, acls: BTreeSet<AclBinding>, duration: Duration) -> Observation {
        let mut observed = self.observed.into_inner();
        let mut gaps = self.gaps.into_inner();

        let unexplained = observed.keep_granted(&acls);
        if unexplained > 0 {
            gaps.insert(format!(
                "{unexplained} allowed accesses are left out, because no ACL explains them"
            ));
        }
        observed.find_lookups(&acls);
        if observed.is_full {
            gaps.insert("clients used too many different names or addresses, so later ones are left out".to_owned());
        }

        Observation {
            observed,
            acls,
            duration,
            gaps,
        }
    }

    /// Returns for how long it has observed.
    async fn observe_for(&self, duration: Duration) -> Result<Duration, CommandError> {
        let progress = Progress::start("waiting for the operator to raise the log level");
        self.wait_for_level().await?;

        progress.show(&format!(
            "observing for {:#}",
            SignedDuration::try_from(duration).unwrap_or_default()
        ));
        let start = Instant::now();
        let mut elapsed = Duration::ZERO;
        let until_the_end = async {
            tokio::select! {
                () = sleep(duration) => {}
                Ok(()) = tokio::signal::ctrl_c() => {}
            }
            elapsed = start.elapsed();

            self.check_nodes().await;
            join_all(
                self.cluster
                    .pods
                    .iter()
                    .map(async |pod| self.note_failure(self.catch_up(pod).await)),
            )
            .await;
        };

        tokio::select! {
            _ = join_all(self.cluster.pods.iter().map(|pod| self.follow_pod_log(pod))) => {}
            _ = futures::future::join(self.keep_observing(), self.watch_pods()) => {}
            () = until_the_end => {}
        }
        Ok(elapsed)
    }

    /// Waits until the node's log is read up to its present end. Over a slow connection, the reader is behind.
    async fn catch_up(&self, pod: &Pod) -> Result<(), CommandError> {
        let name = pod.name_any();
        let params = LogParams {
            container: Some("kafka".into()),
            tail_lines: Some(1),
            timestamps: true,
            ..LogParams::default()
        };
        let pods = self.cluster.objects::<Pod>();
        let last_line = pods
            .call("read the log of", &name, pods.api.logs(&name, &params))
            .await?;

        // The log is empty right after the kubelet has rotated it.
        let end = split_time(&last_line).map_or_else(Timestamp::now, |(time, _)| time);
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        while self.read_until.borrow().get(&name).is_none_or(|read| *read < end) {
            if Instant::now() > deadline {
                self.note_gap(format!(
                    "the log of pod {name} wasn't read to its end: use a faster connection to Kubernetes"
                ));
                break;
            }
            sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    }

    /// Without the permission to watch pods, only the listings count.
    async fn watch_pods(&self) {
        let client = &self.cluster.clients.watches;
        for api in [Api::<Pod>::all(client.clone()), Api::default_namespaced(client.clone())] {
            let config = watcher::Config::default().fields(RUNNING);
            let mut pods = watch_stream::events(api, config)
                .default_backoff()
                .applied_objects()
                .boxed();

            while let Some(pod) = pods.next().await {
                match pod {
                    Ok(pod) => self.note_addresses(&pod),
                    Err(
                        watcher::Error::InitialListFailed(kube::Error::Api(status))
                        | watcher::Error::WatchStartFailed(kube::Error::Api(status)),
                    ) if status.is_forbidden() => break,
                    Err(error) => self.note_gap(format!("short-lived pods may be missing: {error}")),
                }
            }
        }
    }

    fn note_addresses(&self, pod: &Pod) {
        let started = pod.status.as_ref().and_then(|status| status.start_time.as_ref());
        for address in workload::addresses(pod) {
            let holder = Holder {
                workload: Workload::of(pod),
                started_at: started.map_or_default(|time| time.0),
                seen_at: Timestamp::now(),
            };
            self.observed.borrow_mut().add_holder(address, holder);
        }
    }

    async fn log_until(&self, until: Timestamp) -> Result<(), CommandError> {
        let patch =
            json!({"metadata": {"annotations": {AUDIT_UNTIL: productionkafka_api::conditions::rfc3339(until)}}});
        let clusters = self.cluster.objects::<ProductionKafka>();
        clusters.patch(&self.cluster.key.name, patch).await.map(drop)
    }

    /// A node that doesn't log is a gap. Only if none does, there is nothing to observe.
    async fn wait_for_level(&self) -> Result<(), CommandError> {
        let deadline = Instant::now() + START_TIMEOUT;
        let mut silent = self.silent_nodes().await;
        while !silent.is_empty() && Instant::now() < deadline {
            sleep(RETRY_INTERVAL).await;
            silent = self.silent_nodes().await;
        }

        if silent.len() == self.cluster.pods.len() {
            return Err(CommandError::Failed(format!(
                "no node of ProductionKafka {} logs allowed requests after {} s: check that the operator runs and is as \
                 new as this command, and that your clock is right ({})",
                self.cluster.key.name,
                START_TIMEOUT.as_secs(),
                silent.concat()
            )));
        }
        self.gaps.borrow_mut().extend(silent);
        self.log_until(Timestamp::now() + LEASE).await
    }

    /// A message for each node that doesn't log allowed requests.
    async fn silent_nodes(&self) -> Vec<String> {
        let check = async |pod: &Pod| {
            let id = KafkaPod::of(pod).node_id.unwrap_or_default();
            let target = if pod.labels().contains_key(BROKER) {
                Target::Node(id)
            } else {
                Target::Controller(id)
            };

            let loggers = match self.kafka.describe_loggers(target).await {
                Ok(loggers) => loggers,
                Err(error) => return Some(format!("node {id} didn't answer: {}", error.explain())),
            };
            let mut levels = loggers.into_values().flatten().flatten();
            let level = levels
                .find(|entry| entry.name == AUTHORIZER)
                .and_then(|entry| entry.value);
            let logs = matches!(level.as_deref(), Some("DEBUG" | "TRACE"));
            (!logs).then(|| format!("node {id} didn't log allowed requests for a while"))
        };

        let results = join_all(self.cluster.pods.iter().map(check)).await;
        results.into_iter().flatten().collect()
    }

    async fn check_nodes(&self) {
        let silent = self.silent_nodes().await;
        self.gaps.borrow_mut().extend(silent);
    }

    async fn keep_observing(&self) {
        loop {
            sleep(INTERVAL).await;
            self.note_failure(self.log_until(Timestamp::now() + LEASE).await);
            self.note_failure(self.assign_to_workloads().await);
            self.check_nodes().await;
        }
    }

    /// Reads the log of a node, also after a restart.
    async fn follow_pod_log(&self, pod: &Pod) {
        let api: Api<Pod> = Api::default_namespaced(self.cluster.clients.watches.clone());
        let name = pod.name_any();
        let params = LogParams {
            container: Some("kafka".into()),
            follow: true,
            timestamps: true,
            // It covers the time between two attempts.
            since_seconds: Some(5),
            ..LogParams::default()
        };

        loop {
            let request = api.log_stream(&name, &params);
            let why = match bounded("read the log of", "Pod", &self.cluster.key.namespace, &name, request).await {
                Ok(stream) => self.read_decisions(&name, Box::pin(stream)).await,
                Err(error) => error.chain(),
            };
            self.note_gap(format!("the log of pod {name} was interrupted: {why}"));
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Returns why the log has ended.
    async fn read_decisions(&self, pod: &str, mut stream: impl futures::AsyncBufRead + Unpin) -> String {
        let mut line = Vec::new();
        loop {
            line.clear();
            match stream.read_until(b'\n', &mut line).await {
                Ok(0) => return "Kubernetes has ended it".to_owned(),
                Err(error) => return with_causes(&error),
                Ok(_) => {}
            }

            let text = String::from_utf8_lossy(&line);
            let Some((time, event)) = split_time(&text) else {
                continue;
            };
            self.read_until.borrow_mut().insert(pod.to_owned(), time);
            if let Some(decision) = Decision::parse(event) {
                self.observed.borrow_mut().add_at(decision, time);
            } else if let Some(login) = RejectedLogin::parse(event) {
                self.observed.borrow_mut().add_rejected(login);
            }
        }
    }

    /// Without the pods, what was observed stays with its addresses.
    async fn assign_to_workloads(&self) -> Result<(), CommandError> {
        let pods = self.pods().await;
        let (pods, result) = match pods {
            Ok(pods) => (pods, Ok(())),
            Err(error) => (Pods::new(), Err(error.into())),
        };
        self.observed.borrow_mut().assign(pods);
        result
    }

    async fn pods(&self) -> Result<Pods, ReconcileError> {
        let everywhere = Api::all(self.cluster.clients.calls.clone());
        match allowed(running_pods(&everywhere, "*").await)? {
            Some(pods) => Ok(pods),
            None => running_pods(&self.cluster.objects().api, &self.cluster.key.namespace).await,
        }
    }

    fn note_failure(&self, result: Result<(), CommandError>) {
        if let Err(error) = result {
            self.note_gap(error.to_string());
        }
    }

    fn note_gap(&self, gap: String) {
        self.gaps.borrow_mut().insert(gap);
    }
}

/// The kubelet's time of a line, and the line without it.
fn split_time(line: &str) -> Option<(Timestamp, &str)> {
    let (time, rest) = line.split_once(' ')?;
    Some((time.parse().ok()?, rest))
}

async fn running_pods(api: &Api<Pod>, namespace: &str) -> Result<Pods, ReconcileError> {
    let mut params = ListParams::default().fields(RUNNING).limit(PODS_PER_PAGE);

    let mut pods = Pods::new();
    loop {
        let page = bounded("list", "Pod", namespace, "*", api.list(&params)).await?;
        for pod in &page.items {
            let addresses = workload::addresses(pod).into_iter();
            pods.extend(addresses.map(|address| (address, Workload::of(pod))));
        }

        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(pods);
        }
    }
}

/// The names of the KafkaUsers in the cluster's namespace and in those of the observed teams, and of all principals
/// with ACLs.
pub async fn user_names(
    cluster: &SelectedCluster,
    observation: &Observation,
) -> Result<BTreeSet<String>, CommandError> {
    let principals = observation
        .acls
        .iter()
        .filter_map(|acl| acl.principal.strip_prefix("User:"));
    let mut names: BTreeSet<String> = principals.map(str::to_owned).collect();

    let clients = observation.observed.clients.keys();
    let namespaces: BTreeSet<&String> = clients
        .filter_map(|client| Some(&client.workload()?.namespace))
        .collect();
    let teams = cluster.resource.spec.teams.iter().map(|team| &team.namespace);

    for namespace in teams
        .filter(|team| namespaces.contains(team))
        .chain([&cluster.key.namespace])
    {
        let api = Api::<KafkaUser>::namespaced(cluster.clients.calls.clone(), namespace);
        let users = bounded(
            "list",
            "KafkaUser",
            namespace,
            "*",
            api.list_metadata(&ListParams::default()),
        )
        .await;
        names.extend(allowed(users)?.into_iter().flatten().map(|user| user.name_any()));
    }
    Ok(names)
}
