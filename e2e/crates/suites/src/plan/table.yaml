# How long each suite takes, and which files it depends on. The shards, `cargo e2e test --changed` and the life of
# a result follow from this.
#
# minutes    on two cores, without `--full`, rounded up. `cargo e2e results` prints the last times.
# estimated  set if the minutes weren't measured
# alone      set if no other suite may run beside it: it compiles, keeps both cores busy, or judges by latencies
# code       the suite's files and folders in ../suites, and the tests of other suites that it repeats
# harness    the setups and tools in e2e/crates/harness/src that it shares with some other suites
# sources    files and folders from the root of the checkout, including the pages of the manual that the suite reads
#
# A changed file selects every suite that names the file or a folder above it. Code that all suites use is listed with
# the broad ones: `tour`, `smoke` and `plugin`.
#
# A result depends on more files: on all of them, except for the code of other suites, the files of unit tests, and the lists
# `checks` and `unshared` below. Of those, it depends on the ones that its suite names.

suites:
  access:
    minutes: 35
    estimated: true
    code: [protection/access]
    harness: [setups/identity_providers.rs, setups/keycloak.rs, tools/operator_kills.rs, tools/operator_process.rs]
    sources: [src/agent/acl_sync, src/agent/acl_sync.rs, crates/api/src/cluster/listeners.rs, crates/api/src/topic.rs,
      crates/api/src/user.rs, src/cli/client_config.rs, src/cli/import, src/controller/cluster/listeners,
      src/controller/internal_acls.rs, src/controller/resource.rs, src/controller/topics, src/controller/users,
      crates/kafka-client/src, crates/decisions/src/planner/cluster/listeners, crates/decisions/src/planner/topics/mod.rs,
      crates/decisions/src/planner/topics/topic_config.rs, crates/decisions/src/planner/users,
      crates/decisions/src/render/acl_job.rs, crates/decisions/src/render/settings/client_properties.rs,
      crates/decisions/src/render/listeners/listener_properties.rs, crates/decisions/src/render/listeners/services.rs,
      crates/decisions/src/render/listeners/tls_routes.rs, e2e/programs/applications, e2e/inputs/gateway, e2e/programs/go/gateway,
      e2e/crates/local-cluster/src/build/test_programs/peers.rs]

  applications:
    minutes: 15
    code: [environments/applications]
    harness: [tools/status_page.rs]
    sources: [src/cli/client_config.rs, src/cli/cluster/group, src/cli/cluster/topic,
      crates/decisions/src/render/settings/client_properties.rs, examples/applications, e2e/programs/applications,
      e2e/crates/local-cluster/src/build/test_programs/applications.rs, docs/clients.md, docs/groups-and-records.md]

  backup:
    minutes: 16
    estimated: true
    alone: true
    code: [copies/backup.rs]
    harness: [setups/mirror_program.rs]
    sources: [src/agent/backup.rs, crates/transfer/src/backup, src/cli/backup.rs, crates/kafka-client/src,
      crates/transfer/src/mirror, crates/transfer/src/stored, src/tests/released/backups, e2e/programs/go/gcs, e2e/programs/go/versitygw,
      e2e/programs/mirror, e2e/programs/neighbours/python/bookings.py,
      e2e/crates/local-cluster/src/build/test_programs/mirror.rs, e2e/programs/kafka-jars]

  balance:
    # The test takes 19 seconds, after its program is compiled.
    minutes: 2
    estimated: true
    alone: true
    code: [operations/balance.rs]
    sources: [crates/decisions/src/planner/reassignment, e2e/crates/balance]

  bitnami:
    minutes: 4
    code: [migration/bitnami.rs]
    harness: [setups/strimzi/old_cluster.rs]
    sources: [src/controller/users/scram.rs, crates/decisions/src/planner/users/credentials/scram.rs,
      e2e/inputs/strimzi, docs/move-from-bitnami.md]

  broker-scaling:
    minutes: 22
    estimated: true
    code: [operations/rolling_updates]
    harness: [setups/six_nodes, tools/machine.rs, tools/operator_kills.rs, test_cluster]
    sources: [crates/decisions/src/planner/cluster/reassignment, crates/decisions/src/planner/reassignment]

  capacity:
    # Six tests on two clusters. They fill volumes, move data, and wait five minutes for a measurement of the load.
    minutes: 33
    code: [operations/capacity]
    harness: [setups/backup.rs, setups/bounded_cluster.rs, setups/manual_manifests.rs, setups/pipelines.rs]
    sources: [crates/api/src/cluster/capacity.rs, crates/decisions/src/planner/cluster/reassignment/automatic_rebalance.rs,
      crates/decisions/src/planner/cluster/disks/disk_protection, crates/decisions/src/planner/cluster/reassignment/throttle.rs,
      crates/decisions/src/planner/cluster/disks/volume_growth, crates/decisions/src/planner/reassignment, README.md,
      docs/backup.md, docs/connect.md, docs/mirrors.md, docs/troubleshooting.md]

  certificates:
    minutes: 29
    estimated: true
    code: [protection/certificates]
    harness: [setups/certificates, tools/openssl.rs]
    sources: [src/controller/cluster/certificates, src/controller/connections.rs, crates/decisions/src/pki,
      crates/decisions/src/planner/cluster/certificates, crates/decisions/src/render/secrets.rs,
      e2e/programs/go/programs/certmanager]

  chaos:
    # On each of two clusters, it starts histories for five minutes, and the last one takes about five more.
    minutes: 24
    code: [operations/chaos]
    harness: [setups/backup.rs, setups/bounded_cluster.rs, setups/manual_manifests.rs, setups/pipelines.rs,
      setups/power_loss.rs]
    sources: [src/controller/cluster/execute, crates/decisions/src/planner/cluster/plan.rs,
      crates/decisions/src/planner/cluster/state, crates/decisions/src/planner/rolling_update, README.md, docs/backup.md,
      docs/connect.md, docs/mirrors.md, docs/troubleshooting.md]

  clients:
    minutes: 7
    code: [monitoring/clients]
    harness: [setups/three_nodes.rs]
    sources: [crates/api/src/status/applications.rs, crates/decisions/src/planner/users/applications,
      crates/kafka-client/src/groups, crates/kafka-client/src/wire/own_codec, src/cli/cluster/group,
      src/cli/cluster/transactions.rs, src/controller/cluster/snapshot/consumer_lag.rs, src/controller/gauges,
      src/controller/users/applications, src/overview/applications.rs, src/overview/consumers.rs, e2e/programs/lag,
      e2e/crates/local-cluster/src/build/test_programs/streams.rs]

  commands:
    minutes: 10
    alone: true
    code: [monitoring/commands]
    harness: [setups/six_nodes/mod.rs]
    sources: [src/cli/cluster/topic, crates/kafka-client/src/log, crates/kafka-client/src/records,
      src/controller/dry_run/rebalance.rs, src/controller/cluster/traffic_server.rs]

  connect:
    minutes: 16
    code: [copies/connect]
    harness: [setups/debezium.rs, setups/own_cluster.rs, tools/operator_process.rs]
    sources: [src/agent/plugin, src/agent/worker_probe.rs, crates/api/src/connect.rs, crates/api/src/connector.rs,
      crates/api/src/plugin.rs, src/cli/connector.rs, crates/transfer/src/connect, src/controller/connect, src/controller/workload,
      crates/decisions/src/planner/connect, crates/decisions/src/render/pods/helper_pod.rs, crates/decisions/src/render/workers,
      examples/connect.yaml, examples/dev.yaml, e2e/programs/connect, e2e/crates/local-cluster/src/build/test_programs/servers.rs]

  connector-oauth:
    minutes: 4
    code: [protection/access/connector_oauth.rs]
    harness: [setups/identity_providers.rs, setups/keycloak.rs]
    sources: [crates/decisions/src/model/validate/settings/jvm.rs, crates/decisions/src/render/workers/pod.rs]

  connectors:
    minutes: 10
    code: [copies/connectors.rs]
    harness: [setups/debezium.rs, tools/dashboard_queries.rs, tools/prometheus.rs]
    sources: [crates/transfer/src/connect, src/controller/connect, crates/decisions/src/planner/connect,
      examples/debezium-mysql.yaml, examples/dev.yaml, e2e/programs/applications, docs/connect.md]

  defaults:
    minutes: 30
    code: [installation/defaults]
    harness: [setups/manual_manifests.rs, setups/own_cluster.rs]
    sources: [crates/decisions/src/render, examples/dev.yaml, README.md, docs/backup.md, docs/connect.md, docs/mirrors.md,
      docs/troubleshooting.md]

  install:
    minutes: 23
    alone: true
    code: [installation/install.rs]
    harness: [setups/readme.rs, setups/stand_ins.rs]
    sources: [Cargo.toml, Cargo.lock, README.md, images/operator, e2e/crates/local-cluster/src/build/buildah.rs,
      e2e/crates/local-cluster/src/build/from_git.rs, docs/tutorial.md, Makefile, e2e/scripts]

  disaster:
    minutes: 12
    code: [copies/disaster]
    harness: [setups/backup.rs, setups/debezium.rs, tools/dashboard_queries.rs, tools/prometheus.rs]
    sources: [crates/api/src/backup.rs, crates/api/src/restore.rs, crates/transfer/src/backup, src/cli/cluster/export_secrets.rs,
      src/cli/cluster/restore, src/controller/backup, crates/decisions/src/render/backup.rs,
      crates/decisions/src/render/pods/helper_pod.rs, examples/backup.yaml, examples/connect.yaml, examples/dev.yaml,
      examples/restore.yaml, e2e/programs/streams, e2e/crates/local-cluster/src/build/test_programs/streams.rs,
      docs/runbooks/disaster.md]

  full-disks:
    minutes: 19
    code: [operations/capacity]
    harness: [setups/backup.rs, setups/bounded_cluster.rs, setups/manual_manifests.rs, setups/pipelines.rs]
    sources: [crates/transfer/src/backup/save/round.rs, src/controller/cluster/snapshot/disks/offline_volumes.rs,
      src/controller/connect, crates/decisions/src/planner/cluster/disks/disk_protection,
      crates/decisions/src/planner/cluster/disks/volume_growth, crates/decisions/src/planner/connect/writers.rs, README.md,
      docs/backup.md, docs/connect.md, docs/mirrors.md, docs/troubleshooting.md]

  gitops-argo-cd:
    minutes: 13
    code: [installation/gitops]
    harness: [setups/backup.rs, setups/manual_manifests.rs, setups/readme.rs, setups/stand_ins.rs]
    sources: [crates/api/src/immutable.rs, src/cli/kubernetes/field_managers.rs, src/controller/backup/finished_restores.rs,
      examples/gitops, e2e/inputs/gitops, e2e/programs/go/gitops, README.md, docs/backup.md, docs/connect.md, docs/mirrors.md,
      docs/troubleshooting.md, docs/tutorial.md]

  gitops-flux:
    minutes: 20
    code: [installation/gitops]
    harness: [setups/backup.rs, setups/manual_manifests.rs, setups/readme.rs, setups/stand_ins.rs]
    sources: [crates/api/src/immutable.rs, src/cli/kubernetes/field_managers.rs, src/controller/backup/finished_restores.rs,
      examples/gitops, e2e/inputs/gitops, e2e/programs/go/gitops, README.md, docs/backup.md, docs/connect.md, docs/mirrors.md,
      docs/troubleshooting.md, docs/tutorial.md]

  grey-failures:
    minutes: 35
    alone: true
    code: [operations/grey_failures]
    harness: [setups/sick_broker, setups/three_nodes.rs, witness]
    sources: [crates/decisions/src/planner/cluster/probe, crates/decisions/src/planner/topics/probe_topic.rs,
      crates/kafka-client/src/probe, src/agent/probe, src/controller/probe, charts/productionkafka/rules,
      crates/decisions/src/planner/out_of_service, crates/decisions/src/planner/cluster/out_of_service]

  hardening:
    minutes: 24
    estimated: true
    code: [migration/hardening]
    harness: [setups/own_cluster.rs, setups/strimzi]
    sources: [crates/api/src/status/exceptions.rs, crates/api/src/cluster/exceptions.rs, src/cli/cluster/access,
      crates/decisions/src/planner/users/access, e2e/inputs/strimzi, docs/harden-a-cluster.md, docs/move-from-strimzi.md]

  incidents-advice:
    minutes: 9
    code: [operations/incidents/advice.rs]
    harness: [setups/bounded_cluster.rs]
    sources: [src/overview, crates/decisions/src/planner/cluster/status]

  incidents-brokers:
    minutes: 34
    code: [operations/incidents]
    harness: [setups/backup.rs, setups/bounded_cluster.rs, setups/manual_manifests.rs, setups/pipelines.rs,
      setups/power_loss.rs]
    sources: [src/agent/probe, crates/decisions/src/planner/cluster/reassignment/decommission.rs,
      crates/decisions/src/planner/cluster/rolling_update/halt.rs, crates/decisions/src/planner/cluster/reassignment/mod.rs,
      crates/decisions/src/planner/cluster/reassignment/batch.rs, crates/decisions/src/planner/cluster/reassignment/throttle.rs,
      crates/decisions/src/planner/cluster/rolling_update/restarts.rs, crates/decisions/src/planner/reassignment,
      crates/decisions/src/planner/rolling_update, e2e/inputs/kafka-rules.txt, docs/runbooks/broker-failure.md,
      docs/runbooks/namespace-deleted.md]

  incidents-lost-volumes:
    minutes: 18
    code: [operations/incidents]
    harness: [setups/backup.rs, setups/bounded_cluster.rs, setups/manual_manifests.rs, setups/pipelines.rs,
      setups/power_loss.rs]
    sources: [src/cli/cluster/export_secrets.rs, docs/runbooks/broker-failure.md, docs/runbooks/namespace-deleted.md,
      src/agent/node_init, src/controller/cluster/snapshot, crates/decisions/src/planner/start_check/broker_start.rs,
      crates/decisions/src/planner/cluster/snapshot, crates/decisions/src/planner/cluster/disks/volumes.rs,
      crates/decisions/src/planner/disk_replacement.rs, crates/decisions/src/planner/unclean_election.rs,
      e2e/inputs/kafka-rules.txt]

  incidents-one-broker:
    minutes: 15
    code: [operations/incidents]
    harness: [setups/backup.rs, setups/bounded_cluster.rs, setups/manual_manifests.rs, setups/pipelines.rs,
      setups/power_loss.rs]
    sources: [src/cli/cluster/logs.rs, crates/decisions/src/planner/cluster/status,
      crates/decisions/src/render/pods/environment.rs, crates/decisions/src/render/pods/pod_additions.rs,
      crates/decisions/src/render/volumes.rs, docs/runbooks/broker-failure.md, docs/runbooks/namespace-deleted.md,
      e2e/inputs/kafka-rules.txt]

  incidents-power-cuts:
    minutes: 31
    estimated: true
    code: [operations/incidents]
    harness: [setups/backup.rs, setups/bounded_cluster.rs, setups/manual_manifests.rs, setups/pipelines.rs,
      setups/power_loss.rs]
    sources: [src/agent/node_init, src/cli/cluster/elect, crates/kafka-client/src/log/replica_logs.rs,
      crates/kafka-client/src/unclean_election.rs, crates/decisions/src/planner/start_check/broker_start.rs,
      crates/decisions/src/planner/start_check/start_decision, crates/decisions/src/planner/unclean_election.rs,
      docs/runbooks/broker-failure.md, docs/runbooks/namespace-deleted.md, e2e/inputs/kafka-rules.txt]

  kafka-settings:
    minutes: 2
    code: [installation/kafka_settings.rs]
    sources: [crates/decisions/src/model/settings/broker_keys.rs, crates/decisions/src/model/settings/broker_keys.tsv,
      crates/decisions/src/model/settings/setting_bounds.rs, crates/decisions/src/model/settings/setting_bounds.tsv,
      crates/decisions/src/model/settings/topic_keys.tsv, e2e/programs/settings, e2e/programs/judge,
      e2e/inputs/judge-cases.txt]

  ledger:
    minutes: 9
    code: [basics/ledger]
    sources: [e2e/programs/ledger, e2e/crates/local-cluster/src/build/test_programs/ledger.rs, e2e/crates/harness/src/ledger]

  local-cluster:
    minutes: 1
    alone: true
    code: [basics/local_cluster.rs, mod.rs, basics/mod.rs, installation/mod.rs, protection/mod.rs,
      operations/mod.rs, copies/mod.rs, migration/mod.rs, monitoring/mod.rs, environments/mod.rs]
    sources: [images/kafka, e2e/crates/tasks/Cargo.toml, e2e/programs/go/kubernetes, e2e/programs/go/programs,
      e2e/crates/local-cluster, e2e/crates/tasks/src/cli.rs, e2e/crates/tasks/src/commands.rs, e2e/crates/tasks/src/main.rs,
      e2e/crates/tasks/src/runner]

  kubernetes-versions:
    minutes: 16
    code: [environments/platforms/versions.rs, installation/manifests, basics/smoke/invalid_clusters.rs]
    harness: [setups/own_cluster.rs]
    sources: [charts/productionkafka/templates, crds, e2e/programs/go/newest-api-server]

  manifests:
    minutes: 9
    code: [installation/manifests]
    sources: [src/cli/manifests/documents.rs, src/cli/manifests/mod.rs, src/controller/internal_topics.rs,
      crates/decisions/src/model/listeners/listener_changes.rs, src/cli/kubernetes/field_managers.rs, src/cli/manifests/files.rs,
      src/cli/plan, src/cli/validate, crates/decisions/src/model/crd_schema.rs, src/controller/users/pending_deletions,
      crates/decisions/src/planner/users/pending_deletions.rs, charts/productionkafka/templates/policies.yaml, crds, examples]

  mirror:
    minutes: 24
    estimated: true
    code: [copies/mirror]
    harness: [setups/mirror_program.rs, tools/operator_kills.rs]
    sources: [crates/transfer/Cargo.toml, crates/transfer/proptest-regressions, crates/transfer/src/lib.rs,
      crates/api/src/mirror.rs, src/cli/mirror, src/cli/mirror.rs, src/controller/mirror,
      src/controller/workload, crates/transfer/src/mirror, crates/decisions/src/render/pods/helper_pod.rs,
      crates/decisions/src/render/mirror.rs, examples/mirror.yaml, docs/runbooks/mirror.md, e2e/programs/mirror]

  mirror-faults:
    minutes: 30
    estimated: true
    alone: true
    code: [copies/mirror_faults.rs]
    harness: [setups/mirror_program.rs]
    sources: [src/agent/mirror_copy.rs, crates/kafka-client/src, crates/transfer/src/mirror, e2e/programs/mirror,
      e2e/crates/local-cluster/src/build/test_programs/mirror.rs, e2e/programs/kafka-jars]

  neighbours:
    minutes: 6
    code: [environments/neighbours]
    harness: [tools/python.rs]
    sources: [crates/decisions/src/model/text/log_line.rs, src/overview/problems.rs, crates/decisions/src/pki/issuers.rs,
      crates/decisions/src/planner/users/acl/roles.rs, crates/decisions/src/planner/cluster/listeners/public_trust.rs,
      crates/decisions/src/render/settings/client_properties.rs, crates/decisions/src/render/settings/log4j2.rs,
      crates/runtime/src/watch_stream.rs, e2e/programs/neighbours, e2e/crates/local-cluster/src/build/test_programs/neighbours.rs,
      docs/neighbours.md]

  networks:
    minutes: 15
    code: [environments/networks, basics/tour/recovery.rs, copies/mirror/mod.rs]
    harness: [setups/identity_providers.rs, setups/keycloak.rs, setups/own_cluster.rs, setups/readme.rs,
      setups/six_nodes, setups/stand_ins.rs]
    sources: [src/controller/cluster/listeners, crates/decisions/src/planner/cluster/listeners,
      crates/decisions/src/render/listeners/listener_properties.rs, crates/decisions/src/render/network_policies.rs,
      crates/decisions/src/render/listeners/services.rs, crates/runtime/src/test_support.rs, crates/runtime/src/http_client.rs,
      examples/dev.yaml, e2e/programs/go/programs/policies, e2e/crates/local-cluster/src/cluster/network.rs, docs/tutorial.md,
      e2e/programs/mirror, docs/runbooks/mirror.md, README.md]

  observability:
    minutes: 37
    estimated: true
    code: [monitoring/observability]
    harness: [tools/dashboard_queries.rs, tools/prometheus.rs]
    sources: [src/agent/node_tuning.rs, src/cli/capacity, src/cli/plan, src/controller/gauges,
      src/controller/dry_run, crates/decisions/src/planner/capacity, crates/decisions/src/planner/cluster/forecast,
      crates/decisions/src/planner/cluster/status, crates/decisions/src/render/settings/jmx_exporter.rs,
      crates/runtime/src/metrics, crates/runtime/src/scrape.rs, charts/productionkafka/dashboards, charts/productionkafka/rules,
      charts/productionkafka-node-tuning]

  operator-rbac:
    minutes: 1
    alone: true
    code: [protection/operator_rbac.rs, mod.rs]
    sources: [charts/productionkafka/templates, e2e/crates/harness/src/permissions.rs, docs/security.md]

  out-of-service:
    minutes: 17
    alone: true
    code: [operations/out_of_service]
    harness: [setups/sick_broker, setups/three_nodes.rs, tools/machine.rs, witness]
    sources: [crates/decisions/src/planner/out_of_service, crates/decisions/src/planner/cluster/out_of_service,
      src/cli/cluster/edit, src/cli/cluster/replace.rs, src/cli/cluster/shell, src/cli/cluster/topic/empty.rs,
      docs/runbooks/quorum-loss.md]

  own-certificates:
    minutes: 12
    code: [protection/own_certificates]
    harness: [tools/openssl.rs]
    sources: [src/controller/cluster/certificates, crates/decisions/src/pki, crates/decisions/src/planner/cluster/certificates,
      crates/decisions/src/planner/cluster/listeners/files.rs, e2e/inputs/own-certificates]

  platforms:
    minutes: 20
    code: [environments/platforms/mod.rs, environments/platforms/admission.rs, environments/platforms/dns_cache.rs,
      environments/platforms/placement.rs, basics/tour, copies/mirror/mod.rs, monitoring/plugin/commands.rs]
    harness: [setups/backup.rs, setups/certificates, setups/debezium.rs, setups/own_cluster.rs, setups/six_nodes]
    sources: [src/controller/cluster/snapshot/rolling_update/dns_cache.rs, src/controller/users/acl_job/state.rs,
      crates/decisions/src/planner/cluster/status/shared_nodes.rs, crates/decisions/src/planner/rolling_update/dns_caches.rs,
      crates/decisions/src/render/pods/affinity.rs, crates/runtime/src/dns.rs, e2e/programs/go/webhook, e2e/programs/mirror,
      docs/runbooks/mirror.md, docs/upgrade-the-operator.md]

  plugin:
    minutes: 16
    code: [monitoring/plugin]
    harness: [setups/six_nodes/mod.rs, tools/status_page.rs]
    sources: [src/cli, src/overview, crates/runtime/src/server, examples/capacity.yaml, e2e/programs/browser,
      e2e/inputs/strimzi/legacy.yaml, e2e/crates/local-cluster/src/build/test_programs/browser.rs, e2e/inputs/situations.jsonl,
      docs/runbooks, src/tests/released/backups]

  quorum:
    minutes: 31
    estimated: true
    code: [operations/quorum]
    harness: [setups/six_nodes, tools/operator_kills.rs]
    sources: [src/agent/node_init, src/cli/quorum.rs, crates/decisions/src/planner/cluster/quorum/kraft_version.rs,
      crates/decisions/src/planner/cluster/quorum/bootstrap.rs, crates/decisions/src/planner/cluster/quorum/unsafe_recovery.rs,
      crates/decisions/src/planner/cluster/quorum/voters.rs, crates/decisions/src/planner/quorum,
      crates/kafka-client/src/unsafe_recovery]

  quorum-moves:
    minutes: 32
    estimated: true
    code: [operations/quorum]
    harness: [setups/six_nodes, tools/operator_kills.rs]
    sources: [src/agent/node_init, crates/decisions/src/planner/cluster/quorum, crates/decisions/src/planner/quorum]

  readme:
    minutes: 5
    alone: true
    code: [installation/readme.rs]
    harness: [setups/readme.rs, setups/stand_ins.rs]
    sources: [README.md, charts/productionkafka, charts/productionkafka-crds, examples/client-pod.yaml, examples/dev.yaml,
      images/operator, docs/tutorial.md, Makefile, e2e/scripts]

  release:
    # Most of it is the compilation of two unoptimised binaries for the release, and of one for arm64.
    minutes: 29
    estimated: true
    alone: true
    code: [installation/release.rs]
    harness: [setups/readme.rs, setups/stand_ins.rs]
    sources: [images/operator, e2e/crates/local-cluster/src/build/oci.rs, e2e/crates/local-cluster/src/build/operator.rs,
      e2e/crates/local-cluster/src/build/sources.rs, e2e/crates/tasks/src/release, e2e/crates/tasks/src/checks,
      LICENSE, deny.toml, README.md, docs/tutorial.md]

  rollback:
    minutes: 5
    code: [basics/tour/mod.rs, basics/tour/rollback.rs, copies/mirror/mod.rs, monitoring/plugin/commands.rs]
    harness: [setups/backup.rs, setups/certificates, setups/debezium.rs, setups/six_nodes]
    sources: [src/cli/run.rs, crates/decisions/src/planner/cluster/state, charts/productionkafka-crds, crds,
      e2e/crates/local-cluster/src/versions.rs, docs/upgrade-the-operator.md, e2e/programs/mirror, docs/runbooks/mirror.md]

  rolling-faults:
    minutes: 32
    estimated: true
    code: [operations/rolling_updates]
    harness: [setups/six_nodes, tools/machine.rs, tools/operator_kills.rs, test_cluster]
    sources: [src/controller/cluster/execute, crates/decisions/src/planner/cluster/rolling_update/restarts.rs,
      crates/decisions/src/planner/rolling_update, crates/decisions/src/render/disruption_budgets.rs]

  rolling-halts:
    minutes: 10
    code: [operations/rolling_updates]
    harness: [setups/six_nodes, tools/machine.rs, tools/operator_kills.rs, test_cluster]
    sources: [crates/decisions/src/planner/cluster/rolling_update/halt.rs, crates/decisions/src/planner/rolling_update]

  rolling-updates:
    minutes: 25
    estimated: true
    code: [operations/rolling_updates]
    harness: [setups/six_nodes, tools/machine.rs, tools/operator_kills.rs, test_cluster]
    sources: [src/agent/probe, src/controller/cluster/execute, src/controller/cluster/pod_templates.rs,
      crates/decisions/src/planner/settings/broker_config.rs, crates/decisions/src/planner/settings/broker_config_difference.rs,
      crates/decisions/src/planner/cluster/feature_levels.rs,
      crates/decisions/src/planner/cluster/rolling_update/pod_templates.rs,
      crates/decisions/src/planner/cluster/rolling_update/restart_input.rs,
      crates/decisions/src/planner/cluster/rolling_update/restarts.rs, crates/decisions/src/planner/feature_levels,
      crates/decisions/src/planner/feature_levels.rs, crates/decisions/src/planner/rolling_update,
      crates/decisions/src/render/disruption_budgets.rs, crates/decisions/src/render/hashes.rs,
      crates/decisions/src/render/pods/node_pod.rs, crates/decisions/src/render/pods/probes.rs,
      crates/decisions/src/render/stateful_set.rs, crates/decisions/src/render/rolling_update/waiting_template.rs]

  safe-defaults:
    minutes: 20
    estimated: true
    code: [protection/safe_defaults]
    harness: [setups/manual_manifests.rs]
    sources: [crates/kafka-client/src/groups, crates/decisions/src/planner/teams,
      README.md, charts/productionkafka/templates, crates/decisions/src/planner/topics, e2e/inputs/safe-defaults,
      crates/decisions/src/planner/users, crates/decisions/src/render/settings/client_properties.rs, e2e/inputs/safe-defaults,
      e2e/programs/streams, docs/backup.md, docs/connect.md, docs/mirrors.md, docs/troubleshooting.md]

  scale:
    # The tests take seven minutes. The rest is the compilation of an optimised operator.
    minutes: 20
    estimated: true
    alone: true
    code: [environments/scale.rs]
    sources: [src/controller/memory, src/controller/queue, src/controller/watch, e2e/crates/scale]

  security:
    # `mod.rs` gives it the optimised operator.
    minutes: 17
    estimated: true
    alone: true
    code: [protection/security, mod.rs]
    harness: [setups/certificates]
    sources: [crates/api/src/cluster/security.rs, src/cli/verify, src/cli/verify.rs,
      src/controller/cluster/deletion_protection.rs, src/controller/memory, src/controller/queue,
      crates/decisions/src/planner/cluster/spec/deletion_protection.rs, crates/decisions/src/planner/security_controls,
      crates/decisions/src/render/deletion_marker.rs, crates/decisions/src/render/pods/security_context.rs,
      crates/runtime/src/lease, crates/runtime/src/lease.rs, crates/runtime/src/memory_limit.rs, charts/productionkafka/templates,
      examples/teams.yaml, e2e/programs/nonsense, e2e/crates/local-cluster/src/build/test_programs/kafka_variants.rs]

  smoke:
    minutes: 28
    estimated: true
    code: [basics/smoke]
    harness: [tools/operator_process.rs]
    sources: [Cargo.lock, Cargo.toml, crates/api/src, src/controller/cluster, src/controller/watch, src/error.rs, src/k8s,
      crates/decisions/src/model, crates/decisions/src/planner/cluster/reassignment/adoption.rs,
      crates/decisions/src/planner/cluster/hibernation.rs, crates/decisions/src/planner/hibernation.rs,
      crates/decisions/src/render, crates/runtime, charts/productionkafka, charts/productionkafka-crds, crds, examples,
      images/kafka, e2e/crates/harness]

  strimzi:
    minutes: 17
    code: [migration/strimzi]
    harness: [setups/strimzi, tools/python.rs]
    sources: [src/cli/import, src/cli/cluster/switch, src/strimzi, e2e/inputs/strimzi, docs/move-from-strimzi.md]

  teams:
    # It waits for the end of a token, which lasts at least ten minutes.
    minutes: 19
    code: [protection/teams]
    harness: [setups/own_cluster.rs, setups/three_nodes.rs, tools/dashboard_queries.rs, tools/prometheus.rs]
    sources: [crates/api/src/cluster/team.rs, src/controller/not_allowed.rs, crates/decisions/src/planner/teams,
      crates/decisions/src/planner/users/teams.rs, src/controller/cluster/team_reports.rs, src/controller/topics, src/cli/status/usage.rs,
      src/cli/capacity, src/cli/cluster/topic, src/controller/cluster/listeners,
      examples/applications/with_service_account.py, examples/dev.yaml, e2e/inputs/teams]

  tiered-faults:
    minutes: 26
    code: [operations/tiered_storage]
    harness: [setups/bounded_cluster.rs]
    sources: [src/controller/cluster/snapshot/tiered_storage/tiered_broker.rs,
      src/controller/cluster/snapshot/tiered_storage/tiered_metrics.rs, crates/kafka-client/src/tiered_storage/remote_reads.rs,
      crates/decisions/src/planner/cluster/snapshot/remote_read_turns.rs,
      crates/decisions/src/planner/cluster/snapshot/tiered_operations.rs,
      crates/decisions/src/planner/cluster/snapshot/tiered_storage.rs,
      crates/decisions/src/planner/cluster/snapshot/tiered_work.rs, images/operator/metrics-agent/SegmentCollector.java,
      e2e/programs/tiered-storage, docs/runbooks/tiered-storage.md]

  tiered-storage:
    minutes: 38
    estimated: true
    code: [operations/tiered_storage]
    harness: [setups/bounded_cluster.rs]
    sources: [src/agent/node_init/tiered_storage/trust_store.rs, crates/kafka-client/src/tiered_storage/remote_reads.rs,
      crates/decisions/src/model/validate/tiered_storage, src/agent/plugin, crates/api/src/cluster/tiered_storage.rs,
      crates/api/src/status/tiered_storage.rs, crates/decisions/src/planner/cluster/tiered_storage/mod.rs,
      crates/decisions/src/planner/cluster/tiered_storage/guards.rs, crates/decisions/src/planner/topics/topic_tiering.rs,
      crates/decisions/src/render/tiered_storage/storage_plugin.rs, crates/decisions/src/render/tiered_storage/mod.rs,
      crates/transfer/src/backup/restore/free_space.rs, examples/tiered-storage.yaml, e2e/programs/tiered-storage,
      e2e/crates/local-cluster/src/build/test_programs/tiered_storage.rs, docs/runbooks/tiered-storage.md]

  tour:
    minutes: 22
    code: [basics/tour, copies/mirror/mod.rs, monitoring/plugin/commands.rs]
    harness: [setups/backup.rs, setups/certificates, setups/debezium.rs, setups/six_nodes, tools/status_page.rs]
    sources: [.cargo, Cargo.lock, Cargo.toml, rust-toolchain.toml, crates/api, crates/decisions, crates/kafka-client, src/agent,
      src/controller, src/k8s, src/lib.rs, src/main.rs, e2e/crates/local-cluster, e2e/crates/suites/Cargo.toml,
      e2e/crates/harness, e2e/programs/ledger/Witness.java, e2e/programs/mirror, docs/runbooks/mirror.md,
      docs/upgrade-the-operator.md]

  traffic:
    minutes: 3
    alone: true
    code: [monitoring/traffic]
    sources: [images/operator/metrics-agent, crates/decisions/src/render/settings/jmx_exporter.rs,
      e2e/programs/ledger/UsedTopics.java]

  volume-changes:
    minutes: 22
    estimated: true
    code: [operations/rolling_updates]
    harness: [setups/six_nodes, tools/machine.rs, tools/operator_kills.rs, test_cluster]
    sources: [crates/decisions/src/planner/cluster/disks, crates/decisions/src/planner/disk_replacement.rs,
      crates/decisions/src/render/volumes.rs]

# No suite runs these. `cargo e2e check` compiles or tests them.
checks: [src/tests, e2e/README.md, e2e/programs/go/actionlint, e2e/inputs/rules, e2e/crates/tasks/src/checks,
  e2e/crates/tasks/src/demo, e2e/crates/suites/src/checkout.rs, e2e/crates/suites/src/lib.rs, e2e/crates/suites/src/plan,
  e2e/crates/suites/src/results, e2e/crates/suites/src/suites/independence.rs,
  e2e/crates/suites/src/suites/monitoring/screenshots.rs, e2e/programs/dashboards, e2e/scripts/check-computer.sh]

# These only count for the results of the suites that name them.
unshared: [docs, CHANGELOG.md, CONTRIBUTING.md, LICENSE, README.md, SECURITY.md, Makefile, .ci, .github, clippy.toml, deny.toml,
  rustfmt.toml, e2e/crates/balance, e2e/crates/scale, e2e/crates/tasks/src/release, e2e/inputs, e2e/programs/mirror, e2e/scripts]
