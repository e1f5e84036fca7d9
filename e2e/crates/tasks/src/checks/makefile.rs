//! Runs `make demo` and `make test` on imitated computers, which have only the tools of `BusyBox` and a few stand-ins.

use anyhow::{Context as _, Result, ensure};
use local_cluster::build::toolchains::debian;
use local_cluster::{exec, paths};
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;
use std::process::Command;

/// A script in the place of a program. A later stand-in replaces an earlier one with the same name.
#[derive(Clone, Copy)]
struct StandIn {
    name: &'static str,
    script: &'static str,
}

const fn stand_in(name: &'static str, script: &'static str) -> StandIn {
    StandIn { name, script }
}

/// `cargo` and `docker` print this word instead of compiling.
const COMPILING: &str = "compiling:";

const DEBIAN: &[StandIn] = &[
    stand_in("apt-get", ""),
    stand_in("id", "echo 0"),
    stand_in("unshare", ""),
];
const TOOLCHAINS: &[StandIn] = &[
    stand_in("cargo", "echo compiling: cargo \"$@\""),
    stand_in("go", "echo go1.100.0"),
];
const OLD_GO: &[StandIn] = &[stand_in("go", "echo go1.26.0")];
const USER: &[StandIn] = &[stand_in("id", "echo 1000")];
const CONTAINER: &[StandIn] = &[stand_in("unshare", "exit 1")];
const MAC: &[StandIn] = &[stand_in("uname", "echo Darwin")];
const DOCKER: &[StandIn] = &[stand_in(
    "docker",
    "[ \"$1\" != build ] || { echo compiling: docker \"$@\"; exit 1; }",
)];
const NO_BUILDX: &[StandIn] = &[stand_in("docker", "[ \"$1\" = version ]")];
const STOPPED_DOCKER: &[StandIn] = &[stand_in("docker", "echo permission denied >&2; exit 1")];
const KIND: &[StandIn] = &[
    stand_in("kind", "echo kind v0.28.0 go1.24.2 linux/amd64"),
    stand_in("kubectl", ""),
    stand_in("helm", ""),
];
const OLD_KIND: &[StandIn] = &[stand_in("kind", "echo kind v0.27.0 go1.23.6 linux/amd64")];
/// A cluster that an older kind has created.
const OLD_CLUSTER: &[StandIn] = &[
    stand_in("kind", "echo kind v0.30.0; echo productionkafka-demo"),
    stand_in("kubectl", r#"echo '{"major": "1", "minor": "32"}'"#),
];

struct Case {
    /// The words after `make`. Make passes a variable among them on to its commands.
    arguments: &'static str,
    computer: &'static [&'static [StandIn]],
    prints: &'static str,
}

const fn case(arguments: &'static str, computer: &'static [&'static [StandIn]], prints: &'static str) -> Case {
    Case {
        arguments,
        computer,
        prints,
    }
}

const CASES: &[Case] = &[
    case("help", &[], "make demo         start"),
    case(
        "unit CRATE=decisions",
        &[TOOLCHAINS],
        "compiling: cargo test --profile dev --lib --package productionkafka-decisions --\n",
    ),
    case("demo", &[], "needs Debian or Ubuntu"),
    case("test", &[MAC, TOOLCHAINS, DOCKER, KIND], "Run: make unit"),
    case("demo", &[DEBIAN], "https://rustup.rs"),
    case(
        "test",
        &[DEBIAN, USER],
        "https://go.dev/dl.\nThe local cluster needs root",
    ),
    case("demo SUDO_USER=me", &[DEBIAN], "sudo has replaced your PATH"),
    case("test", &[DEBIAN, TOOLCHAINS, OLD_GO], "needs Go 1."),
    case("demo", &[DEBIAN, TOOLCHAINS, USER], "\"HOME=$HOME\" make demo"),
    case("test", &[DEBIAN, TOOLCHAINS, USER], "\"HOME=$HOME\" make test"),
    case("test", &[DEBIAN, TOOLCHAINS, CONTAINER], "outside of a container"),
    case(
        "demo",
        &[MAC, STOPPED_DOCKER, KIND],
        "Docker doesn't answer: permission denied",
    ),
    case("demo", &[MAC, DOCKER], "install: kind kubectl helm"),
    case("kind-install", &[DEBIAN, TOOLCHAINS], "install Docker"),
    case("kind-install", &[DEBIAN, NO_BUILDX, KIND], "the package docker-buildx"),
    case("kind-install", &[MAC, DOCKER, KIND, OLD_KIND], "needs kind 0.28.0"),
    case("demo", &[MAC, DOCKER, KIND, OLD_CLUSTER], "has Kubernetes 1.32"),
    case("kind-install", &[MAC, DOCKER, KIND], "compiling: docker build"),
    case("demo", &[MAC, DOCKER, KIND], "compiling: docker build"),
    case(
        "demo",
        &[DEBIAN, TOOLCHAINS, USER, DOCKER, KIND],
        "compiling: docker build",
    ),
    case("demo", &[DEBIAN, TOOLCHAINS, DOCKER, KIND], "compiling: cargo e2e demo"),
    case("test", &[DEBIAN, TOOLCHAINS], "compiling: cargo e2e test"),
    case(
        "e2e E2E_USE_CURRENT_CONTEXT=true",
        &[TOOLCHAINS, USER],
        "compiling: cargo e2e test",
    ),
];

/// Each case must print its text. If that text is an obstacle, nothing may be compiled before.
pub fn says_what_helps() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let busybox = folder.path().join("busybox");
    debian::layer(&busybox, &["busybox-static"])?;

    for case in CASES {
        let printed = run_make(case, &busybox.join("usr/bin"))?;
        ensure!(
            printed.contains(case.prints) && printed.contains(COMPILING) == case.prints.contains(COMPILING),
            "`make {}` should print {:?}, but has printed: {printed}",
            case.arguments,
            case.prints
        );
    }
    Ok(())
}

fn run_make(case: &Case, busybox: &Path) -> Result<String> {
    let programs = tempfile::tempdir()?;
    for StandIn { name, script } in case.computer.iter().copied().flatten() {
        let path = programs.path().join(name);
        fs::write(&path, format!("#!/bin/sh\n{script}\n"))?;
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755))?;
    }

    // The shell of BusyBox would prefer its own `id` and `uname` to the stand-ins.
    symlink("/bin/sh", programs.path().join("sh"))?;
    let make = exec::output(Command::new("sh").args(["-c", "command -v make"])).context("find make")?;

    let ended = Command::new(make.trim())
        .args(case.arguments.split(' '))
        .current_dir(paths::repository())
        .env_clear()
        .env("PATH", std::env::join_paths([programs.path(), busybox])?)
        .output()
        .context("run make")?;
    Ok(String::from_utf8_lossy(&[ended.stdout, ended.stderr].concat()).into_owned())
}
