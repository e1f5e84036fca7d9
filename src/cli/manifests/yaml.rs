//! Reads and writes YAML. All other code uses this module, so that the library can be replaced.

pub(crate) mod positions;

use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use serde_saphyr::DuplicateKeyPolicy;

#[derive(Debug, thiserror::Error)]
pub enum YamlError {
    #[error("can't write as YAML: {0}")]
    Write(String),
    #[error("not valid YAML: {0}")]
    Read(String),
    #[error(
        "the file is too large: it can have {MAX_DOCUMENTS} resources with {MAX_VALUES} values together, 64 MiB of \
         text, 64 levels, and {MAX_ALIASES} YAML anchors and aliases each, which may expand to about a million \
         values; split it"
    )]
    TooLarge,
}

/// Above what one namespace can have (docs/limits.md).
const MAX_DOCUMENTS: usize = 50_000;
const MAX_VALUES: usize = 5_000_000;
const MAX_ALIASES: usize = 50_000;
const MAX_TEXT_BYTES: usize = 64 << 20;

/// The size of a file whose documents are parsed one by one, because the parser then limits only each of them.
pub struct FileSize {
    pub resources: usize,
    values: usize,
    text_bytes: usize,
}

impl FileSize {
    pub const fn of_documents(count: usize) -> Self {
        Self {
            resources: count,
            values: 0,
            text_bytes: 0,
        }
    }

    pub fn add(&mut self, value: &Value) {
        self.values += 1;
        match value {
            Value::String(text) => self.text_bytes += text.len(),
            Value::Array(items) => items.iter().for_each(|item| self.add(item)),
            Value::Object(fields) => fields.values().for_each(|field| self.add(field)),
            _ => {}
        }
    }

    pub const fn is_too_large(&self) -> bool {
        self.resources > MAX_DOCUMENTS || self.values > MAX_VALUES || self.text_bytes > MAX_TEXT_BYTES
    }
}

/// Writes a value as a YAML document. Strings that other parsers could read as booleans or dates are quoted.
pub fn to_string<T: Serialize>(value: &T) -> Result<String, YamlError> {
    serde_saphyr::to_string(value).map_err(|error| YamlError::Write(error.to_string()))
}

/// Reads one YAML document.
pub fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, YamlError> {
    serde_saphyr::from_str(text).map_err(|error| YamlError::Read(error.to_string()))
}

/// Reads a document as the commands read a resource: first as JSON, then as its type. [`from_str`] would compile the
/// YAML parser again for each type within the resource.
#[cfg(test)]
pub fn typed<T: DeserializeOwned>(text: &str) -> Result<T, YamlError> {
    productionkafka_api::json::typed(&from_str::<Value>(text)?).map_err(|error| YamlError::Read(error.to_string()))
}

/// Reads all YAML documents that aren't empty. Of a key that is repeated, the last value counts, as for kubectl.
pub fn documents<T: DeserializeOwned>(text: &str) -> Result<Vec<T>, YamlError> {
    let read = |policy| serde_saphyr::from_multiple_with_options(text, options(policy));

    let result = read(DuplicateKeyPolicy::Error).or_else(|error| {
        let serde_saphyr::Error::DuplicateMappingKey { location, .. } = error.without_snippet() else {
            return Err(error);
        };
        crate::cli::output::note(format_args!(
            "warning: line {} repeats a key, and later lines may, too: the last value counts",
            location.line()
        ));
        read(DuplicateKeyPolicy::LastWins)
    });

    result.map_err(|error| {
        if exceeds_limit(&error) {
            YamlError::TooLarge
        } else {
            // The lines around the error may be those of a Secret.
            YamlError::Read(error.without_snippet().to_string())
        }
    })
}

/// One document, for a caller that reports lines itself.
pub(crate) struct Parsed {
    /// Or why the text isn't valid.
    pub value: Result<Value, String>,
    /// The line of the error, or of the first key that is repeated.
    pub problem_line: Option<usize>,
}

