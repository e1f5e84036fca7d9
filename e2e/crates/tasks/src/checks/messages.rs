//! Finds the texts in the operator's code that people may read: statuses, events, logs, errors and help.

use anyhow::{Context as _, Result, anyhow};
use local_cluster::paths;
use proc_macro2::{Delimiter, TokenStream, TokenTree};
use std::fs;
use std::path::{Path, PathBuf};

/// Its strings are for programs, such as Kafka's configuration.
const IGNORED_FOLDER: &str = "crates/decisions/src/render";

/// Each message with its file.
pub fn all() -> Result<Vec<(PathBuf, String)>> {
    let mut messages = Vec::new();

    for folder in ["src", "crates"] {
        let entries = walkdir::WalkDir::new(paths::repository().join(folder)).sort_by_file_name();
        for entry in entries.into_iter().filter_entry(|entry| !is_ignored(entry.path())) {
            let file = entry?.into_path();
            if file.extension().is_some_and(|extension| extension == "rs") {
                let source = fs::read_to_string(&file).with_context(|| format!("read {}", file.display()))?;
                let found = of_source(&source).with_context(|| format!("parse {}", file.display()))?;
                messages.extend(found.into_iter().map(|message| (file.clone(), message)));
            }
        }
    }
    Ok(messages)
}

fn is_ignored(path: &Path) -> bool {
    let is_test = path
        .file_stem()
        .is_some_and(|name| name == "tests" || name == "test_support");
    is_test || path.ends_with(IGNORED_FOLDER)
}

fn of_source(source: &str) -> Result<Vec<String>> {
    let (product, _tests) = source.split_once("\nmod tests {").unwrap_or((source, ""));
    let tokens = product.parse().map_err(|error| anyhow!("{error}"))?;

    let mut texts = string_literals(tokens);
    texts.retain(|text| is_message(text));
    Ok(texts)
}

/// Leaves out doc comments, which are attributes with a string.
fn string_literals(tokens: TokenStream) -> Vec<String> {
    let of_token = |token| match token {
        TokenTree::Group(group) => {
            let first = group.stream().into_iter().next();
            let is_comment = group.delimiter() == Delimiter::Bracket
                && matches!(first, Some(TokenTree::Ident(name)) if name == "doc");
            if is_comment {
                Vec::new()
            } else {
                string_literals(group.stream())
            }
        }
        TokenTree::Literal(literal) => {
            let text = literal.to_string().replace("\\\n", "").replace("\\n", " ");
            vec![text.trim_matches('"').split_whitespace().collect::<Vec<_>>().join(" ")]
        }
        TokenTree::Ident(_) | TokenTree::Punct(_) => Vec::new(),
    };
    tokens.into_iter().flat_map(of_token).collect()
}

/// A message has at least two words in lower case, and isn't a CEL rule.
fn is_message(text: &str) -> bool {
    let is_word =
        |word: &&str| word.len() > 1 && word.chars().all(|letter| letter.is_ascii_lowercase() || letter == '\'');
    text.split(' ').filter(is_word).count() > 1 && !text.contains(" == ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_sentences_of_the_product_are_messages() {
        let source = "/// a doc comment\nfn f() { warn!(\"the pod \\\n    is gone\"); g(\"log.dirs\"); }\n\
                      #[cfg(test)]\nmod tests { const A: &str = \"only in tests\"; }";

        assert_eq!(of_source(source).unwrap(), ["the pod is gone"]);
    }
}
