//! Builds the cluster's Go programs. They come from Go modules with pinned dependencies: one for Kubernetes, which pins
//! its own libraries, one for actionlint, and one for all others. Programs that conda-forge has in a suitable version
//! are installed from there.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, bail};
use serde_json::Value;

use super::conda;
use crate::args::OtherKubernetes;
use crate::build::cached;
use crate::{digest, exec, paths, versions};

/// Folders of the compiled programs, one per family.
#[derive(Clone, Debug)]
pub struct Programs {
    folders: Vec<PathBuf>,
}

/// Programs that are built together.
struct Family {
    /// Name of the Go module's folder in `e2e/programs/go`.
    folder: &'static str,
    version: &'static str,
    /// Go package and program name.
    programs: &'static [(&'static str, &'static str)],
    /// Packages of conda-forge that contain the same programs, each as `NAME=VERSION`.
    packages: &'static [&'static str],
}

impl Family {
    fn names(&self) -> impl Iterator<Item = &'static str> {
        self.programs.iter().map(|(_, name)| *name)
    }
}

const FAMILIES: [Family; 4] = [
    Family {
        folder: "kubernetes",
        version: versions::KUBERNETES,
        programs: &[
            ("k8s.io/kubernetes/cmd/kube-apiserver", "kube-apiserver"),
            (
                "k8s.io/kubernetes/cmd/kube-controller-manager",
                "kube-controller-manager",
            ),
            ("k8s.io/kubernetes/cmd/kube-scheduler", "kube-scheduler"),
            ("k8s.io/kubernetes/cmd/kubelet", "kubelet"),
            ("k8s.io/kubernetes/cmd/kube-proxy", "kube-proxy"),
            ("k8s.io/kubernetes/cmd/kubectl", "kubectl"),
        ],
        packages: &versions::KUBERNETES_PACKAGES,
    },
    Family {
        folder: "kubernetes",
        version: versions::KUBERNETES,
        programs: &[("go.etcd.io/etcd/server/v3", "etcd")],
        packages: &[versions::ETCD_PACKAGE],
    },
    Family {
        folder: "programs",
        version: versions::COREDNS,
        programs: &[("./coredns", "coredns")],
        packages: &[versions::COREDNS_PACKAGE],
    },
    Family {
        folder: "programs",
        version: versions::HELM,
        programs: &[("helm.sh/helm/v4/cmd/helm", "helm")],
        packages: &[versions::HELM_PACKAGE],
    },
];

const NEWEST_API_SERVER: Family = Family {
    folder: "newest-api-server",
    version: versions::NEWEST_KUBERNETES,
    programs: &[("k8s.io/kubernetes/cmd/kube-apiserver", "kube-apiserver")],
    packages: &[],
};

/// The admission webhook of the suite `platforms`.
const WEBHOOK: Family = Family {
    folder: "webhook",
    version: "1",
    programs: &[(".", "webhook")],
    packages: &[],
};

/// Checks charts and examples.
const KUBECONFORM: Family = Family {
    folder: "programs",
    version: versions::KUBECONFORM,
    programs: &[("github.com/yannh/kubeconform/cmd/kubeconform", "kubeconform")],
    packages: &[],
};

/// A slow link, which the benchmark of the mirror needs.
const DELAY: Family = Family {
    folder: "programs",
    version: "1",
    programs: &[("./delay", "delay")],
    packages: &[],
};

/// Enforces NetworkPolicies, for clusters that ask for it.
const POLICIES: Family = Family {
    folder: "programs",
    version: "1",
    programs: &[("./policies", "policies")],
    packages: &[],
};

/// cert-manager, which one suite needs.
const CERT_MANAGER: Family = Family {
    folder: "programs",
    version: versions::CERT_MANAGER,
    programs: &[("./certmanager", "certmanager")],
    packages: &[],
};

