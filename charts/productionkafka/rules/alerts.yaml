# Alerts and recording rules for Kafka clusters and the operator: a plain Prometheus rule file, which the chart can also
# install as a PrometheusRule.
#
# Thresholds are metrics, too, because each cluster has its own (spec.monitoring.thresholds). Metrics of the operator
# have the labels namespace and name of the ProductionKafka. The chart's PodMonitor adds the same labels to the metrics
# of Kafka pods.
groups:
- name: kafka-availability
  rules:
  - alert: KafkaBrokerDown
    expr: >-
      productionkafka_cluster_brokers_desired - productionkafka_cluster_brokers_ready > 0
      unless productionkafka_cluster_brokers_desired - productionkafka_cluster_brokers_ready <= productionkafka_cluster_brokers_stopped
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} brokers of {{ $labels.namespace }}/{{ $labels.name }} are down"
      description: "For 5 minutes, fewer brokers have been ready than the resource specifies. status.nodes names each broker and the cause."
      runbook_url: RUNBOOKS/broker-failure.md
  # Planned work pages nobody, but it can be forgotten.
  - alert: KafkaNodeOutOfService
    expr: time() - productionkafka_cluster_out_of_service_since_timestamp_seconds > 86400
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "a node of {{ $labels.namespace }}/{{ $labels.name }} has been out of service for {{ $value | humanizeDuration }}"
      description: "status.outOfService names the node. Bring it back, or replace it."
      runbook_url: RUNBOOKS/broker-failure.md
  - alert: KafkaOfflinePartitions
    expr: productionkafka_cluster_offline_partitions > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.name }} have no leader"
      description: "Clients can neither write nor read these partitions."
      runbook_url: RUNBOOKS/under-replicated-partitions.md
  - alert: KafkaPartitionsRefuseWrites
    expr: productionkafka_cluster_under_min_isr_partitions > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.name }} have too few replicas in sync"
      description: "These partitions reject writes with acks=all until min.insync.replicas is reached again."
      runbook_url: RUNBOOKS/under-replicated-partitions.md
  # Not during a rolling restart, when replicas are regularly out of sync for a while. KafkaReplicasStayBehind covers
  # it.
  - alert: KafkaUnderReplicatedPartitions
    expr: >-
      productionkafka_cluster_under_replicated_partitions > 0
      unless productionkafka_cluster_under_replicated_partitions <= productionkafka_cluster_planned_under_replicated_partitions
      unless on (namespace, name) productionkafka_cluster_rollout_since_timestamp_seconds
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.name }} are under-replicated"
      description: "Another failure may lose records. status.replication.worst names the partitions that are most at risk."
      runbook_url: RUNBOOKS/under-replicated-partitions.md
  - alert: KafkaReplicasStayBehind
    expr: >-
      productionkafka_cluster_under_replicated_partitions > 0
      unless productionkafka_cluster_under_replicated_partitions <= productionkafka_cluster_planned_under_replicated_partitions
      and on (namespace, name) productionkafka_cluster_rollout_since_timestamp_seconds
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} partitions of {{ $labels.namespace }}/{{ $labels.name }} have been under-replicated for 15 minutes of a rolling restart"
      description: "A restarted broker doesn't catch up. The rolling restart waits until that broker is in sync."
      runbook_url: RUNBOOKS/under-replicated-partitions.md
