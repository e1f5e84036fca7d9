//! Faults of a broker's network, CPU time and volume. Each is held by a shell that undoes it when its input closes or
//! a signal arrives. So a fault also ends if the test fails or its process is killed.

use super::fixture::Fixture;
use crate::objects::Pod;
use crate::setups::three_nodes::{self, BROKERS, INTERNAL_PORT, LISTENER_PORT};
use crate::{Context, Processes, install, say};
use anyhow::{Context as _, Result, ensure};
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};

/// 1.5 % of a core, in microseconds of the default period of 100 ms.
const STARVED_QUOTA: u32 = 1500;

/// Causes a fault of one broker.
pub type Cause = fn(&Fixture<'_>, i32) -> Result<Fault>;

/// It ends when this is dropped.
#[must_use = "the fault ends when it is dropped"]
pub struct Fault {
    shell: Child,
    undo: String,
}

impl Fault {
    /// `enter` are the words that start the shell in another network, if any.
    fn start(context: &Context, enter: &[&str], apply: &str, undo: &str) -> Result<Self> {
        let script = format!(
            "undo() {{ trap '' HUP INT PIPE TERM; {undo}; exit $?; }}
             trap undo EXIT
             trap exit HUP INT PIPE TERM
             {{ {apply}; }} >&2 && echo applied && read -r line"
        );
        let mut command = context.command(&[enter, &["sh", "-c", &script]].concat())?;
        let shell = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut fault = Self {
            shell: shell.context("start a shell for the fault")?,
            undo: undo.to_owned(),
        };

        let mut answer = String::new();
        let output = fault.shell.stdout.as_mut().context("the output is piped")?;
        BufReader::new(output).read_line(&mut answer)?;
        ensure!(answer.trim() == "applied", "`{apply}` has failed");
        Ok(fault)
    }

    /// `network` is an option of `nsenter`, and `rule` a chain of `iptables` with the conditions.
    fn drop_packets(context: &Context, network: &str, rule: &str) -> Result<Self> {
        let line = |verb: &str| format!("iptables --wait {verb} {rule} -j DROP");
        Self::start(context, &["nsenter", network], &line("-I"), &line("-D"))
    }
}

impl Drop for Fault {
    fn drop(&mut self) {
        // Waiting closes the shell's input.
        if !self.shell.wait().is_ok_and(|status| status.success()) {
            say(&format!("`{}` has failed", self.undo));
        }
    }
}

/// Connections to the listener open, and no byte comes back. The rule is on the broker's Kubernetes node, so it outlasts
/// the pod.
pub fn silence_listener(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let rule = format!(
        "FORWARD -s {} -p tcp --sport {LISTENER_PORT} --tcp-flags PSH PSH",
        pod_range(fixture, broker)?
    );
    Fault::drop_packets(fixture.context, &node_network(&fixture.pod(broker)?)?, &rule)
}

/// The rule is on the broker's Kubernetes node, as a wrong firewall would be, so it outlasts the pod.
pub fn isolate_from_followers(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let rule = format!("FORWARD -s {} -p tcp --dport {INTERNAL_PORT}", peers(fixture, broker)?);
    Fault::drop_packets(fixture.context, &node_network(&fixture.pod(broker)?)?, &rule)
}

/// The broker's Kubernetes node drops 30 % of the packets that the other brokers send to it. The witness and the operator may
/// run there, too, and lose none.
pub fn lose_packets(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let operator = address(&operator(fixture)?)?;
    let rule = format!(
        "FORWARD -s {} -d {} -m iprange ! --dst-range {operator}-{operator} -p tcp ! --sport {LISTENER_PORT} \
         -m statistic --mode random --probability 0.3",
        peers(fixture, broker)?,
        pod_range(fixture, broker)?
    );
    Fault::drop_packets(fixture.context, &node_network(&fixture.pod(broker)?)?, &rule)
}

/// The operator gets no new connection to the broker's listener, as with a new network policy.
pub fn hide_listener_from_operator(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let operator = address(&operator(fixture)?)?;
    let rule = format!("INPUT -s {operator} -p tcp --dport {LISTENER_PORT} --syn");
    Fault::drop_packets(fixture.context, &pod_network(fixture, broker)?, &rule)
}

pub fn hide_broker_from_operator(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let rule = format!("INPUT -s {}", address(&operator(fixture)?)?);
    Fault::drop_packets(fixture.context, &pod_network(fixture, broker)?, &rule)
}

pub fn hide_api_server_from_operator(fixture: &Fixture<'_>) -> Result<Fault> {
    let operator = operator(fixture)?;
    let rule = format!(
        "FORWARD -s {} -p tcp -m conntrack --ctorigdstport 443",
        address(&operator)?
    );
    Fault::drop_packets(fixture.context, &node_network(&operator)?, &rule)
}

fn operator(fixture: &Fixture<'_>) -> Result<Pod> {
    install::pods(fixture.context)?.pop().context("the operator has a pod")
}

/// Queries of Kafka's pods and the operator time out. The witness connects anew every ten seconds, so it keeps its DNS,
/// and stands for the clients whose connections are open.
pub fn cut_dns(fixture: &Fixture<'_>) -> Result<Vec<Fault>> {
    let mut faults = Vec::new();

    for pod in fixture.pods()?.into_iter().chain(install::pods(fixture.context)?) {
        for protocol in ["udp", "tcp"] {
            let rule = format!("FORWARD -s {} -p {protocol} --dport 53", address(&pod)?);
            faults.push(Fault::drop_packets(fixture.context, &node_network(&pod)?, &rule)?);
        }
    }
    Ok(faults)
}

/// Lowers the quota of the container's control group, in version 1 or 2.
pub fn starve(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let process = process(fixture, broker)?;
    let groups = fixture.context.sh(&format!("cat /proc/{}/cgroup", process.ids()))?;
    let group_of = |controller: &str| {
        groups.lines().find_map(|line| {
            let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
            controllers.split(',').any(|name| name == controller).then_some(group)
        })
    };

    let file = match group_of("cpu") {
        Some(group) => format!("/sys/fs/cgroup/cpu{group}/cpu.cfs_quota_us"),
        None => format!("/sys/fs/cgroup{}/cpu.max", group_of("").context("a control group")?),
    };
    ensure!(file.contains("/kubepods/"), "{file} doesn't belong to a pod");

    let quota = fixture.context.sh(&format!("cat '{file}'"))?;
    // The group ends with its container.
    let undo = format!("[ ! -e '{file}' ] || echo '{}' > '{file}'", quota.trim());
    Fault::start(fixture.context, &[], &format!("echo {STARVED_QUOTA} > '{file}'"), &undo)
}

/// The process stays, and its connections stay open.
pub fn stop_process(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let process = process(fixture, broker)?;
    let line = |signal: &str| format!("kill -{signal} {}", process.ids());
    Fault::start(fixture.context, &[], &line("STOP"), &line("CONT"))
}

/// The process stands still for 15 s of every 40.
pub fn pause_repeatedly(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let process = process(fixture, broker)?;
    let id = process.ids();
    let apply =
        format!("while kill -STOP {id}; do sleep 15; kill -CONT {id}; sleep 25; done >/dev/null 2>&1 & pauses=$!");
    Fault::start(fixture.context, &[], &apply, &format!("kill $pauses; kill -CONT {id}"))
}

/// Every write to the volume waits.
pub fn freeze_volume(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let folder = own_file_system(fixture, broker)?;
    let line = |option: &str| format!("fsfreeze {option} '{folder}'");
    Fault::start(fixture.context, &[], &line("--freeze"), &line("--unfreeze"))
}

/// Linux doesn't remount a file system that has files open for writing. So the files become immutable first, and Kafka
/// ends at its next write. `chattr` reports files that vanish meanwhile as a failure.
pub fn make_volume_read_only(fixture: &Fixture<'_>, broker: i32) -> Result<Fault> {
    let folder = own_file_system(fixture, broker)?;
    let remount = format!("until mount -o remount,ro '{folder}' 2>/dev/null; do sleep 0.2; done");

    let apply = format!("chattr -Rf +i '{folder}'; timeout 30 sh -c \"{remount}\"");
    let undo = format!("mount -o remount,rw '{folder}' && chattr -Rf -i '{folder}'");
    Fault::start(fixture.context, &[], &apply, &undo)
}

/// The folder of the broker's volume. If it were an ordinary folder, a fault would hit the disk of this computer.
fn own_file_system(fixture: &Fixture<'_>, broker: i32) -> Result<String> {
    let folder = fixture.claim_folder(&fixture.metadata_claim(&three_nodes::pod(broker))?)?;
    let line = format!("findmnt --noheadings --output SOURCE --mountpoint '{folder}' || true");
    let source = fixture.context.sh(&line)?;

    // A subfolder that is mounted again has its path in brackets after the device.
    let is_whole_device = source.starts_with("/dev/loop") && !source.contains('[');
    ensure!(is_whole_device, "{folder} isn't a file system of its own");
    Ok(folder)
}

fn process<'a>(fixture: &Fixture<'a>, broker: i32) -> Result<Processes<'a>> {
    Processes::of(fixture.context, fixture.namespace, &[&three_nodes::pod(broker)])
}

fn pod_network(fixture: &Fixture<'_>, broker: i32) -> Result<String> {
    Ok(format!("--net=/proc/{}/ns/net", process(fixture, broker)?.ids()))
}

fn node_network(pod: &Pod) -> Result<String> {
    let node = pod.spec.node_name.as_deref().context("the pod has a Kubernetes node")?;
    Ok(format!("--net=/run/netns/{node}"))
}

/// The addresses that the broker's Kubernetes node gives its pods.
fn pod_range(fixture: &Fixture<'_>, broker: i32) -> Result<String> {
    let address = address(&fixture.pod(broker)?)?;
    let (network, _) = address.rsplit_once('.').context("the pod has an IPv4 address")?;
    Ok(format!("{network}.0/24"))
}

fn address(pod: &Pod) -> Result<String> {
    pod.status.pod_ip.clone().context("the pod has an address")
}

/// The addresses of the other brokers, separated by commas.
fn peers(fixture: &Fixture<'_>, broker: i32) -> Result<String> {
    let others = BROKERS.into_iter().filter(|other| *other != broker);
    let addresses: Result<Vec<String>> = others.map(|other| address(&fixture.pod(other)?)).collect();
    Ok(addresses?.join(","))
}
