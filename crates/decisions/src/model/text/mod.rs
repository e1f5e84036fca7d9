//! Limits the length of texts and lists that go into a status, an event or a report.

pub mod changed_fields;
pub mod hex;
pub mod log_line;
pub mod similar_names;

/// The beginning of a text, at most `limit` characters long. Nothing marks the cut.
pub fn first_chars(text: &str, limit: usize) -> String {
    text.chars().take(limit).collect()
}

/// The first `limit` entries. If there are others, one further entry says how many: "and 2 more".
pub fn short_list(entries: impl ExactSizeIterator<Item = String>, limit: usize) -> Vec<String> {
    let more = entries.len().saturating_sub(limit);

    let mut listed: Vec<String> = entries.take(limit).collect();
    if more > 0 {
        listed.push(format!("and {more} more"));
    }
    listed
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

    #[test]
    fn a_short_list_counts_the_entries_that_it_leaves_out() {
        for (count, expected) in [
            (0_u8, ""),
            (1, "0"),
            (2, "0, 1"),
            (3, "0, 1, and 1 more"),
            (9, "0, 1, and 7 more"),
        ] {
            let entries = (0..count).map(|number| number.to_string());
            assert_eq!(short_list(entries, 2).join(", "), expected);
        }
    }
}
