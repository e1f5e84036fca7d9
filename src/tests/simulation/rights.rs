//! The permissions that the chart gives the operator. A real cluster would reject any other request.

use super::request::Call;
use http::Method;
use std::collections::{BTreeMap, BTreeSet};

const RULES: [&str; 2] = [
    include_str!("../../../charts/productionkafka/templates/_rules.tpl"),
    include_str!("../../../charts/productionkafka/templates/rbac.yaml"),
];

/// Verbs by resource, with every option of the chart enabled.
pub struct Rights(BTreeMap<String, String>);

impl Rights {
    pub fn of_the_chart() -> Self {
        let mut verbs: BTreeMap<String, String> = BTreeMap::new();
        let lines: Vec<&str> = RULES.iter().flat_map(|text| text.lines()).map(str::trim).collect();

        for pair in lines.windows(2) {
            let Some(resources) = pair[0].strip_prefix("resources: [") else {
                continue;
            };
            let Some(allowed) = pair[1].strip_prefix("verbs: [") else {
                continue;
            };

            for resource in resources.trim_end_matches(']').split(", ") {
                let all = verbs.entry(resource.to_owned()).or_default();
                all.push_str(&allowed.replace(|letter: char| !letter.is_alphanumeric(), " "));
                all.push(' ');
            }
        }

        Self(verbs)
    }

    /// Each permission as `verb resource`.
    pub fn all(&self) -> BTreeSet<String> {
        let each = |(resource, verbs): (&String, &String)| {
            let verbs = verbs.split_whitespace().map(str::to_owned);
            verbs.map(|verb| format!("{verb} {resource}")).collect::<Vec<_>>()
        };
        self.0.iter().flat_map(each).collect()
    }

    /// The permission that a request is missing, if any.
    pub fn lacking(&self, call: &Call, exists: bool) -> Option<String> {
        let resource = match &call.subresource {
            Some(sub) => format!("{}/{sub}", call.key.plural),
            None => call.key.plural.clone(),
        };
        let verb = match call.method {
            Method::GET if call.key.name.is_empty() => "list",
            Method::GET => "get",
            Method::POST => "create",
            Method::PUT => "update",
            Method::DELETE => "delete",
            _ => "patch",
        };

        // A server-side apply that creates an object needs both verbs. A patch of a custom resource names its uid, so
        // it fails if the resource was deleted meanwhile.
        let is_custom = call.key.plural.contains("kafka");
        let creates = verb == "patch" && !exists && call.subresource.is_none() && !is_custom;

        let allowed = self.0.get(&resource).map_or_default(String::as_str);
        let mut needed = [Some(verb), creates.then_some("create")].into_iter().flatten();
        let missing = needed.find(|verb| !allowed.split(' ').any(|granted| granted == *verb))?;
        Some(format!("{call}: the chart gives no right to {missing} {resource}"))
    }
}
