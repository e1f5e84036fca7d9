// The samples that Prometheus has of three clusters, each with a mirror, a backup and Connect. Two clusters share a
// namespace and two a name, and all have the same node ids, topics and groups.

import type { Dashboard } from "./grafana.ts";
import type { Labels, Sample } from "./prometheus.ts";

export type Cluster = { namespace: string; name: string };

/** The cluster to which something happens. */
export const AFFECTED: Cluster = { namespace: "shop", name: "orders" };
export const CLUSTERS: Cluster[] = [
  AFFECTED,
  { namespace: "shop", name: "logs" },
  { namespace: "bank", name: "orders" },
];

/**
 * The operator's metrics of one cluster, without the prefix. A further label is written as `metric:label=value`. An
 * unknown value has no series.
 */
export type Gauges = Record<string, number | undefined>;

/** Minutes before the dashboard is opened, in which one pod of the operator is scraped. */
export type Period = {
  minutes: [from: number, to: number];
  pod?: string;
  /** What differs from health in the affected cluster. `began` is the start of the period. */
  change?: (healthy: Gauges, began: number) => Gauges;
};

const HEALTHY = (time: number): Gauges => ({
  cluster_hibernated: 0,
  cluster_ready: 1,
  cluster_stalled: 0,
  cluster_observed_timestamp_seconds: time - 28,
  cluster_brokers_desired: 3,
  cluster_brokers_ready: 3,
  cluster_controllers_ready: 3,
  cluster_partitions: 50,
  cluster_under_replicated_partitions: 0,
  cluster_offline_partitions: 0,
  cluster_disk_used_percent: 40,
  cluster_quorum_leader: 0,
  cluster_quorum_voters: 3,
  cluster_quorum_tolerates: 1,
  probe_last_check_timestamp_seconds: time - 3,
  "probe_seconds_total:result=good": time,
  "probe_seconds_total:result=bad": 0,
  mirror_primary: 0,
  mirror_source_reachable: 1,
  mirror_missing_records: 0,
  mirror_problems: 0,
  mirror_tolerated_delay_seconds: 60,
  mirror_complete_until_timestamp_seconds: time - 15,
  backup_ready: 1,
  backup_interval_seconds: 300,
  backup_complete_until_timestamp_seconds: time - 320,
  backup_verified_timestamp_seconds: time - 3600,
  connect_ready: 1,
  connector_ready: 1,
});

/** Metrics of the operator that belong to no cluster. */
const OF_THE_PROCESS = /^productionkafka_(leader|build_info|reconcile_|kafka_request|kube_writes)/;

/** The labels that say whose metric it is. A cluster's other resources have its name. */
function owner(metric: string, { namespace, name }: Cluster): Labels {
  const kinds: [RegExp, Labels][] = [
    [/^productionkafka_mirror_/, { name, mirror: name }],
    [/^productionkafka_backup_/, { name, backup: name }],
    [/^productionkafka_connect_/, { connect: name }],
    [/^productionkafka_connector_|^kafka_connect_/, { connect: name, connector: name }],
    [/^productionkafka_consumer_group_/, { name, group: "billing" }],
    [/^debezium_/, { connect: name, topic_prefix: "database" }],
  ];
  return { namespace, ...(kinds.find(([pattern]) => pattern.test(metric))?.[1] ?? { name }) };
}

/** The time of each scrape. There is one a minute. */
function scrapes([from, to]: Period["minutes"], now: number): number[] {
  return Array.from({ length: from - to + 1 }, (_, index) => now - (from - index) * 60);
}

/** The metrics that the tiles show. */
export function ofTheOperator({ minutes, pod = "first", change }: Period, now: number): Sample[] {
  return scrapes(minutes, now).flatMap((time) => {
    const samples: Sample[] = [
      { metric: "productionkafka_leader", labels: { pod }, time, value: 1 },
      { metric: "productionkafka_build_info", labels: { pod, version: "1.0.0" }, time, value: 1 },
    ];

    for (const cluster of CLUSTERS) {
      const gauges = change && cluster === AFFECTED ? change(HEALTHY(time), now - minutes[0] * 60) : HEALTHY(time);
      for (const [key, value] of Object.entries(gauges)) {
        const [name = "", ...pairs] = key.split(":");
        const metric = `productionkafka_${name}`;
        const further: Labels = Object.fromEntries(pairs.map((pair) => pair.split("=")));
        if (value !== undefined) {
          samples.push({ metric, labels: { ...owner(metric, cluster), ...further, pod }, time, value });
        }
      }
    }
    return samples;
  });
}

/** The metrics of clusters that a query selects, each with labels that satisfy its selector. */
export function selected(expression: string): [metric: string, labels: Labels][] {
  const selectors = [...expression.matchAll(/(\w+_\w+)(?:{([^}]*)})?/g)].filter(
    ([, metric = "", matchers]) => (matchers || metric.startsWith("productionkafka_")) && !OF_THE_PROCESS.test(metric),
  );

  return selectors.map(([, metric = "", matchers = ""]) => {
    const fixed = [...matchers.matchAll(/(\w+)(=~?|!=)"([^"$|]*)[|"]/g)];
    const pairs = fixed.map(([, label, operator, text]) => [label, operator === "!=" ? "payments" : text]);
    return [metric, Object.fromEntries(pairs.filter(([, text]) => text))];
  });
}

/** Ten minutes of every metric that a graph or a variable names, from two Kafka nodes or two pods of the operator. */
export function ofTheGraphs(boards: Dashboard[], now: number): Sample[] {
  const queries = boards.flatMap((board) => [
    ...board.panels.flatMap((panel) => panel.targets.map((target) => target.expr)),
    ...board.templating.list.map(({ query }) => (typeof query === "string" ? "" : query.query)),
  ]);
  const distinct = new Map(queries.flatMap(selected).map((selector) => [JSON.stringify(selector), selector]));

  return [...distinct.values()].flatMap(([metric, fixed]) =>
    CLUSTERS.flatMap((cluster) =>
      targets(metric, cluster).flatMap((target) => {
        const labels = { ...fixed, ...owner(metric, cluster), ...target };
        return scrapes([10, 0], now).map((time) => ({ metric, labels, time, value: time }));
      }),
    ),
  );
}

function targets(metric: string, { name }: Cluster): Labels[] {
  if (/^productionkafka_.*_bucket$/.test(metric)) {
    return ["1", "+Inf"].map((le) => ({ pod: "first", le }));
  }
  if (metric.startsWith("productionkafka_")) {
    return [{ pod: "first" }, { pod: "second" }];
  }
  if (/^(kafka_connect|debezium)_/.test(metric)) {
    return [{ pod: `${name}-connect-0` }];
  }
  return ["0", "1"].map((node) => ({ node, pod: `${name}-${node}` }));
}
