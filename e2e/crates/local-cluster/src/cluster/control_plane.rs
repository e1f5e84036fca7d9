//! Starts the control plane: etcd, API server, controller manager, scheduler, cluster DNS, the volume provisioner,
//! and kube-proxy for the control network.

use std::fs;
use std::process::Command;

use anyhow::{Context as _, Result};

use super::spec::{DOMAIN, Spec};
use super::{addons, daemon, pki};

/// Logs the metadata of each request, without bodies. That is enough to count requests and writes per user.
const AUDIT_POLICY: &str = "apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules: [{level: Metadata}]
";

/// With the default of 20 requests per second, the controller manager needs 5 s to start its controllers.
const CLIENT_LIMITS: [&str; 2] = ["--kube-api-qps=200", "--kube-api-burst=400"];

/// Starts the programs that need no running API server. None of them waits: each retries until it can connect.
pub fn start(spec: &Spec) -> Result<()> {
    let policy = spec.folder.join("audit-policy.yaml");
    fs::write(&policy, AUDIT_POLICY).with_context(|| format!("write {}", policy.display()))?;

    etcd(spec)?;
    api_server(spec)?;
    if spec.nodes == 0 {
        return Ok(());
    }

    let mut scheduler = Command::new(spec.program("kube-scheduler")?);
    scheduler
        .arg(kubeconfig(spec, "scheduler"))
        .arg("--leader-elect=false")
        .args(CLIENT_LIMITS);
    daemon::start(spec, "scheduler", &mut scheduler)
}

/// Starts the programs that exit if the API server doesn't answer within seconds.
pub fn start_clients(spec: &Spec) -> Result<()> {
    if spec.nodes == 0 {
        return Ok(());
    }

    controller_manager(spec)?;

    let mut proxy = Command::new(spec.program("kube-proxy")?);
    // Commands in the control network reach Services and cluster DNS through this kube-proxy. It waits 30 s for the
    // node in its configuration, so it gets the name of an existing node.
    proxy.arg(kubeconfig(spec, "proxy")).args(proxy_flags(spec, "node-1"));
    daemon::start(spec, "proxy-control", &mut proxy)?;

    let corefile = spec.folder.join("Corefile");
    fs::write(&corefile, addons::corefile(spec)).with_context(|| format!("write {}", corefile.display()))?;
    let mut dns = Command::new(spec.program("coredns")?);
    daemon::start(spec, "dns", dns.arg("-conf").arg(corefile))?;

    let mut provisioner = Command::new(std::env::current_exe().context("find this program")?);
    provisioner.args(["--name", &spec.name, "provision"]);
    daemon::start(spec, "provisioner", &mut provisioner)
}

/// Flags of kube-proxy. It must not change connection-tracking limits, because they apply to the whole machine.
pub fn proxy_flags(spec: &Spec, host: &str) -> Vec<String> {
    vec![
        format!("--hostname-override={host}"),
        format!("--cluster-cidr={}", spec.per_family(|family| family.pods.to_owned())),
        "--proxy-mode=iptables".to_owned(),
        "--conntrack-max-per-core=0".to_owned(),
    ]
}

pub fn kubeconfig(spec: &Spec, user: &str) -> String {
    format!("--kubeconfig={}", spec.kubeconfig(user).display())
}

fn etcd(spec: &Spec) -> Result<()> {
    let mut etcd = Command::new(spec.program("etcd")?);
    etcd.arg(format!("--data-dir={}", spec.folder.join("etcd").display()));
    // The data of a test cluster needn't survive a crash of the machine.
    etcd.args(["--unsafe-no-fsync", "--listen-client-urls=http://127.0.0.1:2379"]);
    etcd.args([
        "--advertise-client-urls=http://127.0.0.1:2379",
        "--listen-peer-urls=http://127.0.0.1:2380",
    ]);

    // Before version 3.5, etcd starts on Arm only with this variable.
    if cfg!(target_arch = "aarch64") {
        etcd.env("ETCD_UNSUPPORTED_ARCH", "arm64");
    }
    daemon::start(spec, "etcd", &mut etcd)
}

fn api_server(spec: &Spec) -> Result<()> {
    let folder = spec.certificates();
    let file = |name: &str| folder.join(name).display().to_string();
    let (certificate, key) = pki::files(spec, "apiserver");

    let mut server = Command::new(spec.program("kube-apiserver")?);
    server.args([
        "--etcd-servers=http://127.0.0.1:2379",
        "--bind-address=0.0.0.0",
        "--secure-port=6443",
    ]);
    server.args([
        "--authorization-mode=Node,RBAC",
        "--allow-privileged",
        "--enable-admission-plugins=NodeRestriction",
    ]);
    if spec.platform.enforce_owner_references {
        server.arg("--enable-admission-plugins=OwnerReferencesPermissionEnforcement");
    }
    server.args(["--kubelet-preferred-address-types=InternalIP"]);
    // Streaming lists need etcd 3.4.31 or newer. With an older one, every watch that begins with the current objects fails.
    server.arg("--feature-gates=WatchList=false");
    server.arg(format!("--advertise-address={}", spec.addresses().control));

    server.arg(format!("--tls-cert-file={}", certificate.display()));
    server.arg(format!("--tls-private-key-file={}", key.display()));
    server.arg(format!("--client-ca-file={}", file("ca.crt")));
    server.arg(format!("--kubelet-certificate-authority={}", file("ca.crt")));
    server.arg(format!(
        "--kubelet-client-certificate={}",
        file("apiserver-kubelet.crt")
    ));
    server.arg(format!("--kubelet-client-key={}", file("apiserver-kubelet.key")));

    server.arg(format!("--service-account-key-file={}", file("service-accounts.pub")));
    server.arg(format!(
        "--service-account-signing-key-file={}",
        file("service-accounts.key")
    ));
    server.arg(format!(
        "--service-account-issuer=https://kubernetes.default.svc.{DOMAIN}"
    ));

    server.arg(format!(
        "--service-cluster-ip-range={}",
        spec.per_family(|family| family.services.to_owned())
    ));

    server.arg(format!(
        "--audit-policy-file={}",
        spec.folder.join("audit-policy.yaml").display()
    ));
    server.arg(format!("--audit-log-path={}", spec.audit_log().display()));
    // In megabytes. The log is never rotated, because suites read all of it.
    server.arg("--audit-log-maxsize=100000");

    daemon::start(spec, "apiserver", &mut server)
}

fn controller_manager(spec: &Spec) -> Result<()> {
    let folder = spec.certificates();
    let mut manager = Command::new(spec.program("kube-controller-manager")?);
    manager.arg(kubeconfig(spec, "controller-manager"));
    manager.arg(format!(
        "--service-account-private-key-file={}",
        folder.join("service-accounts.key").display()
    ));
    manager.arg(format!("--root-ca-file={}", folder.join("ca.crt").display()));
    manager.args(["--use-service-account-credentials", "--leader-elect=false"]);

    // Detect a lost node after 20 s instead of 50 s.
    if !spec.default_kubelet {
        manager.arg("--node-monitor-grace-period=20s");
    }
    daemon::start(spec, "controller-manager", &mut manager)
}
