//! The content of a checkout at one moment, whether it is committed or not.

use crate::checkout;
use crate::plan::inputs::Inputs;
use anyhow::{Context as _, Result};
use local_cluster::digest;
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::SystemTime;

/// The only bit of a file's mode that Git keeps.
const EXECUTABLE: u32 = 0o100;

pub struct Snapshot {
    files: BTreeMap<String, File>,
}

#[derive(PartialEq, Eq)]
struct File {
    digest: String,
    is_executable: bool,
    modified: SystemTime,
}

impl Snapshot {
    pub fn take(root: &Path) -> Result<Self> {
        let mut files = BTreeMap::new();
        for name in checkout::files(root)? {
            match File::read(&root.join(&name)) {
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                file => {
                    let file = file.with_context(|| format!("read {name}"))?;
                    files.insert(name, file);
                }
            }
        }
        Ok(Self { files })
    }

    /// The same for the same names and contents, on every computer.
    pub fn digest(&self, inputs: &Inputs<'_>) -> String {
        let describe = |(name, file): (&String, &File)| format!("{name}\0{}\0{}\0", file.digest, file.is_executable);
        let described: String = self.files_in(inputs).map(describe).collect();
        digest::hex(described.as_bytes())
    }

    /// Whether one of the inputs was written between both snapshots, even if it has its former content again.
    pub fn is_edited_in(&self, later: &Self, inputs: &Inputs<'_>) -> bool {
        self.files_in(inputs).ne(later.files_in(inputs))
    }

    fn files_in(&self, inputs: &Inputs<'_>) -> impl Iterator<Item = (&String, &File)> {
        self.files.iter().filter(|(name, _)| inputs.contains(name))
    }
}

impl File {
    fn read(path: &Path) -> io::Result<Self> {
        let metadata = fs::symlink_metadata(path)?;

        // Git also lists links to folders, and the folders of other repositories.
        let content = if path.is_dir() { Vec::new() } else { fs::read(path)? };

        Ok(Self {
            digest: digest::hex(&content),
            is_executable: metadata.permissions().mode() & EXECUTABLE != 0,
            modified: metadata.modified()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use local_cluster::exec;
    use std::process::Command;

    #[test]
    fn the_digest_follows_names_contents_and_modes_but_not_commits_or_times() {
        for (edit, is_same) in [
            (
                "git -c user.name=a -c user.email=a@example.com commit --no-gpg-sign -m a",
                true,
            ),
            ("touch -d 2001-01-01 tracked", true),
            ("echo new > ignored", true),
            ("echo new > tracked", false),
            ("echo new > untracked", false),
            ("mv tracked moved", false),
            ("rm tracked", false),
            ("chmod +x tracked", false),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let digest_after = |line: &str| {
                exec::quietly(Command::new("sh").args(["-c", line]).current_dir(&folder)).unwrap();
                Snapshot::take(folder.path()).unwrap().digest(&Inputs::WholeCheckout)
            };

            let before = digest_after("git init && echo old > tracked && echo ignored > .gitignore && git add --all");
            assert_eq!(digest_after(edit) == before, is_same, "{edit}");
        }
    }
}
