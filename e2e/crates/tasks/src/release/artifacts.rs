//! What a release consists of, and where it is published.

use crate::cli::ReleaseArgs;
use std::path::PathBuf;

pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Where the release is published. Registries accept only lower-case names, but owners of repositories may have
/// capital letters.
pub struct Registry {
    /// Repository of the image, without tag.
    pub image: String,
    /// Repository that contains one repository for each chart.
    pub charts: String,
}

impl Registry {
    pub fn of(arguments: &ReleaseArgs) -> Self {
        let image = arguments.image_repository.to_lowercase();
        let parent = image.rsplit_once('/').map_or("", |(parent, _)| parent);
        let charts = match &arguments.chart_repository {
            Some(charts) => charts.to_lowercase(),
            None => format!("{parent}/charts"),
        };
        Self { image, charts }
    }
}

/// The image that the charts install.
pub struct Built {
    pub archive: PathBuf,
    /// `sha256:…`
    pub digest: String,
}
