//! Plays ordinary incidents with the operator and its guards, and on plain Kafka, and compares the witness's longest outages.
//!
//! Plain Kafka is the same cluster while the operator is stopped and the start check is off. There is one round, or three with
//! `--full`. `--only` chooses incidents by their names.

mod canary_soak;
mod incidents;
mod stage;

use anyhow::{Context as _, Result};
use e2e_harness::setups::bounded_cluster::NAMESPACE;
use e2e_harness::{Context, Figures, Measurement, Report, resources};
use incidents::{INCIDENTS, Incident};
use stage::{Guards, Stage};
use std::collections::BTreeMap;

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let choice = Report::of(context);
    let mut figures = Figures::default();

    let chosen: Vec<&Incident> = INCIDENTS
        .iter()
        .filter(|incident| choice.selects(incident.name))
        .collect();
    if !chosen.is_empty() {
        compare_outages(context, &chosen, &mut figures)?;
    }
    if choice.selects("canary_soak") {
        canary_soak::measure(context, &mut figures)?;
    }
    Ok(figures.0)
}

fn compare_outages(context: &Context, incidents: &[&Incident], figures: &mut Figures) -> Result<()> {
    let mut stage = Stage::start(context)?;
    let mut outages: BTreeMap<String, Vec<f64>> = BTreeMap::new();

    for _ in 0..context.size::<1, 3>() {
        for guards in [Guards::On, Guards::Off] {
            stage.switch(guards)?;

            for incident in incidents {
                let name = format!("outage_{}_{}", incident.name, guards.name());
                let seconds = stage.longest_outage(incident.play).context(name.clone())?;
                println!("          {name}: {seconds} s");
                outages.entry(name).or_default().push(seconds.into());
            }
        }
    }

    for (name, seconds) in outages {
        figures.add_spread(&name, seconds, "s");
    }

    // The judge also objects to a critical alert that outlasts an outage.
    stage.switch(Guards::On)?;
    let mut verdict = Report::of(context);
    stage.cluster.witness.judge(&mut verdict);
    let has_failed = !verdict.failed.is_empty();
    figures.add("failed_verdicts_of_the_witness", u8::from(has_failed).into(), "count");

    resources::clean(context, NAMESPACE)
}
