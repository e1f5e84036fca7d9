// What happens, and what the tiles must show then. A panel is named by its dashboard's file and its title.

import type { Gauges, Period } from "./history.ts";

/** By panel: a colour, or the text of a tile that has no value. */
type Looks = Record<string, string>;

export type Situation = {
  name: string;
  periods: Period[];
  /** Tiles that differ from `HEALTHY`: of the affected cluster, and those that belong to no cluster. */
  affected?: Looks;
  /** The same for the other clusters. */
  others?: Looks;
  /** The time range has no trace of any cluster, so each panel has a single tile. */
  isEmpty?: boolean;
};

const all = (panels: string[], look: string): Looks => Object.fromEntries(panels.map((panel) => [panel, look]));

const AGE = "operator: Time since Kafka was observed";
const LOSS = "mirrors: A failover now loses";
const CHECKS = "availability: Failing checks";
/** They sum up the time range, so they need no current data, and are never green. */
const OF_THE_PAST = ["availability: Good seconds", "availability: Measured time"];
const OF_KAFKA = [
  "overview: Under-replicated",
  "overview: Offline",
  "overview: Controllers to lose",
  "overview: Fullest volume",
  "quorum: Active controller",
  "quorum: Voters",
  "quorum: Voters to lose",
  AGE,
];
const OF_CLUSTER = [
  ...OF_KAFKA,
  "overview: Ready",
  "overview: Brokers down",
  "quorum: Controllers ready",
  "operator: Stalled resources",
];
const OF_MIRROR = ["mirrors: Accepts writes", "mirrors: The source cluster answers", LOSS, "mirrors: Problems"];
const OF_BACKUP = ["backups: Ready", "backups: Verified within a day"];
const OF_CONNECT = ["connect: Workers are ready", "connect: Connectors are ready"];
const OF_RESOURCES = [...OF_CLUSTER, ...OF_MIRROR, ...OF_BACKUP, ...OF_CONNECT];

/** Panels with one tile, however many clusters there are. */
export const OF_THE_OPERATOR = ["operator: Leader", "operator: Clusters", "operator: Version"];

/** Blue is for facts that are neither good nor bad. */
export const HEALTHY: Looks = {
  ...all([...OF_RESOURCES, CHECKS, "operator: Leader"], "green"),
  ...all(OF_THE_PAST, "blue"),
  ...all(["quorum: Active controller", "quorum: Voters", "quorum: Controllers ready"], "blue"),
  ...all(["mirrors: Accepts writes", "operator: Clusters", "operator: Version"], "blue"),
};

const WITHOUT_OPERATOR: Looks = {
  ...all([...OF_RESOURCES, CHECKS, ...OF_THE_OPERATOR], "unknown"),
  "operator: Leader": "red",
};

const without = (gauges: Gauges, pattern: RegExp): Gauges =>
  Object.fromEntries(Object.entries(gauges).filter(([name]) => !pattern.test(name)));

/** Healthy at first, and changed for the last ten minutes. */
const lately = (change: Period["change"]): Period[] => [{ minutes: [30, 11] }, { minutes: [10, 0], change }];

/** The operator still tries, so the time of its observation is recent. It also keeps the last usage of the volumes. */
const unobservable = (healthy: Gauges): Gauges => ({
  ...without(healthy, /partitions|quorum/),
  cluster_ready: 0,
  cluster_brokers_ready: 0,
});
const UNOBSERVABLE: Looks = {
  ...all(OF_KAFKA, "unknown"),
  ...all(["overview: Ready", "overview: Brokers down"], "red"),
};

const broken = (healthy: Gauges): Gauges => ({
  ...healthy,
  cluster_ready: 0,
  cluster_stalled: 1,
  cluster_brokers_ready: 2,
  cluster_under_replicated_partitions: 1,
  cluster_offline_partitions: 1,
  cluster_disk_used_percent: 90,
  cluster_quorum_tolerates: 0,
  mirror_source_reachable: 0,
  mirror_missing_records: 1,
  mirror_problems: 1,
  backup_ready: 0,
  backup_verified_timestamp_seconds: 0,
  connect_ready: 0,
  connector_ready: 0,
});
const BROKEN: Looks = {
  ...all(
    OF_RESOURCES.filter((panel) => HEALTHY[panel] === "green" && panel !== AGE),
    "red",
  ),
  ...all(["overview: Controllers to lose", "quorum: Voters to lose"], "orange"),
};

