//! `cargo e2e`: the project's tasks. Checks, releases and the demo are here; the local cluster and the suites are
//! crates of their own.

mod checks;
mod cli;
mod commands;
mod demo;
mod release;
mod runner;

use std::process::ExitCode;

use clap::Parser as _;

fn main() -> ExitCode {
    match commands::run(cli::Cli::parse()) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}
