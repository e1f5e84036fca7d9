//! Builds a local Kafka image with the layout of `apache/kafka` from Maven Central, Debian packages and a JDK,
//! because test machines may not reach an image registry. The operator must not rely on anything that only this
//! image has.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result};
use serde::Deserialize;
use serde_json::Value;

use super::pack::{self, EPOCH, Image};
use super::toolchains::{debian, jdk};
use super::{archive, cached, remove};
use crate::versions::Kafka;
use crate::{digest, exec, paths};

/// Debian packages of the lowest layer. Some builds of the JDK need zlib and the C++ library.
const BASE_PACKAGES: [&str; 7] = [
    "libc6",
    "libgcc-s1",
    "libstdc++6",
    "zlib1g",
    "libtinfo6",
    "bash",
    "busybox-static",
];

/// JDK modules of the image: what Kafka, Connect, Kerberos, JMX and debugging use. log4j-core needs `java.desktop`
/// for java.beans.
const MODULES: &str = "java.base,java.compiler,java.desktop,java.instrument,java.logging,java.management,\
java.management.rmi,java.naming,java.net.http,java.prefs,java.rmi,java.scripting,java.security.jgss,java.security.sasl,\
java.sql,java.sql.rowset,java.transaction.xa,java.xml,java.xml.crypto,jdk.charsets,jdk.crypto.cryptoki,jdk.crypto.ec,\
jdk.httpserver,jdk.jdwp.agent,jdk.jfr,jdk.localedata,jdk.management,jdk.management.agent,jdk.management.jfr,\
jdk.naming.dns,jdk.naming.rmi,jdk.net,jdk.nio.mapmode,jdk.sctp,jdk.security.auth,jdk.security.jgss,jdk.unsupported,\
jdk.xml.dom,jdk.zipfs";

/// Contents of `images/kafka/image.json`.
#[derive(Deserialize)]
struct ImageDescription {
    config: Value,
    owners: BTreeMap<String, u64>,
    /// File modes as octal text.
    modes: BTreeMap<String, String>,
}

/// Name of the image inside the cluster. It is the same as the official image's.
pub fn image_name(version: &str) -> String {
    format!("docker.io/apache/kafka:{version}")
}

/// Whether the image is already built.
pub fn is_cached(kafka: Kafka) -> bool {
    let Ok(entry) = entry(kafka) else {
        return false;
    };
    paths::built().is_ok_and(|built| built.join(entry).exists())
}

/// Builds the image of a Kafka release, and returns its docker archive.
pub fn image(kafka: Kafka) -> Result<PathBuf> {
    cached(&entry(kafka)?, |archive| {
        println!("assembling the image of Kafka {} (about half a minute)", kafka.version);
        let work = archive.with_extension("work");
        remove(&work)?;
        let built = assemble(kafka, &work, archive);
        remove(&work)?;
        built
    })
}

fn source() -> PathBuf {
    paths::repository().join("images/kafka")
}

fn entry(kafka: Kafka) -> Result<String> {
    let jdk = jdk::of_image()
        .ok()
        .and_then(|home| jdk::full_version(&home))
        .unwrap_or_default();
    let recipe = digest::key(&source(), &[&jdk, &format!("{kafka:?}"), MODULES, "1"])?;
    Ok(format!("image-kafka-{}-{recipe}.tar", kafka.version))
}

fn assemble(kafka: Kafka, work: &Path, archive: &Path) -> Result<()> {
    let layer = |name: &str| work.join(name);
    base_layer(&layer("base")).context("base layer")?;
    java_layer(&layer("java")).context("Java layer")?;
    kafka_layer(kafka, &layer("kafka")).context("Kafka layer")?;
    let mut layers = vec![layer("base"), layer("java"), layer("kafka")];

    set_times(work)?;
    archive::train(&layers, &source().join("train.sh"), &layer("archive"))?;
    layers.push(layer("archive"));

    let text = fs::read_to_string(source().join("image.json"))?;
    let description: ImageDescription = serde_json::from_str(&text).context("parse images/kafka/image.json")?;
    let modes = description
        .modes
        .into_iter()
        .map(|(path, mode)| Ok((path, u32::from_str_radix(&mode, 8)?)));
    let image = Image {
        name: image_name(kafka.version),
        config: description.config,
        owners: description.owners,
        modes: modes.collect::<Result<_>>()?,
    };

    pack::docker_archive(&image, &layers, archive)
}