export const SITUATIONS: Situation[] = [
  { name: "all is healthy", periods: [{ minutes: [30, 0] }] },
  { name: "all is broken in one cluster", periods: lately(broken), affected: BROKEN },
  {
    name: "a broken cluster has recovered",
    periods: [{ minutes: [30, 2], change: broken }, { minutes: [1, 0] }],
  },
  { name: "Kafka can't be observed", periods: lately(unobservable), affected: UNOBSERVABLE },
  {
    name: "Kafka was never observed",
    periods: [{ minutes: [30, 0], change: (healthy) => without(unobservable(healthy), /observed|disk/) }],
    affected: { ...UNOBSERVABLE, ...all(["quorum: Controllers ready", "operator: Stalled resources"], "unknown") },
  },
  {
    name: "the operator runs, but its observation is old",
    periods: lately((healthy, began) => ({ ...healthy, cluster_observed_timestamp_seconds: began })),
    affected: { ...all(OF_CLUSTER, "unknown"), [AGE]: "red" },
  },
  {
    name: "the last observation is old, and was bad",
    periods: lately((healthy, began) => ({ ...broken(healthy), cluster_observed_timestamp_seconds: began })),
    affected: { ...all(OF_CLUSTER, "unknown"), ...BROKEN, [AGE]: "red" },
  },
  {
    name: "the operator has been gone for two hours",
    periods: [{ minutes: [150, 120] }],
    affected: WITHOUT_OPERATOR,
    others: WITHOUT_OPERATOR,
  },
  {
    name: "the operator has been gone for longer than the time range",
    periods: [{ minutes: [250, 240] }],
    affected: { ...WITHOUT_OPERATOR, ...all(OF_THE_PAST, "unknown") },
    isEmpty: true,
  },
  { name: "the operator's pod was replaced", periods: [{ minutes: [30, 11] }, { minutes: [10, 0], pod: "second" }] },
  {
    name: "Prometheus still has both pods, and only the new one knows of a fault",
    periods: [{ minutes: [30, 1] }, { minutes: [0, 0], pod: "second", change: broken }],
    affected: { ...BROKEN, "operator: Leader": "red" },
  },
  {
    name: "Prometheus still has both pods, and the new one can't observe Kafka",
    periods: [{ minutes: [30, 3] }, { minutes: [2, 0], pod: "second", change: unobservable }],
    affected: { ...UNOBSERVABLE, [AGE]: "orange", "operator: Leader": "red" },
  },
  {
    name: "the new pod knows nothing of one cluster",
    periods: [{ minutes: [30, 11] }, { minutes: [10, 0], pod: "second", change: () => ({}) }],
    affected: all([...OF_RESOURCES, CHECKS], "unknown"),
  },
  {
    name: "a cluster is hibernated",
    periods: lately(() => ({ cluster_hibernated: 1, cluster_stalled: 0 })),
    // The metrics of Connect don't name their cluster.
    affected: { ...all([...OF_RESOURCES, CHECKS], "hibernated"), ...all(OF_CONNECT, "unknown") },
  },
  {
    name: "a listener fails the probe",
    periods: lately((healthy) => ({ ...healthy, "cluster_probe_failing:fault=NoAnswer": 1 })),
    affected: { [CHECKS]: "red" },
  },
  {
    name: "the probe is cut off",
    periods: lately((healthy) => ({ ...healthy, "cluster_probe_failing:fault=CutOff": 1 })),
    affected: { [CHECKS]: "unknown" },
  },
  {
    name: "the probe hangs",
    periods: lately((healthy, began) => ({ ...healthy, probe_last_check_timestamp_seconds: began })),
    affected: { [CHECKS]: "unknown" },
  },
  {
    name: "the probe runs, but measures nothing",
    periods: lately((healthy, began) => ({ ...healthy, "probe_seconds_total:result=good": began })),
    affected: { [CHECKS]: "unknown" },
  },
  {
    name: "the probe is off",
    periods: [{ minutes: [30, 0], change: (healthy) => without(healthy, /^probe_/) }],
    affected: all([CHECKS, ...OF_THE_PAST], "unknown"),
  },
  {
    name: "a mirror has never reported",
    periods: [{ minutes: [30, 0], change: (healthy) => without(healthy, /^mirror_(?!tolerated)/) }],
    affected: all(OF_MIRROR, "unknown"),
  },
  {
    name: "a mirror can't see what its source has",
    periods: lately((healthy) => ({ ...healthy, mirror_source_reachable: 0 })),
    affected: { "mirrors: The source cluster answers": "red", [LOSS]: "unknown" },
  },
  {
    name: "a mirror's cluster is the primary",
    periods: lately((healthy) => ({ ...without(healthy, /^mirror_(missing|tolerated|complete)/), mirror_primary: 1 })),
    affected: { "mirrors: Accepts writes": "green", [LOSS]: "primary" },
  },
  {
    name: "the figures of a mirror and a backup stand still",
    periods: lately((healthy, began) => ({
      ...healthy,
      mirror_complete_until_timestamp_seconds: began,
      backup_complete_until_timestamp_seconds: began - 300,
    })),
    affected: all([LOSS, "backups: Ready"], "unknown"),
  },
];