/// Prometheus and promtool, which check alert rules and dashboards. They are built without service discovery for
/// clouds.
const PROMETHEUS: Family = Family {
    folder: "programs",
    version: versions::PROMETHEUS,
    programs: &[
        ("github.com/prometheus/prometheus/cmd/promtool", "promtool"),
        ("github.com/prometheus/prometheus/cmd/prometheus", "prometheus"),
    ],
    packages: &[],
};

/// Checks workflows. It has a Go module of its own, so that an update doesn't rebuild the other programs.
const ACTIONLINT: Family = Family {
    folder: "actionlint",
    version: versions::ACTIONLINT,
    programs: &[("github.com/rhysd/actionlint/cmd/actionlint", "actionlint")],
    packages: &[versions::ACTIONLINT_PACKAGE],
};

/// An S3 server that keeps its objects as files.
const S3: Family = Family {
    folder: "versitygw",
    version: versions::VERSITYGW,
    programs: &[("github.com/versity/versitygw/cmd/versitygw", "versitygw")],
    packages: &[],
};

/// An emulator of Google Cloud Storage.
const GCS: Family = Family {
    folder: "gcs",
    version: "1",
    programs: &[(".", "gcs")],
    packages: &[],
};

/// Argo CD and Flux. They share most of their libraries.
const GITOPS: Family = Family {
    folder: "gitops",
    version: versions::ARGO_CD,
    programs: &[
        ("./argocd", "argocd"),
        ("github.com/fluxcd/kustomize-controller", "kustomize-controller"),
    ],
    packages: &[],
};

impl Programs {
    /// The folders, for `PATH`.
    pub fn folders(&self) -> &[PathBuf] {
        &self.folders
    }

    /// Folder of the Go module that pins the Kubernetes sources.
    pub fn kubernetes_module() -> PathBuf {
        source("kubernetes")
    }
}

/// Builds all programs of a cluster that aren't in the cache.
pub fn all() -> Result<Programs> {
    let folders = FAMILIES.iter().map(build).collect::<Result<_>>()?;
    Ok(Programs { folders })
}

/// Builds only the family that contains `program`.
pub fn one(program: &str) -> Result<PathBuf> {
    let has_program = |family: &&Family| family.programs.iter().any(|(_, name)| *name == program);
    let others = [
        &KUBECONFORM,
        &DELAY,
        &POLICIES,
        &CERT_MANAGER,
        &PROMETHEUS,
        &ACTIONLINT,
        &S3,
        &GCS,
        &GITOPS,
        &WEBHOOK,
    ];
    let Some(family) = FAMILIES.iter().chain(others).find(has_program) else {
        bail!("{program} is not one of the programs that this command builds");
    };

    Ok(build(family)?.join(program))
}

/// The folder with the programs that replace those of the usual version.
pub fn other_kubernetes(version: OtherKubernetes) -> Result<PathBuf> {
    if version == OtherKubernetes::Newest {
        return build(&NEWEST_API_SERVER);
    }

    let oldest = versions::OLDEST_KUBERNETES;
    let packages = versions::KUBERNETES_PACKAGES.map(|package| package.replace(versions::KUBERNETES, oldest));
    let packages = packages.each_ref().map(String::as_str);
    let [kubernetes, ..] = &FAMILIES;

    cached(&format!("kubernetes-{oldest}"), |scratch| {
        if !conda::gives(&packages, kubernetes.names(), scratch)? {
            bail!("Kubernetes {oldest} only comes from conda-forge: install micromamba");
        }
        Ok(())
    })
}

fn build(family: &Family) -> Result<PathBuf> {
    let module = source(family.folder);
    let flags = link_flags(family);
    let names = family.names().collect::<Vec<_>>().join(" ");
    let packages = family.packages.join(" ");
    let key = digest::key(&module, &[&flags, TAGS, compiler_flags(&module), &names, &packages])?;
    let name = family.names().next().unwrap_or(family.folder);

    cached(&format!("{name}-{}-{key}", family.version), |scratch| {
        if conda::gives(family.packages, family.names(), scratch)? {
            return Ok(());
        }

        require_go()?;
        println!("compiling {names} (minutes the first time)");
        fs::create_dir_all(scratch)?;
        for (package, name) in family.programs {
            compile(&module, package, &flags, &scratch.join(name))?;
        }
        Ok(())
    })
}

