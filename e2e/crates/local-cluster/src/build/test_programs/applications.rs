//! Images with other people's software: the client libraries of `examples/applications`, and MySQL with Debezium.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use super::{servers, streams};
use crate::build::toolchains::{conda, debian, go, java, npm, packages};
use crate::build::{cached, remove};
use crate::versions::{self, DEFAULT_KAFKA};
use crate::{digest, exec, paths};

/// Has Python and Node.js in `/opt/conda`, the program `/app/franz-go`, and libraries in `/app`.
pub const CLIENTS: &str = "localhost/clients:1";
/// Has only Python with librdkafka in `/opt/conda`, and is built much faster.
pub const LIBRDKAFKA: &str = "localhost/librdkafka:1";
/// Has the server in `/opt/conda`, and the jars of two Connect plugins in `/mysql` and `/file`.
pub const MYSQL: &str = "localhost/mysql:1";

pub const PYTHON_PROGRAMS: [&str; 2] = ["with_librdkafka.py", "with_kafka_python.py"];
const SERVICE_ACCOUNT_PROGRAM: &str = "with_service_account.py";
pub const NODE_PROGRAM: &str = "with-kafkajs.mjs";

pub fn examples() -> PathBuf {
    paths::repository().join("examples/applications")
}

pub fn clients_image() -> Result<PathBuf> {
    let [_, streams] = streams::jars()?;
    let parts = [
        (all_clients()?, "opt/conda"),
        (node_tools()?.join("node_modules/kafkajs"), "app/node_modules/kafkajs"),
        (jars("spring")?, "app/jars/spring"),
        (streams, "app/jars/streams.jar"),
        (franz_go()?, "app/franz-go"),
    ];
    image(CLIENTS, &parts)
}

pub fn librdkafka_image() -> Result<PathBuf> {
    image(LIBRDKAFKA, &[(python_with_librdkafka()?, "opt/conda")])
}

pub fn mysql_image() -> Result<PathBuf> {
    let parts = [
        (environment(&versions::MYSQL_PACKAGES)?, "opt/conda"),
        (jars("mysql")?, "mysql"),
        (jars("file")?, "file"),
    ];
    image(MYSQL, &parts)
}

/// `parts`: files and folders of the cache, each with its path in the image.
pub(super) fn image(name: &str, parts: &[(PathBuf, &str)]) -> Result<PathBuf> {
    servers::build(name, &format!("{name} {parts:?} 2"), |layer| {
        packages::for_images()?;
        debian::layer(layer, &["busybox-static", "libc6", "libgcc-s1", "libstdc++6", "zlib1g"])?;
        fs::write(layer.join("etc/passwd"), "appuser:x:1000:1000::/tmp:/bin/sh\n")?;

        for (source, path) in parts {
            let target = layer.join(path);
            fs::create_dir_all(target.parent().unwrap_or(layer))?;
            exec::quietly(Command::new("cp").arg("-a").arg(source).arg(target))?;
        }
        for unneeded in [
            "conda-meta",
            "include",
            "share/doc",
            "share/man",
            "share/terminfo",
            "lib/terminfo",
        ] {
            remove(&layer.join("opt/conda").join(unneeded))?;
        }
        Ok(())
    })
}

/// Its programs find their libraries wherever the folder is.
pub fn environment(packages: &[&str]) -> Result<PathBuf> {
    let entry = format!("conda-{:.12}", digest::hex(packages.concat().as_bytes()));
    Ok(cached(&entry, |to| conda::unpack(packages, to).map(drop))?.join("programs"))
}

/// Like [`environment`], with Python and its `libraries` from PyPI.
fn python_environment(packages: &[&str], libraries: &[&str]) -> Result<PathBuf> {
    let packages = [&[versions::PYTHON_PACKAGE, "pip"], packages].concat();
    let key = digest::hex([packages.concat(), libraries.concat()].concat().as_bytes());

    let entry = cached(&format!("python-{key:.12}"), |to| {
        let mut pip = Command::new(conda::unpack(&packages, to)?.join("bin/python"));
        exec::quietly(
            pip.args(["-m", "pip", "install", "--only-binary=:all:"])
                .args(libraries),
        )
    })?;
    Ok(entry.join("programs"))
}