fn base_layer(root: &Path) -> Result<()> {
    debian::layer(root, &BASE_PACKAGES)?;
    account_files(root)
}

fn account_files(root: &Path) -> Result<()> {
    let users = "root:x:0:0:root:/root:/bin/sh\nappuser:x:1000:1000::/home/appuser:/bin/sh\n\
                 nobody:x:65534:65534::/:/bin/false\n";
    fs::write(root.join("etc/passwd"), users)?;
    fs::write(root.join("etc/group"), "root:x:0:\nappuser:x:1000:\nnobody:x:65534:\n")?;
    fs::write(
        root.join("etc/nsswitch.conf"),
        "passwd: files\ngroup: files\nhosts: files dns\n",
    )?;
    Ok(fs::write(
        root.join("etc/os-release"),
        "ID=kafka-local\nNAME=\"locally assembled Kafka image\"\n",
    )?)
}

fn java_layer(root: &Path) -> Result<()> {
    let jdk = jdk::of_image()?;
    let home = root.join("opt/java/openjdk");
    fs::create_dir_all(root.join("opt/java"))?;

    let mut link = Command::new(jdk.join("bin/jlink"));
    link.args([
        "--add-modules",
        MODULES,
        "--strip-debug",
        "--no-header-files",
        "--no-man-pages",
    ]);
    exec::quietly(link.args(["--compress=zip-6", "--output"]).arg(&home))?;

    // jlink doesn't include the JDK's default class-data archive.
    exec::quietly(Command::new(home.join("bin/java")).arg("-Xshare:dump"))?;
    for unused in [
        "classes_nocoops.jsa",
        "classes_coh.jsa",
        "classes_nocoops_coh.jsa",
        "classes_coh_nocoops.jsa",
    ] {
        remove(&home.join("lib/server").join(unused))?;
    }
    Ok(())
}

/// Creates the layer with Kafka, and with the other folders of the official image.
fn kafka_layer(kafka: Kafka, root: &Path) -> Result<()> {
    let home = root.join("opt/kafka");
    for folder in ["libs", "bin", "config", "licenses"] {
        fs::create_dir_all(home.join(folder))?;
    }
    for folder in [
        "etc/kafka/docker",
        "etc/kafka/secrets",
        "var/lib/kafka/data",
        "mnt/shared/config",
        "usr/logs",
    ] {
        fs::create_dir_all(root.join(folder))?;
    }

    libraries(kafka, &home.join("libs"))?;
    for file in digest::files(&source().join("bin"))? {
        install(&file, &home.join("bin"), 0o755)?;
    }
    for file in digest::files(&source().join("config"))? {
        install(&file, &home.join("config"), 0o644)?;
    }
    install(&source().join("docker/run"), &root.join("etc/kafka/docker"), 0o755)?;
    launchers(kafka.version, &home.join("bin"))
}

/// Downloads the jars of Kafka's `libs` folder from Maven Central.
pub fn libraries(kafka: Kafka, to: &Path) -> Result<()> {
    let mut maven = Command::new("mvn");
    maven
        .args(["-B", "-q", "-f"])
        .arg(source().join("pom.xml"))
        .env("JAVA_HOME", jdk::home()?);
    maven.arg(format!(
        "-Dmaven.repo.local={}",
        paths::cache()?.join("maven").display()
    ));
    maven
        .arg(format!("-Dkafka.version={}", kafka.version))
        .arg(format!("-Dlog4j.version={}", kafka.log4j));
    maven.arg(format!("-Dlibs.dir={}", to.display()));
    if kafka.version == crate::versions::MIRROR_MAKER {
        maven.arg("-Dwith.mirror.maker");
    }
    if !kafka.shell {
        maven.arg("-Dwithout.shell");
    }
    // Two Maven processes must not write to the same local repository.
    let _lock = super::lock("maven")?;

    exec::quietly(maven.arg("prepare-package"))
}

