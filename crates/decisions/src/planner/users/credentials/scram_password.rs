//! Passwords of SCRAM users. Of a credential, Kafka only reports the number of iterations, so that number shows which
//! of a user's passwords the credential has. It is random, because everyone who knows the user's name can ask Kafka for
//! it.

/// Allowed length of a new password that a user provides. It must be printable ASCII, which RFC 4013 doesn't change.
pub const OWN_LENGTH: std::ops::RangeInclusive<usize> = 16..=256;

/// The smallest number of iterations, and how many numbers there are. A generated password has 256 random bits, so
/// Kafka's minimum is sufficient. A password that a person may have chosen gets twice as many (Kafka allows up to
/// 16384).
pub const fn iteration_range(is_generated: bool) -> (u32, u32) {
    if is_generated { (4096, 4096) } else { (8192, 8192) }
}

/// The number of iterations for a new password, chosen by a random number. Skips numbers in `taken`, which this
/// user's other credentials have.
pub fn iterations(random: u16, is_generated: bool, taken: &[u32]) -> u32 {
    let (minimum, count) = iteration_range(is_generated);
    let mut numbers = (0..count).map(|step| minimum + (u32::from(random) + step) % count);
    numbers.find(|number| !taken.contains(number)).unwrap_or(minimum)
}

/// What is wrong with a password from a Secret. One that `is_old` is already in use, so everything that Kafka accepts
/// is allowed, except for likely mistakes in the Secret.
pub fn problem(password: &str, is_old: bool) -> Option<&'static str> {
    if is_old {
        let is_likely_mistake =
            password.is_empty() || password.trim() != password || password.chars().any(char::is_control);
        is_likely_mistake.then_some(
            "is empty, or has a line break, another control character, or a blank at its beginning or end: remove it",
        )
    } else if !OWN_LENGTH.contains(&password.len()) {
        Some("has fewer than 16 or more than 256 characters")
    } else if !password.bytes().all(|byte| (0x21..0x7f).contains(&byte)) {
        Some("has a space, a line break or another character that isn't printable ASCII: take away a trailing newline")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::users::scram::ITERATIONS;

    #[test]
    fn iterations_are_in_kafkas_range_and_never_those_of_another_credential() {
        for (is_generated, range) in [(true, 4096..=8191), (false, 8192..=16383)] {
            for random in [0, 1, 4095, 4096, 8191, u16::MAX] {
                let first = iterations(random, is_generated, &[]);
                let second = iterations(random, is_generated, &[first]);
                let third = iterations(random, is_generated, &[second, first]);
                for number in [first, second, third] {
                    assert!(ITERATIONS.contains(&number) && range.contains(&number), "{number}");
                }
                assert!(first != second && second != third && third != first);
            }
        }
    }

    #[test]
    fn a_password_in_use_may_be_anything_that_kafka_accepts() {
        for (password, is_good) in [
            ("Winter2023!", true),
            ("two words", true),
            ("größe", true),
            ("", false),
            ("Winter2023!\n", false),
            (" Winter2023!", false),
        ] {
            assert_eq!(problem(password, true).is_none(), is_good, "{password:?}");
        }
    }

    #[test]
    fn new_passwords_from_users_are_checked() {
        for (password, is_good) in [
            ("0123456789abcdef", true),
            ("0123456789abcde", false),
            ("0123456789abcdef\n", false),
            ("0123456789 bcdef", false),
            ("0123456789abcdeü", false),
            ("a\"b\\c;d'e$f`g{h}", true),
        ] {
            assert_eq!(problem(password, false).is_none(), is_good, "{password:?}");
        }
    }
}
