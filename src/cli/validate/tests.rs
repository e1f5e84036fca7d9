use super::*;
use crate::cli::manifests::yaml;
use serde_json::{Value, json};
use std::fs;

const PRODUCTION: &str = include_str!("../../../examples/production.yaml");

fn of_path(path: &Path) -> Result<Report, ValidateError> {
    validate(
        &Files {
            file: vec![path.to_owned()],
            ..Files::default()
        },
        "kafka",
    )
}

/// The report of a folder with these names and texts.
fn of_files(files: &[(&str, &str)]) -> Report {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    let mut report = of_path(folder.path()).unwrap();
    for entry in &mut report.problems {
        entry.file = entry.file.replace(&format!("{}/", folder.path().display()), "");
    }
    report
}

fn resource(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: productionkafka.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {{{spec}}}\n"
    )
}

#[test]
fn every_example_is_valid() {
    let report = of_path(Path::new("examples")).unwrap();

    assert!(report.resources > 30);

    // The manual has a command that fills in the two checksums of the plugin for tiered storage.
    let placeholders = report.text().matches("sha512: is a placeholder").count();
    assert_eq!(
        (report.count(Severity::Error), placeholders),
        (2, 2),
        "{}",
        report.text()
    );
}

#[test]
fn a_quorum_that_depends_on_one_zone_gets_a_warning() {
    for (controllers, zones, warnings) in [
        (3, "a", 1),
        (3, "a, b", 1),
        (3, "a, b, c", 0),
        (3, "", 0),
        (1, "a, b", 0),
    ] {
        let spec = format!(
            "nodePools: [\
             {{name: controllers, roles: [Controller], replicas: {controllers}, storage: {{volumes: [{{size: 10Gi}}]}}}}, \
             {{name: brokers, roles: [Broker], replicas: 3, storage: {{volumes: [{{size: 100Gi}}]}}}}], \
             listeners: [{{name: scram, port: 9094, authentication: {{type: ScramSha512}}}}], \
             highAvailability: {{rack: {{topologyKey: topology.kubernetes.io/zone, zones: [{zones}]}}}}"
        );
        let report = of_files(&[("orders.yaml", &resource("ProductionKafka", "orders", &spec))]);

        assert_eq!(report.count(Severity::Error), 0, "{}", report.text());
        assert_eq!(report.count(Severity::Warning), warnings, "{controllers} in [{zones}]");
    }
}

#[test]
fn a_mistake_is_reported_at_its_line() {
    for (right, wrong, expected) in [
        (
            "version: 4.4.0",
            "maintenance: {deletionProtektion: true}",
            "is deletionProtection meant?",
        ),
        ("version: 4.4.0", "version: 4.4", "three numbers: 4."),
        ("version: 4.4.0", "version: 3.9.0", "a supported version"),
        ("name: payments\n", "name: Payments_v1\n", "into spec.topicName"),
        ("partitions: 6", "partitions: 0", "spec.partitions: needs at least 1"),
        (
            "[Read, Write,",
            "[Raed, Write,",
            "spec.acls[0].operations[0]: \"Raed\" isn't valid",
        ),
        (
            "replicationFactor: 3\n  config",
            "replicationFactor: 5\n  config",
            "5 replicas need as many brokers",
        ),
        ("min.insync.replicas", "retention.mss", "is retention.ms meant?"),
        ("cluster: orders\n", "cluster: order\n", "the input has only orders"),
        ("acls:", "listener: none\n  acls:", "has no listener none"),
        (
            "limits: {memory: 1Gi}",
            "limits: {memory: 1Mi}",
            "spec.nodePools[brokers].resources",
        ),
        ("kind: KafkaTopic", "kind: KafkaTopik", "there is no such kind"),
        (
            "productionkafka.dev/v1alpha1",
            "productionkafka.io/v1alpha1",
            "apiVersion",
        ),
        (
            "{type: Group, name: payments-,",
            "{type: Group,",
            "spec.acls[1].resource",
        ),
        ("partitions: 6", "partitions: a: b", "not valid YAML"),
    ] {
        let text = PRODUCTION.replacen(right, wrong, 1);
        let line = PRODUCTION[..PRODUCTION.find(right).unwrap()].matches('\n').count() + 1;

        let printed = of_files(&[("a.yaml", &text)]).text();

        let is_it = |entry: &str| entry.starts_with(&format!("a.yaml:{line}: ")) && entry.contains(expected);
        assert!(printed.lines().any(is_it), "{wrong} in line {line}: {printed}");
    }
}

