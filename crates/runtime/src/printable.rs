//! Keeps text from resources, Kafka and connectors from controlling a terminal.

use std::fmt::Write as _;

/// Writes control characters and those that reorder text as `\u001b`, which means the same in a JSON string. Line
/// breaks and tabs stay.
pub fn text(text: &str) -> String {
    let mut printable = String::with_capacity(text.len());
    let mut rest = text;
    loop {
        let (visible, unchecked) = split_after_visible_ascii(rest);
        printable.push_str(visible);

        let mut letters = unchecked.chars();
        match letters.next() {
            Some(letter) if controls_terminal(letter) => _ = write!(printable, "\\u{:04x}", u32::from(letter)),
            Some(letter) => printable.push(letter),
            None => return printable,
        }
        rest = letters.as_str();
    }
}

fn controls_terminal(letter: char) -> bool {
    let reorders = matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    reorders || (letter.is_control() && !matches!(letter, '\n' | '\t'))
}

/// Checks eight bytes at once, so the second part may begin with some that are visible. One by one, the check takes a
/// quarter of the time of `topic consume`, and a build that is optimised for size doesn't vectorise it.
fn split_after_visible_ascii(text: &str) -> (&str, &str) {
    let each = |byte| u64::from_ne_bytes([byte; 8]);
    let is_visible = |bytes: &&[u8; 8]| {
        let word = u64::from_ne_bytes(**bytes);
        // A byte below the space, or above the tilde, gets its highest bit set by one of the two.
        (word.wrapping_sub(each(b' ')) | word.wrapping_add(each(1))) & each(0x80) == 0
    };

    let (words, _) = text.as_bytes().as_chunks();
    let length = 8 * words.iter().take_while(is_visible).count();
    text.split_at_checked(length).unwrap_or(("", text))
}

/// The same on one line, so that the text can't pass for another line of the output.
pub fn line(line: &str) -> String {
    text(&line.replace(['\n', '\t'], " "))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_control_character_is_found_at_each_place_of_a_long_text() {
        let controls = ('\0'..='\u{9f}').filter(|letter| letter.is_control() && !matches!(letter, '\n' | '\t'));
        for control in controls.chain(['\u{202e}']) {
            for place in 0..17 {
                let [before, after] = ["~".repeat(place), " ".repeat(17 - place)];
                assert_eq!(
                    super::text(&format!("{before}{control}{after}")),
                    format!("{before}\\u{:04x}{after}", u32::from(control))
                );
            }
        }
    }

    proptest::proptest! {
        #[test]
        fn json_keeps_its_meaning_without_control_characters(given in "[\\x00-\\xff\u{202e}]*") {
            let printed = super::text(&serde_json::json!(given).to_string());
            assert!(!printed.contains(char::is_control) && !super::line(&given).contains(char::is_control));
            assert_eq!(serde_json::from_str::<String>(&printed).unwrap(), given);
        }
    }
}
