//! Runs `e2e/programs/mirror`, which starts brokers, mirrors and backups as plain processes.

use crate::{Context, Extent, Report};
use anyhow::{Context as _, Result, ensure};
use local_cluster::build::test_programs::mirror;
use local_cluster::build::toolchains::{jdk, packages};
use local_cluster::build::{self, operator};
use local_cluster::paths;
use std::env;
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Command, Stdio};

pub fn scenarios(mut program: Command, mut report: Report) -> Result<Report> {
    if let Some(seed) = env::var_os("MIRROR_SEED") {
        program.arg("--seed").arg(seed);
    }
    let has_passed = read_lines(&mut program, |line| note(&mut report, line))?;
    ensure!(has_passed || !report.failed.is_empty(), "the program has crashed");
    Ok(report)
}

/// Counts and prints the result of a scenario. Scenarios run at the same time, so the program says how long each has taken.
fn note(report: &mut Report, line: &str) {
    match line.splitn(4, '\t').collect::<Vec<_>>()[..] {
        ["ok", seconds, name, _] => {
            println!("  ok      {name} ({seconds} s)");
            report.passed += 1;
            report.tested.push(name.to_owned());
        }
        ["FAILED", seconds, name, reason] => {
            println!("  FAILED  {name} ({seconds} s): {reason}");
            report.failed.push(format!("{name}: {reason}"));
            report.tested.push(name.to_owned());
        }
        ["skipped", _, name, reason] => report.skip(name, reason),
        _ => println!("{line}"),
    }
}

fn work() -> PathBuf {
    paths::repository().join("target/e2e/mirror")
}

/// The program with one of its commands. It has a network of its own, and its end also ends all its processes.
pub fn program(context: &Context, command: &str) -> Result<Command> {
    packages::for_cluster()?;
    let built = mirror::program()?;
    build::remove(&work())?;

    let mut program = Command::new("unshare");
    program.args(["--net", "--pid", "--fork", "--kill-child", "--mount-proc"]);
    program.arg(jdk::home()?.join("bin/java"));
    program.args(["-Xmx3g", "-XX:+UseSerialGC"]);
    program.args((command == "test").then_some("-XX:TieredStopAtLevel=1"));
    program.args(["-cp", &built.class_path, "Main", command]);
    program.arg("--binary").arg(operator::binary());
    program.arg("--libraries").arg(built.libraries);
    program
        .arg("--worker-settings")
        .arg(paths::repository().join("e2e/programs/mirror/worker.properties"));
    program.arg("--work").arg(work());
    program.args(context.only.iter().flat_map(|only| ["--only", only]));
    program.args((context.extent != Extent::Usual).then_some("--full"));
    Ok(program)
}

/// Runs the program, and returns whether it has succeeded. Its logs stay, and the brokers' data is deleted.
pub fn read_lines(program: &mut Command, mut each: impl FnMut(&str)) -> Result<bool> {
    let mut child = program.stdout(Stdio::piped()).spawn().context("start unshare")?;
    for line in BufReader::new(child.stdout.take().context("the program's output")?).lines() {
        each(&line?);
    }
    let status = child.wait()?;
    build::remove(&work().join("data"))?;
    Ok(status.success())
}
