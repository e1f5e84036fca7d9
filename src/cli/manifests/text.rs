//! Decodes text as editors and shells save it: UTF-8, or UTF-16 with a byte-order mark, which Windows PowerShell
//! writes.

/// Why a file can't be read as text.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line} isn't {encoding}: save the file as UTF-8")]
pub struct TextError {
    line: usize,
    encoding: &'static str,
}

pub fn decode(bytes: &[u8]) -> Result<String, TextError> {
    let (text, encoding, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    if !is_malformed {
        return Ok(text.into_owned());
    }

    let valid_lines = text
        .lines()
        .take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER));
    Err(TextError {
        line: valid_lines.count() + 1,
        encoding: encoding.name(),
    })
}

/// Finds characters that look like spaces but aren't spaces in YAML. They come from text that was copied from a web
/// page.
pub fn odd_space(text: &str) -> Option<String> {
    let is_odd = |letter: &char| {
        matches!(
            letter,
            '\u{a0}' | '\u{2000}'..='\u{200b}' | '\u{202f}' | '\u{3000}' | '\u{feff}'
        )
    };

    text.lines().enumerate().find_map(|(index, line)| {
        let letter = line.chars().find(is_odd)?;
        let code = u32::from(letter);
        Some(format!(
            "line {} has the character U+{code:04X}, which looks like a space: replace it by one",
            index + 1
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_supported_encoding_gives_the_same_text() {
        let text = "kind: Ä\nname: 𝄞\n";
        let wide = |unit: fn(u16) -> [u8; 2], mark: [u8; 2]| -> Vec<u8> {
            let units = text.encode_utf16().flat_map(unit);
            mark.into_iter().chain(units).collect()
        };

        for bytes in [
            text.as_bytes().to_vec(),
            [b"\xef\xbb\xbf", text.as_bytes()].concat(),
            wide(u16::to_le_bytes, [0xff, 0xfe]),
            wide(u16::to_be_bytes, [0xfe, 0xff]),
        ] {
            assert_eq!(decode(&bytes).as_deref(), Ok(text));
        }
    }

    #[test]
    fn an_unknown_encoding_is_reported_with_its_line() {
        let error = |line, encoding| Err(TextError { line, encoding });

        assert_eq!(decode(b"a: 1\nb: \xe4\n"), error(2, "UTF-8"));
        assert_eq!(decode(b"\xff\xfea"), error(1, "UTF-16LE"));
        assert_eq!(decode(b"\xff\xfe\x00\xd8"), error(1, "UTF-16LE"));
    }

    #[test]
    fn a_character_that_only_looks_like_a_space_is_reported() {
        assert_eq!(
            odd_space("a: 1\nb:\u{a0}2").unwrap().split(',').next(),
            Some("line 2 has the character U+00A0")
        );
        assert_eq!(odd_space("a: 1"), None);
    }
}