# The operator only exports a failure that has lasted, and none of a broker that restarts. The rules drop the label
# `fault`, so that a failure which changes its kind stays one alert.
- name: kafka-probe
  interval: 10s
  rules:
  - alert: KafkaWritesFailing
    expr: max by (namespace, name, broker) (productionkafka_cluster_probe_failing{listener="", fault!~"Dns|CutOff"})
    for: 30s
    labels: {severity: critical}
    annotations:
      summary: "writes to broker {{ $labels.broker }} of {{ $labels.namespace }}/{{ $labels.name }} fail"
      description: "The broker leads partitions, but completes no write with acks=all. status.probe says how it fails."
      runbook_url: RUNBOOKS/probe.md
  - alert: KafkaListenerFailing
    expr: max by (namespace, name, listener, broker) (productionkafka_cluster_probe_failing{listener!="", fault!~"Dns|CutOff"})
    for: 30s
    labels: {severity: critical}
    annotations:
      summary: "listener {{ $labels.listener }} of broker {{ $labels.broker }} of {{ $labels.namespace }}/{{ $labels.name }} fails"
      description: "Clients of this listener can't use the partitions that the broker leads. status.probe says how it fails."
      runbook_url: RUNBOOKS/probe.md
  # Outages that are too short for the alerts above add up here. A rolling restart costs a few seconds.
  - alert: KafkaClientsInterrupted
    expr: >-
      round(max by (namespace, name) (increase(productionkafka_probe_seconds_total{result="bad"}[5m]))) >= 30
      and max by (namespace, name) (increase(productionkafka_probe_seconds_total{result="bad"}[90s])) > 0
    labels: {severity: critical}
    annotations:
      summary: "clients of {{ $labels.namespace }}/{{ $labels.name }} have failed for {{ $value }} seconds of the last five minutes"
      description: "This counts all outages, also short ones that keep coming back. The status names the broker that they have in common."
      runbook_url: RUNBOOKS/probe.md
  - alert: KafkaDnsFailing
    expr: max by (namespace, name) (productionkafka_cluster_probe_failing{fault="Dns"})
    for: 30s
    labels: {severity: warning}
    annotations:
      summary: "DNS doesn't resolve the names of {{ $labels.namespace }}/{{ $labels.name }}"
      description: "Open connections keep working, but clients can't open new ones. Repair DNS, and leave the brokers running."
      runbook_url: RUNBOOKS/probe.md
  # A broker without CPU time hangs, is fenced and is slow in turns, and none of these lasts. So the probe's last finding
  # counts while a broker isn't ready, unless it is being restarted, is out of service, or KafkaWritesFailing applies.
  - alert: KafkaBrokerSlow
    expr: >-
      max by (namespace, name, broker) (
        productionkafka_cluster_slow_broker
        or (
          (
            max_over_time(productionkafka_cluster_slow_broker[2m])
            or max_over_time(productionkafka_cluster_probe_failing{listener="", fault="NoAnswer"}[2m])
          )
          and on (namespace, name) productionkafka_cluster_brokers_ready < productionkafka_cluster_brokers_desired
          unless on (namespace, name) productionkafka_cluster_rollout_since_timestamp_seconds
          unless on (namespace, name) productionkafka_cluster_out_of_service_since_timestamp_seconds
          unless on (namespace, name, broker) productionkafka_cluster_probe_failing{listener=""}
        )
      )
    for: 30s
    labels: {severity: warning}
    annotations:
      summary: "broker {{ $labels.broker }} of {{ $labels.namespace }}/{{ $labels.name }} is slow"
      description: "Writes with acks=all wait for this broker, also those that other brokers lead."
      runbook_url: RUNBOOKS/slow-requests.md
  - alert: KafkaProbeCutOff
    expr: max by (namespace, name) (productionkafka_cluster_probe_failing{fault="CutOff"})
    for: 30s
    labels: {severity: warning}
    annotations:
      summary: "the probe can't reach a broker or listener of {{ $labels.namespace }}/{{ $labels.name }} that seems to work for others"
      description: "Check whether clients can connect. If they can, something blocks the operator's own connections."
      runbook_url: RUNBOOKS/probe.md
  # A probe that runs but can't write counts neither good nor bad seconds.
  - alert: KafkaProbeSilent
    expr: >-
      max by (namespace, name) (productionkafka_probe_last_check_timestamp_seconds) < time() - 120
      or max by (namespace, name) (productionkafka_probe_last_check_timestamp_seconds)
      unless sum by (namespace, name) (rate(productionkafka_probe_seconds_total[3m])) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the probe of {{ $labels.namespace }}/{{ $labels.name }} measures nothing"
      description: "It is unknown whether clients work, and the probe's other alerts can't fire. status.probe says why."
      runbook_url: RUNBOOKS/probe.md
