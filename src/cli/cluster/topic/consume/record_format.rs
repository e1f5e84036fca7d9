//! A record as one line of text or of JSON. Anybody may have written it, so it stays text in the terminal.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::records::{Fields, Record};
use serde::Serialize;
use std::borrow::Cow;
use std::fmt::Write as _;

pub fn as_text(id: &TopicPartition, record: &Record<'_>, fields: &Fields<'_>) -> String {
    let time =
        Timestamp::from_millisecond(record.time).map_or_else(|_| record.time.to_string(), |time| format!("{time:.3}"));
    format!(
        "{}\t{}\t{time}\t{}\t{}",
        id.partition,
        record.offset,
        escaped(fields.key),
        escaped(fields.value)
    )
}

/// On one line, so that a record can't pass for another one. The output escapes the other control characters.
fn escaped(field: Option<&[u8]>) -> Cow<'_, str> {
    let Some(bytes) = field else { return "null".into() };
    if let Ok(text) = str::from_utf8(bytes)
        && !text.contains('\n')
        && !text.contains('\t')
    {
        return text.into();
    }

    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        text.push_str(&chunk.valid().replace('\n', "\\n").replace('\t', "\\t"));
        for byte in chunk.invalid() {
            let _ = write!(text, "\\x{byte:02x}");
        }
    }
    text.into()
}

#[derive(Serialize)]
struct JsonRecord<'a> {
    topic: &'a str,
    partition: i32,
    offset: i64,
    timestamp: i64,
    #[serde(flatten)]
    content: JsonPair<'a>,
    headers: Vec<JsonPair<'a>>,
}

#[derive(Serialize)]
struct JsonPair<'a> {
    key: Option<JsonField<'a>>,
    value: Option<JsonField<'a>>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum JsonField<'a> {
    Text(&'a str),
    Bytes { base64: String },
}

impl<'a> JsonPair<'a> {
    fn of(pair: [Option<&'a [u8]>; 2]) -> Self {
        let field = |bytes| match str::from_utf8(bytes) {
            Ok(text) => JsonField::Text(text),
            Err(_) => JsonField::Bytes {
                base64: STANDARD.encode(bytes),
            },
        };
        let [key, value] = pair.map(|bytes| bytes.map(field));
        Self { key, value }
    }
}

pub fn as_json(id: &TopicPartition, record: &Record<'_>, fields: &Fields<'_>) -> String {
    let record = JsonRecord {
        topic: &id.topic,
        partition: id.partition,
        offset: record.offset,
        timestamp: record.time,
        content: JsonPair::of([fields.key, fields.value]),
        headers: fields.headers.iter().copied().map(JsonPair::of).collect(),
    };
    // Only a map with keys that aren't text could fail.
    serde_json::to_string(&record).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_stays_one_line_of_text() {
        let printed = productionkafka_runtime::printable::text(&escaped(Some(b"a\n0\t\x1b[2J\xff\xc3\xa4")));
        assert_eq!(printed, r"a\n0\t\u001b[2J\xffä");
    }

    #[test]
    fn json_has_text_null_or_base64() {
        let record = Record {
            offset: 7,
            time: 1,
            content: &[],
        };
        let fields = Fields {
            key: None,
            value: Some(b"text"),
            headers: vec![[Some(b"name"), Some(b"\xff")]],
        };
        assert_eq!(
            as_json(&TopicPartition::new("orders", 2), &record, &fields),
            r#"{"topic":"orders","partition":2,"offset":7,"timestamp":1,"key":null,"value":"text","headers":[{"key":"name","value":{"base64":"/w=="}}]}"#
        );
    }
}
