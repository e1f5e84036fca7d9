//! Reads and writes YAML. All other code uses this module, so that the library can be replaced.

use serde::{Serialize, de::DeserializeOwned};

#[derive(Debug, thiserror::Error)]
pub enum YamlError {
    #[error("can't write as YAML: {0}")]
    Write(String),
    #[error("not valid YAML: {0}")]
    Read(String),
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
    serde_json::from_value(from_str(text)?).map_err(|error| YamlError::Read(error.to_string()))
}

/// Reads all YAML documents that aren't empty.
pub fn documents<T: DeserializeOwned>(text: &str) -> Result<Vec<T>, YamlError> {
    serde_saphyr::from_multiple(text).map_err(|error| YamlError::Read(error.to_string()))
}
