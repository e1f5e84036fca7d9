//! What lists and tables of the page share.

use crate::overview::entry::Health;
use maud::{Markup, html};

pub const MAX_MESSAGE_CHARS: usize = 240;

pub fn badge(health: Health) -> Markup {
    html! { span.badge.(health) { (health) } }
}
