//! What a repository of manifests needs: checks before a merge, reverts, and a second installation.

mod bench;
mod careless_team;
mod edits;
mod fixture;
mod limits;
mod odd_folders;
mod random_edits;

use anyhow::{Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::objects::kind_of;
use e2e_harness::plugin::Plugin;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, install, resources};
use fixture::{NAMESPACE, TIMEOUT, dev, example, kubectl, renamed, stream, write_input};
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::{Value, json};

pub const SUITE: Suite = Suite {
    name: "manifests",
    about: "validate and plan, reverted mistakes, and the same manifests after an uninstall",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE, careless_team::TEAM],
    run,
    bench: Some(bench::run),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    let plugin = Plugin::install(context, NAMESPACE)?;
    install::operator(context, "")?;
    resources::clean(context, NAMESPACE)?;
    context.restricted_namespace(NAMESPACE)?;
    apply_dev(context)?;

    report.test("plan says first what an edit takes away", || plan(&plugin));
    report.test("plan reports what validate does, and answers briefly", || {
        one_gate(&plugin)
    });
    report.test("validate sees what kubectl would apply, in 200 odd folders", || {
        odd_folders::compare(&plugin)
    });
    report.test("validate refuses a file beyond each limit", || {
        limits::of_files(&plugin)
    });
    report.test("plan keeps the fields that an apply keeps", || kept_fields(&plugin));
    report.test("a mistake can be reverted until it is applied", || reverts(&plugin));
    report.test("each kind can be moved away from a cluster that doesn't exist", || {
        wrong_references(&plugin)
    });
    report.test("a command says when Git has its field", || field_managers(&plugin));
    report.test(
        "the same manifests work again, and a removed user has no access",
        || installed_again(&plugin),
    );
    report.test(
        "validate agrees with the API server and the operator on 1,000 edits",
        || random_edits::compare(&plugin),
    );
    report.test("the mistakes of one team stop no command for the cluster", || {
        careless_team::stops_no_command(&plugin)
    });
    report.test("edits: a reverted authentication lets its users in again", || {
        edits::reverted_authentication(&plugin)
    });
    report.test("edits: the transaction log of a grown cluster gets its minimum", || {
        edits::minimum_of_transaction_log(&plugin)
    });
    resources::end(context, NAMESPACE, report)
}

fn wait_ready(context: &Context, object: &str) -> Result<()> {
    resources::wait_ready(context, NAMESPACE, object, TIMEOUT).map(drop)
}

fn apply_dev(context: &Context) -> Result<()> {
    context.apply(&stream(&[dev("dev")?, dev("hello")?, dev("app")?]))?;
    ["pk/dev", "pkt/hello", "pku/app"]
        .into_iter()
        .try_for_each(|object| wait_ready(context, object))
}

fn one_gate(plugin: &Plugin<'_>) -> Result<()> {
    let plan = |spec: &Value, flags: &str, code, texts: &[&str]| {
        write_input(plugin, &[example("dev.yaml", "dev", spec)?])?;
        plugin.expect(&format!("plan -f input.yaml {flags}"), code, texts)
    };

    plan(
        &json!({"loging": {"format": "Json"}}),
        "",
        3,
        &["input.yaml:2: error", "is logging meant?"],
    )?;
    plan(
        &json!({"logging": {"format": "json"}}),
        "",
        3,
        &["input.yaml:2: error", "one of Text, Json"],
    )?;

    let edit = json!({"logging": {"format": "Json"}});
    let brief = plan(
        &edit,
        "",
        2,
        &["spec.logging.format: (not set) → Json", "restarts, in this order"],
    )?;
    ensure!(brief.lines().count() <= 20 && !brief.contains("ConfigMap"), "{brief}");
    println!("{brief}");
    plan(&edit, "--verbose", 2, &["+ ConfigMap"]).map(drop)
}

fn edit(plugin: &Plugin<'_>, object: &str, spec: &Value) -> Result<String> {
    kubectl(
        plugin,
        &format!("patch {object} --type=merge -p '{}'", json!({"spec": spec})),
    )
}

