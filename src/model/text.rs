//! Limits the length of texts and lists that go into a status, an event or a report.

/// The beginning of a text, at most `limit` characters long. Nothing marks the cut.
pub fn first_chars(text: &str, limit: usize) -> String {
    text.chars().take(limit).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_cut_by_characters_and_not_by_bytes() {
        for (text, limit, expected) in [
            ("", 3, ""),
            ("ab", 3, "ab"),
            ("abc", 3, "abc"),
            ("abcd", 3, "abc"),
            ("äöüß", 3, "äöü"),
            ("abc", 0, ""),
        ] {
            assert_eq!(first_chars(text, limit), expected, "{text}, {limit}");
        }
    }
}
