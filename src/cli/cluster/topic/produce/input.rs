//! Reads lines in the background, so that those that arrive during a request are sent together.

use std::io::{self, Read};
use tokio::sync::mpsc;

/// Brokers accept 1 MiB unless a topic allows more.
const MAX_LINE_BYTES: usize = 16 << 20;
/// As much as a pipe holds.
const CHUNK_BYTES: usize = 64 << 10;
/// Chunks that are read ahead.
pub const MAX_CHUNKS: usize = 256;

pub struct Input {
    chunks: mpsc::Receiver<io::Result<Vec<u8>>>,
    /// The beginning of a line.
    unfinished: Vec<u8>,
}

impl Input {
    pub fn start(mut source: impl Read + Send + 'static) -> Self {
        let (sender, chunks) = mpsc::channel(MAX_CHUNKS);
        std::thread::spawn(move || {
            while let Some(chunk) = read_chunk(&mut source).transpose() {
                let has_failed = chunk.is_err();
                if sender.blocking_send(chunk).is_err() || has_failed {
                    break;
                }
            }
        });

        Self {
            chunks,
            unfinished: Vec::new(),
        }
    }

    /// Waits for one line, and adds those that are there already, from at most this many chunks. `None` at the end.
    pub async fn next_text(&mut self, most_chunks: usize) -> io::Result<Option<Vec<u8>>> {
        let mut text = std::mem::take(&mut self.unfinished);
        loop {
            let mut chunks = Vec::new();
            if self.chunks.recv_many(&mut chunks, most_chunks).await == 0 {
                return Ok((!text.is_empty()).then_some(text));
            }
            let searched = text.len();
            for chunk in chunks {
                text.extend(chunk?);
            }

            if let Some(last_break) = text.iter().skip(searched).rposition(|byte| *byte == b'\n') {
                self.unfinished = text.split_off(searched + last_break + 1);
                return Ok(Some(text));
            }
            if text.len() > MAX_LINE_BYTES {
                return Err(io::Error::other("a line has more than 16 MiB"));
            }
        }
    }
}

/// `None` at the end.
fn read_chunk(source: &mut impl Read) -> io::Result<Option<Vec<u8>>> {
    let mut chunk = vec![0; CHUNK_BYTES];
    let length = source.read(&mut chunk)?;
    chunk.truncate(length);
    Ok((length > 0).then_some(chunk))
}

/// Without their line breaks, also those of Windows.
pub fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split_inclusive(|byte| *byte == b'\n').map(|line| {
        let trimmed = line.strip_suffix(b"\r\n").or_else(|| line.strip_suffix(b"\n"));
        trimmed.unwrap_or(line)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;

    #[test]
    fn lines_lose_only_their_line_breaks() {
        let all: Vec<_> = lines(b"a\r\n\n b\xff").collect();
        assert_eq!(all, [&b"a"[..], b"", b" b\xff"]);
    }

    #[tokio::test]
    async fn a_line_is_returned_before_the_next_one_ends() {
        let (reader, mut writer) = io::pipe().unwrap();
        let mut input = Input::start(reader);

        writer.write_all(b"first\nsec").unwrap();
        assert_eq!(input.next_text(MAX_CHUNKS).await.unwrap().unwrap(), b"first\n");

        writer.write_all(b"ond").unwrap();
        drop(writer);
        assert_eq!(input.next_text(MAX_CHUNKS).await.unwrap().unwrap(), b"second");
        assert_eq!(input.next_text(MAX_CHUNKS).await.unwrap(), None);
    }

    #[tokio::test]
    async fn an_endless_line_is_an_error() {
        let error = Input::start(io::repeat(b'a')).next_text(MAX_CHUNKS).await.unwrap_err();
        assert_eq!(error.to_string(), "a line has more than 16 MiB");
    }
}
