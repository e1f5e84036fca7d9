//! `shell`: Kafka's tools in a temporary pod, with a temporary user. A Job owns both, so Kubernetes deletes them even
//! if this command is killed.

mod objects;

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::kubernetes::objects::Namespaced;
use crate::cli::output;
use crate::cli::output::terminal::Progress;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{DeleteParams, ListParams};
use objects::ShellObjects;
use productionkafka_api::{ConditionStatus, ConditionType, KafkaUser, json};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_runtime::shutdown;
use serde::Serialize;
use serde_json::Value;
use std::io::IsTerminal as _;
use std::process::{ExitCode, Stdio};
use std::time::{Duration, Instant};

const START_TIMEOUT: Duration = Duration::from_secs(180);

#[derive(Debug, clap::Args)]
#[command(
    after_help = "In the pod, $BOOTSTRAP is the address of Kafka, and $CONFIG the file for --command-config. A share \
consumer needs /etc/kafka-credentials/connection.properties instead.

Exit codes: that of the command in the pod; 1 an error."
)]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Allow changes of topics, records, groups, transactions, replicas and ACLs. By default, the user can only describe and read.
    #[arg(long)]
    admin: bool,
    /// After this many minutes, Kubernetes deletes the pod and the user.
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=1440))]
    minutes: u32,
    /// What to run. By default, bash.
    #[arg(last = true, required_if_eq("output", "json"))]
    command: Vec<String>,
}

pub async fn run(args: Args) -> CommandResult {
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let objects = ShellObjects::new(&cluster).map_err(CommandError::Failed)?;
    let shutdown = shutdown::on_signals().map_err(|error| CommandError::Io("listen for signals".into(), error))?;

    let job: Job = create(&cluster, objects.job(args.minutes)).await?;
    let result = tokio::select! {
        result = async {
            run_kubectl_exec(&args, &prepare_shell_pod(&cluster, &objects, &job, args.admin).await?).await
        } => result,
        () = shutdown.cancelled() => Err(CommandError::Failed("interrupted".into())),
    };

    let name = &objects.name;
    let params = DeleteParams::background();
    if let Err(error) = cluster.objects::<Job>().delete_named(name, &params).await {
        output::note(format_args!(
            "{error}; Kubernetes deletes it and its user after {} minutes",
            args.minutes
        ));
    }
    result
}

async fn create<K: Namespaced + Serialize>(cluster: &SelectedCluster, object: Value) -> Result<K, CommandError> {
    let objects = cluster.objects::<K>();
    let failed = |error: serde_json::Error| CommandError::Io(format!("build the {}", objects.kind), error.into());
    objects.create(&json::typed(&object).map_err(failed)?).await
}

async fn prepare_shell_pod(
    cluster: &SelectedCluster,
    objects: &ShellObjects<'_>,
    job: &Job,
    is_admin: bool,
) -> Result<KafkaPod, CommandError> {
    let progress = Progress::start("creating a user");
    let begun = Instant::now();
    let name = &objects.name;

    create::<KafkaUser>(cluster, objects.user(job, is_admin)).await?;

    // If no policy selects the brokers yet, a first one would lock all other clients out.
    let policy = format!("{}-brokers", cluster.key.name);
    if cluster.objects::<NetworkPolicy>().find(&policy).await?.is_some() {
        for policy in objects.policies(job) {
            create::<NetworkPolicy>(cluster, policy).await?;
        }
    }

    let own_pods = ListParams::default().labels(&format!("{}={name}", objects::LABEL));
    loop {
        let user: KafkaUser = cluster.objects().get(name).await?;
        let pods: Vec<Pod> = cluster.objects().list_as("the pods of Job", name, &own_pods).await?;

        let ready = user
            .status
            .unwrap_or_default()
            .conditions
            .into_iter()
            .find(|condition| condition.is(ConditionType::Ready));
        let why = match (ready, pods.iter().map(KafkaPod::of).next()) {
            (None, _) => format!("KafkaUser {name} waits for the operator"),
            (Some(ready), _) if ready.status != ConditionStatus::True => format!("KafkaUser {name}: {}", ready.message),
            (_, None) => format!("Job {name} has no pod; its events say why"),
            (_, Some(pod)) if pod.ready => return Ok(pod),
            (_, Some(pod)) => format!("pod {}: {}", pod.name, pod.trouble.as_deref().unwrap_or("starting")),
        };

        if begun.elapsed() > START_TIMEOUT {
            return Err(CommandError::Failed(format!(
                "not ready after {} s: {why}",
                START_TIMEOUT.as_secs()
            )));
        }

        progress.show(&why);
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// kubectl handles the terminal.
async fn run_kubectl_exec(args: &Args, pod: &KafkaPod) -> CommandResult {
    let chosen = &args.cluster.kube.cluster;
    let is_json = args.cluster.output.is_json();

    let mut kubectl = tokio::process::Command::new("kubectl");
    kubectl.kill_on_drop(true).args([
        "exec",
        "--stdin",
        "--container=tools",
        "--namespace",
        &pod.namespace,
        &pod.name,
    ]);
    if let Some(context) = &chosen.context {
        kubectl.arg(format!("--context={context}"));
    }
    if let Some(path) = &chosen.kubeconfig {
        kubectl.arg("--kubeconfig").arg(path);
    }
    if !is_json && std::io::stdin().is_terminal() && std::io::stdout().is_terminal() {
        kubectl.arg("--tty");
    }

    kubectl
        .args(["--", "sh", "-c", r#"PATH=$PATH:/opt/kafka/bin; exec "$@""#, "sh"])
        .args(&args.command);
    if args.command.is_empty() {
        output::note("try: kafka-topics.sh --bootstrap-server $BOOTSTRAP --command-config $CONFIG --list");
        kubectl.arg("bash");
    }
    if is_json {
        kubectl.stdout(Stdio::piped());
    }

    let failed = |error| CommandError::Io("run kubectl".into(), error);
    let ended = kubectl
        .spawn()
        .map_err(failed)?
        .wait_with_output()
        .await
        .map_err(failed)?;

    let code = ended
        .status
        .code()
        .and_then(|code| u8::try_from(code).ok())
        .unwrap_or(1);
    args.cluster.output.print(
        &serde_json::json!({"exitCode": code, "output": String::from_utf8_lossy(&ended.stdout)}),
        String::new,
    );
    Ok(ExitCode::from(code))
}
