//! Packs the command line of each system for krew, kubectl's plugin manager, and writes its manifest.

use super::artifacts::VERSION;
use anyhow::Result;
use local_cluster::{digest, exec, paths};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::process::Command;

/// Packs the programs in `release`. `downloads` is the address at which its files will be.
pub fn write(release: &Path, downloads: Option<&str>) -> Result<()> {
    let downloads = downloads.map_or_else(|| format!("file://{}", release.display()), str::to_owned);

    let mut platforms = Vec::new();
    for (system, ending) in [("linux", ""), ("darwin", ""), ("windows", ".exe")] {
        for architecture in ["amd64", "arm64"] {
            let program = release.join(format!("productionkafka-{system}-{architecture}{ending}"));
            if !program.exists() {
                continue;
            }

            let name = format!("productionkafka{ending}");
            let archive = format!("kubectl-productionkafka-{system}-{architecture}.tar.gz");
            pack(&program, &name, &release.join(&archive))?;
            platforms.push(json!({
                "selector": {"matchLabels": {"os": system, "arch": architecture}}, "bin": name,
                "uri": format!("{downloads}/{archive}"), "sha256": digest::file(&release.join(&archive))?,
            }));
        }
    }

    let yaml = serde_saphyr::to_string(&manifest(&platforms))?;
    fs::write(release.join("productionkafka.yaml"), yaml)?;
    Ok(())
}

fn pack(program: &Path, name: &str, archive: &Path) -> Result<()> {
    let folder = tempfile::tempdir()?;
    fs::copy(program, folder.path().join(name))?;
    fs::copy(paths::repository().join("LICENSE"), folder.path().join("LICENSE"))?;

    // The files of a workflow's other jobs have lost their modes.
    let flags = ["--mode=755", "--owner=0", "--group=0", "--mtime=@0", "-czf"];
    exec::quietly(
        Command::new("tar")
            .args(flags)
            .arg(archive)
            .args([name, "LICENSE"])
            .current_dir(&folder),
    )
}

fn manifest(platforms: &[Value]) -> Value {
    json!({
        "apiVersion": "krew.googlecontainertools.github.com/v1alpha2", "kind": "Plugin",
        "metadata": {"name": "productionkafka"},
        "spec": {
            "version": format!("v{VERSION}"), "shortDescription": "See and operate ProductionKafka clusters",
            "description":
                "Shows the health of Kafka clusters, mirrors, Connect and backups, and what a change would do.",
            "platforms": platforms,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_program_gets_an_archive_with_its_checksum() {
        let folder = tempfile::tempdir().unwrap();
        for name in [
            "productionkafka-linux-amd64",
            "productionkafka-windows-amd64.exe",
            "productionkafka-0.2.0.tgz",
        ] {
            fs::write(folder.path().join(name), name).unwrap();
        }

        write(folder.path(), None).unwrap();
        let manifest: Value =
            serde_saphyr::from_str(&fs::read_to_string(folder.path().join("productionkafka.yaml")).unwrap()).unwrap();

        let platforms = manifest["spec"]["platforms"].as_array().unwrap();
        assert_eq!(platforms.len(), 2);
        for platform in platforms {
            let archive = platform["uri"].as_str().unwrap().trim_start_matches("file://");
            assert_eq!(platform["sha256"], digest::file(Path::new(archive)).unwrap());
            let listed = exec::output(Command::new("tar").args(["-tvf", archive, platform["bin"].as_str().unwrap()]));
            assert!(listed.unwrap().starts_with("-rwx"));
        }
    }
}
