//! `shell`: Kafka's tools in a temporary pod, with a temporary user. A Job owns both, so Kubernetes deletes them even
//! if this command is killed.

mod beside_volumes;
mod job;
mod objects;

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::kubernetes::objects::Namespaced;
use crate::cli::output;
use crate::cli::output::terminal::Progress;
pub use beside_volumes::open_beside_volumes;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::ResourceExt as _;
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
    /// Mount the volumes of this stopped node under /var/lib/kafka, instead of connecting to Kafka.
    #[arg(long, value_name = "ID", conflicts_with = "admin")]
    node: Option<i32>,
    /// After this many minutes, Kubernetes deletes the pod and the user.
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=1440))]
    minutes: u32,
    /// What to run. By default, bash.
    #[arg(last = true, required_if_eq("output", "json"))]
    command: Vec<String>,
}

pub async fn run(args: Args) -> CommandResult {
    let cluster = SelectedCluster::open(&args.cluster).await?;
    if let Some(node) = args.node {
        let name = job::new_name(&cluster).map_err(CommandError::Failed)?;
        let (job, paths) = beside_volumes::job(&cluster, node, &name, args.minutes).await?;
        let hint = format!("the volumes of node {node} are in {}", paths.join(", "));
        let result = run_in_job(&args, &cluster, job, &hint, async |_| Ok(())).await;

        let has_ended = async || {
            let pods = own_pods(&cluster, &name).await?;
            Ok(pods
                .first()
                .map_or(Ok(()), |pod| Err(format!("pod {} is being deleted", pod.name))))
        };
        if let Err(error) = wait_for("releasing the volumes", has_ended).await {
            output::note(error);
        }
        return result;
    }

    let objects = ShellObjects::new(&cluster).map_err(CommandError::Failed)?;
    let hint = "try: kafka-topics.sh --bootstrap-server $BOOTSTRAP --command-config $CONFIG --list";
    let prepare = async |job: &Job| create_user(&cluster, &objects, job, args.admin).await;
    run_in_job(&args, &cluster, objects.job(args.minutes), hint, prepare).await
}

/// `prepare` creates what the pod needs. `hint` is printed before an interactive shell.
async fn run_in_job(
    args: &Args,
    cluster: &SelectedCluster,
    job: Value,
    hint: &str,
    prepare: impl AsyncFnOnce(&Job) -> Result<(), CommandError>,
) -> CommandResult {
    let shutdown = shutdown::on_signals().map_err(|error| CommandError::Io("listen for signals".into(), error))?;

    let job: Job = create(cluster, job).await?;
    let name = &job.name_any();
    let result = tokio::select! {
        result = async {
            prepare(&job).await?;
            let pod = wait_for("starting a pod", async || ready_pod(cluster, name).await).await?;
            if args.command.is_empty() {
                output::note(hint);
            }
            run_kubectl_exec(args, &pod).await
        } => result,
        () = shutdown.cancelled() => Err(CommandError::Failed("interrupted".into())),
    };

    let params = DeleteParams::background();
    if let Err(error) = cluster.objects::<Job>().delete_named(name, &params).await {
        output::note(format_args!(
            "{error}; Kubernetes deletes it after {} minutes",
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

async fn create_user(
    cluster: &SelectedCluster,
    objects: &ShellObjects<'_>,
    job: &Job,
    is_admin: bool,
) -> Result<(), CommandError> {
    create::<KafkaUser>(cluster, objects.user(job, is_admin)).await?;

    // If no policy selects the brokers yet, a first one would lock all other clients out.
    let policy = format!("{}-brokers", cluster.key.name);
    if cluster.objects::<NetworkPolicy>().find(&policy).await?.is_some() {
        for policy in objects.policies(job) {
            create::<NetworkPolicy>(cluster, policy).await?;
        }
    }

    wait_for("creating a user", async || ready_user(cluster, &objects.name).await).await
}

/// What is awaited, or why it isn't there yet.
type Awaited<T> = Result<Result<T, String>, CommandError>;

async fn ready_user(cluster: &SelectedCluster, name: &str) -> Awaited<()> {
    let user: KafkaUser = cluster.objects().get(name).await?;
    let mut conditions = user.status.unwrap_or_default().conditions.into_iter();

    Ok(match conditions.find(|condition| condition.is(ConditionType::Ready)) {
        None => Err(format!("KafkaUser {name} waits for the operator")),
        Some(ready) if ready.status != ConditionStatus::True => Err(format!("KafkaUser {name}: {}", ready.message)),
        Some(_) => Ok(()),
    })
}

async fn own_pods(cluster: &SelectedCluster, job: &str) -> Result<Vec<KafkaPod>, CommandError> {
    let params = ListParams::default().labels(&format!("{}={job}", job::LABEL));
    let pods: Vec<Pod> = cluster.objects().list_as("the pods of Job", job, &params).await?;
    Ok(pods.iter().map(KafkaPod::of).collect())
}

async fn ready_pod(cluster: &SelectedCluster, job: &str) -> Awaited<KafkaPod> {
    Ok(match own_pods(cluster, job).await?.pop() {
        None => Err(format!("Job {job} has no pod; its events say why")),
        Some(pod) if pod.ready => Ok(pod),
        Some(pod) => Err(format!(
            "pod {}: {}",
            pod.name,
            pod.trouble.as_deref().unwrap_or("starting")
        )),
    })
}

async fn wait_for<T>(what: &str, check: impl AsyncFn() -> Awaited<T>) -> Result<T, CommandError> {
    let progress = Progress::start(what);
    let begun = Instant::now();
    loop {
        let why = match check().await? {
            Ok(found) => return Ok(found),
            Err(why) => why,
        };
        if begun.elapsed() > START_TIMEOUT {
            return Err(CommandError::Failed(format!(
                "still {what} after {} s: {why}",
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