/// Folder with the sources of `module`, which the Go module in `e2e/programs/go/FOLDER` requires.
pub fn sources(folder: &str, module: &str) -> Result<PathBuf> {
    let mut list = command(&source(folder));
    list.args(["mod", "download", "-json", module]);
    let answer: Value = serde_json::from_str(&exec::output(&mut list)?).context("parse what go mod download says")?;
    let found = answer.get("Dir").and_then(Value::as_str);
    found.map(PathBuf::from).with_context(|| format!("find {module}"))
}

/// A `go` command in the folder `module` that doesn't change `go.mod` and `go.sum`.
pub fn command(module: &Path) -> Command {
    let mut go = Command::new("go");
    // Without cgo, the programs are static and run in images without libc.
    go.current_dir(module)
        .env("CGO_ENABLED", "0")
        .env("GOFLAGS", "-mod=readonly")
        .env("GOTOOLCHAIN", "local");
    go
}

/// Build tag that leaves service discovery out of Prometheus. No other program uses it.
const TAGS: &str = "remove_all_sd";

/// Flags of the compiler. The linker would strip debug information anyway. Optimisation takes time, so only the
/// programs whose speed matters get it: Kubernetes, etcd, and the S3 server, which shares the cores with benchmarks.
fn compiler_flags(module: &Path) -> &'static str {
    if module.ends_with("kubernetes") || module.ends_with(S3.folder) {
        "-gcflags=all=-dwarf=false"
    } else {
        "-gcflags=all=-dwarf=false -N -l"
    }
}

/// Collect garbage less often: by default it takes a tenth of the compiler's time.
const GARBAGE_COLLECTION: (&str, &str) = ("GOGC", "800");

fn compile(module: &Path, package: &str, flags: &str, to: &Path) -> Result<()> {
    let mut go = command(module);
    go.env(GARBAGE_COLLECTION.0, GARBAGE_COLLECTION.1)
        .args([
            "build",
            "-trimpath",
            "-buildvcs=false",
            compiler_flags(module),
            "-tags",
            TAGS,
            "-ldflags",
            flags,
            "-o",
        ])
        .arg(to)
        .arg(package);
    exec::quietly(&mut go)
}

fn link_flags(family: &Family) -> String {
    if !["kubernetes", NEWEST_API_SERVER.folder].contains(&family.folder) {
        return "-s -w".to_owned();
    }

    // The linker sets the version of Kubernetes. Version skew checks and `kubectl version` need it.
    let version = family.version;
    let mut numbers = version.split('.');
    let major = numbers.next().unwrap_or("1");
    let minor = numbers.next().unwrap_or("0");
    let base = "-X k8s.io/component-base/version";
    format!(
        "-s -w {base}.gitVersion=v{version} {base}.gitMajor={major} {base}.gitMinor={minor} \
         -X k8s.io/client-go/pkg/version.gitVersion=v{version}"
    )
}

fn source(folder: &str) -> PathBuf {
    paths::repository().join("e2e/programs/go").join(folder)
}

/// The Go version in `go/programs/go.mod`.
const MIN_GO_VERSION: [u32; 2] = [1, 27];

fn require_go() -> Result<()> {
    let answer = exec::output(
        Command::new("go")
            .args(["env", "GOVERSION"])
            .env("GOTOOLCHAIN", "local")
            .current_dir(env::temp_dir()),
    );
    let version = answer.context("the local cluster is compiled from Go modules: install Go 1.27 or later")?;
    let version = version.trim();

    let numbers: Vec<u32> = version
        .trim_start_matches("go")
        .split('.')
        .map_while(|number| number.parse().ok())
        .collect();

    // The version of a release candidate, such as 1.28rc1, has only one number here and is accepted.
    if numbers.len() > 1 && numbers.as_slice() < MIN_GO_VERSION.as_slice() {
        bail!("Go 1.27 or later is needed to compile the local cluster, found {version}");
    }
    Ok(())
}
