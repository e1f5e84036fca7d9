//! What a team learns in its own namespace, and that it learns nothing of others.

use crate::overview::dependents::Dependent;
use crate::overview::entry::{Entry, Health, Topic};
use crate::overview::snapshot::{Observed, Overview};
use crate::tests::simulation::{Simulation, clock, on_one_thread};
use crate::tests::users::teams::{edit, minutes, shared};
use crate::tests::users::topic;
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::planner::teams::report::Report;
use productionkafka_kafka_client::groups::expiry::Expiry;
use productionkafka_kafka_client::groups::lag::{Gap, GroupLag};
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::Arc;

fn report(simulation: &Simulation, namespace: &str) -> Option<Report> {
    let object = simulation.get("configmaps", &format!("{namespace}/kafka-report.kafka.orders"))?;
    Some(Report::of_object(&serde_json::from_value(object).unwrap()).unwrap())
}

/// What `status` shows to the team `shop` while the operator runs.
fn status(simulation: &Simulation) -> Entry {
    status_with(simulation, report(simulation, "shop"), &Ok(Some(clock::now())))
}

fn status_with(simulation: &Simulation, report: Option<Report>, renewal: &Result<Option<Timestamp>, String>) -> Entry {
    let user = serde_json::from_value(simulation.get("kafkausers", "shop/app").unwrap()).unwrap();
    let leases = report.iter().filter_map(|report| report.operator_lease.clone());

    let mut observed = vec![
        Observed::Dependent(Arc::new(Dependent::of_user(&user))),
        Observed::Leases(leases.map(|lease| (lease, renewal.clone())).collect()),
    ];
    observed.extend(report.map(|report| Observed::Report("shop".into(), Arc::new(report))));
    Overview::of(&observed, clock::now()).items.remove(0)
}

fn status_of_owner(simulation: &Simulation) -> Entry {
    let cluster = productionkafka_api::json::typed(&simulation.get("productionkafkas", "orders").unwrap()).unwrap();
    crate::overview::cluster::entry(&cluster, clock::now())
}

fn details(entry: &Entry, topic: Topic) -> String {
    let facts = entry.facts.iter().filter(|fact| fact.topic == topic);
    facts.map(|fact| fact.details.concat()).collect()
}

#[test]
fn a_team_is_only_told_healthy_while_the_cluster_works() {
    on_one_thread(async {
        let mut simulation = shared().await;
        assert_eq!(status(&simulation).diagnosis.health, Health::Healthy);

        // One dead broker stops no client.
        for (broker, expected) in [(100, Health::Healthy), (101, Health::Critical), (102, Health::Critical)] {
            simulation.kafka.state().dead.insert(broker);
            simulation.end_process(&format!("orders-brokers-{broker}-0"));
            minutes(&mut simulation).await;
            assert_eq!(
                status(&simulation).diagnosis.health,
                expected,
                "{:?}",
                report(&simulation, "shop")
            );
        }

        simulation.kafka.state().dead.clear();
        simulation.kill();
        simulation.settle().await.unwrap();

        // The outage has ended with an unclean election, which the team sees until the owner acknowledges it.
        assert_eq!(status(&simulation).diagnosis.reason, "DataLost");
        simulation.edit("productionkafkas", "orders", |cluster| {
            let noticed_at = cluster["status"]["dataLoss"]["noticedAt"].clone();
            cluster["metadata"]["annotations"][productionkafka_api::ACKNOWLEDGE_DATA_LOSS] = noticed_at;
        });
        minutes(&mut simulation).await;
        assert_eq!(
            status(&simulation).diagnosis.health,
            Health::Healthy,
            "{:?}",
            report(&simulation, "shop")
        );

        edit(&simulation, |spec| spec["maintenance"]["hibernated"] = json!(true));
        minutes(&mut simulation).await;
        let diagnosis = status(&simulation).diagnosis;
        assert_eq!(
            (diagnosis.health, diagnosis.reason.as_str()),
            (Health::Warning, "ClusterHibernated")
        );

        simulation.delete("configmaps", "shop/kafka-report.kafka.orders");
        assert_ne!(status(&simulation).diagnosis.health, Health::Healthy);
    });
}