#[test]
fn the_operators_rules_apply_to_each_kind_also_without_its_cluster() {
    let storage = "cluster: dev, topics: [{name: a}], storage: {url: 's3://bucket/b', secretName: bucket}";
    let source = "cluster: dev, topics: [{name: a}], source: {bootstrapServers: ['a:1'], tls: PublicCa, authentication: {type: None}}";
    for (kind, spec, field) in [
        (
            "KafkaTopic",
            "cluster: dev, topicName: __consumer_offsets",
            "spec.topicName",
        ),
        (
            "KafkaUser",
            "cluster: dev, authentication: {type: External, principalName: ANONYMOUS}",
            "spec.authentication.principalName",
        ),
        (
            "KafkaConnect",
            "cluster: dev, config: {group.id: a}",
            "spec.config[group.id]",
        ),
        (
            "KafkaConnector",
            "connect: a, class: B, config: {name: a, b: '${secret:c:d}'}",
            "spec.config[name]",
        ),
        (
            "KafkaConnector",
            "connect: a, class: B, config: {database.password: made-up}",
            "spec.config[database.password]",
        ),
        (
            "KafkaConnect",
            "cluster: dev, config: {registry.secret: 1234}",
            "spec.config[registry.secret]",
        ),
        ("KafkaBackup", &format!("{storage}, retention: 6m"), "spec.retention"),
        (
            "KafkaRestore",
            &format!("{storage}, until: '2026-13-45T00:00:00Z'"),
            "spec.until",
        ),
        (
            "KafkaMirror",
            &format!("{source}, mirrorMaker: {{version: 4.99.0}}"),
            "spec.mirrorMaker.version",
        ),
    ] {
        let report = of_files(&[("a.yaml", &resource(kind, "a", spec))]);

        let errors = report.problems.iter().filter(|entry| entry.severity == Severity::Error);
        assert_eq!(
            errors.map(|entry| entry.field.as_deref()).collect::<Vec<_>>(),
            [Some(field)],
            "{}",
            report.text()
        );
    }
}

#[test]
fn files_are_read_as_people_save_them() {
    let text = PRODUCTION.replace("partitions: 6", "partitions: 0");
    let items: Vec<Value> = yaml::documents(&text).unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});

    for variant in [
        text.replace('\n', "\r\n"),
        format!("\u{feff}{text}"),
        text.replace("---\n", "---\n# nothing\n--- # empty\n---\n") + "---",
        yaml::to_string(&list).unwrap(),
        format!("{list:#}"),
        items.iter().map(|item| format!("{item:#}\n")).collect(),
    ] {
        let report = of_files(&[("a.yaml", &variant)]);

        assert_eq!((report.resources, report.problems.len()), (4, 1), "{}", report.text());
        assert!(
            variant
                .lines()
                .nth(report.problems[0].line - 1)
                .unwrap()
                .contains("partitions")
        );
    }
}

