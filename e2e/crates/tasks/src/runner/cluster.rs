//! Provides the cluster for some suites: the running local cluster, a temporary one, or the caller's own.

use crate::cli::TestArgs;
use anyhow::{Result, bail};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Extent, existing_cluster, install};
use local_cluster::args::{Network, Platform, Target, UpArgs};
use local_cluster::build::operator::{self, Purpose};
use local_cluster::build::prebuilt;
use local_cluster::cluster::{Spec, containerd, down, enter, up};
use std::collections::BTreeSet;
use std::path::Path;

/// Name of the temporary cluster that is started if no cluster is running and `--name` isn't given.
const TEMPORARY_CLUSTER: &str = "test";

/// The operator image that a local cluster gets.
#[derive(Clone, Copy)]
pub struct Image<'a> {
    pub purpose: Purpose,
    /// A folder with the compiled operator. Without one, the checkout is compiled.
    pub built: Option<&'a Path>,
    /// Called as soon as the image doesn't need Cargo any more. The cluster may still be starting.
    pub after_build: &'a (dyn Fn() + Sync),
}

/// Whether the suites get a temporary cluster. It is an error if another run has left that cluster up.
pub fn is_temporary(target: &Target) -> Result<bool> {
    if target.use_current_context || enter::is_up(&target.name)? {
        return Ok(false);
    }

    ensure_down(&temporary(target).name)?;
    Ok(true)
}

/// Runs `work` on a cluster that has what the suites need. `work` returns whether it has succeeded.
pub fn run_on(
    target: &Target,
    arguments: &TestArgs,
    suites: &[&Suite],
    image: Image<'_>,
    work: impl FnOnce(&mut Context) -> Result<bool>,
) -> Result<bool> {
    if target.use_current_context {
        (image.after_build)();
        return as_guest(target, arguments, suites, work);
    }

    if !is_temporary(target)? {
        ensure_fits(&Spec::read(&target.name)?, suites)?;

        if needs_operator(suites) && !arguments.image_loaded {
            let archive = match image.built {
                Some(folder) => prebuilt::image_for(folder, image.purpose)?,
                None => operator::image_for(image.purpose)?,
            };
            containerd::load(&target.name, &archive)?;
        }

        (image.after_build)();
        return work(&mut context_for(target, arguments)?);
    }

    let fresh = temporary(target);
    let result = start(&fresh.name, suites, image).and_then(|()| work(&mut context_for(&fresh, arguments)?));

    end(&fresh.name, arguments.keep)?;
    result
}

fn temporary(target: &Target) -> Target {
    let mut temporary = target.clone();
    if target.name == local_cluster::args::DEFAULT_CLUSTER {
        TEMPORARY_CLUSTER.clone_into(&mut temporary.name);
    }
    temporary
}

fn nodes_for(suites: &[&Suite]) -> u8 {
    suites.iter().map(|suite| suite.nodes).max().unwrap_or(1)
}

fn ensure_fits(spec: &Spec, suites: &[&Suite]) -> Result<()> {
    let nodes = nodes_for(suites);
    if spec.nodes < nodes {
        bail!(
            "these suites need {nodes} nodes, cluster {} has {}",
            spec.name,
            spec.nodes
        );
    }

    let missing = suites
        .iter()
        .flat_map(|suite| suite.kafka)
        .find(|version| !spec.kafka.iter().any(|loaded| loaded == **version));
    if let Some(version) = missing {
        bail!(
            "these suites need Kafka {version}, which cluster {} was started without (--kafka)",
            spec.name
        );
    }
    Ok(())
}

fn start(name: &str, suites: &[&Suite], image: Image<'_>) -> Result<()> {
    let kafka: BTreeSet<&str> = suites.iter().flat_map(|suite| suite.kafka).copied().collect();
    let cluster = UpArgs {
        nodes: nodes_for(suites),
        kafka: kafka.into_iter().map(str::to_owned).collect(),
        network: Network::default(),
        default_kubelet: false,
        platform: Platform::default(),
    };

    let purpose = needs_operator(suites).then_some(image.purpose);
    let archive = if let Some(folder) = image.built {
        let archive = purpose
            .map(|purpose| prebuilt::image_for(folder, purpose))
            .transpose()?;
        (image.after_build)();
        up::up(name, &cluster)?;
        archive
    } else {
        operator::image_beside(purpose, image.after_build, || up::up(name, &cluster))?
    };

    archive.map_or(Ok(()), |archive| containerd::load(name, &archive))
}

fn ensure_down(name: &str) -> Result<()> {
    if enter::is_up(name)? {
        bail!("cluster {name} is up already: another run uses it, or end it with `cargo e2e --name {name} down`");
    }
    Ok(())
}

fn end(cluster: &str, keep: bool) -> Result<()> {
    if keep {
        println!("cluster {cluster} is kept: end it with `cargo e2e --name {cluster} down`");
        return Ok(());
    }
    down::down(cluster)
}

/// Runs `work` on the caller's own cluster. Afterwards it deletes what was created, unless a test failed or
/// `--keep` is set.
fn as_guest(
    target: &Target,
    arguments: &TestArgs,
    suites: &[&Suite],
    work: impl FnOnce(&mut Context) -> Result<bool>,
) -> Result<bool> {
    let mut context = context_for(target, arguments)?;
    let mut namespaces: Vec<&str> = suites.iter().flat_map(|suite| suite.namespaces).copied().collect();
    if needs_operator(suites) {
        namespaces.push(install::NAMESPACE);
    }

    existing_cluster::arrive(&context, &namespaces)?;
    let result = work(&mut context);

    if !arguments.keep && matches!(result, Ok(true)) {
        existing_cluster::leave(&context, &namespaces)?;
    } else {
        println!(
            "what was made is kept; to remove it:\n  {}",
            existing_cluster::how_to_leave(&namespaces)
        );
    }
    result
}

fn context_for(target: &Target, arguments: &TestArgs) -> Result<Context> {
    let mut context = Context::new(target.clone())?;
    context.only.clone_from(&arguments.only);
    context.quick = arguments.quick;
    if arguments.full {
        context.set_extent(Extent::Full);
    }
    Ok(context)
}

pub fn needs_operator(suites: &[&Suite]) -> bool {
    suites.iter().any(|suite| suite.operator)
}
