//! Tells what blocks the restart of one node from what blocks other changes of its cluster.

use crate::controller::dry_run::{Preview, RestartStep};

/// Leaves only the holds that come before the restart of `node`. In an outage, somebody who reads "held" would reach
/// for a harsher remedy. The other holds stay in the plan, as remarks.
pub fn keep_those_before(node: i32, preview: &mut Preview) {
    let has_node = |step: &RestartStep| step.pods.iter().any(|pod| pod.node == node);
    let Some(own_step) = preview.restarts.iter().position(has_node) else {
        return;
    };

    for hold in std::mem::take(&mut preview.holds) {
        let waits = |step: &RestartStep| step.pods.iter().any(|pod| hold.before.as_ref() == Some(&pod.pod));
        match preview.restarts.iter_mut().enumerate().find(|(_, step)| waits(step)) {
            Some((index, _)) if index <= own_step => preview.holds.push(hold),
            Some((_, later)) => later.warnings.push(hold.why),
            None => preview
                .notes
                .push(format!("whether this delays the restart: {}", hold.why)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controller::dry_run::{Hold, PodRestart, Verdict};

    fn step(node: i32) -> RestartStep {
        let pod = PodRestart {
            node,
            pod: format!("pod-{node}"),
            reasons: Vec::new(),
            parts: Vec::new(),
            settings: Vec::new(),
        };
        RestartStep {
            pods: vec![pod],
            warnings: Vec::new(),
        }
    }

    #[test]
    fn a_restart_is_held_only_by_what_comes_before_it() {
        for (node, before, expected) in [
            (1, Some("pod-1"), Verdict::Held),
            (2, Some("pod-1"), Verdict::Held),
            (1, Some("pod-2"), Verdict::Changes),
            (1, None, Verdict::Changes),
            // It isn't among the restarts that can happen.
            (3, None, Verdict::Held),
        ] {
            let hold = Hold {
                before: before.map(str::to_owned),
                why: "broker 2 is behind".to_owned(),
            };
            let mut preview = Preview {
                restarts: vec![step(1), step(2)],
                holds: vec![hold],
                ..Preview::default()
            };

            keep_those_before(node, &mut preview);

            assert_eq!(preview.verdict(), expected, "node {node}, before {before:?}");
            assert!(serde_json::to_string(&preview).unwrap().contains("broker 2 is behind"));
        }
    }
}
