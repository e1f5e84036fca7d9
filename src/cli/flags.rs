//! Flags that many commands share, with the names that kubectl uses.

use super::manifests::yaml;
use super::output;
use crate::k8s::client::{self, ClientError, Clients, KubeContext};
use serde::Serialize;
use std::ffi::OsString;

#[derive(Clone, Debug, Default, clap::Args)]
pub struct KubeFlags {
    /// Namespace. By default, that of the context.
    #[arg(short, long, value_parser = name)]
    pub namespace: Option<String>,
    #[command(flatten)]
    pub cluster: KubeContext,
}

impl KubeFlags {
    /// Their default namespace is the chosen one.
    pub async fn clients(&self) -> Result<Clients, ClientError> {
        let mut config = client::config(&self.cluster).await?;
        if let Some(namespace) = self.namespace.as_ref().filter(|name| !name.is_empty()) {
            config.default_namespace.clone_from(namespace);
        }
        client::from_config(config)
    }

    pub async fn client(&self) -> Result<kube::Client, ClientError> {
        Ok(self.clients().await?.calls)
    }

    #[must_use]
    pub fn in_context(&self, context: Option<String>) -> Self {
        let mut flags = self.clone();
        flags.cluster.context = context.or(flags.cluster.context);
        flags
    }
}

/// Parses the name of an object. It becomes a part of addresses and selectors.
pub fn name(text: &str) -> Result<String, &'static str> {
    let is_name = text.len() <= 253
        && !text.starts_with('.')
        && text
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.'));

    if is_name {
        Ok(text.to_owned())
    } else {
        Err("a name has at most 253 lower-case letters, digits, - and .")
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    #[default]
    #[value(alias = "table", alias = "wide")]
    Text,
    Json,
}

#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub struct OutputFlag {
    /// Format of the output.
    #[arg(short, long, default_value = "text", value_name = "FORMAT")]
    pub output: Format,
}

impl OutputFlag {
    pub fn is_json(self) -> bool {
        self.output == Format::Json
    }

    pub fn print(self, value: &impl Serialize, text: impl FnOnce() -> String) {
        if self.is_json() {
            output::json(value);
        } else {
            output::print(text());
        }
    }

    /// The same for a text that is escaped already, and may have colours.
    pub fn styled(self, value: &impl Serialize, text: &str) {
        if self.is_json() {
            output::json(value);
        } else {
            output::styled(text);
        }
    }

    /// Prints what happens meanwhile. It must not mix with JSON.
    pub fn progress(self, text: impl std::fmt::Display) {
        if self.is_json() {
            output::note(text.to_string().trim_end());
        } else {
            output::print(text);
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
enum ManifestFormat {
    #[default]
    Yaml,
    Json,
}

#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub struct ManifestFlag {
    /// Format of the resources.
    #[arg(short, long, default_value = "yaml", value_name = "FORMAT")]
    output: ManifestFormat,
}

impl ManifestFlag {
    /// Prints one object of a stream that `kubectl apply -f -` reads.
    pub fn print(self, object: &impl Serialize) -> Result<(), yaml::YamlError> {
        match self.output {
            ManifestFormat::Yaml => output::file(&format!("---\n{}", yaml::to_string(object)?)),
            ManifestFormat::Json => output::json(object),
        }
        Ok(())
    }
}

/// Moves kubectl's flags from before the subcommand to behind it. kubectl accepts them in both places.
pub fn after_subcommand(mut words: Vec<OsString>) -> Vec<OsString> {
    let is_flag = |word: &str| {
        matches!(
            word,
            "-n" | "--namespace" | "--context" | "--kubeconfig" | "--as" | "--as-group"
        )
    };

    let mut flag_words = 0;
    while let Some(word) = words.get(flag_words + 1).and_then(|word| word.to_str()) {
        match word.split_once('=') {
            Some((flag, _)) if is_flag(flag) => flag_words += 1,
            None if is_flag(word) => flag_words += 2,
            _ => break,
        }
    }

    let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
    if let Some(arguments) = words.get_mut(1..end).filter(|arguments| flag_words < arguments.len()) {
        arguments.rotate_left(flag_words);
    }
    words
}

#[cfg(test)]
mod tests {
    #[test]
    fn flags_may_stand_before_the_subcommand() {
        for (given, moved) in [
            (
                "p -n a --context=b shell c -- ls -n",
                "p shell c -n a --context=b -- ls -n",
            ),
            ("p -n", "p -n"),
            ("p status -n a", "p status -n a"),
        ] {
            assert_eq!(
                super::after_subcommand(given.split(' ').map(Into::into).collect()),
                given_words(moved)
            );
        }
    }

    fn given_words(line: &str) -> Vec<&str> {
        line.split(' ').collect()
    }
}