pub(super) fn python_with_librdkafka() -> Result<PathBuf> {
    python_environment(&[], &[versions::CONFLUENT_KAFKA])
}

pub(super) fn python_linters() -> Result<PathBuf> {
    python_environment(&[], &versions::PYTHON_LINTERS)
}

fn all_clients() -> Result<PathBuf> {
    let libraries = [versions::CONFLUENT_KAFKA, versions::KAFKA_PYTHON];
    python_environment(&[versions::NODE_PACKAGE], &libraries)
}

fn node_tools() -> Result<PathBuf> {
    let checkers = versions::BROWSER_TOOLS
        .into_iter()
        .filter(|name| !name.contains("-core@"));
    npm::install("kafkajs", &checkers.chain([versions::KAFKAJS]).collect::<Vec<_>>())
}

/// The jars of one profile.
pub fn jars(profile: &str) -> Result<PathBuf> {
    let pom = paths::repository().join("e2e/programs/applications/pom.xml");
    cached(&format!("jars-{profile}-{:.12}", digest::file(&pom)?), |to| {
        servers::maven(&pom, &["-P", profile], to)
    })
}

fn franz_go() -> Result<PathBuf> {
    let module = examples().join("franz-go");
    cached(&format!("franz-go-{}", digest::key(&module, &[])?), |program| {
        exec::quietly(go::command(&module).args(["vet", "."]))?;
        exec::quietly(
            go::command(&module)
                .args(["build", "-buildvcs=false", "-o"])
                .arg(program),
        )
    })
}

/// Compiles the examples in Java into `spring.jar` and `java.jar` of the folder.
pub fn compile_java(folder: &Path) -> Result<()> {
    let spring = digest::files(&jars("spring")?)?;
    // The manifests and annotations of Spring's jars name optional libraries.
    let lints = "-Xlint:all,-classfile,-path";
    java::jar_with_lints(&examples().join("spring"), &spring, lints, &folder.join("spring.jar"))?;

    let [_, streams] = streams::jars()?;
    let clients = streams.with_file_name(format!("kafka-clients-{DEFAULT_KAFKA}.jar"));
    java::jar_against(&examples().join("java"), &[clients, streams], &folder.join("java.jar"))
}

/// Runs the linters and type checkers of the examples in Python and JavaScript.
pub fn lint() -> Result<()> {
    let linters = python_linters()?.join("bin");
    let python = all_clients()?.join("bin/python");

    let mut ruff = Command::new(linters.join("ruff"));
    exec::quietly(
        ruff.args(["check", "--no-cache"])
            .args(PYTHON_PROGRAMS)
            .arg(SERVICE_ACCOUNT_PROGRAM)
            .current_dir(examples()),
    )?;

    // kafka-python has no types.
    let mut mypy = Command::new(linters.join("python"));
    mypy.args([
        "-m",
        "mypy",
        "--strict",
        "--ignore-missing-imports",
        "--cache-dir=/dev/null",
        "--python-executable",
    ]);
    exec::quietly(
        mypy.arg(python)
            .args(PYTHON_PROGRAMS)
            .arg(SERVICE_ACCOUNT_PROGRAM)
            .current_dir(examples()),
    )?;

    let folder = node_tools()?;
    fs::copy(examples().join(NODE_PROGRAM), folder.join(NODE_PROGRAM))?;
    for (program, flags) in [
        (
            "tsc",
            "--noEmit --checkJs --strict --skipLibCheck --module nodenext --types node",
        ),
        ("oxlint", "--deny-warnings"),
    ] {
        let mut check = Command::new(folder.join("node_modules/.bin").join(program));
        exec::quietly(check.args(flags.split(' ')).arg(NODE_PROGRAM).current_dir(&folder))?;
    }
    Ok(())
}
