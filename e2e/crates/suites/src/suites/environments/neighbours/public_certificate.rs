//! A listener whose certificate comes without its CA. A test root stands in for the CAs of the client's system.
//!
//! Only the clients of these tests know the names below `kafka.example.com`, from a hosts file of their own.

use super::fixture::{self, JAVA, NAMESPACE, SOON};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::Context;
use e2e_harness::objects::{Cluster, Listener};
use e2e_harness::plugin::Plugin;
use e2e_harness::tools::python;
use local_cluster::build::test_programs::neighbours;
use local_cluster::build::toolchains::jdk;
use std::fs;

/// Two files of the Secret, and the output of `client-config`.
const JAVA_FILES: [&str; 3] = ["client.properties", "connection.properties", "printed.properties"];
const LIBRDKAFKA_FILES: [&str; 4] = ["librdkafka.conf", "connection.conf", "kcat.conf", "printed.conf"];

/// The files that become the system's CAs. `SSL_CERT_FILE` wouldn't do, because the librdkafka of Python's package ignores it.
const WITH_ROOT: &str = "../root.crt";
const WITHOUT_ROOT: &str = SYSTEM_CAS;
const SYSTEM_CAS: &str = "/etc/ssl/certs/ca-certificates.crt";

/// Creates the listener's Secret, and `root.crt` in the working directory.
pub fn issue(plugin: &Plugin<'_>) -> Result<()> {
    let script = neighbours::source().join("certificates.sh");
    plugin.sh(&format!("sh '{}'", script.display()))?;

    let create = format!("kubectl -n {NAMESPACE} create secret tls public-tls --cert tls.crt --key tls.key");
    plugin.sh(&create).map(drop)
}

pub fn status(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;

    context.wait_until("only the internal listener has a CA", SOON, || {
        let public = listener(context, "public")?;
        let internal = listener(context, "scram")?;

        ensure!(public.certificate_authority.is_empty(), "{public:?}");
        ensure!(!internal.certificate_authority.is_empty(), "{internal:?}");
        Ok(Some(()))
    })
}

pub fn java(plugin: &Plugin<'_>) -> Result<()> {
    prepare_partner(plugin)?;
    let keytool = jdk::home()?.join("bin/keytool");
    let import = "-importcert -noprompt -file root.crt -keystore partner/system.p12 -storepass changeit";
    plugin.sh(&format!("'{}' {import}", keytool.display()))?;

    let pod = fixture::java_pod(plugin.context, "partner", &[])?;
    for file in JAVA_FILES.into_iter().chain(["hosts", "system.p12"]) {
        let path = plugin.folder().join("partner").join(file);
        pod.put(&path.to_string_lossy(), &format!("/tmp/{file}"))?;
    }

    let files = JAVA_FILES.join(" ");
    let list_topics = |options: &str| {
        let line = format!("cd /tmp; {JAVA} -Djdk.net.hosts.file=hosts {options} ListTopics {files}");
        pod.run(120, &line)
    };
    let with_root = list_topics("-Djavax.net.ssl.trustStore=system.p12 -Djavax.net.ssl.trustStorePassword=changeit")?;
    let without_root = list_topics("")?;

    expect_for_each(&with_root, &JAVA_FILES, ": carts")?;
    expect_for_each(&without_root, &JAVA_FILES, "PKIX path building failed")
}

pub fn librdkafka(plugin: &Plugin<'_>) -> Result<()> {
    prepare_partner(plugin)?;
    let list_topics = format!("{} {}", python::python("list_topics.py")?, LIBRDKAFKA_FILES.join(" "));

    let with_root = plugin.sh(&as_partner(WITH_ROOT, &list_topics))?;
    let without_root = plugin.sh(&as_partner(WITHOUT_ROOT, &list_topics))?;

    expect_for_each(&with_root, &LIBRDKAFKA_FILES, ": carts")?;
    expect_for_each(&without_root, &LIBRDKAFKA_FILES, "certificate verify failed")
}

pub fn plugin_as_user(plugin: &Plugin<'_>) -> Result<()> {
    prepare_partner(plugin)?;
    let consume = format!("productionkafka topic consume orders carts -n {NAMESPACE} --user partner");

    let with_root = plugin.sh(&as_partner(WITH_ROOT, &consume))?;
    let without_root = plugin.shell(&as_partner(WITHOUT_ROOT, &consume))?.output()?;

    let errors = String::from_utf8_lossy(&without_root.stderr);
    ensure!(with_root.contains("cart-9"), "it has read: {with_root}");
    ensure!(
        !without_root.status.success() && errors.contains("UnknownIssuer"),
        "without the root: {errors}"
    );
    Ok(())
}

fn listener(context: &Context, name: &str) -> Result<Listener> {
    let cluster: Cluster = context.get(NAMESPACE, &["pk/orders"])?;
    let mut listeners = cluster.status.listeners.into_iter();

    listeners
        .find(|listener| listener.name == name)
        .with_context(|| format!("the status has no listener {name}"))
}

/// Fills the folder `partner` with the user's Secret, the output of `client-config`, and the hosts file.
fn prepare_partner(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;
    fixture::save_credentials(plugin, "partner")?;

    let folder = plugin.folder().join("partner");
    for (format, file) in [("java", "printed.properties"), ("librdkafka", "printed.conf")] {
        let printed = plugin.expect(&format!("client-config partner --format {format}"), 0, &[])?;
        fs::write(folder.join(file), printed)?;
    }

    let public = listener(context, "public")?;
    let (host, _) = public.bootstrap_servers.split_once(':').context("the broker's name")?;
    ensure!(
        host.ends_with(".kafka.example.com"),
        "the broker is advertised as {host}"
    );

    let query = "jsonpath={.items[0].status.addresses[?(@.type==\"InternalIP\")].address}";
    let address = context.kubectl(&["get", "nodes", "-o", query])?;
    Ok(fs::write(
        folder.join("hosts"),
        format!("127.0.0.1 localhost\n{address} {host}\n"),
    )?)
}

/// A shell command that runs in the partner's folder, and in a mount namespace that has the partner's hosts and CAs.
fn as_partner(cas: &str, command: &str) -> String {
    let mounts = format!("mount --bind hosts /etc/hosts && mount --bind {cas} {SYSTEM_CAS}");
    let with_mounts = format!(r#"unshare --mount --propagation private sh -c '{mounts} && exec "$@"' sh"#);
    format!("cd partner && {with_mounts} env -u SSL_CERT_FILE -u SSL_CERT_DIR timeout 120 {command}")
}

/// The programs print one line for each file.
fn expect_for_each(output: &str, files: &[&str], wanted: &str) -> Result<()> {
    for file in files {
        let is_found = output
            .lines()
            .any(|line| line.starts_with(file) && line.contains(wanted));
        ensure!(is_found, "no `{wanted}` for {file} in:\n{output}");
    }
    Ok(())
}