#[test]
fn a_team_sees_its_own_lag_traffic_and_denials_and_nothing_of_others() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let denial = |user: &str| {
            format!(
                "{} INFO Principal = User:{user}-app is Denied operation = WRITE from host = 10.9.9.7 on resource = \
                 Topic:LITERAL:{user}.new for request = Produce with resourceRefCount = 1 based on rule DefaultDeny \
                 (kafka.authorizer.logger)\n",
                clock::now()
            )
        };
        simulation.api.state().pod_log = denial("shop") + &denial("bank");
        simulation.kafka.state().client_metrics = Some(
            r#"kafka_server_socket_server_metrics_failed_authentication_rate{listener="SCRAM"} 0.0
kafka_server_socket_server_metrics_failed_authentication_total{listener="SCRAM"} 0.0
kafka_network_requestmetrics_errors_total{error="TOPIC_AUTHORIZATION_FAILED",request="Produce"} 2.0
kafka_server_quota_byte_rate{quota="Produce",user="shop-app"} 10000.0
kafka_server_quota_byte_rate{quota="Produce",user="bank-app"} 70000.0"#
                .to_owned(),
        );
        for group in ["shop.checkout", "bank.audit"] {
            let lag = GroupLag {
                records: 40_000,
                ..GroupLag::default()
            };
            simulation.kafka.state().group_lags.insert(group.into(), lag);
        }
        minutes(&mut simulation).await;

        let entry = status(&simulation);
        assert_eq!(
            details(&entry, Topic::Consumers),
            "shop.checkout: more than 10,000 records"
        );
        assert_eq!(
            details(&entry, Topic::Access),
            "user shop-app has no ACL for Write on Topic shop.new"
        );

        let own = report(&simulation, "shop").unwrap();
        assert!(!format!("{own:?}").contains("bank"), "{own:?}");
        let app = &own.details.unwrap().users[0];
        assert_eq!(
            (app.written_bytes_per_second, app.read_bytes_per_second),
            (Some(30_000), None)
        );
        assert_eq!(report(&simulation, "kafka").unwrap().teams.len(), 2);
        assert!(
            simulation
                .metrics()
                .contains(r#"team_partitions{namespace="kafka",name="orders",team="shop"} 3"#)
        );

        simulation.edit("kafkausers", "shop/app", |user| {
            user["spec"]["acls"] = json!([topic("shop.new", &["Write"])]);
        });
        minutes(&mut simulation).await;
        assert_eq!(details(&status(&simulation), Topic::Access), "");
    });
}

#[test]
fn a_team_reads_the_same_about_its_group_as_the_owner() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let hour_ago = clock::now() - SignedDuration::from_hours(1);
        let behind = GroupLag {
            records: 480,
            oldest: Some(hour_ago),
            ..GroupLag::default()
        };
        let expiry = Some(Expiry {
            at: clock::now() + SignedDuration::from_hours(9),
            is_by_size: false,
            used_percent: 90,
        });
        let deleted = GroupLag {
            deleted: 990,
            ..GroupLag::default()
        };
        let waits_since = Some(hour_ago);

        for (lag, words, reason) in [
            (
                GroupLag { expiry, ..behind },
                "may delete records in 8 h",
                "RecordsExpiring",
            ),
            (deleted, "990 records deleted unread", "RecordsDeletedUnread"),
            (GroupLag { waits_since, ..behind }, "waits for a transaction", "Ready"),
            (GroupLag::unknown(Gap::NoCommit), "has committed no offsets", "Ready"),
            (behind, "", "Ready"),
        ] {
            simulation.kafka.state().group_lags = [("shop.checkout".to_owned(), lag)].into();
            minutes(&mut simulation).await;

            let entry = status(&simulation);
            let line = details(&entry, Topic::Consumers);
            assert_eq!(line, details(&status_of_owner(&simulation), Topic::Consumers));
            assert!(line.contains(words) && line.is_empty() == words.is_empty(), "{line}");
            assert_eq!(entry.diagnosis.reason, reason);
        }
    });
}

#[test]
fn a_team_is_told_of_the_losses_in_its_own_topics() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let entries = ["shop.carts", "bank.accounts"]
            .map(|topic| json!({"topic": topic, "partitions": [0], "certain": true, "reason": "LogTruncated"}));
        let loss = json!({"noticedAt": format!("{:.0}", clock::now()), "message": "lost", "entries": entries});
        simulation.edit("productionkafkas", "orders", |cluster| {
            cluster["status"]["dataLoss"] = loss;
        });
        simulation.kill();
        minutes(&mut simulation).await;

        let diagnosis = status(&simulation).diagnosis;
        assert_eq!(
            (diagnosis.health, diagnosis.message.as_str()),
            (Health::Critical, "Kafka has lost at least shop.carts-0")
        );
        assert!(!format!("{:?}", report(&simulation, "shop")).contains("bank"));
    });
}

