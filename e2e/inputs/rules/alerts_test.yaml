# Unit tests of the alert rules. Each alert has a test in which it fires, with its complete text, and one in which it
# must not fire. In every test, the cluster "bad" has a problem and the cluster "good" is healthy, so a rule that mixes
# up clusters fails.
rule_files: [../../../charts/productionkafka/rules/alerts.yaml]
evaluation_interval: 30s
tests:
- name: a broker is down
  interval: 30s
  input_series:
  - {series: 'productionkafka_cluster_brokers_desired{namespace="n", name="bad"}', values: '3x60'}
  - {series: 'productionkafka_cluster_brokers_ready{namespace="n", name="bad"}', values: '3x9 2x50'}
  - {series: 'productionkafka_cluster_brokers_desired{namespace="n", name="good"}', values: '3x60'}
  - {series: 'productionkafka_cluster_brokers_ready{namespace="n", name="good"}', values: '3x9 2x3 3x46'}
  alert_rule_test:
  - {eval_time: 9m, alertname: KafkaBrokerDown}
  - eval_time: 11m
    alertname: KafkaBrokerDown
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: 1 brokers of n/bad are down
        description: For 5 minutes, fewer brokers have been ready than the resource specifies. status.nodes names each broker and the cause.
        runbook_url: RUNBOOKS/broker-failure.md

- name: a stopped broker pages nobody, but a second one that is down does
  interval: 30s
  input_series:
  - {series: 'productionkafka_cluster_brokers_desired{namespace="n", name="c"}', values: '4x60'}
  - {series: 'productionkafka_cluster_brokers_ready{namespace="n", name="c"}', values: '3x19 2x40'}
  - {series: 'productionkafka_cluster_brokers_stopped{namespace="n", name="c"}', values: '1x60'}
  - {series: 'productionkafka_cluster_under_replicated_partitions{namespace="n", name="c"}', values: '6x19 8x40'}
  - {series: 'productionkafka_cluster_planned_under_replicated_partitions{namespace="n", name="c"}', values: '6x60'}
  - {series: 'productionkafka_cluster_out_of_service_since_timestamp_seconds{namespace="n", name="c"}', values: '-85800x60'}
  alert_rule_test:
  - {eval_time: 9m, alertname: KafkaBrokerDown}
  - {eval_time: 9m, alertname: KafkaUnderReplicatedPartitions}
  - {eval_time: 9m, alertname: KafkaNodeOutOfService}
  - eval_time: 20m
    alertname: KafkaNodeOutOfService
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: c}
      exp_annotations:
        summary: a node of n/c has been out of service for 1d 0h 10m 0s
        description: status.outOfService names the node. Bring it back, or replace it.
        runbook_url: RUNBOOKS/broker-failure.md
  promql_expr_test:
  - expr: count(ALERTS{severity="critical", alertstate="firing", name="c"})
    eval_time: 20m
    exp_samples: [{labels: '{}', value: 2}]

- name: partitions without a leader, below the minimum, under-replicated
  interval: 30s
  input_series:
  - {series: 'productionkafka_cluster_offline_partitions{namespace="n", name="bad"}', values: '4x60'}
  - {series: 'productionkafka_cluster_under_min_isr_partitions{namespace="n", name="bad"}', values: '5x60'}
  - {series: 'productionkafka_cluster_under_replicated_partitions{namespace="n", name="bad"}', values: '6x60'}
  - {series: 'productionkafka_cluster_offline_partitions{namespace="n", name="good"}', values: '0x60'}
  - {series: 'productionkafka_cluster_under_min_isr_partitions{namespace="n", name="good"}', values: '0x60'}
  - {series: 'productionkafka_cluster_under_replicated_partitions{namespace="n", name="good"}', values: '0x60'}
  # During a rolling restart, under-replicated partitions are expected for 10 minutes, but not for 20.
  - {series: 'productionkafka_cluster_under_replicated_partitions{namespace="n", name="rolling"}', values: '7x60'}
  - {series: 'productionkafka_cluster_rollout_since_timestamp_seconds{namespace="n", name="rolling"}', values: '0x60'}
  alert_rule_test:
  - eval_time: 2m
    alertname: KafkaOfflinePartitions
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: 4 partitions of n/bad have no leader
        description: Clients can neither write nor read these partitions.
        runbook_url: RUNBOOKS/under-replicated-partitions.md
  - eval_time: 2m
    alertname: KafkaPartitionsRefuseWrites
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: 5 partitions of n/bad have too few replicas in sync
        description: These partitions reject writes with acks=all until min.insync.replicas is reached again.
        runbook_url: RUNBOOKS/under-replicated-partitions.md
  - eval_time: 10m
    alertname: KafkaUnderReplicatedPartitions
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: 6 partitions of n/bad are under-replicated
        description: Another failure may lose records. status.replication.worst names the partitions that are most at risk.
        runbook_url: RUNBOOKS/under-replicated-partitions.md
  - {eval_time: 14m, alertname: KafkaReplicasStayBehind}
  - eval_time: 16m
    alertname: KafkaReplicasStayBehind
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: rolling}
      exp_annotations:
        summary: 7 partitions of n/rolling have been under-replicated for 15 minutes of a rolling restart
        description: A restarted broker doesn't catch up. The rolling restart waits until that broker is in sync.
        runbook_url: RUNBOOKS/under-replicated-partitions.md

- name: a quorum without a leader, and one at its limit
  interval: 30s
  input_series:
  - {series: 'productionkafka_cluster_ready{namespace="n", name="bad"}', values: '0x60'}
  - {series: 'productionkafka_cluster_ready{namespace="n", name="good"}', values: '1x60'}
  - {series: 'productionkafka_cluster_quorum_leader{namespace="n", name="good"}', values: '0x60'}
  - {series: 'productionkafka_cluster_quorum_tolerates{namespace="n", name="good"}', values: '1x60'}
  - {series: 'productionkafka_cluster_quorum_voters{namespace="n", name="good"}', values: '3x60'}
  - {series: 'productionkafka_cluster_quorum_tolerates{namespace="n", name="limit"}', values: '0x60'}
  - {series: 'productionkafka_cluster_quorum_voters{namespace="n", name="limit"}', values: '3x60'}
  - {series: 'productionkafka_cluster_quorum_tolerates{namespace="n", name="single"}', values: '0x60'}
  - {series: 'productionkafka_cluster_quorum_voters{namespace="n", name="single"}', values: '1x60'}
  alert_rule_test:
  - {eval_time: 4m, alertname: KafkaQuorumLost}
  - eval_time: 6m
    alertname: KafkaQuorumLost
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: n/bad has no active controller
        description: Brokers keep serving, but Kafka can't create topics or elect leaders. This alert also fires when the operator can't reach Kafka at all.
        runbook_url: RUNBOOKS/quorum-loss.md
  - eval_time: 6m
    alertname: KafkaQuorumAtItsLimit
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: limit}
      exp_annotations:
        summary: the quorum of n/limit doesn't survive the loss of another controller
        description: A voter is down or has fallen behind.
        runbook_url: RUNBOOKS/quorum-loss.md

