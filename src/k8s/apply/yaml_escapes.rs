//! Escapes the characters in a server-side apply that are valid in JSON, but not in YAML.
//!
//! The body of an apply is JSON, but the API server reads it as YAML. Its parser rejects most control characters, and
//! takes some others for line breaks. Such text arrives in names of consumer groups, in errors and in settings. The escape
//! `\u009f` means the same in both formats, so the stored text is unchanged.

use futures::FutureExt as _;
use http::Request;
use http::header::CONTENT_TYPE;
use kube::client::Body;
use std::fmt::Write as _;

const APPLY: &str = "application/apply-patch+yaml";

/// Returns other requests as they are.
pub fn in_request(mut request: Request<Body>) -> Request<Body> {
    let is_apply = request.headers().get(CONTENT_TYPE).is_some_and(|kind| kind == APPLY);

    if is_apply && let Some(body) = escaped_body(request.body()) {
        *request.body_mut() = body;
    }
    request
}

/// `None` if nothing needs an escape. The body of a patch is in memory, so reading it doesn't wait.
fn escaped_body(body: &Body) -> Option<Body> {
    let bytes = body.try_clone()?.collect_bytes().now_or_never()?.ok()?;
    let json = str::from_utf8(&bytes).ok()?;

    json.contains(needs_escape)
        .then(|| Body::from(escaped(json).into_bytes()))
}

/// JSON has these characters only inside of strings, and has already escaped those below U+0020.
fn escaped(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for character in json.chars() {
        if needs_escape(character) {
            let _ = write!(escaped, "\\u{:04x}", u32::from(character));
        } else {
            escaped.push(character);
        }
    }
    escaped
}

/// What isn't `c-printable` in YAML 1.1, its line breaks beyond ASCII, and the byte order mark.
const fn needs_escape(character: char) -> bool {
    matches!(
        character,
        '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn every_character_keeps_its_meaning() {
        let text: String = (char::MIN..=char::MAX)
            .flat_map(|character| ['\\', character])
            .collect();
        let object = json!({"key\u{85}": text});

        let escaped = escaped(&object.to_string());

        assert!(!escaped.contains(char::is_control));
        let read: Value = serde_json::from_str(&escaped).unwrap();
        assert!(read == object, "the escapes have changed the text");
    }
}