# Sums over the operator's pods, which come and go. A store that keeps only these series can still report on any range
# of time.
- name: kafka-probe-history
  rules:
  - record: cluster:productionkafka_probe_seconds:rate5m
    expr: sum by (namespace, name, result) (rate(productionkafka_probe_seconds_total[5m]))
  - record: broker:productionkafka_probe_write_seconds:rate5m
    expr: sum by (namespace, name, broker, result) (rate(productionkafka_probe_write_seconds_total[5m]))
  - record: listener:productionkafka_probe_listener_seconds:rate5m
    expr: sum by (namespace, name, broker, listener, result) (rate(productionkafka_probe_listener_seconds_total[5m]))
  - record: broker:productionkafka_probe_write_duration_seconds_bucket:rate5m
    expr: sum by (namespace, name, broker, le) (rate(productionkafka_probe_write_duration_seconds_bucket[5m]))
  - record: listener:productionkafka_probe_listener_duration_seconds_bucket:rate5m
    expr: sum by (namespace, name, broker, listener, le) (rate(productionkafka_probe_listener_duration_seconds_bucket[5m]))
- name: kafka-quorum
  rules:
  - alert: KafkaQuorumLost
    expr: productionkafka_cluster_ready unless on (namespace, name) productionkafka_cluster_quorum_leader
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.name }} has no active controller"
      description: "Brokers keep serving, but Kafka can't create topics or elect leaders. This alert also fires when the operator can't reach Kafka at all."
      runbook_url: RUNBOOKS/quorum-loss.md
  - alert: KafkaQuorumAtItsLimit
    expr: productionkafka_cluster_quorum_tolerates == 0 and productionkafka_cluster_quorum_voters > 1
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the quorum of {{ $labels.namespace }}/{{ $labels.name }} doesn't survive the loss of another controller"
      description: "A voter is down or has fallen behind."
      runbook_url: RUNBOOKS/quorum-loss.md
- name: kafka-capacity
  rules:
  - alert: KafkaDiskFilling
    expr: >-
      productionkafka_cluster_disk_used_percent > on (namespace, name) productionkafka_cluster_disk_warning_threshold_percent
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "a volume of {{ $labels.namespace }}/{{ $labels.name }} is {{ $value }} % full"
      description: "status.nodes[].volumes names the volume, and status.capacity.largestTopics names the largest topics."
      runbook_url: RUNBOOKS/disk-full.md
  - alert: KafkaDiskFull
    expr: >-
      productionkafka_cluster_disk_used_percent > on (namespace, name) productionkafka_cluster_disk_critical_threshold_percent
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "a volume of {{ $labels.namespace }}/{{ $labels.name }} is {{ $value }} % full"
      description: "A full volume takes its log directory offline, on every broker that fills at the same pace."
      runbook_url: RUNBOOKS/disk-full.md
  - alert: KafkaWritesThrottled
    expr: productionkafka_cluster_writes_throttled == 1
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.name }} slows producers down, because volumes are nearly full"
      description: "The event WritesThrottled names the volumes, and the condition CapacitySufficient says what to do."
      runbook_url: RUNBOOKS/disk-full.md
  - alert: KafkaWritesDenied
    expr: productionkafka_cluster_writes_denied == 1
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.name }} rejects writes, because volumes are nearly full"
      description: "status.nextAction names the volumes, their largest topics and the remedy."
      runbook_url: RUNBOOKS/disk-full.md
  - alert: KafkaTieredStorageFailing
    expr: productionkafka_cluster_tiered_storage_healthy == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "brokers of {{ $labels.namespace }}/{{ $labels.name }} can't upload to their bucket, or read from it"
      description: "status.tieredStorage names the brokers, the topics and the hours until a volume is full."
      runbook_url: RUNBOOKS/tiered-storage.md
  - alert: KafkaTieredStorageDiskFullSoon
    expr: productionkafka_cluster_tiered_storage_hours_until_full < 6
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "a volume of {{ $labels.namespace }}/{{ $labels.name }} will be full in {{ $value }} h, while tiered storage fails"
      description: "Kafka keeps every segment that isn't uploaded."
      runbook_url: RUNBOOKS/tiered-storage.md
  - alert: KafkaDiskFullSoon
    expr: productionkafka_cluster_disk_days_until_full < 7
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "a volume of {{ $labels.namespace }}/{{ $labels.name }} will be full in {{ $value }} days"
      description: "The forecast uses the write rates of the last day, the retention, and maxSize."
      runbook_url: RUNBOOKS/disk-full.md
  - alert: KafkaCapacityInsufficient
    expr: productionkafka_cluster_capacity_sufficient == 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.name }} is too small for its load"
      description: "The condition CapacitySufficient says what is missing, and kubectl productionkafka capacity shows the calculation."
      runbook_url: RUNBOOKS/disk-full.md
  - alert: KafkaNetworkBusy
    expr: >-
      max by (namespace, name) (
        label_replace(
          rate(kafka_server_brokertopicmetrics_bytesout_total{topic=""}[5m])
          + rate(kafka_server_brokertopicmetrics_replicationbytesout_total{topic=""}[5m]),
          "direction", "out", "", ""
        )
        or label_replace(
          rate(kafka_server_brokertopicmetrics_bytesin_total{topic=""}[5m])
          + rate(kafka_server_brokertopicmetrics_replicationbytesin_total{topic=""}[5m]),
          "direction", "in", "", ""
        )
      )
      > on (namespace, name)
      productionkafka_cluster_network_limit_bytes_per_second * productionkafka_cluster_network_threshold_percent / 100
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "a broker of {{ $labels.namespace }}/{{ $labels.name }} moves {{ $value | humanize1024 }}B/s"
      description: "The traffic is above thresholds.networkPercent of spec.capacity.broker.networkThroughput."
      runbook_url: RUNBOOKS/network-busy.md
