//! Pinned versions of the local cluster's programs and images. To upgrade one, edit this file.
//!
//! The Go programs are also pinned in `go.mod` and `go.sum` below `e2e/programs/go`. A test checks that both agree.

/// Commit of version 0.1.0. Benchmarks compare with it, and the suite `rolling-updates` upgrades from it.
pub const FIRST_RELEASE: &str = "ae72b07fa6ed70a55a24f23023ad4a6441e05e0a";

/// Commit of the last release, version 0.6.0. The suite `tour` upgrades from it.
pub const LAST_RELEASE: &str = "3a9407069102873620f12a63d5db57c98e31e15f";

/// The newest minor release on conda-forge. Later ones would have to be compiled.
pub const KUBERNETES: &str = "1.34.0";
/// Packages of conda-forge with the programs of [`KUBERNETES`].
pub const KUBERNETES_PACKAGES: [&str; 3] = [
    "kubernetes-server=1.34.0",
    "kubernetes-node=1.34.0",
    "kubernetes-client=1.34.0",
];
/// The oldest minor release that the operator supports, for `up --kubernetes oldest`.
pub const OLDEST_KUBERNETES: &str = "1.33.4";
/// For `up --kubernetes newest`, as pinned in `go/newest-api-server/go.mod`.
pub const NEWEST_KUBERNETES: &str = "1.37.3";
/// The newest etcd on conda-forge. With it, the API server reads consistent lists from etcd instead of its watch cache.
/// It is too old for streaming lists, so they are turned off. The operator doesn't use them.
pub const ETCD_PACKAGE: &str = "etcd=3.4.16";
pub const COREDNS: &str = "1.14.7";
/// The newest CoreDNS on conda-forge. It serves the same records to the local cluster, and saves a minute of compiling.
pub const COREDNS_PACKAGE: &str = "coredns=1.8.4";
pub const HELM: &str = "4.3.1";
/// The newest Helm on conda-forge. It is installed in seconds, and only compiled where that fails.
pub const HELM_PACKAGE: &str = "kubernetes-helm=4.2.0";
/// Runs the Dockerfile. Debian 12 has a version that doesn't know `ADD --checksum`.
pub const BUILDAH_PACKAGE: &str = "buildah=1.43.0";
pub const KUBECONFORM: &str = "0.8.0";
/// Checks the workflows of GitHub.
pub const ACTIONLINT: &str = "1.7.12";
pub const ACTIONLINT_PACKAGE: &str = "actionlint=1.7.12";
/// Prometheus 3.16. Its Go module uses this version number.
pub const PROMETHEUS: &str = "0.316.0";
/// Argo CD, as pinned in `go/gitops/go.mod` beside Flux's kustomize-controller.
pub const ARGO_CD: &str = "3.2.11";
/// Argo CD's cache, and the program that it runs for overlays.
pub const ARGO_CD_PACKAGES: [&str; 2] = ["valkey-server=9.1.0", "kustomize=5.8.1"];
/// The S3 server of the suites.
pub const VERSITYGW: &str = "1.8.0";

/// The emulator of Azure Blob Storage, and a client.
pub const AZURITE: [&str; 2] = ["azurite@3.38.0", "@azure/storage-blob@12.34.0"];
pub const CERT_MANAGER: &str = "1.21.2";
/// `cargo-cyclonedx`, which writes the bill of materials of the operator image.
pub const CYCLONEDX: &str = "0.5.9";
/// `cargo-deny`, which checks the dependencies.
pub const CARGO_DENY: &str = "0.19.0";
/// Tag of the pod sandbox image in containerd's configuration.
pub const PAUSE: &str = "3.10";
/// Prometheus JMX exporter, the Java agent in the operator image.
pub const JMX_EXPORTER: &str = "1.0.1";
/// SHA-256 of its jar on Maven Central.
pub const JMX_EXPORTER_SHA256: &str = "7d61f737fd661610ccc14aea79764faa1ea94a340cbc8f0029b3d2edea3d80c1";

/// A Kafka release that a local image can be built for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kafka {
    pub version: &'static str,
    /// Log4j version of the release. It isn't among Kafka's Maven dependencies.
    pub log4j: &'static str,
    /// Whether the image has `kafka-metadata-shell.sh`. Maven Central doesn't have its jar for every release.
    pub shell: bool,
}

/// Kafka version of new clusters and of pods with client tools.
pub const DEFAULT_KAFKA: &str = "4.4.0";

/// Older releases from which the suite `mirror-faults` copies. Both run with `ZooKeeper`.
pub const OLD_SOURCES: [&str; 2] = ["2.8.2", "3.9.1"];

/// Release of Kafka's `MirrorMaker` 2 that is tested. Only its local image has MirrorMaker.
pub const MIRROR_MAKER: &str = "4.3.2";

