//! Watches the kubelets while the cluster starts. A kubelet that has ended is restarted, and if the start fails,
//! the end of every node's logs is printed. Nothing restarts a kubelet in a running cluster, so that suites can
//! stop one for good.

use std::fs;

use anyhow::{Context as _, Result, bail};
use nix::errno::Errno;
use nix::sys::wait::{WaitPidFlag, waitpid};
use nix::unistd::Pid;

use super::node;
use super::spec::{Node, Spec};

/// How often a kubelet is started before the cluster's start fails.
const MAX_STARTS: u8 = 5;

/// Number of lines to print from the end of each log.
const LOG_LINES: usize = 25;

/// The kubelets, and how often each was started.
pub struct Kubelets<'a> {
    spec: &'a Spec,
    started: Vec<(Node, u8)>,
}

impl<'a> Kubelets<'a> {
    /// All kubelets of the cluster, each started once.
    pub fn of(spec: &'a Spec) -> Self {
        let started = spec.node_list().into_iter().map(|node| (node, 1)).collect();
        Self { spec, started }
    }

    /// Restarts kubelets that have ended. Fails if one has ended `MAX_STARTS` times.
    pub fn revive(&mut self) -> Result<()> {
        for (node, starts) in &mut self.started {
            if !ended(self.spec, &program(node))? {
                continue;
            }

            println!("        the kubelet of {} ended; its last words:", node.name);
            print(self.spec, &program(node));
            if *starts >= MAX_STARTS {
                bail!("the kubelet of {} ended {MAX_STARTS} times", node.name);
            }

            node::start_kubelet(self.spec, node)?;
            *starts += 1;
        }
        Ok(())
    }

    /// Prints the end of every node's logs.
    pub fn explain(&self) {
        for (node, _) in &self.started {
            for name in [format!("containerd-{}", node.number), program(node)] {
                println!("        ---- {name}");
                print(self.spec, &name);
            }
        }
    }
}

fn program(node: &Node) -> String {
    format!("kubelet-{}", node.number)
}

/// Whether a child of this process has ended.
fn ended(spec: &Spec, name: &str) -> Result<bool> {
    let file = spec.folder.join("pid").join(name);
    let text = fs::read_to_string(&file).with_context(|| format!("read {}", file.display()))?;
    match waitpid(Pid::from_raw(text.trim().parse()?), Some(WaitPidFlag::WNOHANG)) {
        Ok(state) => Ok(state.pid().is_some()),
        Err(Errno::ECHILD) => Ok(true),
        Err(error) => Err(error).with_context(|| format!("look after {name}")),
    }
}

fn print(spec: &Spec, name: &str) {
    let text = fs::read(spec.logs().join(format!("{name}.log"))).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let lines: Vec<&str> = text.lines().collect();
    for line in lines.get(lines.len().saturating_sub(LOG_LINES)..).unwrap_or_default() {
        println!("        {}", line.chars().take(400).collect::<String>());
    }
}