- name: kafka-clients
  rules:
  - alert: KafkaConsumerLag
    expr: >-
      productionkafka_consumer_group_lag_records
      > on (namespace, name) group_left () productionkafka_cluster_consumer_lag_warning_threshold
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "consumer group {{ $labels.group }} of {{ $labels.namespace }}/{{ $labels.name }} is {{ $value }} records behind"
      description: "The group reads more slowly than producers write, or has stopped reading."
      runbook_url: RUNBOOKS/consumer-lag.md
  - alert: KafkaConsumerLagCritical
    expr: >-
      productionkafka_consumer_group_lag_records
      > on (namespace, name) group_left () productionkafka_cluster_consumer_lag_critical_threshold
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "consumer group {{ $labels.group }} of {{ $labels.namespace }}/{{ $labels.name }} is {{ $value }} records behind"
      description: "The group misses each record that it hasn't read when the retention ends."
      runbook_url: RUNBOOKS/consumer-lag.md
  # A schema registry never commits, and this is the default name of its group.
  - alert: KafkaConsumerGroupNeverCommits
    expr: productionkafka_consumer_group_lag_unknown{group!="schema-registry"}
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "consumer group {{ $labels.group }} of {{ $labels.namespace }}/{{ $labels.name }} has committed no offsets for 30 minutes"
      description: "The application may be stuck at its first record. If it never commits on purpose, silence this alert for the group."
      runbook_url: RUNBOOKS/consumer-lag.md
  # These five are a team's problems, so they page nobody.
  - alert: KafkaConsumerRecordsExpiring
    expr: max by (namespace, name, group) (productionkafka_consumer_group_retention_used_percent) >= 80
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: "unread records of consumer group {{ $labels.group }} of {{ $labels.namespace }}/{{ $labels.name }} have used up {{ $value }} % of their retention"
      description: "Kafka will delete them unread. kubectl productionkafka group describe shows the time that is left."
      runbook_url: RUNBOOKS/consumer-lag.md
  # A standby deletes records before it has copied the offsets of the group that has read them.
  - alert: KafkaConsumerRecordsDeleted
    expr: >-
      max by (namespace, name, group) (max_over_time(productionkafka_consumer_group_deleted_unread_records[15m])) > 0
      unless on (namespace, name) min_over_time(productionkafka_mirror_primary[15m]) == 0
    labels: {severity: warning}
    annotations:
      summary: "Kafka has deleted {{ $value }} records that consumer group {{ $labels.group }} of {{ $labels.namespace }}/{{ $labels.name }} never read"
      description: "The group's application misses these records. This alert ends 15 minutes after the group has moved on."
      runbook_url: RUNBOOKS/consumer-lag.md
  - alert: KafkaConsumerWaitsForTransaction
    expr: max by (namespace, name, group) (productionkafka_consumer_group_transaction_wait_seconds) > 300
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "consumer group {{ $labels.group }} of {{ $labels.namespace }}/{{ $labels.name }} waits for an open transaction"
      description: "The consumers aren't slow: a producer hasn't ended its transaction."
      runbook_url: RUNBOOKS/consumer-lag.md
  - alert: KafkaLoginsFailing
    expr: max by (namespace, name, client, reason) (productionkafka_failed_logins)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.client }} can't log in to {{ $labels.namespace }}/{{ $labels.name }}"
      description: "status.applications.failedLogins says why."
      runbook_url: RUNBOOKS/topics-and-users.md
  - alert: KafkaUserThrottled
    expr: max by (namespace, name, user, quota) (productionkafka_user_throttled)
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "user {{ $labels.user }} of {{ $labels.namespace }}/{{ $labels.name }} is throttled by its {{ $labels.quota }}"
      description: "Kafka delays the user's requests. Raise the quota, or lower the application's traffic."
      runbook_url: RUNBOOKS/topics-and-users.md
  # The probe writes to each broker every 3 seconds. The percentile of those writes alone is that of a cold JVM.
  # Kafka's percentile also stays high for minutes after an incident that the probe's alerts have reported.
  - alert: KafkaRequestsSlow
    expr: >-
      max by (namespace, name) (
        kafka_network_requestmetrics_totaltimems{request="Produce", quantile="0.99"}
        unless on (namespace, name, node) (
          sum by (namespace, name, node) (rate(kafka_network_requestmetrics_requests_total{request="Produce"}[5m])) < 0.5
          and on (namespace, name) productionkafka_probe_last_check_timestamp_seconds
        )
      )
      > on (namespace, name) productionkafka_cluster_request_p99_threshold_milliseconds
      unless on (namespace, name) (
        max_over_time(productionkafka_cluster_slow_broker[10m])
        or max_over_time(productionkafka_cluster_probe_failing{listener="", broker!=""}[10m])
      )
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "1 % of the produce requests to {{ $labels.namespace }}/{{ $labels.name }} take longer than {{ $value }} ms"
      description: "The value is that of the slowest broker."
      runbook_url: RUNBOOKS/slow-requests.md
  - alert: KafkaConnectionsNearLimit
    expr: >-
      sum by (namespace, name, node) (kafka_server_socket_server_metrics_connection_count)
      > on (namespace, name) group_left () 0.9 * productionkafka_cluster_max_connections
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "node {{ $labels.node }} of {{ $labels.namespace }}/{{ $labels.name }} has {{ $value }} connections"
      description: "That is more than 90 % of max.connections. At the limit, new clients wait without an error."
      runbook_url: RUNBOOKS/connection-limit.md
