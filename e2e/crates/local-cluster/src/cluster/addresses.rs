//! The addresses of a local cluster, for each IP family.

use crate::args::IpFamily;

pub struct Addresses {
    /// As an `EndpointSlice` names the family.
    pub family: &'static str,
    /// Address of the control plane on the bridge that connects all nodes.
    pub control: &'static str,
    /// Prefix length of that bridge, and of the pod network of one node.
    pub prefix: u8,
    pub pods: &'static str,
    pub services: &'static str,
    /// First address of the service network. Pods reach the API server there.
    pub api_service: &'static str,
    pub dns: &'static str,
    /// Address of a node and of its pod network, with `N` for its number.
    node: &'static str,
    pods_of_node: &'static str,
    /// Option of `ip`, and the program for netfilter.
    pub option: &'static str,
    pub iptables: &'static str,
    /// Kernel settings of each network namespace.
    pub sysctls: &'static [&'static str],
}

const IPV4: Addresses = Addresses {
    family: "IPv4",
    control: "172.31.0.1",
    prefix: 24,
    pods: "10.244.0.0/16",
    services: "10.96.0.0/16",
    api_service: "10.96.0.1",
    dns: "10.96.0.10",
    node: "172.31.0.1N",
    pods_of_node: "10.244.N.0/24",
    option: "-4",
    iptables: "iptables",
    sysctls: &["net.ipv4.ip_forward=1"],
};

const IPV6: Addresses = Addresses {
    family: "IPv6",
    control: "fd00:31::1",
    prefix: 64,
    pods: "fd00:244::/48",
    services: "fd00:96::/112",
    api_service: "fd00:96::1",
    dns: "fd00:96::10",
    node: "fd00:31::1N",
    pods_of_node: "fd00:244:0:N::/64",
    option: "-6",
    iptables: "ip6tables",
    // An address can't be used while the kernel looks for duplicates of it.
    sysctls: &["net.ipv6.conf.all.forwarding=1", "net.ipv6.conf.default.accept_dad=0"],
};

impl Addresses {
    /// The first family comes first.
    pub const fn all(family: IpFamily) -> &'static [Self] {
        match family {
            IpFamily::Ipv4 => &[IPV4],
            IpFamily::Ipv6 => &[IPV6],
            IpFamily::Dual => &[IPV4, IPV6],
        }
    }

    pub const fn first(family: IpFamily) -> &'static Self {
        match family {
            IpFamily::Ipv4 | IpFamily::Dual => &IPV4,
            IpFamily::Ipv6 => &IPV6,
        }
    }

    pub fn node(&self, number: u8) -> String {
        self.node.replace('N', &number.to_string())
    }

    pub fn pods_of_node(&self, number: u8) -> String {
        self.pods_of_node.replace('N', &number.to_string())
    }
}
