//! Finds the line of a field in a YAML document.

use serde_saphyr::granit_parser::{Event, Parser};

/// A value of the document.
#[derive(Default)]
pub struct Node {
    /// Its key in a map, or its index in a list.
    key: String,
    /// That of its key, if it has one. The first line is 1.
    line: usize,
    text: Option<String>,
    children: Vec<Node>,
}

impl Node {
    /// The text must have been parsed before, which limits its depth.
    pub fn parse(text: &str) -> Self {
        let mut events = Parser::new_from_str(text)
            .map_while(Result::ok)
            .map(|(event, span)| (event, span.start.line()));
        Self::parse_next(&mut events).unwrap_or_default()
    }

    /// `None` at the end of a map or a list.
    fn parse_next<'a>(events: &mut impl Iterator<Item = (Event<'a>, usize)>) -> Option<Self> {
        loop {
            let (event, line) = events.next()?;
            let mut node = Self {
                line,
                ..Self::default()
            };

            match event {
                Event::Scalar { value, .. } => node.text = Some(value.into_owned()),
                Event::Alias { .. } => {}
                Event::SequenceStart { .. } => {
                    while let Some(item) = Self::parse_next(events) {
                        node.children.push(Self {
                            key: node.children.len().to_string(),
                            ..item
                        });
                    }
                }
                Event::MappingStart { .. } => {
                    while let Some(key) = Self::parse_next(events) {
                        node.children.push(Self {
                            key: key.text.unwrap_or_default(),
                            line: key.line,
                            ..Self::parse_next(events)?
                        });
                    }
                }
                Event::SequenceEnd { .. } | Event::MappingEnd { .. } => return None,
                _ => continue,
            }
            return Some(node);
        }
    }

    /// The line of a path such as `spec.nodePools[brokers].replicas`, or of its longest beginning that exists.
    pub fn line_of(&self, path: &str) -> usize {
        let path = path.trim_start_matches('.');
        let (step, rest) = match path.strip_prefix('[') {
            Some(inner) => inner.split_once(']').unwrap_or((inner, "")),
            None => path.split_at(path.find(['.', '[']).unwrap_or(path.len())),
        };
        self.child(step).map_or(self.line, |child| child.line_of(rest))
    }

    /// The operator names an item of a list by its index, its own text, or the text of a field such as `name`.
    fn child(&self, step: &str) -> Option<&Self> {
        let by_index = step.parse().ok().and_then(|index: usize| self.children.get(index));
        let has_text = |node: &Self| node.text.as_deref() == Some(step);
        let is_named =
            |item: &&Self| item.key.parse::<usize>().is_ok() && (has_text(item) || item.children.iter().any(has_text));

        by_index
            .filter(|item| item.key == step)
            .or_else(|| self.children.iter().rfind(|child| child.key == step))
            .or_else(|| self.children.iter().find(is_named))
    }
}
