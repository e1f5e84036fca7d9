//! The files and folders with manifests that a command reads.

use super::resource_file::{self, FileError};
use super::yaml;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use walkdir::{DirEntry, WalkDir};

#[derive(Debug, Default, clap::Args)]
pub struct Files {
    /// Files with YAML or JSON, or folders, which are searched with their subfolders; `-`: standard input.
    #[arg(required_unless_present = "filename")]
    pub file: Vec<PathBuf>,
    /// A file, a folder, or `-` for standard input. It can be repeated.
    #[arg(short, long, value_name = "FILE")]
    pub filename: Vec<PathBuf>,
}

pub struct File {
    pub path: PathBuf,
    pub role: Role,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The command line names it.
    Named,
    /// It was found in a folder, and may belong to another program.
    Found,
    /// It is only complete after `helm template`.
    HelmTemplate,
    /// It is only complete after `kubectl kustomize`.
    KustomizePatch,
}

impl File {
    /// `None` for a file in a folder that has none of the operator's resources. It needn't be valid YAML.
    pub fn text(&self) -> Result<Option<String>, FileError> {
        let is_relevant =
            |text: &str| self.role == Role::Named || text.contains("productionkafka.") || text.contains("Kafka");

        match resource_file::read(&self.path) {
            Ok(text) => Ok(is_relevant(&text).then_some(text)),
            Err(FileError::Text { .. })
                if std::fs::read(&self.path).is_ok_and(|bytes| !is_relevant(&String::from_utf8_lossy(&bytes))) =>
            {
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// What to do about a file that has no complete resources.
    pub const fn incomplete(&self) -> Option<&'static str> {
        match self.role {
            Role::Named | Role::Found => None,
            Role::HelmTemplate => Some("this is a template of a chart: pass the output of `helm template`"),
            Role::KustomizePatch => Some("this is a patch: pass the output of `kubectl kustomize`"),
        }
    }
}

impl Files {
    pub fn list(&self) -> Result<Vec<File>, FileError> {
        let mut files = Vec::new();
        for path in self.file.iter().chain(&self.filename) {
            if path.is_dir() {
                files.extend(search(path)?);
            } else {
                files.push(File {
                    path: path.clone(),
                    role: Role::Named,
                });
            }
        }
        Ok(files)
    }

    /// The resources of all files.
    pub fn documents(&self) -> Result<Vec<Value>, FileError> {
        let mut all = Vec::new();
        for file in self.list()? {
            let Some(text) = file.text()? else { continue };
            if let Some(advice) = file.incomplete() {
                super::output::note(format_args!("warning: {} is left out; {advice}", file.path.display()));
                continue;
            }

            let documents = resource_file::documents(&text);
            all.extend(documents.map_err(|error| FileError::Within(file.path, error.into()))?);
        }
        Ok(all)
    }
}

fn search(folder: &Path) -> Result<Vec<File>, FileError> {
    let is_visible = |entry: &DirEntry| entry.depth() == 0 || !entry.file_name().to_string_lossy().starts_with('.');
    let mut paths = Vec::new();
    for entry in WalkDir::new(folder)
        .sort_by_file_name()
        .into_iter()
        .filter_entry(is_visible)
    {
        let path = entry
            .map_err(|error| FileError::Read {
                path: folder.to_owned(),
                source: error.into(),
            })?
            .into_path();
        let extension = path.extension().unwrap_or_default();
        if ["yaml", "yml", "json"]
            .iter()
            .any(|known| extension.eq_ignore_ascii_case(known))
            && path.is_file()
        {
            paths.push(path);
        }
    }

    let patches: BTreeSet<PathBuf> = paths.iter().filter_map(|path| patches_of(path)).flatten().collect();
    let has_templates = |folder: &Path| folder.ends_with("templates") && folder.with_file_name("Chart.yaml").exists();
    let with_role = |path: PathBuf| {
        let role = if path.ancestors().any(has_templates) {
            Role::HelmTemplate
        } else if path.canonicalize().is_ok_and(|path| patches.contains(&path)) {
            Role::KustomizePatch
        } else {
            Role::Found
        };
        File {
            path: path.strip_prefix(".").unwrap_or(&path).to_owned(),
            role,
        }
    };
    Ok(paths.into_iter().map(with_role).collect())
}

/// `None` unless the file is a kustomization.
fn patches_of(path: &Path) -> Option<Vec<PathBuf>> {
    if path.file_stem()? != "kustomization" {
        return None;
    }

    let kustomization: Value = yaml::from_str(&resource_file::read(path).ok()?).ok()?;
    let lists = ["patches", "patchesStrategicMerge"]
        .into_iter()
        .filter_map(|field| kustomization.get(field)?.as_array());
    let names = lists
        .flatten()
        .filter_map(|patch| patch.get("path").unwrap_or(patch).as_str());
    Some(
        names
            .filter_map(|name| path.with_file_name(name).canonicalize().ok())
            .collect(),
    )
}