fn plan(plugin: &Plugin<'_>) -> Result<()> {
    write_input(plugin, &[dev("hello")?, dev("app")?, dev("kafka")?])?;
    plugin.expect(
        "plan -f input.yaml",
        0,
        &["nothing would change", "leaves out:\n  Namespace"],
    )?;

    let cluster = example(
        "dev.yaml",
        "dev",
        &json!({"maintenance": {"deletionProtection": true}, "tuning": {"config": {"log.retention.hours": 1}}}),
    )?;
    let topic = example(
        "dev.yaml",
        "hello",
        &json!({"partitions": 60, "config": {"retention.ms": 60_000}}),
    )?;
    let user = dev("app")?.to_string().replace("\"Write\",", "").parse()?;
    write_input(plugin, &[cluster, topic, user])?;

    let printed = plugin.expect(
        "plan -f input.yaml",
        2,
        &[
            "partitions 1 → 60",
            "60000: older records",
            "without its own retention.ms",
            "loses the ACL Allow Write",
        ],
    )?;
    println!("{printed}");
    ensure!(printed.starts_with("can't be undone") && !printed.contains("the operator's settings"));

    let successor = example("dev.yaml", "hello", &json!({"topicName": "hello", "partitions": 9}))?;
    write_input(plugin, &[renamed(successor, "greetings")])?;
    plugin.expect("plan -f input.yaml", 2, &["partitions 1 → 9: Kafka can't", "NameTaken"])?;

    write_input(
        plugin,
        &[example("dev.yaml", "hello", &json!({"replicationFactor": 5}))?],
    )?;
    plugin
        .expect("plan -f input.yaml", 3, &["5 replicas need as many brokers"])
        .map(drop)
}

fn kept_fields(plugin: &Plugin<'_>) -> Result<()> {
    let patch = r#"{"spec":{"config":{"retention.ms":"-1"}}}"#;
    kubectl(
        plugin,
        &format!("patch pkt/hello --type=merge --field-manager=on-call -p '{patch}'"),
    )?;
    plugin.expect("pause dev", 0, &[])?;
    apply_dev(plugin.context)?;
    ensure!(kubectl(plugin, "get pkt/hello -o jsonpath={.spec.config}")?.contains("retention.ms"));

    let restart = json!({"tuning": {"config": {"group.initial.rebalance.delay.ms": 4000}}});
    write_input(plugin, &[example("dev.yaml", "dev", &restart)?, dev("hello")?])?;
    plugin.expect(
        "plan -f input.yaml",
        3,
        &["paused by", "topics and users: nothing would change"],
    )?;
    plugin.expect("resume dev", 0, &[])?;

    // What the manifest itself has set would go with its line, so the operator keeps a longer retention.
    let applied = example("dev.yaml", "hello", &json!({"config": {"retention.ms": "9000000000"}}))?;
    plugin.context.apply(&applied.to_string())?;
    wait_ready(plugin.context, "pkt/hello")?;
    write_input(plugin, &[dev("hello")?])?;
    plugin.expect(
        "plan -f input.yaml",
        3,
        &["hello: spec.config[retention.ms]: is missing"],
    )?;
    edit(plugin, "pkt/hello", &json!({"config": {"retention.ms": "604800000"}}))?;
    wait_ready(plugin.context, "pkt/hello")?;

    // Server-side apply can't remove the last key of a map that another manager has created.
    edit(plugin, "pkt/hello", &json!({"config": null}))?;
    apply_dev(plugin.context)
}

