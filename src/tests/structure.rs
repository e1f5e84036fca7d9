//! Checks that folders stay small.

use super::sources::{CRATES, Crate, SourceFile, root};
use std::collections::BTreeSet;

/// With more files and folders side by side, a reader can't tell which of them belong together.
const MOST_ENTRIES: usize = 25;

#[test]
fn no_folder_of_source_code_has_too_many_entries() {
    let files: Vec<SourceFile> = CRATES.iter().flat_map(Crate::files_with_tests).collect();
    let folders: BTreeSet<_> = files.iter().filter_map(|file| file.path.parent()).collect();

    let mut wide = Vec::new();
    for folder in folders {
        let entries = std::fs::read_dir(root().join(folder)).unwrap().count();
        if entries > MOST_ENTRIES {
            wide.push(format!("{} has {entries} entries", folder.display()));
        }
    }
    assert_eq!(wide, Vec::<String>::new(), "group them by subject");
}
