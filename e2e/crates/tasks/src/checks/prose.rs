//! Checks that the documentation and the operator's messages use the terms of Kafka and Kubernetes.

use super::messages;
use anyhow::{Context as _, Result, bail};
use local_cluster::paths;
use std::fs;
use std::path::Path;

/// Words to avoid, and what to write instead.
const GLOSSARY: [(&str, &str); 15] = [
    ("machine", "Kubernetes node"),
    ("machines", "Kubernetes nodes"),
    ("access right", "ACL"),
    ("access rights", "ACLs"),
    ("authority", "CA"),
    ("authorities", "CAs"),
    ("nobody leads", "there is no active controller"),
    ("voter of the first day", "initial voter"),
    ("volume claim", "PVC"),
    ("volume claims", "PVCs"),
    ("made anew", "created again, or renewed"),
    ("is told", "is reported"),
    ("are told", "are reported"),
    ("takes it up", "applies it, or adopts it"),
    ("comes back", "restarts, or becomes ready"),
];

/// Phrases that contain such a word but are allowed.
const ALLOWED_PHRASES: [&str; 3] = ["certificate authority", "certificate authorities", "virtual machine"];

/// Checks all pages of the documentation and all messages of the operator.
pub fn check() -> Result<()> {
    let root = paths::repository();
    let mut pages = vec![root.join("README.md")];
    for folder in ["docs", "docs/runbooks"] {
        for entry in fs::read_dir(root.join(folder))? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "md") {
                pages.push(path);
            }
        }
    }

    let mut wrong = Vec::new();
    for page in pages {
        let text = fs::read_to_string(&page).with_context(|| format!("read {}", page.display()))?;
        let found = problems(&text).into_iter();
        wrong.extend(found.map(|problem| format!("{}:{problem}", shown(&page))));
    }
    for (file, message) in messages::all()? {
        wrong.extend(avoided_words(&message).map(|problem| format!("{}: {problem}", shown(&file))));
    }

    if wrong.is_empty() {
        return Ok(());
    }
    bail!("words that have a better one:\n{}", wrong.join("\n"))
}

fn shown(page: &Path) -> String {
    page.strip_prefix(paths::repository())
        .unwrap_or(page)
        .display()
        .to_string()
}

/// Problems in a text, with line numbers. Code is left out.
fn problems(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut is_code = false;
    for (index, line) in text.lines().enumerate() {
        if line.trim_start().starts_with("```") {
            is_code = !is_code;
        }
        if is_code {
            continue;
        }

        found.extend(avoided_words(line).map(|problem| format!("{}: {problem}", index + 1)));
    }
    found
}

/// The words of the glossary in a line, each with what to write instead.
fn avoided_words(line: &str) -> impl Iterator<Item = String> + use<> {
    let mut words = format!(" {} ", words_of(line));
    for phrase in ALLOWED_PHRASES {
        words = words.replace(&format!(" {phrase} "), " ");
    }

    GLOSSARY
        .into_iter()
        .filter(move |(word, _)| words.contains(&format!(" {word} ")))
        .map(|(word, better)| format!("{word:?}: write {better}"))
}

/// Removes placeholders such as `{value}` from a message.
fn without_values(line: &str) -> String {
    let mut parts = line.split('{');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| {
        text + part.split_once('}').map_or(part, |(_, rest)| rest)
    })
}

/// The words of a line in lower case, separated by single spaces, without code and link targets.
fn words_of(line: &str) -> String {
    let line = without_values(line);
    let prose: String = line.split('`').step_by(2).collect::<Vec<_>>().join(" . ");

    let mut parts = prose.split("](");
    let first = parts.next().unwrap_or_default().to_owned();
    let after = parts.map(|part| part.split_once(')').map_or("", |(_, rest)| rest));
    let text = std::iter::once(first.as_str())
        .chain(after)
        .collect::<Vec<_>>()
        .join(" ");

    let is_separator = |character: char| !character.is_alphanumeric() && character != '\'';
    let words = text.split(is_separator).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join(" ").to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_to_avoid_are_found_outside_of_code() {
        let text = "a machine\n`machine` and a virtual machine\n```\nmachine\n```\nAccess rights";
        let found = problems(text);
        assert_eq!(
            found,
            [
                "1: \"machine\": write Kubernetes node",
                "6: \"access rights\": write ACLs"
            ]
        );
    }
}