- name: kafka-operations
  rules:
  - alert: KafkaUsersLockedOut
    expr: productionkafka_cluster_users_locked_out > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} users of {{ $labels.namespace }}/{{ $labels.name }} have lost their access"
      description: "spec.teams doesn't allow them any more, so their applications can't log in."
      runbook_url: RUNBOOKS/topics-and-users.md
  - alert: KafkaTopicsOrUsersNotReady
    expr: >-
      productionkafka_cluster_topics_not_ready + productionkafka_cluster_users_not_ready
      - productionkafka_cluster_users_locked_out > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "{{ $value }} topics and users of {{ $labels.namespace }}/{{ $labels.name }} aren't ready"
      description: "Their specs aren't applied. status.notReady names the first ones."
      runbook_url: RUNBOOKS/topics-and-users.md
  - alert: KafkaCertificateExpiresSoon
    expr: >-
      productionkafka_certificate_expiry_timestamp_seconds < time() + productionkafka_certificate_warning_seconds
      and productionkafka_certificate_expiry_timestamp_seconds > time()
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "a certificate in Secret {{ $labels.namespace }}/{{ $labels.secret }} expires at {{ $value | humanizeTimestamp }}"
      description: "Cluster {{ $labels.name }} depends on it. The condition CertificatesValid says what to do."
      runbook_url: RUNBOOKS/certificate-expiry.md
  # Missing names have an alert of their own, because clients that don't check host names still work.
  - alert: KafkaCertificateExpiring
    expr: >-
      productionkafka_cluster_certificates_valid == 0
      unless on (namespace, name)
      label_replace(
        productionkafka_resource_problem{kind="ProductionKafka", reason="NamesMissing"}
        unless on (namespace, kind, resource) productionkafka_resource_problem{reason=~"Expiring|Expired"},
        "name", "$1", "resource", "(.*)")
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: "a certificate of {{ $labels.namespace }}/{{ $labels.name }} expires within a day, or a CA is lost"
      description: "The condition CertificatesValid names the Secret, and says what to do."
      runbook_url: RUNBOOKS/certificate-expiry.md
  - alert: KafkaCertificateExpired
    expr: >-
      productionkafka_certificate_expiry_timestamp_seconds <= time()
      unless on (namespace, name) productionkafka_cluster_hibernated == 1
    labels: {severity: critical}
    annotations:
      summary: "a certificate in Secret {{ $labels.namespace }}/{{ $labels.secret }} expired at {{ $value | humanizeTimestamp }}"
      description: "Cluster {{ $labels.name }} depends on it. The condition CertificatesValid says what to do."
      runbook_url: RUNBOOKS/certificate-expiry.md
  - alert: KafkaCertificateNamesMissing
    expr: productionkafka_resource_problem{kind="ProductionKafka", reason="NamesMissing"}
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: "a listener of {{ $labels.namespace }}/{{ $labels.resource }} has a certificate that isn't valid for all its hosts"
      description: "Clients that check host names can't connect. The condition CertificatesValid names the Secret and the hosts."
      runbook_url: RUNBOOKS/certificate-expiry.md
  - alert: KafkaSecurityExceptionExpired
    expr: time() > productionkafka_cluster_exception_expiry_seconds
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "a security exception of {{ $labels.namespace }}/{{ $labels.name }} is past its end date"
      description: "The exception is still in force. status.exceptions names the exception, and counts the connections that use it."
      runbook_url: RUNBOOKS/security-exception.md
  - alert: KafkaRolloutStuck
    expr: time() - productionkafka_cluster_rollout_since_timestamp_seconds > 3600
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "restarts of {{ $labels.namespace }}/{{ $labels.name }} have waited for {{ $value | humanizeDuration }}"
      description: "status.nextAction and status.rollout.blockedBy say what blocks the restarts."
      runbook_url: RUNBOOKS/upgrade.md
  - alert: KafkaResourceStalled
    expr: productionkafka_cluster_stalled == 1
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.name }} must be corrected"
      description: "The condition Stalled names each field, and says what to do. The cluster keeps running with its last valid spec."
      runbook_url: RUNBOOKS/operator-down.md
  - alert: KafkaDeletionHeld
    expr: productionkafka_cluster_deletion_held == 1
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.name }} was deleted, but deletion protection blocks that"
      description: "Kafka keeps running. The condition DeletionHeld says how to complete the deletion."
      runbook_url: RUNBOOKS/deletion.md
  - alert: KafkaDataLost
    expr: productionkafka_cluster_data_certainly_lost == 1
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.name }} has lost records"
      description: "status.dataLoss names the partitions and offsets."
      runbook_url: RUNBOOKS/lost-replicas.md
  - alert: KafkaDataPossiblyLost
    expr: productionkafka_resource_problem{kind="ProductionKafka", reason="DataLost", health!="Critical"}
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.namespace }}/{{ $labels.resource }} may have lost its newest records"
      description: "status.dataLoss names the topics. Only their producers can tell whether records are missing."
      runbook_url: RUNBOOKS/lost-replicas.md
  - alert: KafkaControllerDiskFull
    expr: >-
      max by (namespace, persistentvolumeclaim) (
        kubelet_volume_stats_used_bytes{persistentvolumeclaim=~"data-0-.+-[0-9]{1,2}-0.*", persistentvolumeclaim!~".*-[0-9]{3,}-0.*"}
        / kubelet_volume_stats_capacity_bytes
      ) > 0.85 and on (namespace) productionkafka_cluster_ready
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "volume {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is more than 85 % full"
      description: "All controllers store the same log, so the quorum stops when their volumes are full."
      runbook_url: RUNBOOKS/disk-full.md
  - alert: KafkaVolumeBeingDeleted
    expr: productionkafka_cluster_leaving_volumes > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "{{ $value }} PVCs of {{ $labels.namespace }}/{{ $labels.name }} were deleted while their pods run"
      description: "Kubernetes deletes each PVC as soon as its pod ends, for any reason. status.nextAction and the nodes' messages name the PVCs."
      runbook_url: RUNBOOKS/deletion.md
  - alert: KafkaOutOfSight
    expr: time() - productionkafka_cluster_observed_timestamp_seconds > 300
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the operator hasn't observed {{ $labels.namespace }}/{{ $labels.name }} for {{ $value | humanizeDuration }}"
      description: "The operator restarts nothing until it can observe Kafka. Other alerts for this cluster may be out of date."
      runbook_url: RUNBOOKS/operator-down.md
  - alert: KafkaAliasLost
    expr: productionkafka_resource_problem{reason="AliasLost"}
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "A bootstrap alias of Kafka {{ $labels.namespace }}/{{ $labels.resource }} leads elsewhere"
      description: "Its clients may write to another cluster. status.lostAliases names the Service."
      runbook_url: RUNBOOKS/alias-lost.md
  # The reasons that are left out have an alert of their own.
  - alert: KafkaProblemLasts
    expr: >-
      productionkafka_resource_problem
      unless productionkafka_resource_problem{kind="ProductionKafka", reason=~"AliasLost|BrokerHangs|BrokerSlow|ClientsInterrupted|DnsFailing|LeaderIsolated|ListenerFailing|ProbeCutOff|QuorumLost|NoLeader|NoBroker|PartitionsOffline|UnderMinIsr|UnderReplicated|DataLost|VolumeFull|DiskFilling|WritesThrottled|WritesDenied|TieredStorageFailing|ConsumerLag|ConsumersUnknown|NetworkBusy|SlowRequests|SecurityExceptionExpired|UsersLockedOut|TopicsOrUsersNotReady|InvalidSpec|DeletionHeld|VolumeDeleted|ExpiresSoon|Expired|CertificateExpired|NamesMissing"}
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.resource }} has reported {{ $labels.reason }} for 30 minutes"
      description: "kubectl productionkafka status -n {{ $labels.namespace }} shows the message, and what to do."
      runbook_url: RUNBOOKS/operator-down.md
  - alert: KafkaOperatorDown
    expr: absent(productionkafka_leader == 1)
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "no Kafka operator is active"
      description: "Kafka clusters keep running, but nothing is repaired, renewed or reported. The other alerts for these clusters can't be trusted."
      runbook_url: RUNBOOKS/operator-down.md