- name: volumes that fill, by the thresholds of each cluster
  interval: 30s
  input_series:
  - {series: 'productionkafka_cluster_disk_used_percent{namespace="n", name="bad"}', values: '86x60'}
  - {series: 'productionkafka_cluster_disk_warning_threshold_percent{namespace="n", name="bad"}', values: '70x60'}
  - {series: 'productionkafka_cluster_disk_critical_threshold_percent{namespace="n", name="bad"}', values: '85x60'}
  - {series: 'productionkafka_cluster_disk_days_until_full{namespace="n", name="bad"}', values: '6x100'}
  - {series: 'productionkafka_cluster_capacity_sufficient{namespace="n", name="bad"}', values: '0x60'}
  - {series: 'productionkafka_cluster_disk_used_percent{namespace="n", name="good"}', values: '86x60'}
  - {series: 'productionkafka_cluster_disk_warning_threshold_percent{namespace="n", name="good"}', values: '90x60'}
  - {series: 'productionkafka_cluster_disk_critical_threshold_percent{namespace="n", name="good"}', values: '95x60'}
  - {series: 'productionkafka_cluster_tiered_storage_healthy{namespace="n", name="bad"}', values: '0x60'}
  - {series: 'productionkafka_cluster_tiered_storage_healthy{namespace="n", name="good"}', values: '1x60'}
  - {series: 'productionkafka_cluster_tiered_storage_hours_until_full{namespace="n", name="bad"}', values: '5x60'}
  - {series: 'productionkafka_cluster_tiered_storage_hours_until_full{namespace="n", name="good"}', values: '6x60'}
  - {series: 'productionkafka_cluster_writes_throttled{namespace="n", name="bad"}', values: '1x60'}
  - {series: 'productionkafka_cluster_writes_throttled{namespace="n", name="good"}', values: '0x60'}
  - {series: 'productionkafka_cluster_writes_denied{namespace="n", name="bad"}', values: '1x60'}
  - {series: 'productionkafka_cluster_writes_denied{namespace="n", name="good"}', values: '0x60'}
  - {series: 'productionkafka_cluster_disk_days_until_full{namespace="n", name="good"}', values: '7x100'}
  - {series: 'productionkafka_cluster_capacity_sufficient{namespace="n", name="good"}', values: '1x60'}
  alert_rule_test:
  - eval_time: 6m
    alertname: KafkaDiskFilling
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: a volume of n/bad is 86 % full
        description: status.nodes[].volumes names the volume, and status.capacity.largestTopics names the largest topics.
        runbook_url: RUNBOOKS/disk-full.md
  - eval_time: 6m
    alertname: KafkaDiskFull
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: a volume of n/bad is 86 % full
        description: A full volume takes its log directory offline, on every broker that fills at the same pace.
        runbook_url: RUNBOOKS/disk-full.md
  - eval_time: 6m
    alertname: KafkaTieredStorageFailing
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: brokers of n/bad can't upload to their bucket, or read from it
        description: status.tieredStorage names the brokers, the topics and the hours until a volume is full.
        runbook_url: RUNBOOKS/tiered-storage.md
  - eval_time: 6m
    alertname: KafkaTieredStorageDiskFullSoon
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: a volume of n/bad will be full in 5 h, while tiered storage fails
        description: Kafka keeps every segment that isn't uploaded.
        runbook_url: RUNBOOKS/tiered-storage.md
  - eval_time: 1m
    alertname: KafkaWritesThrottled
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: n/bad slows producers down, because volumes are nearly full
        description: The event WritesThrottled names the volumes, and the condition CapacitySufficient says what to do.
        runbook_url: RUNBOOKS/disk-full.md
  - eval_time: 1m
    alertname: KafkaWritesDenied
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: n/bad rejects writes, because volumes are nearly full
        description: status.nextAction names the volumes, their largest topics and the remedy.
        runbook_url: RUNBOOKS/disk-full.md
  - eval_time: 31m
    alertname: KafkaDiskFullSoon
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: a volume of n/bad will be full in 6 days
        description: The forecast uses the write rates of the last day, the retention, and maxSize.
        runbook_url: RUNBOOKS/disk-full.md
  - eval_time: 16m
    alertname: KafkaCapacityInsufficient
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: n/bad is too small for its load
        description: The condition CapacitySufficient says what is missing, and kubectl productionkafka capacity shows the calculation.
        runbook_url: RUNBOOKS/disk-full.md

- name: a broker's network is busy, in either direction
  interval: 30s
  input_series:
  # Out: 60 MiB/s to clients and 30 MiB/s to followers, which is 90 of 100 MiB/s. In: 20 MiB/s.
  - {series: 'kafka_server_brokertopicmetrics_bytesout_total{namespace="n", name="bad", node="100"}', values: '0+1887436800x60'}
  - {series: 'kafka_server_brokertopicmetrics_replicationbytesout_total{namespace="n", name="bad", node="100"}', values: '0+943718400x60'}
  - {series: 'kafka_server_brokertopicmetrics_bytesin_total{namespace="n", name="bad", node="100"}', values: '0+314572800x60'}
  - {series: 'kafka_server_brokertopicmetrics_replicationbytesin_total{namespace="n", name="bad", node="100"}', values: '0+314572800x60'}
  # The metric of a single topic must not be added to the broker's total.
  - {series: 'kafka_server_brokertopicmetrics_bytesout_total{namespace="n", name="good", node="100", topic="t"}', values: '0+9437184000x60'}
  - {series: 'kafka_server_brokertopicmetrics_bytesout_total{namespace="n", name="good", node="100"}', values: '0+1887436800x60'}
  - {series: 'kafka_server_brokertopicmetrics_replicationbytesout_total{namespace="n", name="good", node="100"}', values: '0+314572800x60'}
  - {series: 'kafka_server_brokertopicmetrics_bytesin_total{namespace="n", name="good", node="100"}', values: '0+1887436800x60'}
  - {series: 'kafka_server_brokertopicmetrics_replicationbytesin_total{namespace="n", name="good", node="100"}', values: '0+314572800x60'}
  - {series: 'kafka_server_brokertopicmetrics_bytesin_total{namespace="n", name="writes", node="100"}', values: '0+1887436800x60'}
  - {series: 'kafka_server_brokertopicmetrics_replicationbytesin_total{namespace="n", name="writes", node="100"}', values: '0+943718400x60'}
  - {series: 'kafka_server_brokertopicmetrics_bytesout_total{namespace="n", name="writes", node="100"}', values: '0+0x60'}
  - {series: 'kafka_server_brokertopicmetrics_replicationbytesout_total{namespace="n", name="writes", node="100"}', values: '0+0x60'}
  - {series: 'productionkafka_cluster_network_limit_bytes_per_second{namespace="n", name="bad"}', values: '104857600x60'}
  - {series: 'productionkafka_cluster_network_threshold_percent{namespace="n", name="bad"}', values: '80x60'}
  - {series: 'productionkafka_cluster_network_limit_bytes_per_second{namespace="n", name="good"}', values: '104857600x60'}
  - {series: 'productionkafka_cluster_network_threshold_percent{namespace="n", name="good"}', values: '80x60'}
  - {series: 'productionkafka_cluster_network_limit_bytes_per_second{namespace="n", name="writes"}', values: '104857600x60'}
  - {series: 'productionkafka_cluster_network_threshold_percent{namespace="n", name="writes"}', values: '80x60'}
  alert_rule_test:
  - eval_time: 15m
    alertname: KafkaNetworkBusy
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: a broker of n/bad moves 90MiB/s
        description: The traffic is above thresholds.networkPercent of spec.capacity.broker.networkThroughput.
        runbook_url: RUNBOOKS/network-busy.md
    - exp_labels: {severity: warning, namespace: n, name: writes}
      exp_annotations:
        summary: a broker of n/writes moves 90MiB/s
        description: The traffic is above thresholds.networkPercent of spec.capacity.broker.networkThroughput.
        runbook_url: RUNBOOKS/network-busy.md

- name: consumers that are behind
  interval: 30s
  input_series:
  - {series: 'productionkafka_consumer_group_lag_records{namespace="n", name="bad", group="slow"}', values: '20000x60'}
  - {series: 'productionkafka_consumer_group_lag_records{namespace="n", name="bad", group="stopped"}', values: '200000x60'}
  - {series: 'productionkafka_consumer_group_lag_records{namespace="n", name="bad", group="well"}', values: '9999x60'}
  - {series: 'productionkafka_cluster_consumer_lag_warning_threshold{namespace="n", name="bad"}', values: '10000x60'}
  - {series: 'productionkafka_cluster_consumer_lag_critical_threshold{namespace="n", name="bad"}', values: '100000x60'}
  - {series: 'productionkafka_consumer_group_lag_records{namespace="n", name="good", group="slow"}', values: '20000x60'}
  - {series: 'productionkafka_cluster_consumer_lag_warning_threshold{namespace="n", name="good"}', values: '50000x60'}
  - {series: 'productionkafka_cluster_consumer_lag_critical_threshold{namespace="n", name="good"}', values: '100000x60'}
  alert_rule_test:
  - {eval_time: 4m, alertname: KafkaConsumerLag}
  - eval_time: 6m
    alertname: KafkaConsumerLag
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, group: slow}
      exp_annotations:
        summary: consumer group slow of n/bad is 20000 records behind
        description: The group reads more slowly than producers write, or has stopped reading.
        runbook_url: RUNBOOKS/consumer-lag.md
    - exp_labels: {severity: warning, namespace: n, name: bad, group: stopped}
      exp_annotations:
        summary: consumer group stopped of n/bad is 200000 records behind
        description: The group reads more slowly than producers write, or has stopped reading.
        runbook_url: RUNBOOKS/consumer-lag.md
  - eval_time: 6m
    alertname: KafkaConsumerLagCritical
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad, group: stopped}
      exp_annotations:
        summary: consumer group stopped of n/bad is 200000 records behind
        description: The group misses each record that it hasn't read when the retention ends.
        runbook_url: RUNBOOKS/consumer-lag.md

