//! The processes inside the cluster's namespaces: `init` is the first one, and `boot` starts all others and exits.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, bail};
use nix::errno::Errno;
use nix::sys::wait::{WaitStatus, waitpid};

use super::kubeconfig::kubectl;
use super::spec::{Node, Spec};
use super::startup::Kubelets;
use super::{addons, cloud_provider, control_plane, kubeconfig, network, node, pki, state::State, volumes};
use crate::{exec, paths};

/// Time limit of each step of the start.
const STEP_TIMEOUT: Duration = Duration::from_mins(2);

/// Replaces this process by `unshare`, the cluster's outermost process. Its identity is written first, so that
/// `down` finds it even if the start fails.
pub fn launch(name: &str) -> Result<()> {
    State::of_this_process()?.write(&paths::cluster(name)?)?;

    let program = std::env::current_exe().context("find this program")?;
    let mut unshare = Command::new("unshare");
    unshare.args([
        "--net",
        "--mount",
        "--pid",
        "--fork",
        "--kill-child",
        "--mount-proc",
        "--",
    ]);
    let error = unshare.arg(program).args(["--name", name, "init"]).exec();
    Err(error).context("start unshare")
}

/// The first process in the namespaces. It reaps orphaned processes, and exits only if the start fails, which ends
/// the whole cluster.
pub fn init(name: &str) -> Result<()> {
    let program = std::env::current_exe().context("find this program")?;
    let boot = Command::new(program)
        .args(["--name", name, "boot"])
        .spawn()
        .context("start the boot process")?;
    let boot = i32::try_from(boot.id())?;

    loop {
        match waitpid(None, None) {
            Ok(WaitStatus::Exited(pid, 0)) if pid.as_raw() == boot => {}
            Ok(WaitStatus::Exited(pid, _) | WaitStatus::Signaled(pid, _, _)) if pid.as_raw() == boot => {
                bail!("the cluster {name} did not start")
            }
            // Between the end of `boot` and the first orphan there may be no child process.
            Err(Errno::ECHILD) => sleep(Duration::from_secs(1)),
            Ok(_) | Err(_) => {}
        }
    }
}

/// Starts all programs, and returns when the cluster is ready.
pub fn boot(name: &str) -> Result<()> {
    let started = Instant::now();
    let say = |text: &str| println!("{:6.1}s {text}", started.elapsed().as_secs_f64());
    let spec = Spec::read(name)?;

    network::prepare(&spec)?;
    pki::write(&spec)?;
    kubeconfig::write(&spec)?;
    volumes::prepare(&spec)?;
    control_plane::start(&spec)?;
    say("networks, certificates and control plane started");

    let nodes = spec.node_list();
    thread::scope(|scope| {
        let starting: Vec<_> = nodes
            .iter()
            .map(|node| scope.spawn(|| start_node(&spec, node)))
            .collect();

        wait("the API server answers", || api_server_answers(&spec))?;
        say("API server ready");
        exec::output_with_input(kubectl(&spec)?.args(["apply", "-f", "-"]), &addons::manifest(&spec))?;
        control_plane::start_clients(&spec)?;

        let crashed = || Err(anyhow!("starting a node crashed"));
        starting
            .into_iter()
            .try_for_each(|node| node.join().unwrap_or_else(|_| crashed()))
    })?;
    say("nodes started");

    let mut kubelets = Kubelets::of(&spec);
    let ready = wait("every node is Ready and DNS answers", || {
        kubelets.revive().and_then(|()| nodes_and_dns(&spec))
    });
    if ready.is_err() {
        show(&spec);
        kubelets.explain();
    }
    ready?;

    if spec.network.external_addresses {
        for node in &nodes {
            cloud_provider::initialise(&spec, node)?;
        }
    }

    say("nodes Ready, cluster DNS serves");
    fs::write(spec.ready_mark(), "").context("mark the cluster as ready")
}

fn start_node(spec: &Spec, node: &Node) -> Result<()> {
    node::prepare(spec, node)?;
    // The kubelet exits early if it can't register.
    wait("the API server answers", || api_server_answers(spec))?;
    node::join(spec, node)
}

fn api_server_answers(spec: &Spec) -> Result<()> {
    exec::quietly(kubectl(spec)?.args(["get", "--raw", "/readyz"]))
}

fn nodes_and_dns(spec: &Spec) -> Result<()> {
    if spec.nodes == 0 {
        return Ok(());
    }

    let template = "jsonpath={range .items[*]}{.status.conditions[?(@.type==\"Ready\")].status}{\" \"}{end}";
    let ready = exec::output(kubectl(spec)?.args(["get", "nodes", "-o", template]))?;
    let count = ready.split_whitespace().filter(|status| *status == "True").count();
    if count < usize::from(spec.nodes) {
        bail!("{count} of {} nodes are Ready", spec.nodes);
    }

    // Pods are rejected until their namespace has a default service account.
    exec::quietly(kubectl(spec)?.args(["get", "serviceaccount", "default"]))?;

    // Connects over TCP instead of sending a query: a lost UDP packet would cost the resolver's timeout of several
    // seconds.
    let dns = SocketAddr::new(spec.addresses().dns.parse()?, 53);
    TcpStream::connect_timeout(&dns, Duration::from_millis(300))
        .map(drop)
        .context("reach cluster DNS through its Service")
}

/// Prints the API server's description of the nodes.
fn show(spec: &Spec) {
    let Ok(mut command) = kubectl(spec) else { return };
    if let Ok(text) = exec::output(command.args(["describe", "nodes"])) {
        println!("{text}");
    }
}

fn wait(what: &str, mut check: impl FnMut() -> Result<()>) -> Result<()> {
    let deadline = Instant::now() + STEP_TIMEOUT;
    while let Err(error) = check() {
        if Instant::now() > deadline {
            return Err(error.context(format!("waited {} s until {what}", STEP_TIMEOUT.as_secs())));
        }
        sleep(Duration::from_millis(200));
    }
    Ok(())
}
