//! Benchmarks of the smoke suite. One cluster really runs. The other 19 need Kubernetes nodes that don't exist, so
//! that only the operator has work with them.
//!
//! `--only one_cluster` measures just that cluster, for a minute, and compiles no released operator.

pub mod fixture;
mod many_clusters;
mod object_creation;
mod start;
mod steady_state;

use super::setup;
use anyhow::{Context as _, Result};
use e2e_harness::tools::operator_process;
use e2e_harness::{Context, Figures, Measurement, diagnosis, install};
use local_cluster::build;
use local_cluster::build::operator::Purpose;
use local_cluster::build::released::Released;
use local_cluster::cluster::containerd;
use local_cluster::versions::FIRST_RELEASE;
use std::time::Duration;

/// Time until the operator is idle and has freed unused memory.
const SETTLE: Duration = Duration::from_secs(10);
const SHORT_WINDOW: Duration = Duration::from_secs(60);
const LONG_WINDOW: Duration = Duration::from_secs(600);

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let mut figures = Figures::default();
    load_release_build(context)?;

    let result = if context.only.iter().any(|only| only == "one_cluster") {
        only_one_cluster(context, &mut figures)
    } else {
        released(context, &mut figures).and_then(|()| measure(context, &mut figures))
    };
    if let Err(error) = result {
        diagnosis::print(context, super::fixture::NAMESPACE, install::NAMESPACE);
        return Err(error);
    }
    Ok(figures.0)
}

/// With `--full`, operators are compiled as for their published images, because most of their memory is the pages of
/// their binaries.
fn load_release_build(context: &Context) -> Result<()> {
    if context.is_local() && context.is_full_benchmark() {
        containerd::load(&context.target().name, &build::operator::image_for(Purpose::Release)?)?;
    }
    Ok(())
}

fn build_released(context: &Context) -> Result<Option<Released>> {
    if !context.is_local() {
        return Ok(None);
    }

    let purpose = if context.is_full_benchmark() {
        Purpose::Release
    } else {
        Purpose::Measurement
    };
    build::released::operator(FIRST_RELEASE, purpose)
}

/// Measures the released operator in the same way, to compare it with this one within one run.
fn released(context: &Context, figures: &mut Figures) -> Result<()> {
    let Some(released) = build_released(context)? else {
        println!("not measured: the released operator, which needs a local cluster and the repository's history");
        return Ok(());
    };
    setup::clean(context)?;
    install::released(context, &released)?;
    let mut own = Figures::default();
    one_cluster(context, window(context), &mut own).context("the released operator")?;
    for figure in own.0 {
        figures.add(&format!("released_{}", figure.name), figure.value, figure.unit);
    }
    Ok(())
}

fn measure(context: &Context, figures: &mut Figures) -> Result<()> {
    setup::clean(context)?;
    if context.is_local() {
        image_size(figures)?;
    } else {
        println!("not measured: size, start, memory, requests and processor time, which only a local cluster shows");
    }
    install::operator(context, "")?;
    start::process(context, figures).context("start of the operator")?;
    std::thread::sleep(SETTLE);
    resident(context, figures, "operator_rss_idle")?;
    object_creation::alone(context, figures).context("objects without pods")?;
    one_cluster(context, window(context), figures)?;
    steady_state::service(context, figures).context("Service deleted")?;
    many_clusters::to_twenty(context).context("twenty clusters")?;
    std::thread::sleep(SETTLE);
    resident(context, figures, "operator_rss_20_clusters_19_unschedulable")?;
    setup::clean(context)
}

fn only_one_cluster(context: &Context, figures: &mut Figures) -> Result<()> {
    setup::clean(context)?;
    install::operator(context, "")?;
    one_cluster(context, SHORT_WINDOW, figures)?;
    setup::clean(context)
}

/// For how long the idle operator is measured.
const fn window(context: &Context) -> Duration {
    if context.is_full_benchmark() {
        LONG_WINDOW
    } else {
        SHORT_WINDOW
    }
}

fn one_cluster(context: &Context, window: Duration, figures: &mut Figures) -> Result<()> {
    start::cluster(context, figures).context("start of a cluster")?;
    steady_state::window(context, window, figures).context("steady state")?;
    resident(context, figures, "operator_rss_1_cluster")
}

/// Size of the uncompressed image archive. Registries store it compressed.
fn image_size(figures: &mut Figures) -> Result<()> {
    let archive = build::operator::archive();
    let bytes = std::fs::metadata(&archive)
        .with_context(|| format!("read {}", archive.display()))?
        .len();
    let megabytes = f64::from(u32::try_from(bytes / 1000)?) / 1000.0;
    figures.add("operator_image_uncompressed", megabytes, "MB");
    Ok(())
}

/// Measures the operator's memory. Skipped on the caller's own cluster, whose processes aren't accessible.
fn resident(context: &Context, figures: &mut Figures, name: &str) -> Result<()> {
    if context.audit.is_some() {
        figures.add(name, operator_process::operator(context)?.resident_mib, "MiB");
    }
    Ok(())
}
