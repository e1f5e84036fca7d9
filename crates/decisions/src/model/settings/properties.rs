//! Writes and reads Java properties files.

use std::collections::BTreeMap;
use std::fmt::Write as _;

const LONGEST_KEY: usize = 255;

/// A key that Java reads as it's written. With a line break, a blank, `:` or `=`, it would set another key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Key<'a>(&'a str);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InvalidKey;

impl InvalidKey {
    /// It follows the path of the field.
    pub const fn message(self) -> &'static str {
        "isn't the name of a setting: shorten it, and use only letters, digits, '.', '_' and '-'"
    }
}

impl<'a> Key<'a> {
    pub fn parse(text: &'a str) -> Result<Self, InvalidKey> {
        let is_allowed = |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
        if (1..=LONGEST_KEY).contains(&text.len()) && text.chars().all(is_allowed) {
            Ok(Self(text))
        } else {
            Err(InvalidKey)
        }
    }
}

/// Lines of `key=value`, sorted by key. Characters that Java would interpret are escaped, so that it reads each value
/// literally. Only a [`Key`] is written, even if a validation has missed another one.
pub fn text(properties: &BTreeMap<String, String>) -> String {
    let mut text = String::new();
    for (key, value) in properties {
        let Ok(Key(key)) = Key::parse(key) else { continue };
        text.push_str(key);
        text.push('=');
        push_escaped(&mut text, value);
        text.push('\n');
    }
    text
}

/// `Properties.load` reads Latin-1, skips leading blanks and interprets backslashes as escapes.
fn push_escaped(text: &mut String, value: &str) {
    for (index, character) in value.chars().enumerate() {
        match character {
            '\\' => text.push_str("\\\\"),
            '\n' => text.push_str("\\n"),
            '\r' => text.push_str("\\r"),
            '\t' => text.push_str("\\t"),
            ' ' if index == 0 => text.push_str("\\ "),
            ' '..='~' => text.push(character),
            _ => {
                for unit in character.encode_utf16(&mut [0; 2]) {
                    let _ = write!(text, "\\u{unit:04x}");
                }
            }
        }
    }
}

/// Keys and values of a properties file. As in Java, the last value of a repeated key applies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Properties(BTreeMap<String, String>);

impl Properties {
    pub fn parse(text: &str) -> Self {
        let mut entries = BTreeMap::new();
        let mut continued = String::new();
        for line in text.lines() {
            let line = line.trim_start();
            if continued.is_empty() && (line.is_empty() || line.starts_with(['#', '!'])) {
                continue;
            }

            continued.push_str(line);
            if ends_with_continuation(&continued) {
                continued.pop();
                continue;
            }

            let (key, value) = split(&continued);
            entries.insert(key, value);
            continued.clear();
        }

        if !continued.is_empty() {
            let (key, value) = split(&continued);
            entries.insert(key, value);
        }

        Self(entries)
    }

    pub fn entries(&self) -> impl Iterator<Item = (&String, &String)> {
        self.0.iter()
    }

    pub fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str).filter(|value| !value.is_empty())
    }
}

/// A line that ends with an odd number of backslashes continues on the next line.
fn ends_with_continuation(line: &str) -> bool {
    line.chars().rev().take_while(|character| *character == '\\').count() % 2 == 1
}

/// Splits a line into key and value, at the first unescaped `=`, `:` or white space.
fn split(line: &str) -> (String, String) {
    let mut key = String::new();
    let mut characters = line.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => key.extend(characters.next()),
            '=' | ':' => break,
            character if character.is_whitespace() => {
                let rest = characters.as_str().trim_start();
                characters = rest.strip_prefix(['=', ':']).unwrap_or(rest).chars();
                break;
            }
            character => key.push(character),
        }
    }
    (key, unescape(characters.as_str().trim_start()))
}

/// Like Kafka, it drops blanks at the end of a value.
fn unescape(value: &str) -> String {
    let mut units = Vec::with_capacity(value.len());
    let mut characters = value.trim_end().chars();
    while let Some(mut character) = characters.next() {
        if character == '\\' {
            character = match characters.next() {
                Some('n') => '\n',
                Some('r') => '\r',
                Some('t') => '\t',
                Some('f') => '\x0c',
                Some('u') => {
                    let digits: String = characters.by_ref().take(4).collect();
                    units.extend(u16::from_str_radix(&digits, 16).ok());
                    continue;
                }
                Some(other) => other,
                None => break,
            };
        }
        units.extend_from_slice(character.encode_utf16(&mut [0; 2]));
    }
    String::from_utf16_lossy(&units)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn java_reads_values_literally() {
        for (value, expected) in [
            ("plain,a=b:c;#!", "k=plain,a=b:c;#!\n"),
            (" two  blanks", "k=\\ two  blanks\n"),
            (r"C:\x", "k=C:\\\\x\n"),
            ("a\nb\tc", "k=a\\nb\\tc\n"),
            ("é😀", "k=\\u00e9\\ud83d\\ude00\n"),
        ] {
            assert_eq!(text(&BTreeMap::from([("k".into(), value.into())])), expected);
        }
    }

    #[test]
    fn properties_are_read_as_java_reads_them() {
        let text = "# comment\n! other\n\n a = 1 \nb: two words\nc three\nd=x\\\n   y\ne=\\=\\:z\nf=\na=2\ng=last\\";
        let properties = Properties::parse(text);
        let expected = [
            ("a", "2"),
            ("b", "two words"),
            ("c", "three"),
            ("d", "xy"),
            ("e", "=:z"),
            ("g", "last"),
        ];
        for (key, value) in expected {
            assert_eq!(properties.get(key), Some(value), "{key}");
        }
        assert_eq!(properties.get("f"), None, "empty is not set");
    }

    #[test]
    fn no_key_sets_another_one() {
        let long = "k".repeat(LONGEST_KEY + 1);
        for key in [
            "x\nlisteners",
            "x\rlisteners",
            " listeners",
            "listeners:x",
            "a=b",
            "a b",
            "a\\",
            "#a",
            "é",
            "",
            &long,
        ] {
            assert_eq!(Key::parse(key), Err(InvalidKey), "{key:?}");
            assert_eq!(text(&BTreeMap::from([(key.into(), "v".into())])), "");
        }
        assert_eq!(text(&BTreeMap::from([("a.B_c-1".into(), "v".into())])), "a.B_c-1=v\n");
    }

    proptest::proptest! {
        #[test]
        fn every_value_is_read_as_it_was_written(value in "(?s).{0,20}[^ ]") {
            let written = text(&BTreeMap::from([("key".to_owned(), value.clone())]));
            assert_eq!(Properties::parse(&written).get("key"), Some(value.as_str()));
        }
    }
}