#[test]
fn each_environment_of_a_repository_has_its_own_cluster() {
    let small = include_str!("../../../examples/dev.yaml").replace(": dev", ": orders");
    let topic = resource("KafkaTopic", "a", "cluster: orders, replicationFactor: 3");

    let report = of_files(&[
        ("chart/Chart.yaml", ""),
        ("chart/templates/topic.yaml", "kind: KafkaTopic\n{{ end }}"),
        ("other/broken.json", "{"),
        (
            "other/strimzi.yaml",
            "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic}",
        ),
        ("other/topic.yaml", &topic),
        ("production/cluster.yaml", PRODUCTION),
        ("production/kustomization.yaml", "patches: [{path: patch.yaml}]"),
        ("production/patch.yaml", &resource("KafkaTopic", "a", "partitions: 9")),
        ("production/topic.yaml", &topic),
        ("staging/cluster.yaml", &small),
        ("staging/topic.yaml", &topic),
    ]);

    assert_eq!(
        report
            .problems
            .iter()
            .map(|entry| (entry.file.as_str(), entry.severity))
            .collect::<Vec<_>>(),
        [
            ("chart/templates/topic.yaml", Severity::NotChecked),
            ("other/broken.json", Severity::NotChecked),
            ("other/topic.yaml", Severity::NotChecked),
            ("production/patch.yaml", Severity::NotChecked),
            ("staging/topic.yaml", Severity::Error),
        ]
    );
}

#[test]
fn a_text_of_the_input_starts_no_command_of_github() {
    let report = of_files(&[("a,b.yaml", &resource("KafkaTopic", "a", "cluster: a, \"\\n::stop\": 1"))]);

    assert!(
        report
            .annotations()
            .starts_with("::error file=a%2Cb.yaml,line=5,title=error::KafkaTopic kafka/a: spec.%0A")
    );
    assert!(!report.text().contains("\n::"));
}

#[test]
fn an_input_without_resources_is_an_error_and_has_a_json_document() {
    let folder = tempfile::tempdir().unwrap();
    let args = Args {
        files: Files {
            file: vec![folder.path().to_owned()],
            ..Files::default()
        },
        namespace: "kafka".to_owned(),
        strict: false,
        output: Format::Text,
    };
    assert_eq!(run(&args), ExitCode::FAILURE);

    let report = of_path(folder.path()).unwrap();
    assert!(Format::Json.shows(&report) && !Format::Text.shows(&report));
    assert_eq!(json!(report), json!({"resources": 0, "problems": []}));
}

