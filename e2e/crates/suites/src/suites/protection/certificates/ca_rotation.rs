//! Replaces CAs by ones with another key. Clients that trust both CAs, or whose certificate is still valid, must
//! keep working.

use super::fixture::{all_shown, blameless, load};
use anyhow::{Context as _, Result, bail, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::ledger::Authentication;
use e2e_harness::objects::Cluster;
use e2e_harness::setups::certificates::cluster::{
    self, CLUSTER, NAMESPACE, ask, node_processes, reason, test_cluster, texts, wait_certificates_current,
};
use e2e_harness::setups::certificates::external_ca;
use e2e_harness::tools::openssl::said;
use e2e_harness::{Context, Report, resources, say};
use std::time::{Duration, Instant};

pub fn run(context: &Context, report: &mut Report) {
    report.test("others replace the clients' authority under load: nothing restarts, certificates by the former one end with it",
        || clients(context),
    );
    report.test("the cluster's authority is replaced under load", || {
        (1..=context.size::<1, 5>()).try_for_each(|number| cluster(context, number))
    });
}

fn keys(context: &Context, secret: &str) -> Result<Vec<String>> {
    Ok(texts(context, secret)?.into_keys().collect())
}

/// Waits until the Secret of a CA has this second certificate, or with `None` only the signing one.
fn stage(context: &Context, secret: &str, wanted: Option<&str>) -> Result<()> {
    context.wait_until(&format!("{secret} with {wanted:?}"), Duration::from_mins(10), || {
        let keys = keys(context, secret)?;
        let beside = keys
            .iter()
            .find(|key| ["next.crt", "former.crt"].contains(&key.as_str()));
        if beside.map(String::as_str) == wanted {
            return Ok(Some(()));
        }
        let resource = test_cluster(context).resource()?;
        bail!("{keys:?}; {}", reason(&resource, "CertificatesValid"))
    })
}

fn clients(context: &Context) -> Result<()> {
    let secret = format!("{CLUSTER}-clients-ca");
    let ledger = load(context, "clients", Authentication::Mtls)?;
    let credentials = "clients-kafka-credentials";
    let former = texts(context, credentials)?;
    let old = Client::start(context, NAMESPACE, "old", &[credentials])?;
    old.run(10, &format!("cp -r /secrets/{credentials} /tmp/old && sed 's#/secrets/{credentials}#/tmp/old#g' /tmp/old/client.properties > /tmp/old.properties"))?;
    let before = node_processes(context)?;

    let start = Instant::now();
    external_ca::replace(context)?;
    // Makes the operator read the Secret at once.
    ask(context, "replace-clients-ca")?;
    stage(context, &secret, Some("former.crt"))?;
    say(&format!(
        "the new one signs after {:.1} s",
        start.elapsed().as_secs_f64()
    ));

    let issuer = |texts: &std::collections::BTreeMap<String, String>| -> Result<String> {
        said(context, texts.get("user.crt").context("user.crt")?, "issuer")
    };
    let renewed = context.wait_until(
        "the user's certificate is by the new one",
        Duration::from_mins(2),
        || {
            let now = texts(context, credentials)?;
            Ok((issuer(&now)? != issuer(&former)?).then_some(now))
        },
    )?;
    say(&format!("{}, was {}", issuer(&renewed)?, issuer(&former)?));
    works(&old, "/tmp/old.properties").context("the former certificate while they overlap")?;

    stage(context, &secret, None)?;
    wait_certificates_current(context)?;
    all_shown(context, &std::collections::BTreeMap::new())?;

    let fresh = Client::start(context, NAMESPACE, "fresh", &[credentials])?;
    works(&fresh, &format!("/secrets/{credentials}/client.properties")).context("the new certificate")?;
    old.attempt(60, &listing("/tmp/old.properties"))?
        .refused_with(&["SslAuthenticationException"])
        .context("the former certificate once they overlap no more")?;

    ensure!(before == node_processes(context)?, "something was restarted");
    blameless(ledger)?;

    old.delete()?;
    fresh.delete()
}

/// A command that succeeds for every authenticated client, with or without ACLs.
fn listing(properties: &str) -> String {
    format!(
        "{BIN}/kafka-topics.sh --bootstrap-server $(sed -n 's/^bootstrap.servers=//p' {properties} | sed 's/\\\\//g') \
         --command-config {properties} --list"
    )
}

fn works(client: &Client<'_>, properties: &str) -> Result<()> {
    let attempt = client.attempt(60, &listing(properties))?;
    ensure!(attempt.succeeded, "{}", attempt.tail());
    Ok(())
}

/// Replaces the cluster CA. Clients that trust both CAs must keep working during the whole rotation.
fn cluster(context: &Context, number: u16) -> Result<()> {
    let secret = format!("{CLUSTER}-cluster-ca");
    let first = node_processes(context)?;

    let start = Instant::now();
    ask(context, "replace-cluster-ca")?;
    stage(context, &secret, Some("next.crt"))?;
    context.wait_until("applications are told of both", Duration::from_mins(1), || {
        let public = texts(context, &format!("{CLUSTER}-cluster-ca-cert"))?;
        Ok((public
            .get("ca.crt")
            .is_some_and(|pem| pem.matches("BEGIN").count() == 2))
        .then_some(()))
    })?;

    let scram = load(context, &format!("roots-scram-{number}"), Authentication::ScramSha512)?;
    let mtls = load(context, &format!("roots-mtls-{number}"), Authentication::Mtls)?;

    stage(context, &secret, Some("former.crt"))?;
    let second = node_processes(context)?;
    stage(context, &secret, None)?;
    let third = node_processes(context)?;
    wait_certificates_current(context)?;
    let last = node_processes(context)?;
    say(&format!(
        "replacement {number}: {:.1} s; pods restarted to trust both {}, to show the new one {}, to trust it alone {}",
        start.elapsed().as_secs_f64(),
        others(&first, &second),
        others(&second, &third),
        others(&third, &last)
    ));

    all_shown(context, &std::collections::BTreeMap::new())?;
    blameless(scram)?;
    blameless(mtls)?;
    let resource = resources::wait_ready(context, NAMESPACE, &format!("pk/{CLUSTER}"), cluster::READY)?;
    let cluster: Cluster = resource.into_kind()?;
    ensure!(cluster.status.rollout.is_none(), "a roll is left");
    Ok(())
}

type Pods = std::collections::BTreeMap<String, (String, String)>;

fn others(before: &Pods, after: &Pods) -> usize {
    let process = |pods: &Pods, name: &String| pods.get(name).map(|(process, _)| process.clone());
    after
        .keys()
        .filter(|name| process(before, name) != process(after, name))
        .count()
}