- name: kafka-mirrors
  rules:
  # Only a standby has a tolerated delay. It has no time while a partition was never complete, or without a report. Then its
  # last time counts for 15 minutes. After those, and 15 minutes into the first copy, the value is 0: unknown.
  - alert: KafkaMirrorBehind
    expr: >-
      time() - last_over_time(productionkafka_mirror_complete_until_timestamp_seconds[15m])
      > productionkafka_mirror_tolerated_delay_seconds
      or 0 * (productionkafka_mirror_tolerated_delay_seconds
      and productionkafka_mirror_tolerated_delay_seconds offset 15m
      unless last_over_time(productionkafka_mirror_complete_until_timestamp_seconds[15m]))
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "mirror {{ $labels.mirror }} of {{ $labels.namespace }}/{{ $labels.name }} is {{ if gt $value 0.0 }}{{ $value | humanizeDuration }} behind{{ else }}behind by an unknown time{{ end }}"
      description: "A failover now would lose the records that aren't copied yet. status.behind names the topics."
      runbook_url: RUNBOOKS/mirror.md
  - alert: KafkaMirrorIncomplete
    expr: productionkafka_mirror_problems > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "mirror {{ $labels.mirror }} of {{ $labels.namespace }}/{{ $labels.name }} has {{ $value }} problems"
      description: "Something isn't copied, or only one of the two clusters has it. status.problems says what to do."
      runbook_url: RUNBOOKS/mirror.md
  - alert: KafkaMirrorSourceGone
    expr: productionkafka_mirror_source_reachable == 0 and productionkafka_mirror_primary == 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "the cluster that mirror {{ $labels.mirror }} of {{ $labels.namespace }}/{{ $labels.name }} copies doesn't answer"
      description: "If the source cluster is lost, decide whether to fail over."
      runbook_url: RUNBOOKS/mirror.md
