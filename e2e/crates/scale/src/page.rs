//! Opens the status page of the first cluster in Chromium, and filters its topics and users.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::Command;

use crate::resources::{NAME, Size, namespace};

/// `script` is `visit.mjs`, in a folder with its libraries.
pub async fn visit(program: &Path, script: &Path, screenshots: &Path, size: &Size) -> Result<()> {
    let mut server = Command::new(program)
        .args(["ui", "-A"])
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let mut output = BufReader::new(server.stdout.take().context("the output of ui")?).lines();
    let url = output.next_line().await?.context("ui has printed no address")?;

    let last_user = size.applications.saturating_sub(1);
    let visits = json!([{
        "name": "many-topics",
        "url": format!("{url}?show=ProductionKafka/{}/{NAME}", namespace(0)),
        "shows": "application-0",
        "filter": {"text": format!("application-{last_user}"), "shows": "users, 1 matching", "hides": "application-0"},
    }]);

    let mut browser = Command::new("node")
        .args([script, screenshots])
        .stdin(Stdio::piped())
        .spawn()?;
    let mut input = browser.stdin.take().context("the input of node")?;
    input.write_all(visits.to_string().as_bytes()).await?;
    drop(input);

    ensure!(browser.wait().await?.success(), "the page isn't usable");
    Ok(())
}
