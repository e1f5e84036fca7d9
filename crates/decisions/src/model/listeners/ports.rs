//! Ports of the operator's own listeners. Voter endpoints contain the controller port, so it must never change.

/// Port at which a node answers the kubelet. No NetworkPolicy opens it, because a pod's own Kubernetes node is always allowed.
pub const PROBES: u16 = 9089;
/// Port of listener `CONTROLLER` on controllers.
pub const CONTROLLER: i32 = 9090;
/// Port of listener `REPLICATION` on brokers, for replication, the operator, probes and ACL Jobs.
pub const REPLICATION: i32 = 9091;
/// Port of the JMX exporter.
pub const METRICS: i32 = 9404;
/// Port of the REST API of Connect workers. It's outside of the range that client listeners may use.
pub const CONNECT: i32 = 9443;

/// In an ambient mesh, all traffic between pods arrives at this port of the pod, whatever its destination port.
/// Without a mesh, nothing listens there.
pub const MESH: i32 = 15_008;
