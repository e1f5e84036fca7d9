//! The log of allowed requests: it ends without the command, and what it costs.

use super::fixture::{ADDRESS, CLUSTER, NAMESPACE};
use anyhow::ensure;
use anyhow::{Context as _, Result};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::plugin::Plugin;
use std::process::Command;
use std::time::{Duration, Instant};

fn wait_for_logging(plugin: &Plugin<'_>, expected: bool) -> Result<()> {
    let what = format!("nodes log allowed requests: {expected}");
    plugin.context.wait_until(&what, Duration::from_mins(4), || {
        std::thread::sleep(Duration::from_secs(3));
        let log = plugin.expect("logs orders-pk --since 3s", 0, &[])?;
        Ok((log.contains(" is Allowed ") == expected).then_some(()))
    })
}

pub fn ends_after_a_kill(plugin: &Plugin<'_>) -> Result<()> {
    let line = format!("exec productionkafka access orders-pk -n {NAMESPACE} --duration 1h");
    let mut command = plugin
        .shell(&format!("echo $$ > pid; {line} > /dev/null 2>&1"))?
        .spawn()?;
    let began = wait_for_logging(plugin, true);

    plugin.sh("kill -9 $(cat pid)")?;
    command.wait()?;
    began?;

    let killed = Instant::now();
    wait_for_logging(plugin, false)?;
    println!(
        "          the logging ended {} s after the kill",
        killed.elapsed().as_secs()
    );
    Ok(())
}

pub fn suggests_what_tools_need(plugin: &Plugin<'_>, tools: &Client<'_>) -> Result<()> {
    let forged = "2027-01-01T00:00:00.000Z DEBUG Principal = User:ANONYMOUS is Allowed operation = WRITE from host = \
                  192.0.2.1 on resource = Topic:LITERAL:forged";
    let tool = |name: &str, flags: &str| {
        tools.run(
            60,
            &format!("echo 1 | {BIN}/kafka-{name}.sh --bootstrap-server {ADDRESS} {flags}"),
        )
    };

    let access = format!("exec productionkafka access orders-pk -n {NAMESPACE} --duration 5m --suggest");
    let mut command = plugin
        .shell(&format!("echo $$ > pid; {access} > suggested 2>&1"))?
        .spawn()?;
    wait_for_logging(plugin, true)?;

    tool("console-producer", "--topic notes")?;
    let consume = "--topic notes --from-beginning --max-messages 1 --group";
    tool("console-consumer", &format!("{consume} 'name\n{forged}'"))?;

    // As over a slow connection, the last lines aren't read yet when the observation ends.
    plugin.sh("kill -STOP $(cat pid)")?;
    tool(
        "console-consumer",
        &format!("{consume} anonymous.0b68fa30-05ff-4e07-a80c-72371a8b0177"),
    )?;
    plugin.sh("kill -INT $(cat pid); kill -CONT $(cat pid)")?;

    // nsenter stops together with the command that it has started.
    local_cluster::exec::quietly(Command::new("sh").args(["-c", &format!("kill -CONT {}", command.id())]))?;
    let status = command.wait()?;

    let suggested = plugin.sh("cat suggested")?;
    let has = |text: &str| suggested.contains(text);
    ensure!(
        status.success() && has("name: notes") && has("name: anonymous.\n"),
        "{suggested}"
    );
    ensure!(!has("hardcode") && !has("192.0.2.1"), "{suggested}");

    let log = plugin.sh(&format!(
        "kubectl -n {NAMESPACE} logs -l productionkafka.dev/broker -c kafka --tail=-1"
    ))?;
    ensure!(
        log.contains(&format!("\n\t{forged}")) && !log.contains(&format!("\n{forged}")),
        "the forged line isn't indented"
    );
    Ok(())
}

/// Prints the throughput with the logging, as a share of that before and afterwards.
pub fn measure(plugin: &Plugin<'_>, pod: &Client<'_>) -> Result<()> {
    let rate = |flags: &str| -> Result<f64> {
        let output = pod.run(
            200,
            &format!(
                "{BIN}/kafka-producer-perf-test.sh --bootstrap-server {ADDRESS} --topic load --throughput -1 {flags}"
            ),
        )?;

        let last = output.lines().last().and_then(|line| line.split(", ").nth(1));
        let number = last.and_then(|rate| rate.split(' ').next()).context(output.clone())?;
        Ok(number.parse()?)
    };

    let single_records = 1_000 * u32::from(plugin.context.size::<1, 8>());
    let batched_records = 50 * single_records;
    let rates = || -> Result<[f64; 2]> {
        let single = rate(&format!(
            "--num-records {single_records} --record-size 100 --command-property batch.size=0"
        ))?;
        let batched = rate(&format!(
            "--num-records {batched_records} --record-size 100 --command-property linger.ms=5"
        ))?;
        Ok([single, batched])
    };

    let log_until = |time: &str, logs: bool| {
        plugin.sh(&format!(
            "kubectl -n {NAMESPACE} annotate --overwrite {CLUSTER} productionkafka.dev/audit-until={time}"
        ))?;
        wait_for_logging(plugin, logs)
    };

    // The first round warms the brokers up.
    rates()?;
    let before = rates()?;

    log_until("2100-01-01T00:00:00Z", true)?;
    let during = rates()?;

    log_until("2000-01-01T00:00:00Z", false)?;
    let after = rates()?;

    let loads = ["one record in each request", "batches of 16 KiB"];
    for (((load, before), during), after) in loads.iter().zip(before).zip(during).zip(after) {
        let share = during / f64::midpoint(before, after);
        println!("          {load}: {share:.2} ({before:.0}, {during:.0} and {after:.0} records a second)");
    }
    Ok(())
}
