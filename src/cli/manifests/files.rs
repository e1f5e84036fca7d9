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
    /// A link to a folder, a broken link or a device.
    NoFile,
}

impl File {
    /// Why the file's resources can't be checked, and what to do.
    pub const fn obstacle(&self) -> Option<&'static str> {
        match self.role {
            Role::Named | Role::Found => None,
            Role::HelmTemplate => Some("this is a template of a chart: pass the output of `helm template`"),
            Role::KustomizePatch => Some("this is a patch: pass the output of `kubectl kustomize`"),
            Role::NoFile => Some("this is no file, and links to folders aren't followed: pass its target"),
        }
    }
}

impl Files {
    pub fn list(&self) -> Result<Vec<File>, FileError> {
        let mut files = Vec::new();
        for path in self.file.iter().chain(&self.filename) {
            if path.is_dir() {
                files.extend(find_manifest_files(path)?);
            } else {
                files.push(File {
                    path: path.clone(),
                    role: Role::Named,
                });
            }
        }
        Ok(files)
    }
}

/// Finds all that `kubectl apply --recursive` reads, which includes hidden files and folders.
fn find_manifest_files(folder: &Path) -> Result<Vec<File>, FileError> {
    let mut paths = Vec::new();
    for entry in WalkDir::new(folder).sort_by_file_name().min_depth(1) {
        let entry = entry.map_err(|error| FileError::Read {
            path: folder.to_owned(),
            source: error.into(),
        })?;

        let links_to_folder = entry.path_is_symlink() && entry.path().is_dir();
        if links_to_folder || !entry.file_type().is_dir() && has_manifest_extension(&entry) {
            paths.push(entry.into_path());
        }
    }

    let patches: BTreeSet<PathBuf> = paths.iter().filter_map(|path| patches_of(path)).flatten().collect();
    let has_templates = |folder: &Path| folder.ends_with("templates") && folder.with_file_name("Chart.yaml").exists();
    let with_role = |path: PathBuf| {
        let role = if !path.is_file() {
            Role::NoFile
        } else if path.ancestors().any(has_templates) {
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

/// Compares the end of the name, because kubectl also applies a file that is named only `.yaml`.
fn has_manifest_extension(entry: &DirEntry) -> bool {
    let name = entry.file_name().to_string_lossy().to_lowercase();
    [".yaml", ".yml", ".json"]
        .iter()
        .any(|extension| name.ends_with(extension))
}

/// `None` unless the file is a kustomization.
fn patches_of(path: &Path) -> Option<Vec<PathBuf>> {
    if path.file_stem()? != "kustomization" || !path.is_file() {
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