fn install(file: &Path, folder: &Path, mode: u32) -> Result<()> {
    let to = folder.join(file.file_name().context("a file has a name")?);
    fs::copy(file, &to).with_context(|| format!("copy {}", file.display()))?;
    Ok(fs::set_permissions(&to, fs::Permissions::from_mode(mode))?)
}

/// Classes that have moved: old name, new name, and the first release with the new name.
const MOVED: [(&str, &str, &str); 1] = [(
    "kafka.admin.ConfigCommand",
    "org.apache.kafka.tools.ConfigCommand",
    "4.4",
)];

fn class_in<'a>(version: &str, class: &'a str) -> &'a str {
    let moved = MOVED
        .iter()
        .find(|(from, _, since)| *from == class && version >= *since);
    moved.map_or(class, |(_, to, _)| to)
}

/// Writes one script per line of `tools.tsv`. Its columns are name, class, heap options and service name.
fn launchers(version: &str, folder: &Path) -> Result<()> {
    let list = fs::read_to_string(source().join("tools.tsv")).context("read images/kafka/tools.tsv")?;
    for line in list.lines() {
        let mut fields = line.split('\t');
        let name = fields.next().unwrap_or_default();
        let class = fields.next().unwrap_or_default();
        let heap = fields.next().unwrap_or_default();
        let service = fields.next().unwrap_or_default();

        let path = folder.join(name);
        fs::write(&path, launcher(class_in(version, class), heap, service))?;
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755))?;
    }
    Ok(())
}

fn launcher(class: &str, heap: &str, service: &str) -> String {
    let heap = if heap.is_empty() {
        String::new()
    } else {
        format!("export KAFKA_HEAP_OPTS=\"${{KAFKA_HEAP_OPTS:-{heap}}}\"\n")
    };
    let service = if service.is_empty() {
        String::new()
    } else {
        format!("-name {service} ")
    };

    format!("#!/bin/sh\n{heap}exec \"$(dirname \"$0\")/kafka-run-class.sh\" {service}{class} \"$@\"\n")
}

/// Gives all files the modification time that they will have in the image. The JVM rejects a class-data archive if
/// the jars' times differ.
fn set_times(folder: &Path) -> Result<()> {
    let time = SystemTime::UNIX_EPOCH + Duration::from_secs(EPOCH);
    for path in digest::files(folder)? {
        let file = File::options()
            .append(true)
            .open(&path)
            .with_context(|| format!("open {}", path.display()))?;
        file.set_modified(time)
            .with_context(|| format!("set the time of {}", path.display()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn launchers_do_not_override_heap_options() {
        let text = launcher("org.apache.kafka.tools.TopicCommand", "-Xmx512M", "");
        assert!(
            text.contains("${KAFKA_HEAP_OPTS:--Xmx512M}")
                && text.contains(" org.apache.kafka.tools.TopicCommand \"$@\"")
        );
        assert!(!launcher("kafka.tools.StorageTool", "", "").contains("HEAP"));
    }

    #[test]
    fn the_image_description_is_complete() {
        let text = fs::read_to_string(source().join("image.json")).unwrap();
        let description: ImageDescription = serde_json::from_str(&text).unwrap();
        assert_eq!(description.config["User"], "appuser");
        assert_eq!(description.owners["/opt/kafka"], 1000);
        assert_eq!(u32::from_str_radix(&description.modes["/tmp"], 8).unwrap(), 0o1777);
    }
}