pub(crate) fn parse(text: &str) -> Parsed {
    let read = |policy| serde_saphyr::from_str_with_options(text, options(policy));
    let line = |error: &serde_saphyr::Error| usize::try_from(error.location()?.line()).ok();

    let repeated = match read(DuplicateKeyPolicy::Error) {
        Ok(value) => {
            return Parsed {
                value: Ok(value),
                problem_line: None,
            };
        }
        Err(error) => line(&error),
    };
    match read(DuplicateKeyPolicy::LastWins) {
        Ok(value) => Parsed {
            value: Ok(value),
            problem_line: repeated,
        },
        Err(error) if exceeds_limit(&error) => Parsed {
            value: Err(YamlError::TooLarge.to_string()),
            problem_line: line(&error),
        },
        Err(error) => {
            let message = error.without_snippet().to_string();
            let cause = message.split(" at line ").next().unwrap_or_default();
            Parsed {
                value: Err(format!("not valid YAML: {cause}")),
                problem_line: line(&error),
            }
        }
    }
}

fn exceeds_limit(error: &serde_saphyr::Error) -> bool {
    match error.without_snippet() {
        serde_saphyr::Error::Budget { .. } | serde_saphyr::Error::AliasReplayLimitExceeded { .. } => true,
        // The parser wraps each error that occurs while it expands an alias.
        serde_saphyr::Error::AliasError { error, .. } => exceeds_limit(error),
        _ => false,
    }
}

fn options(duplicate_keys: DuplicateKeyPolicy) -> serde_saphyr::Options {
    serde_saphyr::options! {
        duplicate_keys: duplicate_keys,
        budget: serde_saphyr::budget! {
            max_documents: MAX_DOCUMENTS,
            max_nodes: MAX_VALUES,
            max_events: 2 * MAX_VALUES,
            max_anchors: MAX_ALIASES,
            max_aliases: MAX_ALIASES,
            max_merge_keys: MAX_ALIASES,
            // Hundreds of topics may share one anchor. The parser still limits how much all aliases expand to.
            enforce_alias_anchor_ratio: false,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_file_can_have_more_resources_than_a_namespace_and_has_a_limit() {
        let file = |count| documents::<Value>(&"---\na: 1\n".repeat(count));
        assert_eq!(file(20_000).unwrap().len(), 20_000);
        assert!(matches!(file(MAX_DOCUMENTS + 1), Err(YamlError::TooLarge)));
    }

    #[test]
    fn a_document_beyond_a_limit_is_reported_with_the_limits() {
        // Anchors have the limit that is the cheapest to reach.
        let anchors = "- &a 1\n".repeat(60_000);
        assert_eq!(parse(&anchors).value, Err(YamlError::TooLarge.to_string()));
    }

    #[test]
    fn many_items_can_share_one_anchor() {
        let text = format!("- &shared {{partitions: 3}}\n{}", "- <<: *shared\n".repeat(500));

        assert_eq!(parse(&text).value, Ok(json!(vec![json!({"partitions": 3}); 501])));
    }

    #[test]
    fn aliases_that_expand_exponentially_are_rejected() {
        let mut lines = vec!["- &level0 x".to_owned()];
        for level in 1..10 {
            let aliases = vec![format!("*level{}", level - 1); 10];
            lines.push(format!("- &level{level} [{}]", aliases.join(", ")));
        }

        assert_eq!(parse(&lines.join("\n")).value, Err(YamlError::TooLarge.to_string()));
    }

    #[test]
    fn aliases_that_expand_to_too_much_text_are_reported_with_the_limits() {
        let text = format!("- &long {{key: {}}}\n{}", "x".repeat(100_000), "- *long\n".repeat(1000));

        assert_eq!(parse(&text).value, Err(YamlError::TooLarge.to_string()));
        assert!(matches!(documents::<Value>(&text), Err(YamlError::TooLarge)));
    }

    #[test]
    fn the_last_value_of_a_repeated_key_counts() {
        assert_eq!(documents::<Value>("a: 1\na: 2").unwrap(), [json!({"a": 2})]);
    }

    #[test]
    fn an_error_names_its_line_and_quotes_no_other() {
        let error = documents::<Value>("kind: Secret\npassword: hunter2\nuser: a: b\n").unwrap_err();

        let text = error.to_string();
        assert!(text.contains("line 3") && !text.contains("hunter2"), "{text}");
    }
}