- name: slow requests
  interval: 30s
  input_series:
  - {series: 'kafka_network_requestmetrics_totaltimems{namespace="n", name="bad", node="100", request="Produce", quantile="0.99"}', values: '250x60'}
  - {series: 'kafka_network_requestmetrics_totaltimems{namespace="n", name="bad", node="101", request="Produce", quantile="0.99"}', values: '5x60'}
  - {series: 'kafka_network_requestmetrics_totaltimems{namespace="n", name="good", node="100", request="Produce", quantile="0.99"}', values: '5x60'}
  # Broker 101 of "good" only gets the probe's writes.
  - {series: 'kafka_network_requestmetrics_totaltimems{namespace="n", name="good", node="101", request="Produce", quantile="0.99"}', values: '250x60'}
  - {series: 'kafka_network_requestmetrics_requests_total{namespace="n", name="good", node="101", request="Produce"}', values: '0+10x60'}
  - {series: 'kafka_network_requestmetrics_requests_total{namespace="n", name="bad", node="100", request="Produce"}', values: '0+900x60'}
  - {series: 'productionkafka_probe_last_check_timestamp_seconds{namespace="n", name="good"}', values: '0+30x60'}
  - {series: 'productionkafka_probe_last_check_timestamp_seconds{namespace="n", name="bad"}', values: '0+30x60'}
  - {series: 'kafka_network_requestmetrics_totaltimems{namespace="n", name="good", node="100", request="Fetch", quantile="0.99"}', values: '500x60'}
  - {series: 'kafka_network_requestmetrics_totaltimems{namespace="n", name="good", node="100", request="Produce", quantile="0.999"}', values: '500x60'}
  - {series: 'productionkafka_cluster_request_p99_threshold_milliseconds{namespace="n", name="bad"}', values: '100x60'}
  - {series: 'productionkafka_cluster_request_p99_threshold_milliseconds{namespace="n", name="good"}', values: '100x60'}
  alert_rule_test:
  - eval_time: 6m
    alertname: KafkaRequestsSlow
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: 1 % of the produce requests to n/bad take longer than 250 ms
        description: The value is that of the slowest broker.
        runbook_url: RUNBOOKS/slow-requests.md

- name: connections
  interval: 30s
  input_series:
  - {series: 'kafka_server_socket_server_metrics_connection_count{namespace="n", name="bad", node="100", listener="SCRAM", network_processor="0"}', values: '5000x60'}
  - {series: 'kafka_server_socket_server_metrics_connection_count{namespace="n", name="bad", node="100", listener="MTLS", network_processor="1"}', values: '4500x60'}
  - {series: 'kafka_server_socket_server_metrics_connection_count{namespace="n", name="bad", node="101", listener="SCRAM", network_processor="0"}', values: '9000x60'}
  - {series: 'kafka_server_socket_server_metrics_connection_count{namespace="n", name="raised", node="100", listener="SCRAM", network_processor="0"}', values: '9500x60'}
  - {series: 'productionkafka_cluster_max_connections{namespace="n", name="bad"}', values: '10000x60'}
  - {series: 'productionkafka_cluster_max_connections{namespace="n", name="raised"}', values: '20000x60'}
  alert_rule_test:
  - eval_time: 6m
    alertname: KafkaConnectionsNearLimit
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, node: "100"}
      exp_annotations:
        summary: node 100 of n/bad has 9500 connections
        description: That is more than 90 % of max.connections. At the limit, new clients wait without an error.
        runbook_url: RUNBOOKS/connection-limit.md

- name: certificates, restarts, resources and sight
  interval: 1m
  input_series:
  - {series: 'productionkafka_cluster_certificates_valid{namespace="n", name="bad"}', values: '0x120'}
  - {series: 'productionkafka_cluster_certificates_valid{namespace="n", name="good"}', values: '1x120'}
  - {series: 'productionkafka_cluster_rollout_since_timestamp_seconds{namespace="n", name="bad"}', values: '0x120'}
  - {series: 'productionkafka_cluster_rollout_since_timestamp_seconds{namespace="n", name="good"}', values: '3600x120'}
  - {series: 'productionkafka_cluster_stalled{namespace="n", name="bad"}', values: '1x120'}
  - {series: 'productionkafka_cluster_stalled{namespace="n", name="good"}', values: '0x120'}
  - {series: 'productionkafka_cluster_deletion_held{namespace="n", name="bad"}', values: '1x120'}
  - {series: 'productionkafka_cluster_deletion_held{namespace="n", name="good"}', values: '0x120'}
  - {series: 'productionkafka_cluster_leaving_volumes{namespace="n", name="bad"}', values: '2x120'}
  - {series: 'productionkafka_cluster_leaving_volumes{namespace="n", name="good"}', values: '0x120'}
  - {series: 'productionkafka_cluster_observed_timestamp_seconds{namespace="n", name="bad"}', values: '0x120'}
  - {series: 'productionkafka_cluster_observed_timestamp_seconds{namespace="n", name="good"}', values: '0+60x120'}
  alert_rule_test:
  - {eval_time: 14m, alertname: KafkaCertificateExpiring}
  - eval_time: 16m
    alertname: KafkaCertificateExpiring
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: a certificate of n/bad expires within a day, or a CA is lost
        description: The condition CertificatesValid names the Secret, and says what to do.
        runbook_url: RUNBOOKS/certificate-expiry.md
  - {eval_time: 60m, alertname: KafkaRolloutStuck}
  - eval_time: 67m
    alertname: KafkaRolloutStuck
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: restarts of n/bad have waited for 1h 7m 0s
        description: status.nextAction and status.rollout.blockedBy say what blocks the restarts.
        runbook_url: RUNBOOKS/upgrade.md
  - eval_time: 16m
    alertname: KafkaResourceStalled
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: n/bad must be corrected
        description: The condition Stalled names each field, and says what to do. The cluster keeps running with its last valid spec.
        runbook_url: RUNBOOKS/operator-down.md
  - eval_time: 1m
    alertname: KafkaDeletionHeld
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: n/bad was deleted, but deletion protection blocks that
        description: Kafka keeps running. The condition DeletionHeld says how to complete the deletion.
        runbook_url: RUNBOOKS/deletion.md
  - {eval_time: 4m, alertname: KafkaVolumeBeingDeleted}
  - eval_time: 6m
    alertname: KafkaVolumeBeingDeleted
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: 2 PVCs of n/bad were deleted while their pods run
        description: Kubernetes deletes each PVC as soon as its pod ends, for any reason. status.nextAction and the nodes' messages name the PVCs.
        runbook_url: RUNBOOKS/deletion.md
  - eval_time: 12m
    alertname: KafkaOutOfSight
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: the operator hasn't observed n/bad for 12m 0s
        description: The operator restarts nothing until it can observe Kafka. Other alerts for this cluster may be out of date.
        runbook_url: RUNBOOKS/operator-down.md

- name: an operator at work
  interval: 1m
  input_series:
  - {series: 'productionkafka_leader{pod="a"}', values: '0x20'}
  - {series: 'productionkafka_leader{pod="b"}', values: '1x20'}
  alert_rule_test:
  - {eval_time: 15m, alertname: KafkaOperatorDown}

- name: no operator at work
  interval: 1m
  input_series:
  - {series: 'productionkafka_leader{pod="a"}', values: '1x4 0x16'}
  alert_rule_test:
  - {eval_time: 9m, alertname: KafkaOperatorDown}
  - eval_time: 11m
    alertname: KafkaOperatorDown
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: no Kafka operator is active
        description: Kafka clusters keep running, but nothing is repaired, renewed or reported. The other alerts for these clusters can't be trusted.
        runbook_url: RUNBOOKS/operator-down.md

