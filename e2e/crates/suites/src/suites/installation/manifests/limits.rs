//! Files beyond each limit that docs/limits.md has for them.

use anyhow::{Context as _, Result};
use e2e_harness::plugin::Plugin;
use e2e_harness::say;
use std::fs;
use std::time::Instant;

const TOPIC: &str = "---\napiVersion: productionkafka.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {name: a}\n";

/// The exit code and the message.
type Refusal = (i32, &'static str);
const TOO_LARGE: Refusal = (3, "the file is too large");
const UNREAD: Refusal = (1, "256 MiB or more");

/// A function that returns the file's text, because all together would take a gigabyte.
type Case = (&'static str, fn() -> String, Refusal);

const CASES: [Case; 7] = [
    ("bytes", || format!("{TOPIC}{}", "\n".repeat(256 << 20)), UNREAD),
    ("resources", || TOPIC.repeat(50_001), TOO_LARGE),
    (
        "values",
        || with_spec(&format!("[{}1]", "1,".repeat(100_000))).repeat(51),
        TOO_LARGE,
    ),
    ("text", || with_spec(&"a".repeat(1 << 20)).repeat(65), TOO_LARGE),
    (
        "comments",
        || {
            with_spec(&format!(
                "1\n{}",
                format!("#{}\n", "a".repeat(1 << 10)).repeat(65 << 10)
            ))
        },
        TOO_LARGE,
    ),
    ("anchors", || with_spec(&"\n- &a 1".repeat(50_001)), TOO_LARGE),
    (
        "aliases",
        || with_spec(&format!("\n- &a 1{}", "\n- *a".repeat(50_001))),
        TOO_LARGE,
    ),
];

fn with_spec(spec: &str) -> String {
    format!("{TOPIC}spec: {spec}\n")
}

pub fn of_files(plugin: &Plugin<'_>) -> Result<()> {
    let path = plugin.folder().join("large.yaml");

    for (limit, text, (code, message)) in CASES {
        fs::write(&path, text())?;
        let begun = Instant::now();
        let refused = plugin.expect("validate -f large.yaml", code, &[message]);
        say(&format!("too many {limit}: {:.1} s", begun.elapsed().as_secs_f64()));

        fs::remove_file(&path)?;
        refused.with_context(|| format!("a file with too many {limit}"))?;
    }
    Ok(())
}