fn reverts(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;
    edit(plugin, "pkt/hello", &json!({"replicationFactor": 5}))?;
    resources::wait_message(context, NAMESPACE, "pkt/hello", &["TooFewBrokers"])?;
    resources::ensure_rejected(
        edit(plugin, "pkt/hello", &json!({"cluster": "other"})),
        "can't be changed",
    )?;
    edit(plugin, "pkt/hello", &json!({"replicationFactor": 1}))?;
    wait_ready(context, "pkt/hello")?;

    let topic = example("dev.yaml", "hello", &json!({"cluster": "deb", "partitions": 2}))?;
    let user = example("dev.yaml", "app", &json!({"authentication": {"type": "Mtls"}}))?;
    context.apply(&stream(&[renamed(topic, "typo"), renamed(user, "typo")]))?;
    for (object, correction) in [
        ("pkt/typo", json!({"cluster": "dev"})),
        (
            "pku/typo",
            json!({"authentication": {"type": "ScramSha512", "principalName": "right"}}),
        ),
    ] {
        resources::wait_message(context, NAMESPACE, object, &["False"])?;
        edit(plugin, object, &correction)?;
        wait_ready(context, object)?;
    }
    ensure!(kubectl(plugin, "get pku/typo -o jsonpath={.status.principal}")? == "User:right");

    for (object, spec, words) in [
        ("pkt/typo", json!({"partitions": 1}), "partitions can't be lowered"),
        ("pkt/typo", json!({"topicName": "other"}), "topicName can't be changed"),
        ("pku/typo", json!({"cluster": "other"}), "cluster can't be changed"),
        (
            "pku/typo",
            json!({"clusterNamespace": "other"}),
            "clusterNamespace can't be changed",
        ),
        (
            "pku/app",
            json!({"authentication": {"type": "Mtls"}}),
            "with another name",
        ),
    ] {
        resources::ensure_rejected(edit(plugin, object, &spec), words)?;
    }
    Ok(())
}

fn wrong_references(plugin: &Plugin<'_>) -> Result<()> {
    let mut examples = random_edits::examples()?;
    examples.retain(|resource| kind_of(resource) != "ProductionKafka");
    examples.dedup_by_key(|resource| resource.get("kind").cloned());
    ensure!(examples.len() == 7);

    for mut resource in examples {
        let object = format!("{}/lost", kind_of(&resource));
        let field = if object.starts_with("KafkaConnector") {
            "connect"
        } else {
            "cluster"
        };
        resources::merge(&mut resource, &json!({"spec": {field: "wrong"}}));
        plugin.context.apply(&renamed(resource, "lost").to_string())?;
        resources::wait_message(plugin.context, NAMESPACE, &object, &["wrong"])?;

        edit(plugin, &object, &json!({field: "other"}))?;
        resources::wait_message(plugin.context, NAMESPACE, &object, &[" other"])?;
        kubectl(plugin, &format!("delete {object}"))?;
    }
    Ok(())
}

fn field_managers(plugin: &Plugin<'_>) -> Result<()> {
    let cluster = example("dev.yaml", "dev", &json!({"maintenance": {"paused": false}}))?;
    plugin.context.apply_as("kustomize-controller", &cluster.to_string())?;

    plugin.expect("pause dev", 0, &["Flux manages spec.maintenance.paused"])?;

    let managers = kubectl(plugin, "get pk/dev -o 'jsonpath={.metadata.managedFields[*].manager}'")?;
    ensure!(managers.contains("productionkafka-cli"), "{managers}");
    plugin.expect("resume dev", 0, &[]).map(drop)
}

fn installed_again(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;
    let produce = || {
        plugin.sh(&format!(
            "seq 50 | productionkafka topic produce dev hello -n {NAMESPACE} --user app"
        ))
    };
    context.apply(&renamed(dev("app")?, "removed").to_string())?;
    wait_ready(context, "pku/removed")?;
    produce()?;

    kubectl(plugin, "delete pk/dev")?;
    kubectl(plugin, "delete pku,pkt --all")?;
    kubectl(plugin, "wait --for=delete pod/dev-node-0-0 --timeout=2m")?;
    apply_dev(context)?;
    produce()?;

    let admin = Admin::start(context, NAMESPACE, "dev", "dev-node-0-0")?;
    let access =
        admin.tool("kafka-acls.sh", "--list")? + &admin.tool("kafka-configs.sh", "--describe --entity-type users")?;
    ensure!(access.contains("User:app") && !access.contains("removed"), "{access}");
    let offsets = admin.tool("kafka-get-offsets.sh", "--topic hello")?;
    ensure!(offsets.trim() == "hello:0:100", "{offsets}");
    Ok(())
}
