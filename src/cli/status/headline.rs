//! Keeps the first line of `status` short enough to be read at a glance.

/// Two lines of a terminal.
pub const MAX_CHARS: usize = 160;

/// What separates the parts of a message.
const SEPARATORS: [&str; 3] = ["; ", ". ", ": "];

pub struct Headline<'a> {
    pub text: String,
    /// What belongs on the line below.
    pub details: Option<&'a str>,
}

impl<'a> Headline<'a> {
    /// At most `room` characters of the message. It ends between two of its parts if that leaves enough of it. Otherwise
    /// the details repeat the whole message, so that a name or a command in it can be copied.
    pub fn of(message: &'a str, room: usize) -> Self {
        let Some((end, _)) = message.char_indices().nth(room) else {
            return Self {
                text: message.to_owned(),
                details: None,
            };
        };

        let fitting = message.get(..end).unwrap_or_default();
        let last_separator = SEPARATORS.iter().filter_map(|separator| fitting.rfind(separator)).max();
        let parts = last_separator
            .filter(|at| *at >= end / 3)
            .and_then(|at| message.split_at_checked(at));
        if let Some((text, rest)) = parts {
            return Self {
                text: text.to_owned(),
                details: rest.split_once(' ').map(|(_, details)| details),
            };
        }

        let mut text: String = fitting.chars().take(room.saturating_sub(1)).collect();
        text.push('…');
        Self {
            text,
            details: Some(message),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_long_message_ends_between_its_parts() {
        for (message, text, details) in [
            ("fix: it is down; start it", "fix: it is down; start it", None),
            (
                "fix: it is down; start it again, and wait",
                "fix: it is down",
                Some("start it again, and wait"),
            ),
            (
                "fix: node 1 has a very long story to tell",
                "fix: node 1 has a very long s…",
                Some("fix: node 1 has a very long story to tell"),
            ),
        ] {
            let headline = Headline::of(message, 30);
            assert_eq!((headline.text.as_str(), headline.details), (text, details));
        }
    }

    proptest! {
        #[test]
        fn every_message_fits_and_loses_no_word(message in "[aé→;:. ]{0,300}", room in 1..MAX_CHARS) {
            let Headline { text, details } = Headline::of(&message, room);

            prop_assert!(text.chars().count() <= room);
            let letters = |text: &str| text.replace([';', ':', '.', ' '], "");
            let joined = text + details.unwrap_or_default();
            prop_assert!(details == Some(message.as_str()) || letters(&joined) == letters(&message));
        }
    }
}
