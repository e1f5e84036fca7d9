//! Another local cluster, for tests that need other flags of `up`.

use crate::{Context, permissions};
use anyhow::Result;
use local_cluster::args::Target;
use local_cluster::build::operator;
use local_cluster::build::toolchains::packages;
use local_cluster::cluster::{containerd, down};
use local_cluster::exec;
use std::process::Command;

/// Runs its arguments as on Ubuntu, where `/etc/resolv.conf` is a link into `/run`. Needs a mount namespace of its own.
const WITH_SYSTEMD_RESOLVED: &str = r#"set -e
settings=$(cat /etc/resolv.conf)
mount -t tmpfs tmpfs /run
mkdir -p /run/systemd/resolve
echo "$settings" > /run/systemd/resolve/stub-resolv.conf
cp -a /etc /run/etc
ln -sf ../run/systemd/resolve/stub-resolv.conf /run/etc/resolv.conf
mount --bind /run/etc /etc
exec "$0" "$@""#;

/// Starts another local cluster, which enforces NetworkPolicies, runs `tests` on it, and removes it.
pub fn on_own_cluster<T>(context: &Context, flags: &str, tests: impl FnOnce(&Context) -> Result<T>) -> Result<T> {
    on_cluster_with(context, &format!("--enforce-policies {flags}"), tests)
}

/// The same with only these flags of `up`.
pub fn on_cluster_with<T>(context: &Context, flags: &str, tests: impl FnOnce(&Context) -> Result<T>) -> Result<T> {
    // Packages must not be installed into the copy of /etc.
    packages::for_images()?;

    let target = context.target().for_own_cluster();
    let tested = start(&target, flags).and_then(|mut own| {
        own.quick = context.quick;
        own.has_short_timers = context.has_short_timers;
        own.extent = context.extent;
        let result = tests(&own)?;
        permissions::keep(context, &own)?;
        Ok(result)
    });
    down::down(&target.name)?;
    tested
}

fn start(target: &Target, flags: &str) -> Result<Context> {
    let mut up = Command::new("unshare");
    up.args(["--mount", "sh", "-c", WITH_SYSTEMD_RESOLVED])
        .arg(std::env::current_exe()?);
    exec::run(up.args(["--name", &target.name, "up"]).args(flags.split(' ')))?;
    containerd::load(&target.name, &operator::archive())?;
    Context::new(target.clone())
}
