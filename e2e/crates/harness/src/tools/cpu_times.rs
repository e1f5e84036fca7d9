//! CPU time of the local cluster's processes and threads.

use crate::Context;
use anyhow::{Context as _, Result};

/// Linux counts 100 ticks a second.
const MILLISECONDS_PER_TICK: f64 = 10.0;

/// A line of `/proc/PID/stat`, with times in milliseconds.
#[derive(Debug, PartialEq)]
pub struct Task {
    pub name: String,
    pub own: f64,
}

/// `files`: paths or patterns for the shell.
pub fn read(context: &Context, files: &str) -> Result<Vec<Task>> {
    // A task may end before its file is read. `grep` fails if there is none.
    let text = context.sh(&format!("cat {files} 2>/dev/null | grep ."))?;
    text.lines()
        .map(|line| parse(line).with_context(|| format!("read {line:?}")))
        .collect()
}

fn parse(line: &str) -> Option<Task> {
    let (name, fields) = line.split_once(" (")?.1.rsplit_once(") ")?;
    let mut ticks = fields.split(' ').skip(11).map_while(|field| field.parse::<f64>().ok());
    let user_and_system = ticks.next()? + ticks.next()?;

    Some(Task {
        name: name.to_owned(),
        own: user_and_system * MILLISECONDS_PER_TICK,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_with_a_space_does_not_shift_the_times() {
        let task = parse("71 (C2 CompilerThre) S 1 7 7 0 -1 4194368 90 0 0 0 300 20 4 1 20 0");

        let expected = Task {
            name: "C2 CompilerThre".to_owned(),
            own: 3200.0,
        };
        assert_eq!(task, Some(expected));
    }
}