- name: a mirror is behind, has lost something, and its source is gone
  interval: 30s
  input_series:
  - {series: 'productionkafka_mirror_complete_until_timestamp_seconds{namespace="n", name="bad", mirror="east"}', values: '0x60'}
  - {series: 'productionkafka_mirror_tolerated_delay_seconds{namespace="n", name="bad", mirror="east"}', values: '30x60'}
  - {series: 'productionkafka_mirror_problems{namespace="n", name="bad", mirror="east"}', values: '2x60'}
  - {series: 'productionkafka_mirror_source_reachable{namespace="n", name="bad", mirror="east"}', values: '0x60'}
  - {series: 'productionkafka_mirror_primary{namespace="n", name="bad", mirror="east"}', values: '0x60'}
  - {series: 'productionkafka_mirror_complete_until_timestamp_seconds{namespace="n", name="good", mirror="east"}', values: '0+30x60'}
  - {series: 'productionkafka_mirror_tolerated_delay_seconds{namespace="n", name="good", mirror="east"}', values: '30x60'}
  - {series: 'productionkafka_mirror_problems{namespace="n", name="good", mirror="east"}', values: '0x60'}
  - {series: 'productionkafka_mirror_source_reachable{namespace="n", name="good", mirror="east"}', values: '1x60'}
  # A primary cluster works without the other one.
  - {series: 'productionkafka_mirror_source_reachable{namespace="n", name="alone", mirror="east"}', values: '0x60'}
  - {series: 'productionkafka_mirror_primary{namespace="n", name="alone", mirror="east"}', values: '1x60'}
  alert_rule_test:
  - eval_time: 5m
    alertname: KafkaMirrorBehind
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad, mirror: east}
      exp_annotations:
        summary: mirror east of n/bad is 5m 0s behind
        description: A failover now would lose the records that aren't copied yet. status.behind names the topics.
        runbook_url: RUNBOOKS/mirror.md
  - eval_time: 5m
    alertname: KafkaMirrorIncomplete
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad, mirror: east}
      exp_annotations:
        summary: mirror east of n/bad has 2 problems
        description: Something isn't copied, or only one of the two clusters has it. status.problems says what to do.
        runbook_url: RUNBOOKS/mirror.md
  - eval_time: 5m
    alertname: KafkaMirrorSourceGone
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad, mirror: east}
      exp_annotations:
        summary: the cluster that mirror east of n/bad copies doesn't answer
        description: If the source cluster is lost, decide whether to fail over.
        runbook_url: RUNBOOKS/mirror.md

- name: a standby isn't complete up to any time
  interval: 30s
  input_series:
  # The first copy doesn't end.
  - {series: 'productionkafka_mirror_tolerated_delay_seconds{namespace="n", name="first", mirror="east"}', values: '30x60'}
  # The first copy takes ten minutes.
  - {series: 'productionkafka_mirror_tolerated_delay_seconds{namespace="n", name="quick", mirror="east"}', values: '30x60'}
  - {series: 'productionkafka_mirror_complete_until_timestamp_seconds{namespace="n", name="quick", mirror="east"}', values: '_x20 600+30x40'}
  # A topic is hidden after five minutes.
  - {series: 'productionkafka_mirror_tolerated_delay_seconds{namespace="n", name="hidden", mirror="east"}', values: '30x60'}
  - {series: 'productionkafka_mirror_complete_until_timestamp_seconds{namespace="n", name="hidden", mirror="east"}', values: '0+30x10 stale'}
  # The cluster takes over after five minutes.
  - {series: 'productionkafka_mirror_tolerated_delay_seconds{namespace="n", name="promoted", mirror="east"}', values: '30x10 stale'}
  - {series: 'productionkafka_mirror_complete_until_timestamp_seconds{namespace="n", name="promoted", mirror="east"}', values: '0+30x10 stale'}
  alert_rule_test:
  - eval_time: 10m
    alertname: KafkaMirrorBehind
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: hidden, mirror: east}
      exp_annotations:
        summary: mirror east of n/hidden is 5m 0s behind
        description: A failover now would lose the records that aren't copied yet. status.behind names the topics.
        runbook_url: RUNBOOKS/mirror.md
  - eval_time: 21m
    alertname: KafkaMirrorBehind
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: first, mirror: east}
      exp_annotations:
        summary: mirror east of n/first is behind by an unknown time
        description: A failover now would lose the records that aren't copied yet. status.behind names the topics.
        runbook_url: RUNBOOKS/mirror.md
    - exp_labels: {severity: critical, namespace: n, name: hidden, mirror: east}
      exp_annotations:
        summary: mirror east of n/hidden is behind by an unknown time
        description: A failover now would lose the records that aren't copied yet. status.behind names the topics.
        runbook_url: RUNBOOKS/mirror.md

- name: connectors fail again after each restart, recover, or are rejected
  interval: 1m
  input_series:
  - {series: 'productionkafka_connector_failed_tasks{namespace="n", connect="pipes", connector="failing"}', values: '1 0 1 1 0 1x20'}
  - {series: 'productionkafka_connector_ready{namespace="n", connect="pipes", connector="failing"}', values: '0x25'}
  - {series: 'productionkafka_connector_failed_tasks{namespace="n", connect="pipes", connector="recovered"}', values: '1 1 0x23'}
  - {series: 'productionkafka_connector_ready{namespace="n", connect="pipes", connector="recovered"}', values: '0 0 1x23'}
  - {series: 'productionkafka_connector_failed_tasks{namespace="n", connect="pipes", connector="rejected"}', values: '0x25'}
  - {series: 'productionkafka_connector_ready{namespace="n", connect="pipes", connector="rejected"}', values: '0x25'}
  alert_rule_test:
  - eval_time: 6m
    alertname: KafkaConnectorFailed
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, connect: pipes, connector: failing}
      exp_annotations:
        summary: connector n/failing has failed, and restarts don't help
        description: The connector moves no records. status.nextAction of the KafkaConnector has the error.
        runbook_url: RUNBOOKS/connector.md
  - eval_time: 16m
    alertname: KafkaConnectorNotReady
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, connect: pipes, connector: rejected}
      exp_annotations:
        summary: connector n/rejected doesn't run as its spec says
        description: A change was rejected, or its tasks don't start. status.nextAction says why.
        runbook_url: RUNBOOKS/connector.md

- name: skipped records are lost unless they reach the dead letter topic, and a snapshot is no outage
  interval: 1m
  input_series:
  - {series: 'kafka_connect_task_error_records_skipped_total{namespace="n", connect="pipes", connector="kept"}', values: '0+1x9'}
  - {series: 'kafka_connect_task_error_deadletterqueue_produce_requests_total{namespace="n", connect="pipes", connector="kept"}', values: '0+1x9'}
  - {series: 'kafka_connect_task_error_deadletterqueue_produce_failures_total{namespace="n", connect="pipes", connector="kept"}', values: '0x9'}
  - {series: 'kafka_connect_task_error_records_skipped_total{namespace="n", connect="pipes", connector="lost"}', values: '0+1x9'}
  - {series: 'kafka_connect_task_error_deadletterqueue_produce_requests_total{namespace="n", connect="pipes", connector="lost"}', values: '0+1x9'}
  - {series: 'kafka_connect_task_error_deadletterqueue_produce_failures_total{namespace="n", connect="pipes", connector="lost"}', values: '0+1x9'}
  - {series: 'debezium_streaming_connected{namespace="n", connect="pipes", topic_prefix="shop"}', values: '0x9'}
  - {series: 'debezium_streaming_connected{namespace="n", connect="pipes", topic_prefix="new"}', values: '0x9'}
  - {series: 'debezium_snapshot_snapshotrunning{namespace="n", connect="pipes", topic_prefix="new"}', values: '1x9'}
  alert_rule_test:
  - eval_time: 4m
    alertname: KafkaConnectorDropsRecords
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, connect: pipes, connector: lost}
      exp_annotations:
        summary: connector n/lost skips records that reach no dead letter topic
        description: errors.tolerance lets the connector skip these records. The worker's log says why.
        runbook_url: RUNBOOKS/connector.md
  - eval_time: 4m
    alertname: KafkaConnectorDisconnected
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, connect: pipes, topic_prefix: shop}
      exp_annotations:
        summary: Debezium's connector for shop in n has no connection to its database
        description: Changes wait in the database's log, and are lost if it deletes them first.
        runbook_url: RUNBOOKS/connector.md

