//! Copies this binary, and the jars for metrics if the image contains them, into the volume that the Kafka container mounts.
//!
//! Each file gets its final name only when it is complete, so an interrupted init container never leaves a partial
//! binary.

use super::NodeInitError;
use super::args::PrepareArgs;
#[cfg(unix)]
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::{fs, io};

const OWN_EXECUTABLE: &str = "/proc/self/exe";
const JARS: [&str; 2] = ["jmx_prometheus_javaagent.jar", "metrics-agent.jar"];

pub(crate) fn run(args: &PrepareArgs) -> Result<(), NodeInitError> {
    println!("productionkafka {}", env!("CARGO_PKG_VERSION"));
    copy_all(Path::new(OWN_EXECUTABLE), Path::new("/"), &args.to)
}

pub(crate) fn copy_all(executable: &Path, jar_folder: &Path, to: &Path) -> Result<(), NodeInitError> {
    copy(executable, &to.join("productionkafka"), 0o555)?;

    for name in JARS {
        let jar = jar_folder.join(name);
        if jar.exists() {
            copy(&jar, &to.join(name), 0o444)?;
        } else {
            println!("the image has no {}, which monitoring.jmxExporter needs", jar.display());
        }
    }
    Ok(())
}

fn copy(from: &Path, to: &Path, mode: u32) -> Result<(), NodeInitError> {
    match try_copy(from, to, mode) {
        Ok(bytes) => {
            println!("{}: {bytes} bytes", to.display());
            Ok(())
        }
        Err(source) => Err(NodeInitError::Copy {
            from: from.to_owned(),
            to: to.to_owned(),
            source,
        }),
    }
}

fn try_copy(from: &Path, to: &Path, mode: u32) -> io::Result<u64> {
    let partial = to.with_extension("partial");

    // An earlier attempt may have left a read-only partial file.
    match fs::remove_file(&partial) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }

    let bytes = fs::copy(from, &partial)?;
    #[cfg(not(unix))]
    let _ = mode;
    #[cfg(unix)]
    fs::set_permissions(&partial, fs::Permissions::from_mode(mode))?;

    fs::rename(&partial, to)?;
    Ok(bytes)
}
