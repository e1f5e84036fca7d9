//! Which names a [`Pattern`] matches.

use super::{Pattern, PatternType};

impl Pattern {
    /// The pattern for the same names with this text before them.
    #[must_use]
    pub fn after(&self, prefix: Option<&str>) -> Self {
        match (prefix, self.prefix()) {
            (None, _) => self.clone(),
            (Some(prefix), Some(start)) => Self {
                name: format!("{prefix}{start}"),
                pattern_type: PatternType::Prefixed,
            },
            (Some(prefix), None) => Self {
                name: format!("{prefix}{}", self.name),
                pattern_type: PatternType::Literal,
            },
        }
    }

    /// The beginning of all names that match; `None` if only one name matches.
    pub fn prefix(&self) -> Option<&str> {
        match self.pattern_type {
            PatternType::Prefixed => Some(&self.name),
            PatternType::Literal => (self.name == "*").then_some(""),
        }
    }

    pub fn matches(&self, name: &str) -> bool {
        match self.prefix() {
            Some(prefix) => name.starts_with(prefix),
            None => self.name == name,
        }
    }

    /// Whether there can be a name that both match.
    pub fn overlaps(&self, other: &Self) -> bool {
        self.matches(other.prefix().unwrap_or(&other.name)) || other.matches(self.prefix().unwrap_or(&self.name))
    }

    /// The reverse of [`Self::after`]; `None` if the pattern doesn't begin with the prefix.
    pub fn without(&self, prefix: Option<&str>) -> Option<Self> {
        let name = self.name.strip_prefix(prefix.unwrap_or_default())?;
        Some(match self.pattern_type {
            PatternType::Prefixed => Self::beginning_with(name),
            PatternType::Literal => Self {
                name: name.to_owned(),
                pattern_type: PatternType::Literal,
            },
        })
    }

    /// Whether it matches every name that the other one does.
    pub fn covers(&self, other: &Self) -> bool {
        match other.prefix() {
            Some(start) => self.prefix().is_some() && self.matches(start),
            None => self.matches(&other.name),
        }
    }

    /// If the name has a star that Kafka takes as a letter: the narrowest pattern with all names that the star was
    /// meant to match. Kafka has no wildcard but the literal name `*`.
    pub fn meant_by_star(&self) -> Option<Self> {
        let is_wildcard = self.name == "*" && self.pattern_type == PatternType::Literal;
        let (start, _) = self.name.split_once('*').filter(|_| !is_wildcard)?;
        Some(Self::beginning_with(start))
    }

    /// If the name has a star that Kafka takes as a letter: a message with the form to write.
    pub fn misplaced_star(&self) -> Option<String> {
        let meant = self.meant_by_star()?;
        let form = match meant.pattern_type {
            PatternType::Prefixed => format!("{{name: {:?}, patternType: Prefixed}}", meant.name),
            PatternType::Literal => "{name: \"*\"} without a patternType, which matches all names".to_owned(),
        };
        Some(format!(
            "the * in {:?} is no wildcard here, but a letter: list the names, or write {form}",
            self.name
        ))
    }

    /// Kafka allows no empty prefix.
    fn beginning_with(start: &str) -> Self {
        let (name, pattern_type) = match start {
            "" => ("*", PatternType::Literal),
            _ => (start, PatternType::Prefixed),
        };
        Self {
            name: name.to_owned(),
            pattern_type,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use PatternType::{Literal, Prefixed};

    fn pattern(name: &str, pattern_type: PatternType) -> Pattern {
        let name = name.to_owned();
        Pattern { name, pattern_type }
    }

    #[test]
    fn only_the_literal_star_is_a_wildcard() {
        for (given, meant) in [
            (pattern("*", Literal), None),
            (pattern("shop-", Prefixed), None),
            (pattern("*", Prefixed), Some(pattern("*", Literal))),
            (pattern("*-eu", Literal), Some(pattern("*", Literal))),
            (pattern("shop-*", Literal), Some(pattern("shop-", Prefixed))),
            (pattern("shop-*-eu", Prefixed), Some(pattern("shop-", Prefixed))),
        ] {
            assert_eq!(given.misplaced_star().is_some(), meant.is_some(), "{given:?}");
            assert_eq!(given.meant_by_star(), meant, "{given:?}");
        }
    }

    #[test]
    fn a_prefix_can_be_taken_off_again() {
        for given in [pattern("*", Literal), pattern("pay", Literal), pattern("pay", Prefixed)] {
            for prefix in [None, Some("east.")] {
                assert_eq!(given.after(prefix).without(prefix).as_ref(), Some(&given));
            }
        }
    }
}
