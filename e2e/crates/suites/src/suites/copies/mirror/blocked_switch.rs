//! A switch that would give applications wrong results isn't offered. East is the primary.

use super::sites::{self, Sites, WEST};
use anyhow::{Result, ensure};
use e2e_harness::Report;
use e2e_harness::client_pod::BIN;
use e2e_harness::objects::Mirror;
use serde_json::json;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(2);

pub fn run(sites: &Sites<'_>, report: &mut Report) {
    report.test("guards: another partitioner blocks a switch", || partitioner(sites));
    report.test("guards: a share group blocks a switch", || share_group(sites));
}

fn partitioner(sites: &Sites<'_>) -> Result<()> {
    let set = |name: &str| {
        let patch = json!({"spec": {"tuning": {"partitioner": name}}}).to_string();
        let words = ["-n", WEST, "patch", "pk/orders", "--type=merge", "-p", &patch];
        sites.context.kubectl(&words).map(drop)
    };

    set("Crc32")?;
    blocks_until(sites, "would move keys", || set("Murmur2"))
}

fn share_group(sites: &Sites<'_>) -> Result<()> {
    let connect = sites::connect().replace("client.properties", "connection.properties");
    let options = "--topic payments --group app-queue --timeout-ms 20000";
    let consume = format!("{BIN}/kafka-console-share-consumer.sh {connect} {options} >/dev/null");
    sites.east.run(90, &consume)?;

    let with_queue = sites::mirror(WEST, "Standby", "{}").replace("[{name: app}]", "[{name: app}, {name: app-queue}]");
    sites.context.apply(&with_queue)?;
    blocks_until(sites, "share group app-queue reads topic payments", || {
        sites.apply(WEST, "Standby", "{}")
    })
}

/// `SwitchReady` is false with a problem that has these words, and `mend` ends that problem.
fn blocks_until(sites: &Sites<'_>, words: &str, mend: impl FnOnce() -> Result<()>) -> Result<()> {
    let wait = |is_wanted: bool| {
        sites
            .context
            .wait_until(&format!("{words:?} is {is_wanted}"), TIMEOUT, || {
                let mirror: Mirror = sites.context.get(WEST, &["pkm/east"])?;
                let is_reported = mirror.status.problems.iter().any(|problem| problem.contains(words));
                ensure!(is_reported == is_wanted, "{}", mirror.summary());
                Ok(Some(mirror))
            })
    };

    let blocked = wait(true);
    mend()?;
    wait(false)?;
    sites::wait(sites.context, WEST, "Ready", TIMEOUT)?;

    let blocked = blocked?;
    ensure!(!blocked.holds("SwitchReady"), "{}", blocked.summary());
    Ok(())
}
