//! Writes the release notes: how to install the release, and the commits since the last one.

use super::artifacts::{Registry, VERSION};
use anyhow::{Context as _, Result};
use local_cluster::versions::LAST_RELEASE;
use local_cluster::{exec, paths};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::Command;

/// Number of commits to list. GitHub accepts 125 000 characters.
const MAX_COMMITS: usize = 1000;
/// Heading of commits whose subject doesn't begin with an area.
const OTHERS: &str = "other";

/// Writes `notes.md` into `to`.
pub fn write(registry: &Registry, to: &Path) -> Result<()> {
    let tags = git(&["tag", "--list", "v*", "--merged", "HEAD", "--sort=-version:refname"])?;
    // The first releases have no tags.
    let last = last_release(&tags).unwrap_or_else(|| format!("{LAST_RELEASE:.8}"));

    let subjects = git(&[
        "log",
        "--no-merges",
        "--reverse",
        "--format=%s",
        &format!("{last}..HEAD"),
    ])?;
    let changes = changes(&last, &subjects);
    fs::write(to.join("notes.md"), installation(registry) + &changes).context("write notes.md")
}

fn git(words: &[&str]) -> Result<String> {
    exec::output(Command::new("git").arg("-C").arg(paths::repository()).args(words))
}

/// The newest tag except that of this release, and those of candidates such as `v0.5.0-rc1`.
fn last_release(tags: &str) -> Option<String> {
    let own = format!("v{VERSION}");
    tags.lines()
        .find(|tag| **tag != own && !tag.contains('-'))
        .map(str::to_owned)
}

fn installation(Registry { charts, image }: &Registry) -> String {
    format!(
        "## Install

```sh
helm install productionkafka-crds oci://{charts}/productionkafka-crds --version {VERSION}
helm install productionkafka oci://{charts}/productionkafka --version {VERSION} \\
  --namespace productionkafka-system --create-namespace --wait
```

Without Helm: `kubectl apply --server-side -f install.yaml`. `dev.yaml` is a small cluster to begin with. The files
`productionkafka-*` are the command line, which needs `chmod +x` after the download. `productionkafka.yaml` is its krew manifest.

Before an upgrade, read `CHANGELOG.md`.

The image `{image}:{VERSION}` and the charts are signed with cosign. `image.txt` has the image's digest.

"
    )
}

/// The subjects of the commits, grouped by area.
fn changes(last: &str, subjects: &str) -> String {
    let mut areas: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for subject in subjects.lines().take(MAX_COMMITS) {
        let (area, change) = split(subject);
        areas.entry(area).or_default().push(change);
    }

    let mut text = format!("## Changes since {last}\n");
    for (area, changes) in areas {
        let _ = writeln!(text, "\n**{}**\n", escaped(area));
        for change in changes {
            let _ = writeln!(text, "- {}", escaped(change));
        }
    }

    let more = subjects.lines().count().saturating_sub(MAX_COMMITS);
    if more > 0 {
        let _ = writeln!(text, "\nAnd {more} more commits.");
    }
    text
}

/// Area and change of a subject such as `charts: allow three replicas`.
fn split(subject: &str) -> (&str, &str) {
    let is_area = |text: &str| text.split(' ').count() <= 2 && !text.is_empty();
    subject
        .split_once(": ")
        .filter(|(area, _)| is_area(area))
        .unwrap_or((OTHERS, subject))
}

/// Text without meaning for Markdown.
fn escaped(text: &str) -> String {
    let is_special = |character: char| "\\`*_[]<>#|~&".contains(character);
    let mut escaped = String::new();
    for character in text.chars() {
        if is_special(character) {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_are_grouped_by_area_and_escaped() {
        let subjects = "users: keep <x>\ncharts: allow three replicas\nusers: renew a_b\n\
                        a subject without any area: it stays whole";
        let text = changes("v0.1.0", subjects);
        let expected = "## Changes since v0.1.0

**charts**

- allow three replicas

**other**

- a subject without any area: it stays whole

**users**

- keep \\<x\\>
- renew a\\_b
";
        assert_eq!(text, expected);
    }

    #[test]
    fn long_lists_end_with_the_number_of_other_commits() {
        let text = changes("v0.1.0", &"tests: one more\n".repeat(MAX_COMMITS + 7));
        assert_eq!(text.matches("- one more").count(), MAX_COMMITS);
        assert!(text.ends_with("And 7 more commits.\n"));
    }

    #[test]
    fn the_last_release_is_not_this_one() {
        assert_eq!(
            last_release(&format!("v{VERSION}\nv{VERSION}-rc1\nv0.0.9\nv0.0.8\n")).as_deref(),
            Some("v0.0.9")
        );
        assert_eq!(last_release(&format!("v{VERSION}\n")), None);
    }
}