#[test]
fn a_report_that_no_operator_vouches_for_is_unknown() {
    on_one_thread(async {
        let simulation = shared().await;
        let long_ago = clock::now() - SignedDuration::from_secs(61);

        for (renewal, reason) in [
            (Ok(Some(long_ago)), "OperatorDown"),
            (Ok(None), "OperatorDown"),
            (Err("forbidden".to_owned()), "ReportUnconfirmed"),
        ] {
            let diagnosis = status_with(&simulation, report(&simulation, "shop"), &renewal).diagnosis;
            assert_eq!((diagnosis.health, diagnosis.reason.as_str()), (Health::Unknown, reason));
        }
    });
}

#[test]
fn a_report_of_the_last_release_is_unknown_until_a_new_operator_replaces_it() {
    const STORED: &str = r#"{"clusterNamespace":"kafka","cluster":"orders","service":{"state":"Works"},
        "teams":[{"team":"shop","budget":{},"declared":{},"partitions":3,"storedBytes":1000,"writtenBytesPerSecond":0,
        "readBytesPerSecond":null,"throttledUsers":0}],"details":{"topics":[],"users":[],"denials":[],"unlisted":0,
        "groups":[{"name":"shop.checkout","lag":0,"oldestUnreadAt":null,"deletedUnread":990}]}}"#;

    on_one_thread(async {
        let mut simulation = shared().await;
        simulation.edit("configmaps", "shop/kafka-report.kafka.orders", |object| {
            object["data"]["report.json"] = json!(STORED);
        });

        let entry = status(&simulation);
        assert_eq!(entry.diagnosis.reason, "ReportUnconfirmed");
        assert_eq!(
            details(&entry, Topic::Consumers),
            "the report doesn't say which groups are behind"
        );

        simulation.kill();
        minutes(&mut simulation).await;
        assert_eq!(status(&simulation).diagnosis.health, Health::Healthy);
    });
}

#[test]
fn a_team_is_told_of_its_own_topics_without_a_spare_replica() {
    on_one_thread(async {
        let mut simulation = shared().await;
        for name in ["shop.single", "bank.single"] {
            simulation
                .kafka
                .state()
                .put_topic(name, vec![vec![100]], BTreeMap::new());
        }
        minutes(&mut simulation).await;

        assert_eq!(
            details(&status(&simulation), Topic::Partitions),
            "shop.single may be unavailable while a broker restarts: give it a KafkaTopic with more replicas"
        );
    });
}

#[test]
fn reports_cause_no_idle_writes_and_end_with_their_teams() {
    on_one_thread(async {
        let mut simulation = shared().await;
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();

        edit(&simulation, |spec| {
            spec["teams"].as_array_mut().unwrap().remove(0);
        });
        minutes(&mut simulation).await;
        assert!(report(&simulation, "shop").is_none() && report(&simulation, "bank").is_some());

        edit(&simulation, |spec| spec["teams"] = json!([]));
        minutes(&mut simulation).await;
        assert!(report(&simulation, "bank").is_none() && report(&simulation, "kafka").is_none());
    });
}

#[test]
fn a_topic_is_not_deleted_while_a_group_reads_it() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let has_topic = |simulation: &Simulation, name: &str| simulation.kafka.state().topics.contains_key(name);
        for (team, name) in [("shop", "shop.carts"), ("bank", "bank.accounts")] {
            simulation
                .kafka
                .state()
                .readers
                .insert(name.into(), ["audit".to_owned()].into());
            simulation.delete("kafkatopics", &format!("{team}/main"));
        }
        minutes(&mut simulation).await;

        assert!(has_topic(&simulation, "shop.carts") && has_topic(&simulation, "bank.accounts"));
        let ready = simulation.condition("kafkatopics", "shop/main", "Ready");
        assert_eq!(ready["reason"], "InUse");
        assert!(
            ready["message"]
                .as_str()
                .unwrap()
                .contains("stopped reading it: audit;")
        );

        minutes(&mut simulation).await;
        let not_ready = &simulation.get("productionkafkas", "orders").unwrap()["status"]["notReady"];
        assert_eq!([&not_ready["topics"], &not_ready["rejectedOfTeams"]], [2, 2]);

        simulation.kafka.state().readers.remove("shop.carts");
        minutes(&mut simulation).await;
        assert!(!has_topic(&simulation, "shop.carts") && has_topic(&simulation, "bank.accounts"));

        simulation.edit("kafkatopics", "bank/main", |topic| {
            topic["metadata"]["annotations"] = json!({"productionkafka.dev/ignore-readers": "true"});
        });
        minutes(&mut simulation).await;
        assert!(!has_topic(&simulation, "bank.accounts"));
        assert!(simulation.get("kafkatopics", "bank/main").is_none());
    });
}