#[test]
fn each_resource_that_kubectl_would_apply_is_checked() {
    let user = resource("KafkaUser", "a", "cluster: dev, authentication: {type: Mtls}");
    let item = "{metadata: {name: a}, spec: {cluster: dev, authentication: {type: Mtls}}}";
    let list = format!("{{apiVersion: productionkafka.dev/v1alpha1, kind: KafkaUserList, items: [{item}]}}");
    let typed = item.replacen('{', "{apiVersion: productionkafka.dev/v1alpha1, kind: KafkaUser, ", 1);
    let escaped = user
        .replace("KafkaUser", r#""\x4bafkaUser""#)
        .replace("productionkafka.dev/v1alpha1", r#""\x70roductionkafka.dev/v1alpha1""#);

    for (name, text) in [
        (".user.yaml", &user),
        (".yaml", &user),
        (".hidden/user.yml", &user),
        ("escaped.yaml", &escaped),
        ("list.yaml", &list),
        (
            "disguised.yaml",
            &format!("{{apiVersion: v1, kind: ConfigMap, items: [{typed}]}}"),
        ),
    ] {
        let report = of_files(&[(name, text)]);
        assert_eq!((report.resources, report.count(Severity::Error)), (1, 0), "{name}");
    }
}

#[test]
#[cfg(unix)]
fn what_is_skipped_is_listed_and_never_quoted() {
    let outside = tempfile::tempdir().unwrap();
    let credentials = outside.path().join("credentials");
    fs::write(&credentials, "# Kafka\npassword: hunter2\nversion: @project.version@\n").unwrap();

    let folder = tempfile::tempdir().unwrap();
    for (name, target) in [("file.yaml", credentials.as_path()), ("folder", outside.path())] {
        std::os::unix::fs::symlink(target, folder.path().join(name)).unwrap();
    }
    let report = of_path(folder.path()).unwrap();

    assert_eq!((report.problems.len(), report.count(Severity::NotChecked)), (2, 2));
    assert!(!report.text().contains("hunter2"), "{}", report.text());
}

#[test]
fn a_missing_separator_is_an_error_also_before_a_foreign_resource() {
    let text = resource("KafkaTopic", "a", "cluster: dev") + "apiVersion: v1\nkind: Secret\n";

    assert!(
        of_files(&[("a.yaml", &text)])
            .text()
            .contains("error: the document has two resources")
    );
}

fn assert_errors(text: &str, expected: &[&str]) {
    let report = of_files(&[("a.yaml", text)]);

    assert_eq!(report.count(Severity::Error), expected.len(), "{}", report.text());
    for message in expected {
        assert!(report.text().contains(message), "{}", report.text());
    }
}

#[test]
fn settings_that_would_stop_a_node_are_errors_with_their_bounds() {
    assert_errors(
        include_str!("../../tests/validation/inputs/settings-beyond-their-bounds.yaml"),
        &[
            "group.consumer.min.session.timeout.ms, which is 45000 by default",
            "group.share.max.record.lock.duration.ms, which is 60000 by default",
        ],
    );
}

#[test]
fn settings_of_kafka_3_are_named_as_removed() {
    assert_errors(
        include_str!("../../tests/validation/inputs/settings-of-kafka-3.yaml"),
        &[
            "[inter.broker.protocol.version]: Kafka 4 has removed",
            "[log.message.format.version]: Kafka 4 has removed",
            "[offsets.commit.required.acks]: Kafka 4 has removed",
        ],
    );
}

const DEV: &str = include_str!("../../../examples/dev.yaml");

#[test]
fn what_is_certain_to_fail_is_an_error() {
    let topic = |settings: &str| resource("KafkaTopic", "a", &format!("cluster: dev, config: {{{settings}}}"));
    let own_image = DEV.replacen("\nspec:\n", "\nspec:\n  image: example.com/kafka:4\n", 1);

    for (cluster, resources, expected) in [
        (DEV, topic("retention.ms: 7d"), &["isn't what Kafka takes"][..]),
        ("", topic("cleanup.policy: compacted"), &["write compact, delete"]),
        (DEV, topic("vendor.setting: 1"), &["has no such setting"]),
        (&own_image, topic("vendor.setting: 1"), &[]),
        ("", topic("vendor.setting: 1"), &[]),
        (
            DEV,
            topic("min.compaction.lag.ms: 9, max.compaction.lag.ms: 8"),
            &["at or below max.compaction"],
        ),
        ("", topic("") + &topic("retention.ms: 1"), &["has this resource twice"]),
        ("", topic("").repeat(2), &[]),
    ] {
        assert_errors(&format!("{cluster}{resources}"), expected);
    }
}

#[test]
fn a_topic_that_blocks_restarts_and_an_acl_that_matches_nothing_get_a_warning() {
    let topic = |spec: &str| resource("KafkaTopic", "a", &format!("cluster: orders, {spec}"));
    let user = |name: &str| {
        let acl = format!("{{resource: {{type: Group, name: '{name}'}}, operations: [Read]}}");
        let spec = format!("cluster: orders, authentication: {{type: ScramSha512}}, acls: [{acl}]");
        resource("KafkaUser", "a", &spec)
    };

    for (added, expected) in [
        (
            topic("replicationFactor: 2"),
            Some("spec.replicationFactor: a replication factor of 2 and"),
        ),
        (topic("config: {min.insync.replicas: 3}"), Some("blocks every restart")),
        (topic("replicationFactor: 2, config: {min.insync.replicas: 1}"), None),
        (user("pay*eu"), Some("patternType: Prefixed")),
        (user("*"), None),
    ] {
        let report = of_files(&[("a.yaml", &format!("{PRODUCTION}{added}"))]);

        assert_eq!(
            report.problems.len(),
            usize::from(expected.is_some()),
            "{}",
            report.text()
        );
        assert_eq!(report.count(Severity::Error), 0);
        assert!(
            report.text().contains(expected.unwrap_or_default()),
            "{}",
            report.text()
        );
    }
}

#[test]
fn the_resource_that_exceeds_a_budget_is_an_error() {
    let team = "teams: [{namespace: shop, topicPrefixes: [shop.], userPrefixes: [shop-], \
                budget: {partitions: 10, producerByteRate: 1Mi}}]";
    let of_team = |kind: &str, name: &str, spec: &str| {
        format!(
            "---\n{{apiVersion: productionkafka.dev/v1alpha1, kind: {kind}, metadata: {{name: {name}, namespace: shop}}, \
             spec: {{cluster: orders, clusterNamespace: kafka, {spec}}}}}\n"
        )
    };
    let text = [
        PRODUCTION.replacen("\nspec:\n", &format!("\nspec:\n  {team}\n"), 1),
        of_team("KafkaTopic", "shop.a", "partitions: 2"),
        of_team("KafkaTopic", "shop.b", "partitions: 2"),
        of_team("KafkaUser", "shop-a", "authentication: {type: ScramSha512}"),
    ];
    let report = of_files(&[("a.yaml", &text.concat())]);

    assert_eq!(report.count(Severity::Error), 2, "{}", report.text());
    for expected in [
        "shop/shop.b: spec.partitions: needs 6 more",
        "uses 6 of 10, which leaves 4",
        "spec.quotas.producerByteRate: needs a limit",
    ] {
        assert!(report.text().contains(expected), "{}", report.text());
    }
}

#[test]
fn a_file_with_too_many_resources_is_one_error() {
    let topic = resource("KafkaTopic", "a", "cluster: orders");
    let list = json!({"apiVersion": "v1", "kind": "List", "items": vec![json!({}); 25_000]});

    for text in [topic.repeat(50_001), format!("{topic}---\n{list}\n---\n{list}\n")] {
        let report = of_files(&[("a.yaml", &text)]);
        assert_eq!(report.problems.len(), 1);
        assert_eq!(report.count(Severity::Error), 1);
        assert!(
            report.text().contains("it can have 50000 resources"),
            "{}",
            report.text()
        );
    }
}

#[test]
fn a_limit_with_which_brokers_would_be_evicted_is_an_error() {
    let text = PRODUCTION.replacen(
        "limits: {memory: 1Gi}",
        "limits: {memory: 1Gi, ephemeral-storage: 512Mi}",
        1,
    );
    let report = of_files(&[("a.yaml", &text)]);

    assert_eq!(report.count(Severity::Error), 1, "{}", report.text());
    assert!(report.text().contains("Kubernetes could evict it"));
}

#[test]
fn an_alias_is_reserved_only_if_its_cluster_may_need_the_name() {
    let user = |alias: &str| {
        let spec = format!("cluster: orders, authentication: {{type: Mtls}}, secretAlias: {alias}");
        resource("KafkaUser", "a", &spec)
    };

    for alias in ["connect-tls", "mm2-user-tls", "mirror-maker-tls", "shop-api-2-tls"] {
        assert_errors(&user(alias), &[]);
    }
    assert_errors(&user("orders-more-200-tls"), &["the operator needs names like"]);
}

fn mirror(name: &str, fields: &str) -> String {
    let source = format!("{{bootstrapServers: ['{name}:9092'], tls: Disabled, authentication: {{type: None}}}}");
    resource(
        "KafkaMirror",
        name,
        &format!("cluster: dev, source: {source}, {fields}"),
    )
}

#[test]
fn a_star_that_is_no_wildcard_is_an_error_in_every_kind() {
    let text = include_str!("../../tests/validation/inputs/star-matches-nothing.yaml");
    assert_errors(
        text,
        &["{name: \"shop-\", patternType: Prefixed}", "without a patternType"],
    );

    let storage = "storage: {url: 's3://backups/dev', secretName: bucket}";
    let team = "\nspec:\n  teams: [{namespace: shop, readableTopics: [{name: 'a*'}]}]\n";
    for text in [
        mirror("east", "topics: [{name: 'a*'}]"),
        mirror("east", "topics: [{name: a}], groups: [{name: 'a*'}]"),
        resource(
            "KafkaRestore",
            "a",
            &format!("cluster: dev, {storage}, topics: [{{name: 'a*'}}]"),
        ),
        resource(
            "KafkaConnect",
            "a",
            "cluster: dev, roles: [{type: Producer, topic: {name: 'a*'}}]",
        ),
        DEV.replacen("\nspec:\n", team, 1),
    ] {
        assert_errors(&text, &["the * in \"a*\" is no wildcard"]);
    }
}

#[test]
fn overlapping_mirrors_are_an_error_unless_they_are_a_pair() {
    let east = mirror("east", "topics: [{name: pay}]");
    let north = mirror("north", "topics: [{name: '*'}]");
    assert_errors(&[DEV, &east, &north].concat(), &["already copies pay"]);

    let way_back = mirror("west", "role: Primary, topics: [{name: pay}]");
    assert_errors(&[DEV, &east, &way_back].concat(), &[]);
}

#[test]
fn workers_may_get_tokens_from_https_addresses_only() {
    let text = include_str!("../../tests/validation/inputs/connector-with-oauth.yaml");

    assert_errors(text, &[]);
    for other in ["/token,file:///etc/passwd", "/token,*", "/$(SECRET)"] {
        assert_errors(&text.replace("/token", other), &["as https addresses"]);
    }
}

#[test]
fn mistakes_that_show_only_later_get_a_warning() {
    let topic =
        |name: &str, in_kafka: &str| resource("KafkaTopic", name, &format!("cluster: orders, topicName: {in_kafka}"));
    let colliding = [PRODUCTION, &topic("dot", "a.b"), &topic("underscore", "a_b")].concat();
    let changelog = [PRODUCTION, &topic("counts", "stock-counts-changelog")].concat();
    let without_spare_replica =
        include_str!("../../../examples/dev.yaml").replace("Partitions: Restart", "Partitions: Wait");

    for (file, text, expected) in [
        ("a.yaml", colliding.as_str(), "rejects topic a_b once a.b exists"),
        ("a.yaml", &changelog, "a changelog of Kafka Streams without compaction"),
        ("a.yaml", &without_spare_replica, "block every restart"),
        ("a.YAML", PRODUCTION, "kubectl skips this file"),
    ] {
        let report = of_files(&[(file, text)]);

        assert_eq!(report.count(Severity::Warning), 1, "{}", report.text());
        assert!(report.text().contains(expected), "{}", report.text());
    }
}

#[test]
fn mistakes_between_files_and_documents_get_a_warning() {
    let topic = |spec: &str| resource("KafkaTopic", "shop.a", spec);
    let shared = DEV.replacen(
        "\nspec:\n",
        "\nspec:\n  teams: [{namespace: shop, topicPrefixes: [shop.]}]\n",
        1,
    );
    let of_team = topic("cluster: dev").replace("shop.a}", "shop.a, namespace: shop}");

    for (first, second, expected) in [
        (
            topic("cluster: dev, partitions: 1"),
            topic("cluster: dev, partitions: 2"),
            "a.yaml has this resource too",
        ),
        (shared, of_team, "set spec.clusterNamespace to "),
        (
            String::new(),
            format!("<<<<<<< HEAD\n{}", topic("cluster: dev")),
            "only text",
        ),
    ] {
        let report = of_files(&[("a.yaml", &first), ("b.yaml", &second)]);

        assert_eq!(report.count(Severity::Warning), 1, "{}", report.text());
        assert!(report.text().contains(expected), "{}", report.text());
    }
}

#[test]
fn a_topic_name_of_only_dots_and_a_number_beyond_an_int_are_errors() {
    let topic = resource(
        "KafkaTopic",
        "a",
        "cluster: dev, topicName: '..', config: {segment.bytes: 4294967296}",
    );

    assert_errors(&topic, &["doesn't allow the topic name", "at most 2147483647"]);
}