- name: a team is locked out, and a topic is rejected
  interval: 1m
  input_series:
  - {series: 'productionkafka_cluster_topics_not_ready{namespace="n", name="orders"}', values: '1x20'}
  - {series: 'productionkafka_cluster_users_not_ready{namespace="n", name="orders"}', values: '3x20'}
  - {series: 'productionkafka_cluster_users_locked_out{namespace="n", name="orders"}', values: '3x20'}
  alert_rule_test:
  - eval_time: 2m
    alertname: KafkaUsersLockedOut
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: orders}
      exp_annotations:
        summary: 3 users of n/orders have lost their access
        description: spec.teams doesn't allow them any more, so their applications can't log in.
        runbook_url: RUNBOOKS/topics-and-users.md
  - eval_time: 16m
    alertname: KafkaTopicsOrUsersNotReady
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: orders}
      exp_annotations:
        summary: 1 topics and users of n/orders aren't ready
        description: Their specs aren't applied. status.notReady names the first ones.
        runbook_url: RUNBOOKS/topics-and-users.md

- name: all workers are down, one is, or there should be none
  interval: 1m
  input_series:
  - {series: 'productionkafka_connect_ready{namespace="n", connect="down"}', values: '0x20'}
  - {series: 'productionkafka_connect_ready_workers{namespace="n", connect="down"}', values: '0x20'}
  - {series: 'productionkafka_connect_desired_workers{namespace="n", connect="down"}', values: '2x20'}
  - {series: 'productionkafka_connect_ready{namespace="n", connect="half"}', values: '0x20'}
  - {series: 'productionkafka_connect_ready_workers{namespace="n", connect="half"}', values: '1x20'}
  - {series: 'productionkafka_connect_desired_workers{namespace="n", connect="half"}', values: '2x20'}
  - {series: 'productionkafka_connect_ready{namespace="n", connect="none"}', values: '1x20'}
  - {series: 'productionkafka_connect_ready_workers{namespace="n", connect="none"}', values: '0x20'}
  - {series: 'productionkafka_connect_desired_workers{namespace="n", connect="none"}', values: '0x20'}
  alert_rule_test:
  - eval_time: 6m
    alertname: KafkaConnectDown
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, connect: down}
      exp_annotations:
        summary: no worker of KafkaConnect n/down is ready
        description: None of its connectors runs. status.nextAction says why.
        runbook_url: RUNBOOKS/connector.md
  - eval_time: 16m
    alertname: KafkaConnectNotReady
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, connect: half}
      exp_annotations:
        summary: KafkaConnect n/half doesn't run as its spec says
        description: A worker is down, or a change was rejected. status.nextAction says why.
        runbook_url: RUNBOOKS/connector.md
- name: one backup stands still after a loss, and another keeps up
  interval: 1m
  input_series:
  - {series: 'productionkafka_backup_complete_until_timestamp_seconds{namespace="kafka", name="orders", backup="stuck"}', values: '0x90'}
  - {series: 'productionkafka_backup_complete_until_timestamp_seconds{namespace="kafka", name="orders", backup="fine"}', values: '0+60x90'}
  - {series: 'productionkafka_backup_interval_seconds{namespace="kafka", name="orders", backup="stuck"}', values: '300x90'}
  - {series: 'productionkafka_backup_interval_seconds{namespace="kafka", name="orders", backup="fine"}', values: '300x90'}
  - {series: 'productionkafka_backup_ready{namespace="kafka", name="orders", backup="stuck"}', values: '0x90'}
  - {series: 'productionkafka_backup_ready{namespace="kafka", name="orders", backup="fine"}', values: '1x90'}
  - {series: 'productionkafka_backup_last_loss_timestamp_seconds{namespace="kafka", name="orders", backup="stuck"}', values: '0x90'}
  alert_rule_test:
  - {eval_time: 25m, alertname: KafkaBackupOld, exp_alerts: []}
  - {eval_time: 25m, alertname: KafkaBackupNotReady, exp_alerts: []}
  - {eval_time: 70m, alertname: KafkaBackupLostRecords, exp_alerts: []}
  - eval_time: 35m
    alertname: KafkaBackupOld
    exp_alerts:
    - exp_labels: {severity: critical, namespace: kafka, name: orders, backup: stuck}
      exp_annotations:
        summary: backup stuck of kafka/orders is old
        description: A disaster would lose everything after status.completeUntil. status.nextAction says why.
        runbook_url: RUNBOOKS/backup.md
  - eval_time: 35m
    alertname: KafkaBackupNotReady
    exp_alerts:
    - exp_labels: {severity: warning, namespace: kafka, name: orders, backup: stuck}
      exp_annotations:
        summary: backup stuck of kafka/orders doesn't run as its spec says
        description: The backup fails, was never complete, or a change was rejected. status.nextAction says why.
        runbook_url: RUNBOOKS/backup.md
  - eval_time: 35m
    alertname: KafkaBackupLostRecords
    exp_alerts:
    - exp_labels: {severity: critical, namespace: kafka, name: orders, backup: stuck}
      exp_annotations:
        summary: backup stuck of kafka/orders is missing records
        description: Records expired before they were saved, or an object is damaged. status.problems names them.
        runbook_url: RUNBOOKS/backup.md
- interval: 1m
  input_series:
  - series: 'productionkafka_cluster_data_certainly_lost{namespace="kafka",name="orders"}'
    values: 1x10
  alert_rule_test:
  - eval_time: 6m
    alertname: KafkaDataLost
    exp_alerts:
    - exp_labels: {severity: critical, namespace: kafka, name: orders}
      exp_annotations:
        summary: kafka/orders has lost records
        description: status.dataLoss names the partitions and offsets.
        runbook_url: RUNBOOKS/lost-replicas.md
- interval: 1m
  input_series:
  - series: 'productionkafka_cluster_data_certainly_lost{namespace="kafka",name="orders"}'
    values: 0x10
  - series: 'productionkafka_resource_problem{namespace="kafka",kind="ProductionKafka",resource="orders",health="Warning",reason="DataLost"}'
    values: 1x10
  alert_rule_test:
  - {eval_time: 6m, alertname: KafkaDataLost, exp_alerts: []}
  - eval_time: 6m
    alertname: KafkaDataPossiblyLost
    exp_alerts:
    - exp_labels: {severity: warning, namespace: kafka, kind: ProductionKafka, resource: orders, health: Warning, reason: DataLost}
      exp_annotations:
        summary: kafka/orders may have lost its newest records
        description: status.dataLoss names the topics. Only their producers can tell whether records are missing.
        runbook_url: RUNBOOKS/lost-replicas.md
- interval: 1m
  input_series:
  - series: 'productionkafka_cluster_ready{namespace="kafka",name="orders"}'
    values: 1x10
  - series: 'kubelet_volume_stats_used_bytes{namespace="kafka",persistentvolumeclaim="data-0-orders-controllers-1-0"}'
    values: 90x10
  - series: 'kubelet_volume_stats_capacity_bytes{namespace="kafka",persistentvolumeclaim="data-0-orders-controllers-1-0"}'
    values: 100x10
  - series: 'kubelet_volume_stats_used_bytes{namespace="kafka",persistentvolumeclaim="data-0-orders-brokers-100-0"}'
    values: 90x10
  - series: 'kubelet_volume_stats_capacity_bytes{namespace="kafka",persistentvolumeclaim="data-0-orders-brokers-100-0"}'
    values: 100x10
  alert_rule_test:
  - eval_time: 6m
    alertname: KafkaControllerDiskFull
    exp_alerts:
    - exp_labels: {severity: critical, namespace: kafka, persistentvolumeclaim: data-0-orders-controllers-1-0}
      exp_annotations:
        summary: volume kafka/data-0-orders-controllers-1-0 is more than 85 % full
        description: All controllers store the same log, so the quorum stops when their volumes are full.
        runbook_url: RUNBOOKS/disk-full.md
