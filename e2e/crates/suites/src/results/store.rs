//! Reads and writes results. Each has a file of its own, so that runs at the same time don't disturb each other, and
//! the folders of several computers can be copied into one.

use super::history::{History, Record};
use anyhow::{Context as _, Result};
use local_cluster::paths;
use std::fs;
use std::path::{Path, PathBuf};

pub fn folder() -> Result<PathBuf> {
    Ok(paths::cache()?.join("results"))
}

pub fn write(folder: &Path, record: &Record) -> Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("create {}", folder.display()))?;

    // An interrupted run must not leave half of a result.
    let file = folder.join(format!("{}-{}.json", record.name, record.finished.as_millisecond()));
    let unfinished = file.with_extension("tmp");
    let text = serde_json::to_string_pretty(record)?;
    fs::write(&unfinished, text).with_context(|| format!("write {}", unfinished.display()))?;
    fs::rename(&unfinished, &file).with_context(|| format!("move {} into place", file.display()))
}

pub fn read(folder: &Path) -> Result<History> {
    if !folder.exists() {
        return Ok(History::default());
    }

    let mut records = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("list {}", folder.display()))? {
        let file = entry?.path();
        if file.extension() != Some("json".as_ref()) {
            continue;
        }

        let text = fs::read_to_string(&file).with_context(|| format!("read {}", file.display()))?;
        let record =
            serde_json::from_str(&text).with_context(|| format!("{} is no result: delete it", file.display()))?;
        records.push(record);
    }
    Ok(History::new(records))
}

#[cfg(test)]
mod tests {
    use super::super::{Outcome, Times};
    use super::*;
    use jiff::Timestamp;
    use std::collections::BTreeSet;

    #[test]
    fn a_written_result_is_read_and_a_damaged_one_is_named() {
        let cache = tempfile::tempdir().unwrap();
        let folder = cache.path().join("results");
        assert_eq!(read(&folder).unwrap().current_pass("smoke", "a", false), None);

        let record = Record {
            name: "smoke".to_owned(),
            inputs: "a".to_owned(),
            outcome: Outcome::Passed,
            finished: Timestamp::UNIX_EPOCH,
            times: Times::default(),
            full: false,
            permissions: BTreeSet::from(["get pods".to_owned()]),
        };
        write(&folder, &record).unwrap();
        fs::write(folder.join("interrupted.tmp"), "{").unwrap();
        assert_eq!(read(&folder).unwrap().current_pass("smoke", "a", false), Some(&record));

        fs::write(folder.join("damaged.json"), "{").unwrap();
        assert!(read(&folder).unwrap_err().to_string().contains("damaged.json"));
    }
}
