//! Installs missing operating system packages with apt-get, and prints which ones.

use std::env;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, bail};

use crate::build::lock;
use crate::{exec, progress};

/// A Debian package, and a file or program that exists if the package is installed.
struct Package {
    name: &'static str,
    proof: &'static str,
}

const fn package(name: &'static str, proof: &'static str) -> Package {
    Package { name, proof }
}

/// Packages that a running cluster needs.
const CLUSTER: [Package; 14] = [
    package("containerd", "containerd"),
    package("runc", "runc"),
    package("containernetworking-plugins", "/usr/lib/cni/bridge"),
    package("iptables", "iptables"),
    package("iproute2", "ip"),
    package("conntrack", "conntrack"),
    package("ethtool", "ethtool"),
    package("curl", "curl"),
    package("e2fsprogs", "mkfs.ext4"),
    package("kmod", "modprobe"),
    package("mount", "mount"),
    // Checks certificates in the suite `certificates`.
    package("openssl", "openssl"),
    package("procps", "sysctl"),
    package("util-linux", "nsenter"),
];

/// Packages that image builds need in addition to Rust and Go.
const IMAGES: [Package; 3] = [
    package("busybox-static", "busybox"),
    package("gcc", "cc"),
    package("libc6-dev", "/usr/include/stdio.h"),
];

/// Installs the packages that a cluster needs.
pub fn for_cluster() -> Result<()> {
    ensure(&CLUSTER)
}

/// Installs the packages that image builds need.
pub fn for_images() -> Result<()> {
    ensure(&IMAGES)?;
    for_maven()
}

pub fn for_browser() -> Result<()> {
    ensure(&[
        package("chromium", "/usr/bin/chromium"),
        package("fonts-inter", "/usr/share/fonts/opentype/inter"),
    ])
}

/// Installs strace, which can delay the system calls of a process.
pub fn for_stalled_writes() -> Result<()> {
    ensure(&[package("strace", "strace")])
}

/// Installs GNU time, which measures the peak memory of a command.
pub fn for_peak_memory() -> Result<()> {
    ensure(&[package("time", "/usr/bin/time")])
}

pub fn for_kcat() -> Result<()> {
    ensure(&[package("kcat", "kcat")])
}

pub fn for_zsh() -> Result<()> {
    ensure(&[package("zsh", "zsh")])
}

pub fn for_maven() -> Result<()> {
    ensure(&[package("maven", "mvn")])
}

/// Installs what the suite `release` needs to push an image, and to link for arm64.
pub fn for_release() -> Result<()> {
    ensure(&[
        package("skopeo", "skopeo"),
        package("crossbuild-essential-arm64", "aarch64-linux-gnu-gcc"),
    ])
}

fn ensure(packages: &[Package]) -> Result<()> {
    let missing: Vec<&str> = packages
        .iter()
        .filter(|package| !present(package.proof))
        .map(|package| package.name)
        .collect();
    if missing.is_empty() { Ok(()) } else { install(&missing) }
}

fn present(proof: &str) -> bool {
    if proof.starts_with('/') {
        return Path::new(proof).exists();
    }

    let path = env::var_os("PATH").unwrap_or_default();
    env::split_paths(&path)
        .chain(["/usr/sbin", "/sbin"].map(Into::into))
        .any(|folder| folder.join(proof).is_file())
}

fn install(packages: &[&str]) -> Result<()> {
    let names = packages.join(" ");
    if !nix::unistd::geteuid().is_root() {
        bail!("these packages are missing and installing them needs root: {names}");
    }
    if !present("apt-get") {
        bail!("these programs are missing and this is not a Debian system: {names}");
    }

    let _step = progress::announce(&format!("installing packages of the operating system: {names}"));
    // `apt-get update` fails instead of waiting if another one runs.
    let _lock = lock("apt")?;
    exec::quietly(&mut apt(&["update"])).context("refresh the package lists")?;
    let mut command = apt(&["install", "--yes", "--no-install-recommends"]);
    exec::quietly(command.args(packages)).with_context(|| format!("install {names}"))
}

fn apt(arguments: &[&str]) -> Command {
    let mut command = Command::new("apt-get");
    // Retry failed downloads, wait for a locked package database, and ask no questions.
    command
        .args(["-q", "-o", "Acquire::Retries=3", "-o", "DPkg::Lock::Timeout=300"])
        .args(arguments)
        .env("DEBIAN_FRONTEND", "noninteractive");
    command
}