- name: kafka-connect
  rules:
  # A task that was just restarted runs for a moment.
  - alert: KafkaConnectorFailed
    expr: max_over_time(productionkafka_connector_failed_tasks[2m]) > 0 and productionkafka_connector_ready == 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "connector {{ $labels.namespace }}/{{ $labels.connector }} has failed, and restarts don't help"
      description: "The connector moves no records. status.nextAction of the KafkaConnector has the error."
      runbook_url: RUNBOOKS/connector.md
  - alert: KafkaConnectorNotReady
    expr: productionkafka_connector_ready == 0 and max_over_time(productionkafka_connector_failed_tasks[2m]) == 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "connector {{ $labels.namespace }}/{{ $labels.connector }} doesn't run as its spec says"
      description: "A change was rejected, or its tasks don't start. status.nextAction says why."
      runbook_url: RUNBOOKS/connector.md
  - alert: KafkaConnectorDropsRecords
    expr: >-
      sum by (namespace, connect, connector) (
        increase(kafka_connect_task_error_records_skipped_total[10m])
        - increase(kafka_connect_task_error_deadletterqueue_produce_requests_total[10m])
        + increase(kafka_connect_task_error_deadletterqueue_produce_failures_total[10m])
      ) > 0
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: "connector {{ $labels.namespace }}/{{ $labels.connector }} skips records that reach no dead letter topic"
      description: "errors.tolerance lets the connector skip these records. The worker's log says why."
      runbook_url: RUNBOOKS/connector.md
  - alert: KafkaConnectorDisconnected
    expr: >-
      min by (namespace, connect, topic_prefix) (debezium_streaming_connected) == 0
      unless on (namespace, connect, topic_prefix) debezium_snapshot_snapshotrunning == 1
    for: 3m
    labels: {severity: warning}
    annotations:
      summary: "Debezium's connector for {{ $labels.topic_prefix }} in {{ $labels.namespace }} has no connection to its database"
      description: "Changes wait in the database's log, and are lost if it deletes them first."
      runbook_url: RUNBOOKS/connector.md
  - alert: KafkaConnectDown
    expr: productionkafka_connect_ready_workers == 0 and productionkafka_connect_desired_workers > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "no worker of KafkaConnect {{ $labels.namespace }}/{{ $labels.connect }} is ready"
      description: "None of its connectors runs. status.nextAction says why."
      runbook_url: RUNBOOKS/connector.md
  - alert: KafkaConnectNotReady
    expr: productionkafka_connect_ready == 0 and productionkafka_connect_ready_workers > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "KafkaConnect {{ $labels.namespace }}/{{ $labels.connect }} doesn't run as its spec says"
      description: "A worker is down, or a change was rejected. status.nextAction says why."
      runbook_url: RUNBOOKS/connector.md
- name: kafka-backup
  rules:
  - alert: KafkaBackupOld
    expr: time() - productionkafka_backup_complete_until_timestamp_seconds > 2 * productionkafka_backup_interval_seconds + 60
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: "backup {{ $labels.backup }} of {{ $labels.namespace }}/{{ $labels.name }} is old"
      description: "A disaster would lose everything after status.completeUntil. status.nextAction says why."
      runbook_url: RUNBOOKS/backup.md
  - alert: KafkaBackupNotReady
    expr: productionkafka_backup_ready == 0
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "backup {{ $labels.backup }} of {{ $labels.namespace }}/{{ $labels.name }} doesn't run as its spec says"
      description: "The backup fails, was never complete, or a change was rejected. status.nextAction says why."
      runbook_url: RUNBOOKS/backup.md
  - alert: KafkaBackupLostRecords
    expr: time() - productionkafka_backup_last_loss_timestamp_seconds < 3600
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "backup {{ $labels.backup }} of {{ $labels.namespace }}/{{ $labels.name }} is missing records"
      description: "Records expired before they were saved, or an object is damaged. status.problems names them."
      runbook_url: RUNBOOKS/backup.md