/// Major version of Java in `apache/kafka`. The suites' Java programs run in that image, so they are compiled for it.
pub const IMAGE_JAVA: u32 = 21;
/// The oldest JDK that compiles them.
pub const JDK: u32 = 25;
/// The oldest Node.js for the npm packages.
pub const NODE: u32 = 26;

const LOG4J: &str = "2.25.4";

pub const KAFKA: [Kafka; 4] = [
    Kafka {
        version: "4.2.1",
        log4j: LOG4J,
        shell: true,
    },
    Kafka {
        version: "4.2.2",
        log4j: LOG4J,
        shell: false,
    },
    Kafka {
        version: "4.3.2",
        log4j: LOG4J,
        shell: false,
    },
    Kafka {
        version: "4.4.0",
        log4j: LOG4J,
        shell: true,
    },
];

/// Finds a Kafka release by its version.
pub fn kafka(version: &str) -> Option<Kafka> {
    KAFKA.into_iter().find(|kafka| kafka.version == version)
}

/// npm packages for the status page.
pub const BROWSER_TOOLS: [&str; 5] = [
    "puppeteer-core@26.3.0",
    "axe-core@4.14.2",
    "typescript@7.1.2",
    "@types/node@26.6.13",
    "oxlint@1.101.0",
];

pub const PYTHON_PACKAGE: &str = "python=3.15";
pub const NODE_PACKAGE: &str = "nodejs=26";

/// The clients of the suite `applications`, and their linters, from PyPI. Spring Boot is in
/// `e2e/programs/applications/pom.xml`, and franz-go in its `go.mod`.
pub const CONFLUENT_KAFKA: &str = "confluent-kafka==2.16.2";
pub const KAFKA_PYTHON: &str = "kafka-python==3.0.13";
pub const PYTHON_LINTERS: [&str; 2] = ["mypy==2.5.0", "ruff==0.17.8"];
pub const KAFKAJS: &str = "kafkajs@2.2.4";
pub const TRAEFIK_PACKAGE: &str = "traefik=3.7.1";
pub const MYSQL_PACKAGES: [&str; 2] = ["mysql-server=9.6.0", "mysql-client=9.6.0"];

#[cfg(test)]
mod tests {
    use super::*;

    fn requires(go_mod: &str, module: &str, version: &str) -> bool {
        let wanted = format!("{module} v{version}");
        go_mod.lines().any(|line| {
            line.trim()
                .trim_start_matches("require ")
                .trim_end_matches(" // indirect")
                == wanted
        })
    }

    #[test]
    fn go_modules_have_the_pinned_versions() {
        assert!(requires(
            include_str!("../../../programs/go/kubernetes/go.mod"),
            "k8s.io/kubernetes",
            KUBERNETES
        ));

        let newest = include_str!("../../../programs/go/newest-api-server/go.mod");
        assert!(requires(newest, "k8s.io/kubernetes", NEWEST_KUBERNETES));

        let programs = include_str!("../../../programs/go/programs/go.mod");
        for (module, version) in [
            ("github.com/coredns/coredns", COREDNS),
            ("helm.sh/helm/v4", HELM),
            ("github.com/yannh/kubeconform", KUBECONFORM),
            ("github.com/prometheus/prometheus", PROMETHEUS),
            ("github.com/cert-manager/cert-manager", CERT_MANAGER),
        ] {
            assert!(requires(programs, module, version), "{module} {version}");
        }

        let actionlint = include_str!("../../../programs/go/actionlint/go.mod");
        assert!(requires(actionlint, "github.com/rhysd/actionlint", ACTIONLINT));
    }

    #[test]
    fn packages_have_the_pinned_versions() {
        let version = format!("={KUBERNETES}");
        assert!(KUBERNETES_PACKAGES.iter().all(|package| package.ends_with(&version)));
        assert_eq!(ACTIONLINT_PACKAGE, format!("actionlint={ACTIONLINT}"));
    }

    #[test]
    fn the_manual_names_the_tested_versions_of_kubernetes() {
        let page = include_str!("../../../../docs/tested.md");
        for version in [OLDEST_KUBERNETES, KUBERNETES, NEWEST_KUBERNETES] {
            assert!(page.contains(version), "{version}");
        }
    }

    #[test]
    fn the_dockerfile_has_the_same_exporter() {
        let dockerfile = include_str!("../../../../images/operator/Dockerfile");
        assert!(dockerfile.contains(JMX_EXPORTER_SHA256));
        assert!(dockerfile.contains(&format!("jmx_prometheus_javaagent-{JMX_EXPORTER}.jar")));
    }

    #[test]
    fn the_default_kafka_version_is_the_operators_default() {
        let definition = include_str!("../../../../crds/productionkafkas.productionkafka.dev.yaml");
        assert!(definition.contains(&format!("default: \"{DEFAULT_KAFKA}\"\n")));
        assert!(kafka(DEFAULT_KAFKA).is_some());
    }
}
