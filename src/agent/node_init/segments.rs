//! Reads the files of a replica while Kafka doesn't run.

use std::fs::{self, File};
use std::io::{self, BufReader, Read, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};

/// A batch begins with its offset (8 bytes) and the length of the rest (4).
const LENGTH_END: u64 = 12;
/// Leader epoch (4 bytes), magic (1), checksum (4) and attributes (2) come before the offset delta of the last record
/// (4).
const BEFORE_DELTA: usize = 11;
const HEADER_BYTES: u64 = 27;

pub struct Segment {
    pub base_offset: i64,
    pub path: PathBuf,
    pub bytes: u64,
}

/// The oldest first.
pub fn list(replica: &Path) -> io::Result<Vec<Segment>> {
    let mut segments = Vec::new();
    for entry in fs::read_dir(replica)? {
        let entry = entry?;
        let name = entry.file_name();
        if let Some(base_offset) = name.to_str().and_then(|name| name.strip_suffix(".log")?.parse().ok()) {
            segments.push(Segment {
                base_offset,
                path: entry.path(),
                bytes: entry.metadata()?.len(),
            });
        }
    }

    segments.sort_by_key(|segment| segment.base_offset);
    Ok(segments)
}

/// The offset after the last complete batch. Checksums aren't verified.
pub fn end_offset(replica: &Path) -> io::Result<i64> {
    let Some(segment) = list(replica)?.pop() else {
        return Ok(0);
    };

    // After a crash, the index may point at a batch that was never written.
    let end = scan(&segment, last_indexed_position(&segment))?;
    if end > segment.base_offset {
        Ok(end)
    } else {
        scan(&segment, 0)
    }
}

fn read<const N: usize>(file: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    file.read_exact(&mut bytes)?;
    Ok(bytes)
}

/// Saves reading up to a gigabyte. The index of an open segment is padded with zeros.
fn last_indexed_position(segment: &Segment) -> u64 {
    let Ok(mut index) = File::open(segment.path.with_extension("index")).map(BufReader::new) else {
        return 0;
    };

    let positions = std::iter::from_fn(|| {
        let [_, _, _, _, position @ ..] = read::<8>(&mut index).ok()?;
        Some(u64::from(u32::from_be_bytes(position)))
    });
    positions
        .take_while(|position| (1..segment.bytes).contains(position))
        .last()
        .unwrap_or(0)
}

fn scan(segment: &Segment, mut position: u64) -> io::Result<i64> {
    let mut file = BufReader::new(File::open(&segment.path)?);
    let mut end = segment.base_offset;

    while position + HEADER_BYTES <= segment.bytes {
        file.seek(SeekFrom::Start(position))?;
        let base_offset = i64::from_be_bytes(read(&mut file)?);
        let bytes = LENGTH_END + u64::from(u32::from_be_bytes(read(&mut file)?));
        read::<BEFORE_DELTA>(&mut file)?;
        let last_delta = u32::from_be_bytes(read(&mut file)?);

        position += bytes;
        if bytes < HEADER_BYTES || position > segment.bytes || base_offset < end {
            break;
        }
        end = base_offset.saturating_add(i64::from(last_delta) + 1);
    }
    Ok(end)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Ten records in 100 bytes.
    fn batch(offset: i64) -> Vec<u8> {
        [
            &offset.to_be_bytes()[..],
            &88_u32.to_be_bytes(),
            &[0; 11],
            &9_u32.to_be_bytes(),
            &[0; 73],
        ]
        .concat()
    }

    #[test]
    fn a_torn_or_zeroed_end_is_not_counted() {
        let replica = tempfile::tempdir().unwrap();
        let log = replica.path().join("00000000000000000500.log");
        let whole = [batch(500), batch(510)].concat();
        let zeroed = [whole.clone(), vec![0; 200]].concat();
        fs::write(replica.path().join("00000000000000000000.log"), batch(0)).unwrap();
        fs::write(log.with_extension("index"), [0, 0, 0, 19, 0, 0, 0, 100]).unwrap();

        for (bytes, expected) in [
            (&whole[..], 520),
            (&whole[..199], 510),
            (&whole[..0], 500),
            (&zeroed, 520),
        ] {
            fs::write(&log, bytes).unwrap();
            assert_eq!(end_offset(replica.path()).unwrap(), expected);
        }
    }
}
