//! The pages of the manual that say what to do.

use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display, strum::EnumIter)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Runbook {
    Backup,
    BrokerFailure,
    CertificateExpiry,
    Connector,
    ConsumerLag,
    Deletion,
    Disaster,
    DiskFull,
    LostReplicas,
    Mirror,
    NetworkBusy,
    OperatorDown,
    QuorumLoss,
    SecurityException,
    SlowRequests,
    TieredStorage,
    TopicsAndUsers,
    UnderReplicatedPartitions,
    Upgrade,
    AliasLost,
}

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

impl Runbook {
    pub fn url(self, manual: &Manual) -> Option<String> {
        Some(format!("{}/runbooks/{self}.html", manual.manual.as_ref()?))
    }

    pub fn path(self) -> String {
        format!("docs/runbooks/{self}.md")
    }
}