- interval: 1m
  input_series:
  - series: 'productionkafka_cluster_exception_expiry_seconds{namespace="kafka",name="orders"}'
    values: 1200x60
  alert_rule_test:
  - {eval_time: 19m, alertname: KafkaSecurityExceptionExpired, exp_alerts: []}
  - eval_time: 40m
    alertname: KafkaSecurityExceptionExpired
    exp_alerts:
    - exp_labels: {severity: warning, namespace: kafka, name: orders}
      exp_annotations:
        summary: a security exception of kafka/orders is past its end date
        description: The exception is still in force. status.exceptions names the exception, and counts the connections that use it.
        runbook_url: RUNBOOKS/security-exception.md
- interval: 1m
  input_series:
  - series: 'productionkafka_resource_problem{namespace="kafka",kind="ProductionKafka",resource="orders",health="Unknown",reason="LoadUnknown"}'
    values: 1x40
  - series: 'productionkafka_resource_problem{namespace="kafka",kind="ProductionKafka",resource="orders",health="Critical",reason="DataLost"}'
    values: 1x40
  - series: 'productionkafka_resource_problem{namespace="kafka",kind="ProductionKafka",resource="orders",health="Unknown",reason="ConsumersUnknown"}'
    values: 1x40
  alert_rule_test:
  - {eval_time: 29m, alertname: KafkaProblemLasts, exp_alerts: []}
  - eval_time: 31m
    alertname: KafkaProblemLasts
    exp_alerts:
    - exp_labels: {severity: warning, namespace: kafka, kind: ProductionKafka, resource: orders, health: Unknown, reason: LoadUnknown}
      exp_annotations:
        summary: ProductionKafka kafka/orders has reported LoadUnknown for 30 minutes
        description: kubectl productionkafka status -n kafka shows the message, and what to do.
        runbook_url: RUNBOOKS/operator-down.md
- interval: 1m
  input_series:
  - series: 'productionkafka_resource_problem{namespace="kafka",resource="orders",reason="AliasLost"}'
    values: 1x5
  alert_rule_test:
  - {eval_time: 0m, alertname: KafkaAliasLost, exp_alerts: []}
  - eval_time: 2m
    alertname: KafkaAliasLost
    exp_alerts:
    - exp_labels: {severity: critical, namespace: kafka, resource: orders, reason: AliasLost}
      exp_annotations:
        summary: A bootstrap alias of Kafka kafka/orders leads elsewhere
        description: Its clients may write to another cluster. status.lostAliases names the Service.
        runbook_url: RUNBOOKS/alias-lost.md

- name: a consumer group never commits
  interval: 1m
  input_series:
  - {series: 'productionkafka_consumer_group_lag_unknown{namespace="n", name="bad", group="billing"}', values: '1x40'}
  - {series: 'productionkafka_consumer_group_lag_unknown{namespace="n", name="good", group="billing"}', values: '1x5 stale'}
  - {series: 'productionkafka_consumer_group_lag_unknown{namespace="n", name="good", group="schema-registry"}', values: '1x40'}
  alert_rule_test:
  - {eval_time: 29m, alertname: KafkaConsumerGroupNeverCommits}
  - eval_time: 31m
    alertname: KafkaConsumerGroupNeverCommits
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, group: billing}
      exp_annotations:
        summary: consumer group billing of n/bad has committed no offsets for 30 minutes
        description: The application may be stuck at its first record. If it never commits on purpose, silence this alert for the group.
        runbook_url: RUNBOOKS/consumer-lag.md

- name: a certificate expires
  interval: 1m
  input_series:
  - {series: 'productionkafka_certificate_expiry_timestamp_seconds{namespace="n", name="bad", secret="edge"}', values: '1800x40'}
  - {series: 'productionkafka_certificate_warning_seconds{namespace="n", name="bad", secret="edge"}', values: '1200x40'}
  - {series: 'productionkafka_certificate_expiry_timestamp_seconds{namespace="n", name="good", secret="other"}', values: '9000x40'}
  - {series: 'productionkafka_certificate_warning_seconds{namespace="n", name="good", secret="other"}', values: '1200x40'}
  - {series: 'productionkafka_certificate_expiry_timestamp_seconds{namespace="n", name="asleep", secret="old"}', values: '0x40'}
  - {series: 'productionkafka_cluster_hibernated{namespace="n", name="asleep"}', values: '1x40'}
  alert_rule_test:
  - {eval_time: 14m, alertname: KafkaCertificateExpiresSoon}
  - eval_time: 16m
    alertname: KafkaCertificateExpiresSoon
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, secret: edge}
      exp_annotations:
        summary: a certificate in Secret n/edge expires at 1970-01-01 00:30:00 +0000 UTC
        description: Cluster bad depends on it. The condition CertificatesValid says what to do.
        runbook_url: RUNBOOKS/certificate-expiry.md
  - {eval_time: 29m, alertname: KafkaCertificateExpired}
  - {eval_time: 31m, alertname: KafkaCertificateExpiresSoon}
  - eval_time: 31m
    alertname: KafkaCertificateExpired
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad, secret: edge}
      exp_annotations:
        summary: a certificate in Secret n/edge expired at 1970-01-01 00:30:00 +0000 UTC
        description: Cluster bad depends on it. The condition CertificatesValid says what to do.
        runbook_url: RUNBOOKS/certificate-expiry.md

- name: a missing host doesn't silence the page for a certificate that expires
  interval: 1m
  input_series:
  - {series: 'productionkafka_cluster_certificates_valid{namespace="n", name="bad"}', values: '0x20'}
  - {series: 'productionkafka_resource_problem{namespace="n", kind="ProductionKafka", resource="bad", health="Warning", reason="NamesMissing"}', values: '1x20'}
  - {series: 'productionkafka_resource_problem{namespace="n", kind="ProductionKafka", resource="bad", health="Warning", reason="Expiring"}', values: '1x20'}
  alert_rule_test:
  - eval_time: 16m
    alertname: KafkaCertificateExpiring
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: a certificate of n/bad expires within a day, or a CA is lost
        description: The condition CertificatesValid names the Secret, and says what to do.
        runbook_url: RUNBOOKS/certificate-expiry.md

- name: a certificate that is missing a host warns, and doesn't page
  interval: 1m
  input_series:
  - {series: 'productionkafka_cluster_certificates_valid{namespace="n", name="bad"}', values: '0x40'}
  - {series: 'productionkafka_resource_problem{namespace="n", kind="ProductionKafka", resource="bad", health="Warning", reason="NamesMissing"}', values: '1x40'}
  alert_rule_test:
  - {eval_time: 0m, alertname: KafkaCertificateNamesMissing}
  - {eval_time: 35m, alertname: KafkaCertificateExpiring}
  - {eval_time: 35m, alertname: KafkaProblemLasts}
  - eval_time: 2m
    alertname: KafkaCertificateNamesMissing
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, kind: ProductionKafka, resource: bad, health: Warning, reason: NamesMissing}
      exp_annotations:
        summary: a listener of n/bad has a certificate that isn't valid for all its hosts
        description: Clients that check host names can't connect. The condition CertificatesValid names the Secret and the hosts.
        runbook_url: RUNBOOKS/certificate-expiry.md

