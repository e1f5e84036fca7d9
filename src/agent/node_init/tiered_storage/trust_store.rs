//! Adds private CAs to those that the JVM trusts. Plugins for tiered storage, and many connectors, have no setting for a CA.

use crate::agent::node_init::NodeInitError;
use crate::agent::node_init::config_files::{read, unreadable};
use productionkafka_decisions::model::tiered_storage::TRUST_STORE_OPTIONS;
use productionkafka_decisions::pki;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};
use tokio::process::Command;

/// Java's default. The store has only public certificates.
const PASSWORD: &str = "changeit";
const TIMEOUT: Duration = Duration::from_mins(1);

/// Writes the trust store and the options for the JVM beside the file `config`.
pub async fn write(ca: &Path, config: &Path) -> Result<(), NodeInitError> {
    write_all(&[ca.to_owned()], config.parent().unwrap_or(config)).await
}

/// Writes them into `directory`. Each of the files `cas` has one or more certificates as PEM.
pub async fn write_all(cas: &[PathBuf], directory: &Path) -> Result<(), NodeInitError> {
    let mut certificates = Vec::new();
    for ca in cas {
        let text = read(ca)?;
        let checked = pki::check_trusted_file(&text).map_err(|error| unreadable(ca, io::Error::other(error)))?;
        certificates.push(checked.to_owned());
    }

    // An OAuth provider, or a cloud's token service, still has a public certificate.
    let tool =
        std::env::var_os("JAVA_HOME").map_or_else(|| "keytool".into(), |home| Path::new(&home).join("bin/keytool"));
    let of_image = cas_of_image(&tool)
        .await
        .map_err(|source| unreadable(Path::new("the JVM's cacerts with keytool"), source))?;
    certificates.push(of_image);

    let path = directory.join("trust-store.p12");
    let store = pki::trust_store(&certificates.join("\n"), PASSWORD).map_err(|error| NodeInitError::WriteConfig {
        path: path.clone(),
        source: io::Error::other(error),
    })?;
    let options = format!(
        "-Djavax.net.ssl.trustStore={}\n-Djavax.net.ssl.trustStorePassword={PASSWORD}\n",
        path.display()
    );
    save(path, store.expose())?;
    save(directory.join(TRUST_STORE_OPTIONS), options.as_bytes())
}

/// Returns text with each certificate as PEM.
async fn cas_of_image(keytool: &Path) -> io::Result<String> {
    let mut command = Command::new(keytool);
    command.args(["-J-Xmx64m", "-list", "-rfc", "-cacerts", "-storepass", PASSWORD]);

    let output = tokio::time::timeout(TIMEOUT, command.kill_on_drop(true).output()).await??;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    if !output.status.success() {
        return Err(io::Error::other(text + &String::from_utf8_lossy(&output.stderr)));
    }
    Ok(text)
}

fn save(path: PathBuf, content: &[u8]) -> Result<(), NodeInitError> {
    fs::write(&path, content).map_err(|source| NodeInitError::WriteConfig { path, source })
}
