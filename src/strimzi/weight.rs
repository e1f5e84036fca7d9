//! The order of the importer's notes.

/// What happens if nobody acts on a note, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display)]
pub enum Weight {
    #[strum(to_string = "not converted")]
    NotConverted,
    #[strum(to_string = "applications break")]
    Breaks,
    #[strum(to_string = "a setting is lost")]
    Lost,
    #[strum(to_string = "for information")]
    Information,
}
