//! Links to the pages of the manual that say what to do.

pub use productionkafka_decisions::planner::cluster::cause::Runbook;

#[derive(Clone, Debug, Default, clap::Args)]
pub struct Manual {
    /// Address of the published manual, for links to runbooks. By default, their paths in the repository are shown.
    #[arg(long, env = "PRODUCTIONKAFKA_MANUAL", value_name = "URL", value_parser = address)]
    pub manual: Option<String>,
}

fn address(text: &str) -> Result<String, &'static str> {
    let is_web = text
        .parse::<http::Uri>()
        .is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
    if is_web {
        Ok(text.trim_end_matches('/').to_owned())
    } else {
        Err("write https://HOST/PATH")
    }
}

impl Manual {
    pub fn url(&self, runbook: Runbook) -> Option<String> {
        Some(format!("{}/runbooks/{runbook}.html", self.manual.as_ref()?))
    }
}
