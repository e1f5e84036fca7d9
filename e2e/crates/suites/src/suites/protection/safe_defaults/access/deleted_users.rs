//! Credentials that somebody has kept after their `KafkaUser` was deleted.

use super::fixture::{TIME_LIMIT, apply, create, input, java_pod, kubectl, topic, write};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::setups::manual_manifests::{NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Report, resources};
use serde_json::{Value, json};
use std::time::Duration;

pub const TEAM: &str = "trial-bank";
const TOKEN_URL: &str = "file:/tmp/token";
const RESTART_LIMIT: Duration = Duration::from_mins(8);

pub fn tests(context: &Context, report: &mut Report) {
    report.test(
        "deleted users: a team that leaves during a hibernation keeps no access",
        || team_leaves(context),
    );
    report.test(
        "deleted users: a token gets nothing from the next user of its name",
        || account_used_again(context),
    );
}

fn edit_cluster(context: &Context, spec: &Value) -> Result<()> {
    let patch = json!({"spec": spec}).to_string();
    kubectl(context, &["patch", "pk", CLUSTER, "--type=merge", "-p", &patch]).map(drop)
}

fn add_token_listener(context: &Context) -> Result<()> {
    let scram = json!({"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}});
    let tokens = json!({"name": "tokens", "port": 9097, "authentication": {"type": "ServiceAccount"}});
    edit_cluster(context, &json!({"listeners": [scram, tokens]}))
}

/// The settings of a user, copied into the pod.
struct KeptLogin<'a> {
    java: &'a Client<'a>,
    file: String,
    bootstrap: String,
}

impl<'a> KeptLogin<'a> {
    /// `more`: further lines of `client.properties`.
    fn copy(context: &Context, java: &'a Client<'a>, [namespace, user]: [&str; 2], more: &str) -> Result<Self> {
        let text = |key: &str| resources::secret_text(context, namespace, &format!("{user}-kafka-credentials"), key);
        let file = format!("/tmp/{user}.properties");
        java.run(
            10,
            &format!("cat > {file} <<'END'\n{}\n{more}\nEND", text("client.properties")?),
        )?;
        Ok(Self {
            java,
            file,
            bootstrap: text("bootstrap.servers")?.trim().to_owned(),
        })
    }

    /// Reads the first record of a topic, and fails unless the consumer prints `expected`.
    fn read(&self, topic: &str, expected: &str) -> Result<()> {
        let line = format!(
            "env KAFKA_OPTS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={TOKEN_URL} {BIN}/kafka-console-consumer.sh \
             --bootstrap-server {} --command-config {} --topic {topic} --partition 0 --offset 0 --max-messages 1 \
             --timeout-ms 10000",
            self.bootstrap, self.file
        );
        let attempt = self.java.attempt(60, &line)?;
        ensure!(attempt.text.contains(expected), "{}", attempt.tail());
        Ok(())
    }

    fn wait_read(&self, context: &Context, topic: &str, expected: &str) -> Result<()> {
        context.wait_until(&format!("reading {topic} prints {expected}"), TIME_LIMIT, || {
            self.read(topic, expected).map(Some)
        })
    }
}

fn team_leaves(context: &Context) -> Result<()> {
    const ACCOUNTS: &str = "trial-bank-accounts";
    const USERS: [&str; 2] = ["trial-bank-reports", "trial-bank-audit"];
    let [mut user] = input("team-leaves-while-hibernated.yaml")?;
    let java = java_pod(context, &[])?;
    create(context, &topic(ACCOUNTS, 1))?;
    write(&java, ACCOUNTS, "balance", 1)?;

    let prefixes = ["trial-bank-"];
    let team =
        json!({"namespace": TEAM, "topicPrefixes": prefixes, "groupPrefixes": prefixes, "userPrefixes": prefixes});
    context.restricted_namespace(TEAM)?;
    edit_cluster(context, &json!({"teams": [team]}))?;
    let mut logins = Vec::new();
    for name in USERS {
        resources::merge(&mut user, &json!({"metadata": {"name": name}}));
        context.apply(&user.to_string())?;
        resources::wait_ready(context, TEAM, &format!("pku/{name}"), TIME_LIMIT)?;
        let login = KeptLogin::copy(context, &java, [TEAM, name], "")?;
        login.wait_read(context, ACCOUNTS, "balance 1")?;
        logins.push(login);
    }

    // The cluster wakes even if the namespace can't go, because other tests follow.
    edit_cluster(context, &json!({"maintenance": {"hibernated": true}}))?;
    let [_, without_finalizer] = USERS;
    let deleted = delete_namespace_in_hibernation(context, without_finalizer);
    // That saves the next test a rolling restart.
    add_token_listener(context)?;
    edit_cluster(context, &json!({"teams": null, "maintenance": {"hibernated": false}}))?;
    resources::wait_message(context, NAMESPACE, &format!("pk/{CLUSTER}"), &["AllNodesRunning"])?;
    deleted?;

    for login in logins {
        login.wait_read(context, ACCOUNTS, "Authentication failed")?;
    }
    Ok(())
}

fn delete_namespace_in_hibernation(context: &Context, without_finalizer: &str) -> Result<()> {
    resources::wait_message(context, NAMESPACE, &format!("pk/{CLUSTER}"), &["Hibernated"])?;

    // If the operator puts the finalizer back in between, it records this deletion like the other one.
    let patch = json!({"metadata": {"finalizers": null}}).to_string();
    context.kubectl(&[
        "-n",
        TEAM,
        "patch",
        "pku",
        without_finalizer,
        "--type=merge",
        "-p",
        &patch,
    ])?;
    context.kubectl(&["-n", TEAM, "delete", "pku", without_finalizer, "--wait=false"])?;
    context
        .kubectl(&["delete", "namespace", TEAM, "--timeout=2m"])
        .map(drop)
}

fn account_used_again(context: &Context) -> Result<()> {
    const NAME: &str = "trial-account";
    const USER: &str = "pku/trial-account";
    let [account, first, second] = input("service-account-used-again.yaml")?;
    add_token_listener(context)?;
    apply(context, &account)?;
    apply(context, &first)?;
    resources::wait_ready(context, NAMESPACE, USER, RESTART_LIMIT)?;

    let java = java_pod(context, &[])?;
    for (name, tag) in [("trial-notices", "notice"), ("trial-wages", "wage")] {
        create(context, &topic(name, 1))?;
        write(&java, name, tag, 1)?;
    }

    let audience = format!("kafka.{NAMESPACE}.{CLUSTER}");
    let token = kubectl(
        context,
        &["create", "token", NAME, "--audience", &audience, "--duration", "720h"],
    )?;
    java.run(10, &format!("printf %s {} > /tmp/token", token.trim()))?;
    let url = format!("sasl.oauthbearer.token.endpoint.url={TOKEN_URL}");
    let old = KeptLogin::copy(context, &java, [NAMESPACE, NAME], &url)?;
    old.wait_read(context, "trial-notices", "notice 1")?;

    // The same user is ready at once.
    kubectl(context, &["delete", USER, "--timeout=2m"])?;
    create(context, &first)?;
    kubectl(
        context,
        &["delete", USER, &format!("serviceaccount/{NAME}"), "--timeout=2m"],
    )?;

    apply(context, &account)?;
    apply(context, &second)?;
    let waiting = resources::wait_message(context, NAMESPACE, USER, &["NameTaken", "tokens or other credentials"])?;
    old.read("trial-wages", "TopicAuthorizationException")?;

    // The way out that the message names. It also shows that the old token was valid all the time.
    let message = &waiting.condition("Ready").context("a condition")?.message;
    let key = message
        .split(' ')
        .find(|word| word.starts_with("connections_"))
        .context("the key")?;
    let patch = json!([{"op": "remove", "path": format!("/data/{key}")}]).to_string();
    let record = format!("configmap/{CLUSTER}-former-users");
    kubectl(context, &["patch", &record, "--type=json", "-p", &patch])?;
    resources::wait_ready(context, NAMESPACE, USER, TIME_LIMIT)?;
    old.wait_read(context, "trial-wages", "wage 1")
}
