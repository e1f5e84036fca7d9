//! Keeps text from resources, Kafka and connectors from controlling a terminal.

use std::fmt::Write as _;

/// Writes control characters and those that reorder text as `\u001b`, which means the same in a JSON string. Line
/// breaks and tabs stay.
pub fn text(text: &str) -> String {
    // Without an early exit, the compiler checks many bytes at once.
    let is_plain = |byte| matches!(byte, b' '..=b'~' | b'\n' | b'\t');
    if text.bytes().fold(true, |all, byte| all & is_plain(byte)) {
        return text.to_owned();
    }

    let mut printable = String::with_capacity(text.len());
    for letter in text.chars() {
        let reorders = matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if reorders || (letter.is_control() && !matches!(letter, '\n' | '\t')) {
            let _ = write!(printable, "\\u{:04x}", u32::from(letter));
        } else {
            printable.push(letter);
        }
    }
    printable
}

/// The same on one line, so that the text can't pass for another line of the output.
pub fn line(line: &str) -> String {
    text(&line.replace(['\n', '\t'], " "))
}

#[cfg(test)]
mod tests {
    proptest::proptest! {
        #[test]
        fn json_keeps_its_meaning_without_control_characters(given in "[\\x00-\\xff\u{202e}]*") {
            let printed = super::text(&serde_json::json!(given).to_string());
            assert!(!printed.contains(char::is_control) && !super::line(&given).contains(char::is_control));
            assert_eq!(serde_json::from_str::<String>(&printed).unwrap(), given);
        }
    }
}
