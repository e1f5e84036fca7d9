//! Reads the resources that `kubectl apply` would send, and lists what it can't read. All commands that check manifests use it.
//!
//! It never quotes a file, because a link in a pull request can point to one with secrets.

mod documents;
pub(super) mod files;
pub(super) mod offline;
pub(super) mod resource_file;
pub(super) mod text;
pub(crate) mod yaml;

use super::output;
use super::validate::problem::Severity;
use super::validate::report::Entry;
use documents::Document;
use files::{File, Files, Role};
use resource_file::FileError;
use serde_json::Value;
use std::path::Path;
use std::sync::Arc;
use yaml::{FileSize, YamlError};

#[derive(Default)]
pub struct Manifests {
    /// Those of all kinds, also of other projects.
    pub resources: Vec<Manifest>,
    /// Problems of files and documents.
    pub problems: Vec<Entry>,
}

pub struct Manifest {
    pub resource: Value,
    pub origin: Origin,
}

/// Where a resource is written.
#[derive(Clone)]
pub struct Origin {
    pub file: Arc<Path>,
    document: Arc<Document>,
    /// Its path within a list, such as `items[2].`.
    prefix: String,
}

impl Origin {
    pub fn line_of(&self, field: &str) -> usize {
        self.document.line_of(&format!("{}{field}", self.prefix))
    }
}

impl Manifests {
    pub fn read(files: &Files) -> Result<Self, FileError> {
        let mut manifests = Self::default();
        for file in files.list()? {
            manifests.add_file(&file)?;
        }
        Ok(manifests)
    }

    /// For commands without a report of their own: the first error fails, and the other problems are printed.
    pub fn into_resources(self) -> Result<Vec<Value>, FileError> {
        for problem in &self.problems {
            if problem.severity == Severity::Error {
                return Err(FileError::Document(problem.to_string()));
            }
            output::note(problem);
        }
        Ok(self.resources.into_iter().map(|manifest| manifest.resource).collect())
    }

    fn add_file(&mut self, file: &File) -> Result<(), FileError> {
        let text = match file.role {
            Role::NoFile => String::new(),
            Role::Named => resource_file::read(&file.path)?,
            _ => match resource_file::read(&file.path) {
                Err(FileError::Text { source, .. }) if !has_own_bytes(&file.path) => {
                    self.note(file, 1, Severity::NotChecked, &source.to_string());
                    return Ok(());
                }
                text => text?,
            },
        };

        let documents = documents::split(&text);
        if let Some(advice) = file.obstacle() {
            if file.role == Role::NoFile || documents.iter().any(may_have_own_resource) {
                self.note(file, 1, Severity::NotChecked, advice);
            }
            return Ok(());
        }

        let has_capitals = file
            .path
            .extension()
            .is_some_and(|extension| extension != extension.to_ascii_lowercase());
        if file.role == Role::Found && has_capitals && documents.iter().any(may_have_own_resource) {
            let advice = "kubectl skips this file in a folder: write its extension in lower case";
            self.note(file, 1, Severity::Warning, advice);
        }

        let first_resource = self.resources.len();
        if let Err(error) = self.add_documents(file, documents) {
            self.resources.truncate(first_resource);
            self.note(file, 1, severity_of_failure(file, &text), &error.to_string());
        }
        self.note_stray_text(file, first_resource);
        Ok(())
    }

    /// Fails as soon as the file is known to be too large.
    fn add_documents(&mut self, file: &File, documents: Vec<Document>) -> Result<(), YamlError> {
        let mut size = FileSize::of_documents(documents.len());

        for document in documents {
            if size.is_too_large() {
                break;
            }
            let before = self.resources.len();
            self.add_document(file, &Arc::new(document));

            // A list is one document.
            let added = self.resources.get(before..).unwrap_or_default();
            size.resources += added.len().saturating_sub(1);
            for manifest in added {
                size.add(&manifest.resource);
            }
        }

        if size.is_too_large() {
            Err(YamlError::TooLarge)
        } else {
            Ok(())
        }
    }

    /// The marker of a merge conflict is valid YAML, but kubectl and Kustomize fail on a document that isn't an object.
    fn note_stray_text(&mut self, file: &File, first_resource: usize) {
        let of_file = self.resources.get(first_resource..).unwrap_or_default();
        let is_own = |manifest: &Manifest| looks_own(&manifest.origin.document.text);
        let stray = of_file.iter().find(|manifest| manifest.resource.is_string());

        if let Some(stray) = stray
            && of_file.iter().any(is_own)
        {
            let line = stray.origin.document.lines_before + 1;
            let message = "this document is only text, which kubectl rejects: remove it";
            self.note(file, line, Severity::Warning, message);
        }
    }

    fn add_document(&mut self, file: &File, document: &Arc<Document>) {
        let parsed = yaml::parse(&document.text);
        let line = document.lines_before + parsed.problem_line.unwrap_or(1);
        let is_own = looks_own(&document.text);

        let value = match parsed.value {
            Ok(value) => value,
            Err(why) => {
                let hint = text::odd_space(&document.text).map(|space| format!("; in this document, {space}"));
                let severity = severity_of_failure(file, &document.text);
                return self.note(file, line, severity, &(why + &hint.unwrap_or_default()));
            }
        };

        if parsed.problem_line.is_some() && is_own {
            let kinds = document.text.lines().filter(|line| line.starts_with("kind:"));
            if kinds.count() > 1 {
                let message = "the document has two resources, and only the last one counts: add the missing `---`";
                self.note(file, line, Severity::Error, message);
            } else {
                let message = "a key is repeated, and only its last value counts: remove one";
                self.note(file, line, Severity::Warning, message);
            }
        }

        for item in resource_file::items(value) {
            let origin = Origin {
                file: Arc::from(file.path.as_path()),
                document: Arc::clone(document),
                prefix: item.prefix,
            };
            self.resources.push(Manifest {
                resource: item.resource,
                origin,
            });
        }
    }

    fn note(&mut self, file: &File, line: usize, severity: Severity, message: &str) {
        self.problems.push(Entry {
            file: file.path.display().to_string(),
            line,
            severity,
            resource: None,
            field: None,
            message: message.to_owned(),
        });
    }
}

/// A folder may have files of other projects, which this operator doesn't judge.
fn severity_of_failure(file: &File, text: &str) -> Severity {
    if file.role == Role::Found && !looks_own(text) {
        Severity::NotChecked
    } else {
        Severity::Error
    }
}

/// Whether a text that can't be parsed is meant for this operator. It only chooses how loud that is reported.
fn looks_own(text: &str) -> bool {
    text.lines().any(|line| {
        line.contains("apiVersion") && line.contains("productionkafka.")
            || line.contains("kind") && line.contains("Kafka")
    })
}

fn has_own_bytes(path: &Path) -> bool {
    std::fs::read(path).is_ok_and(|bytes| looks_own(&String::from_utf8_lossy(&bytes)))
}

/// kubectl applies a template or a patch like any other file, if it can parse it.
fn may_have_own_resource(document: &Document) -> bool {
    let Ok(value) = yaml::parse(&document.text).value else {
        return looks_own(&document.text);
    };

    let items = resource_file::items(value);
    let mut kinds = items.iter().filter_map(|item| resource_file::kind_of(&item.resource));
    kinds.any(|kind| kind.contains("Kafka"))
}
