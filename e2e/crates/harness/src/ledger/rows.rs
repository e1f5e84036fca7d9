//! Parses the load client's files. They consist of rows of 40 bytes, big-endian, as written by
//! `e2e/programs/ledger/Rows.java`.

use anyhow::{Context as _, Result, bail, ensure};

/// Size of each row in bytes.
pub const ROW_BYTES: usize = 40;
/// Kafka's offset -1, read as an unsigned number.
const NO_OFFSET: u64 = u64::MAX;

/// A partition. `topic` is the topic's position in the load.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Place {
    pub topic: u16,
    pub partition: u16,
}

/// Identity and checksum of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Value {
    pub producer: u16,
    pub sequence: u64,
    pub hash: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Kafka acknowledged the record. The offset is missing if Kafka recognised a retry whose first copy it had stored
    /// long before.
    Acked(Option<u64>),
    /// A timeout or an error. The record may or may not be in Kafka.
    Unknown,
}

/// A record that a producer sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sent {
    pub to: Place,
    pub value: Value,
    pub outcome: Outcome,
    /// Time of sending, in ms after the start of the load.
    pub at_ms: u32,
    /// Time until the outcome was known.
    pub took_us: u32,
}

/// A record that a consumer read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seen {
    pub at: Place,
    pub offset: u64,
    pub value: Value,
    /// The partition that the record's content names.
    pub meant: Place,
    /// Whether the record's content is intact.
    pub sound: bool,
    /// Time of arrival, in ms after the start of the load.
    pub ms: u32,
}

/// Parses the rows of `sent-*.bin`.
pub fn sent(bytes: &[u8]) -> Result<Vec<Sent>> {
    parse_rows(bytes, |row| {
        let to = row.place()?;
        let producer = row.short()?;
        let outcome_code = row.short()?;
        let offset = row.long()?;
        let value = row.value(producer)?;
        let at_ms = row.int()?;
        let took_us = row.int()?;

        let outcome = match outcome_code {
            0 if offset == NO_OFFSET => Outcome::Acked(None),
            0 => Outcome::Acked(Some(offset)),
            1 => Outcome::Unknown,
            other => bail!("outcome {other} is not known"),
        };
        Ok(Sent {
            to,
            value,
            outcome,
            at_ms,
            took_us,
        })
    })
}

/// Parses the rows of `read.bin` and `tail.bin`.
pub fn seen(bytes: &[u8]) -> Result<Vec<Seen>> {
    parse_rows(bytes, |row| {
        let at = row.place()?;
        let producer = row.short()?;
        let meant_topic = row.short()?;
        let offset = row.long()?;
        let value = row.value(producer)?;
        let meant_partition = row.short()?;
        let sound = row.short()? == 0;
        let ms = row.int()?;

        let meant = Place {
            topic: meant_topic,
            partition: meant_partition,
        };
        Ok(Seen {
            at,
            offset,
            value,
            meant,
            sound,
            ms,
        })
    })
}

fn parse_rows<T>(bytes: &[u8], read: impl Fn(&mut Row<'_>) -> Result<T>) -> Result<Vec<T>> {
    let (rows, rest) = bytes.as_chunks::<ROW_BYTES>();
    ensure!(rest.is_empty(), "the last row is cut off");
    rows.iter().map(|row| read(&mut Row(row))).collect()
}

/// The fields of a row that aren't read yet.
struct Row<'a>(&'a [u8]);

impl Row<'_> {
    fn take<const N: usize>(&mut self) -> Result<[u8; N]> {
        let (field, rest) = self.0.split_first_chunk::<N>().context("a row has 40 bytes")?;
        self.0 = rest;
        Ok(*field)
    }

    fn short(&mut self) -> Result<u16> {
        self.take().map(u16::from_be_bytes)
    }

    fn int(&mut self) -> Result<u32> {
        self.take().map(u32::from_be_bytes)
    }

    fn long(&mut self) -> Result<u64> {
        self.take().map(u64::from_be_bytes)
    }

    fn value(&mut self, producer: u16) -> Result<Value> {
        Ok(Value {
            producer,
            sequence: self.long()?,
            hash: self.long()?,
        })
    }

    fn place(&mut self) -> Result<Place> {
        Ok(Place {
            topic: self.short()?,
            partition: self.short()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(parts: &[&[u8]]) -> Vec<u8> {
        parts.concat()
    }

    #[test]
    fn a_row_of_a_sent_record_is_parsed() {
        let row = bytes(&[
            &[0, 1, 0, 2, 0, 3, 0, 0],
            &7u64.to_be_bytes(),
            &8u64.to_be_bytes(),
            &9u64.to_be_bytes(),
            &[0, 0, 0, 10, 0, 0, 0, 11],
        ]);
        let expected = Sent {
            to: Place { topic: 1, partition: 2 },
            value: Value {
                producer: 3,
                sequence: 8,
                hash: 9,
            },
            outcome: Outcome::Acked(Some(7)),
            at_ms: 10,
            took_us: 11,
        };
        assert_eq!(sent(&row).unwrap(), [expected]);

        let without_offset = bytes(&[&row[..8], &(-1i64).to_be_bytes(), &row[16..]]);
        assert_eq!(sent(&without_offset).unwrap()[0].outcome, Outcome::Acked(None));
    }

    #[test]
    fn a_row_of_a_read_record_is_parsed() {
        let row = bytes(&[
            &[0, 1, 0, 2, 0, 3, 0, 4],
            &7u64.to_be_bytes(),
            &8u64.to_be_bytes(),
            &9u64.to_be_bytes(),
            &[0, 5, 0, 1, 0, 0, 0, 12],
        ]);

        let expected = Seen {
            at: Place { topic: 1, partition: 2 },
            offset: 7,
            value: Value {
                producer: 3,
                sequence: 8,
                hash: 9,
            },
            meant: Place { topic: 4, partition: 5 },
            sound: false,
            ms: 12,
        };

        assert_eq!(seen(&row).unwrap(), [expected]);
    }

    #[test]
    fn half_a_row_or_an_unknown_outcome_is_an_error() {
        assert!(sent(&[0; 79]).is_err());

        let mut row = [0; 40];
        row[7] = 9;
        assert!(sent(&row).is_err());
    }
}
