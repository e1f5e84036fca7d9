//! A local Kubernetes cluster in its own network, mount and process namespaces.
//!
//! `up` runs outside of the namespaces and starts `launch`, which replaces itself by `unshare`. The child of
//! `unshare` is `init`, the first process inside. `init` runs `boot`, which starts every daemon, and then reaps
//! orphaned processes.
//!
//! Killing the `unshare` process ends all processes, mounts and networks of the cluster. Only cgroups and the
//! cluster's folder remain. `down` removes them.

pub mod addons;
pub mod addresses;
pub mod boot;
pub mod cgroup;
pub mod cloud_provider;
pub mod containerd;
pub mod control_plane;
pub mod daemon;
pub mod down;
pub mod enter;
pub mod kubeconfig;
pub mod network;
pub mod node;
pub mod pki;
pub mod policies;
pub mod provisioner;
pub mod spec;
pub mod startup;
pub mod state;
pub mod up;
pub mod volumes;

pub use addons::UNCACHED_DNS_PORT;
pub use spec::Spec;