- name: the probe names what fails, and blames no broker for DNS
  interval: 30s
  input_series:
  # The kind of the failure changes.
  - {series: 'productionkafka_cluster_probe_failing{namespace="n", name="bad", listener="", broker="2", fault="NoAnswer"}', values: '_x2 1 stale'}
  - {series: 'productionkafka_cluster_probe_failing{namespace="n", name="bad", listener="", broker="2", fault="NotReplicated"}', values: '_x3 1x7 stale'}
  - {series: 'productionkafka_cluster_probe_failing{namespace="n", name="bad", listener="scram", broker="1", fault="NoAnswer"}', values: '_x2 1x8 stale'}
  - {series: 'productionkafka_cluster_slow_broker{namespace="n", name="bad", broker="0"}', values: '_x2 1x8 stale'}
  - {series: 'productionkafka_cluster_probe_failing{namespace="n", name="dns", listener="scram", fault="Dns"}', values: '_x2 1x8 stale'}
  - {series: 'productionkafka_cluster_probe_failing{namespace="n", name="cut", fault="CutOff"}', values: '_x2 1x8 stale'}
  # One scrape is too short.
  - {series: 'productionkafka_cluster_probe_failing{namespace="n", name="good", listener="scram", broker="1", fault="Connection"}', values: '_x3 1 stale'}
  - {series: 'productionkafka_cluster_slow_broker{namespace="n", name="good", broker="1"}', values: '_x3 1 stale'}
  alert_rule_test:
  - eval_time: 90s
    alertname: KafkaWritesFailing
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad, broker: "2"}
      exp_annotations:
        summary: writes to broker 2 of n/bad fail
        description: The broker leads partitions, but completes no write with acks=all. status.probe says how it fails.
        runbook_url: RUNBOOKS/probe.md
  - eval_time: 90s
    alertname: KafkaListenerFailing
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad, listener: scram, broker: "1"}
      exp_annotations:
        summary: listener scram of broker 1 of n/bad fails
        description: Clients of this listener can't use the partitions that the broker leads. status.probe says how it fails.
        runbook_url: RUNBOOKS/probe.md
  - eval_time: 90s
    alertname: KafkaBrokerSlow
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, broker: "0"}
      exp_annotations:
        summary: broker 0 of n/bad is slow
        description: Writes with acks=all wait for this broker, also those that other brokers lead.
        runbook_url: RUNBOOKS/slow-requests.md
  - eval_time: 90s
    alertname: KafkaDnsFailing
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: dns}
      exp_annotations:
        summary: DNS doesn't resolve the names of n/dns
        description: Open connections keep working, but clients can't open new ones. Repair DNS, and leave the brokers running.
        runbook_url: RUNBOOKS/probe.md
  - eval_time: 90s
    alertname: KafkaProbeCutOff
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: cut}
      exp_annotations:
        summary: the probe can't reach a broker or listener of n/cut that seems to work for others
        description: Check whether clients can connect. If they can, something blocks the operator's own connections.
        runbook_url: RUNBOOKS/probe.md
  - {eval_time: 6m, alertname: KafkaWritesFailing}
  - {eval_time: 6m, alertname: KafkaListenerFailing}
  - {eval_time: 6m, alertname: KafkaDnsFailing}
  - {eval_time: 6m, alertname: KafkaBrokerSlow}
  - {eval_time: 6m, alertname: KafkaProbeCutOff}

- name: short outages add up
  interval: 30s
  input_series:
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="bad", result="bad"}', values: '0x10 10 20 30 40 40x10'}
  # A rolling restart, and then a broker that crashes.
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="good", result="bad"}', values: '0x10 2 4 6 18 18x10'}
  alert_rule_test:
  - {eval_time: 6m, alertname: KafkaClientsInterrupted}
  - eval_time: 7m
    alertname: KafkaClientsInterrupted
    exp_alerts:
    - exp_labels: {severity: critical, namespace: n, name: bad}
      exp_annotations:
        summary: clients of n/bad have failed for 40 seconds of the last five minutes
        description: This counts all outages, also short ones that keep coming back. The status names the broker that they have in common.
        runbook_url: RUNBOOKS/probe.md
  - {eval_time: 9m, alertname: KafkaClientsInterrupted}

- name: a broker hangs, is fenced and is slow in turns
  interval: 30s
  input_series:
  - {series: 'productionkafka_cluster_probe_failing{namespace="n", name="bad", listener="", broker="2", fault="NoAnswer"}', values: '1 stale'}
  - {series: 'productionkafka_cluster_slow_broker{namespace="n", name="bad", broker="2"}', values: '_x2 1 stale'}
  - {series: 'productionkafka_cluster_brokers_ready{namespace="n", name="bad"}', values: '3 2 3 2 3'}
  - {series: 'productionkafka_cluster_brokers_desired{namespace="n", name="bad"}', values: '3x10'}
  # Somebody restarts the broker.
  - {series: 'productionkafka_cluster_slow_broker{namespace="n", name="good", broker="2"}', values: '1 stale'}
  - {series: 'productionkafka_cluster_brokers_ready{namespace="n", name="good"}', values: '3 2x9'}
  - {series: 'productionkafka_cluster_brokers_desired{namespace="n", name="good"}', values: '3x10'}
  - {series: 'productionkafka_cluster_rollout_since_timestamp_seconds{namespace="n", name="good"}', values: '_ 10x9'}
  # Somebody stops the broker, as the status advises.
  - {series: 'productionkafka_cluster_slow_broker{namespace="n", name="stopped", broker="2"}', values: '1 stale'}
  - {series: 'productionkafka_cluster_brokers_ready{namespace="n", name="stopped"}', values: '3 2x9'}
  - {series: 'productionkafka_cluster_brokers_desired{namespace="n", name="stopped"}', values: '3x10'}
  - {series: 'productionkafka_cluster_out_of_service_since_timestamp_seconds{namespace="n", name="stopped"}', values: '_ 10x9'}
  alert_rule_test:
  - eval_time: 90s
    alertname: KafkaBrokerSlow
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, broker: "2"}
      exp_annotations:
        summary: broker 2 of n/bad is slow
        description: Writes with acks=all wait for this broker, also those that other brokers lead.
        runbook_url: RUNBOOKS/slow-requests.md
  - {eval_time: 2m, alertname: KafkaBrokerSlow}

- name: a probe hangs, or runs without measuring
  interval: 30s
  input_series:
  - {series: 'productionkafka_probe_last_check_timestamp_seconds{namespace="n", name="bad"}', values: '0x30'}
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="bad", result="good"}', values: '0+30x30'}
  - {series: 'productionkafka_probe_last_check_timestamp_seconds{namespace="n", name="idle"}', values: '0+30x30'}
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="idle", result="good"}', values: '0x30'}
  - {series: 'productionkafka_probe_last_check_timestamp_seconds{namespace="n", name="good"}', values: '0+30x30'}
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="good", result="good"}', values: '0+30x30'}
  # An outage is a measurement.
  - {series: 'productionkafka_probe_last_check_timestamp_seconds{namespace="n", name="down"}', values: '0+30x30'}
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="down", result="bad"}', values: '0+30x30'}
  alert_rule_test:
  - {eval_time: 4m, alertname: KafkaProbeSilent}
  - eval_time: 10m
    alertname: KafkaProbeSilent
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad}
      exp_annotations:
        summary: the probe of n/bad measures nothing
        description: It is unknown whether clients work, and the probe's other alerts can't fire. status.probe says why.
        runbook_url: RUNBOOKS/probe.md
    - exp_labels: {severity: warning, namespace: n, name: idle}
      exp_annotations:
        summary: the probe of n/idle measures nothing
        description: It is unknown whether clients work, and the probe's other alerts can't fire. status.probe says why.
        runbook_url: RUNBOOKS/probe.md

- name: the recorded availability and latency span a change of the operator's pod
  interval: 30s
  input_series:
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="bad", pod="first", result="good"}', values: '0+27x20 stale'}
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="bad", pod="second", result="good"}', values: '_x21 0+27x20'}
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="bad", pod="first", result="bad"}', values: '0+3x20 stale'}
  - {series: 'productionkafka_probe_seconds_total{namespace="n", name="bad", pod="second", result="bad"}', values: '_x21 0+3x20'}
  - {series: 'productionkafka_probe_write_seconds_total{namespace="n", name="bad", pod="first", broker="1", result="good"}', values: '0+27x20 stale'}
  - {series: 'productionkafka_probe_write_seconds_total{namespace="n", name="bad", pod="second", broker="1", result="good"}', values: '_x21 0+27x20'}
  - {series: 'productionkafka_probe_write_seconds_total{namespace="n", name="bad", pod="first", broker="1", result="bad"}', values: '0+3x20 stale'}
  - {series: 'productionkafka_probe_write_seconds_total{namespace="n", name="bad", pod="second", broker="1", result="bad"}', values: '_x21 0+3x20'}
  - {series: 'productionkafka_probe_listener_seconds_total{namespace="n", name="bad", pod="first", broker="1", listener="scram", result="good"}', values: '0+27x20 stale'}
  - {series: 'productionkafka_probe_listener_seconds_total{namespace="n", name="bad", pod="second", broker="1", listener="scram", result="good"}', values: '_x21 0+27x20'}
  - {series: 'productionkafka_probe_listener_seconds_total{namespace="n", name="bad", pod="first", broker="1", listener="scram", result="bad"}', values: '0+3x20 stale'}
  - {series: 'productionkafka_probe_listener_seconds_total{namespace="n", name="bad", pod="second", broker="1", listener="scram", result="bad"}', values: '_x21 0+3x20'}
  - {series: 'productionkafka_probe_write_duration_seconds_bucket{namespace="n", name="bad", pod="first", broker="1", le="0.1"}', values: '0+9x20 stale'}
  - {series: 'productionkafka_probe_write_duration_seconds_bucket{namespace="n", name="bad", pod="second", broker="1", le="0.1"}', values: '_x21 0+9x20'}
  - {series: 'productionkafka_probe_write_duration_seconds_bucket{namespace="n", name="bad", pod="first", broker="1", le="+Inf"}', values: '0+10x20 stale'}
  - {series: 'productionkafka_probe_write_duration_seconds_bucket{namespace="n", name="bad", pod="second", broker="1", le="+Inf"}', values: '_x21 0+10x20'}
  - {series: 'productionkafka_probe_listener_duration_seconds_bucket{namespace="n", name="bad", pod="first", broker="1", listener="scram", le="0.1"}', values: '0+9x20 stale'}
  - {series: 'productionkafka_probe_listener_duration_seconds_bucket{namespace="n", name="bad", pod="second", broker="1", listener="scram", le="0.1"}', values: '_x21 0+9x20'}
  - {series: 'productionkafka_probe_listener_duration_seconds_bucket{namespace="n", name="bad", pod="first", broker="1", listener="scram", le="+Inf"}', values: '0+10x20 stale'}
  - {series: 'productionkafka_probe_listener_duration_seconds_bucket{namespace="n", name="bad", pod="second", broker="1", listener="scram", le="+Inf"}', values: '_x21 0+10x20'}
  promql_expr_test:
  - expr: >-
      round(100 * sum by (name) (sum_over_time(cluster:productionkafka_probe_seconds:rate5m{result="good"}[20m]))
      / sum by (name) (sum_over_time(cluster:productionkafka_probe_seconds:rate5m[20m])))
    eval_time: 20m
    exp_samples:
    - {labels: '{name="bad"}', value: 90}
  - expr: >-
      round(100 * sum by (name, broker) (sum_over_time(broker:productionkafka_probe_write_seconds:rate5m{result="good"}[20m]))
      / sum by (name, broker) (sum_over_time(broker:productionkafka_probe_write_seconds:rate5m[20m])))
    eval_time: 20m
    exp_samples:
    - {labels: '{name="bad", broker="1"}', value: 90}
  - expr: >-
      round(100 * sum by (name, broker, listener) (sum_over_time(listener:productionkafka_probe_listener_seconds:rate5m{result="good"}[20m]))
      / sum by (name, broker, listener) (sum_over_time(listener:productionkafka_probe_listener_seconds:rate5m[20m])))
    eval_time: 20m
    exp_samples:
    - {labels: '{name="bad", broker="1", listener="scram"}', value: 90}
  - expr: >-
      round(100 * sum by (name, broker) (sum_over_time(broker:productionkafka_probe_write_duration_seconds_bucket:rate5m{le="0.1"}[20m]))
      / sum by (name, broker) (sum_over_time(broker:productionkafka_probe_write_duration_seconds_bucket:rate5m{le="+Inf"}[20m])))
    eval_time: 20m
    exp_samples:
    - {labels: '{name="bad", broker="1"}', value: 90}
  - expr: >-
      round(100 * sum by (name, broker, listener) (sum_over_time(listener:productionkafka_probe_listener_duration_seconds_bucket:rate5m{le="0.1"}[20m]))
      / sum by (name, broker, listener) (sum_over_time(listener:productionkafka_probe_listener_duration_seconds_bucket:rate5m{le="+Inf"}[20m])))
    eval_time: 20m
    exp_samples:
    - {labels: '{name="bad", broker="1", listener="scram"}', value: 90}

- name: unread records expire, are deleted, or wait for a transaction
  interval: 30s
  input_series:
  - {series: 'productionkafka_consumer_group_retention_used_percent{namespace="n", name="bad", group="billing"}', values: '92x60'}
  - {series: 'productionkafka_consumer_group_retention_used_percent{namespace="n", name="good", group="billing"}', values: '79x60'}
  - {series: 'productionkafka_consumer_group_deleted_unread_records{namespace="n", name="standby", group="billing"}', values: '7x4 stale'}
  - {series: 'productionkafka_mirror_primary{namespace="n", name="standby", mirror="east"}', values: '0x5 1x54'}
  # The group commits again a moment after the loss.
  - {series: 'productionkafka_consumer_group_deleted_unread_records{namespace="n", name="bad", group="billing"}', values: '_x2 480 stale'}
  - {series: 'productionkafka_consumer_group_deleted_unread_records{namespace="n", name="good", group="billing"}', values: '0x60'}
  - {series: 'productionkafka_consumer_group_transaction_wait_seconds{namespace="n", name="bad", group="billing"}', values: '310+30x60'}
  - {series: 'productionkafka_consumer_group_transaction_wait_seconds{namespace="n", name="good", group="billing"}', values: '60x60'}
  alert_rule_test:
  - {eval_time: 1m, alertname: KafkaConsumerRecordsExpiring}
  - eval_time: 3m
    alertname: KafkaConsumerRecordsExpiring
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, group: billing}
      exp_annotations:
        summary: unread records of consumer group billing of n/bad have used up 92 % of their retention
        description: Kafka will delete them unread. kubectl productionkafka group describe shows the time that is left.
        runbook_url: RUNBOOKS/consumer-lag.md
  - eval_time: 10m
    alertname: KafkaConsumerRecordsDeleted
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, group: billing}
      exp_annotations:
        summary: Kafka has deleted 480 records that consumer group billing of n/bad never read
        description: The group's application misses these records. This alert ends 15 minutes after the group has moved on.
        runbook_url: RUNBOOKS/consumer-lag.md
  - {eval_time: 17m, alertname: KafkaConsumerRecordsDeleted}
  - {eval_time: 4m, alertname: KafkaConsumerWaitsForTransaction}
  - eval_time: 6m
    alertname: KafkaConsumerWaitsForTransaction
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, group: billing}
      exp_annotations:
        summary: consumer group billing of n/bad waits for an open transaction
        description: "The consumers aren't slow: a producer hasn't ended its transaction."
        runbook_url: RUNBOOKS/consumer-lag.md

- name: an application can't log in, or is throttled
  interval: 30s
  input_series:
  - {series: 'productionkafka_failed_logins{namespace="n", name="bad", client="Deployment shop/billing", reason="Credentials"}', values: '1x60'}
  - {series: 'productionkafka_failed_logins{namespace="n", name="good", client="Deployment shop/billing", reason="Credentials"}', values: '1x6 stale'}
  - {series: 'productionkafka_user_throttled{namespace="n", name="bad", user="billing", quota="producerByteRate"}', values: '1x60'}
  - {series: 'productionkafka_user_throttled{namespace="n", name="good", user="billing", quota="producerByteRate"}', values: '1x20 stale'}
  alert_rule_test:
  - eval_time: 6m
    alertname: KafkaLoginsFailing
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, client: Deployment shop/billing, reason: Credentials}
      exp_annotations:
        summary: Deployment shop/billing can't log in to n/bad
        description: status.applications.failedLogins says why.
        runbook_url: RUNBOOKS/topics-and-users.md
  - {eval_time: 14m, alertname: KafkaUserThrottled}
  - eval_time: 16m
    alertname: KafkaUserThrottled
    exp_alerts:
    - exp_labels: {severity: warning, namespace: n, name: bad, user: billing, quota: producerByteRate}
      exp_annotations:
        summary: user billing of n/bad is throttled by its producerByteRate
        description: Kafka delays the user's requests. Raise the quota, or lower the application's traffic.
        runbook_url: RUNBOOKS/topics-and-users.md

- name: the percentile stays high after a broker was slow
  interval: 30s
  input_series:
  - {series: 'kafka_network_requestmetrics_totaltimems{namespace="n", name="good", node="100", request="Produce", quantile="0.99"}', values: '250x20 5x20'}
  - {series: 'productionkafka_cluster_request_p99_threshold_milliseconds{namespace="n", name="good"}', values: '100x40'}
  - {series: 'productionkafka_cluster_slow_broker{namespace="n", name="good", broker="100"}', values: '1x4 stale'}
  alert_rule_test:
  - {eval_time: 9m, alertname: KafkaRequestsSlow}
