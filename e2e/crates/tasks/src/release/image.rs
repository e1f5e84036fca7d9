//! The operator image and the command line, which is the image's binary.

use super::artifacts::{Built, VERSION};
use anyhow::{Context as _, Result, bail, ensure};
use local_cluster::build::operator::{self, Purpose};
use local_cluster::build::pack::architecture;
use local_cluster::build::{lock, oci, sources};
use local_cluster::{digest, paths};
use std::path::Path;
use std::{fs, thread};

/// Name of the command line's files, before system and architecture.
const PROGRAM: &str = "productionkafka-";

/// Writes the image and the command line for this computer's architecture into `to`.
pub fn build(repository: &str, work: &Path, to: &Path) -> Result<()> {
    let image = operator::image_named(&tagged(repository));
    let layer = work.join("layer");
    let again = work.join("again");
    let archive = work.join("operator.tar");

    println!("compiling the operator twice (minutes)");
    // At the same time, because link-time optimisation uses one core.
    thread::scope(|scope| {
        let second = scope.spawn(|| compile_a_copy(&again));
        operator::fill_shared(&layer, &paths::repository(), Purpose::Release)?;
        second.join().unwrap_or_else(|_| bail!("compiling the copy crashed"))
    })?;

    let other = oci::archive(&image, &[again], &work.join("again.tar"))?;
    let digest = oci::archive(&image, std::slice::from_ref(&layer), &archive)?;
    ensure!(
        digest == other,
        "the same source gave {digest} and {other}: nobody could make the image again"
    );

    let system = architecture();
    copy(&archive, &to.join(format!("operator-{VERSION}-{system}.tar")))?;
    copy(
        &layer.join("productionkafka"),
        &to.join(format!("{PROGRAM}linux-{system}")),
    )
}

/// Puts the images in `parts` together, and copies the programs. The result is an image with one manifest for each
/// architecture.
pub fn combine(repository: &str, parts: &Path, to: &Path) -> Result<Built> {
    let mut images = Vec::new();
    for file in digest::files(parts)? {
        let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if name.starts_with(&format!("operator-{VERSION}-")) {
            images.push(file);
        } else if name.starts_with(PROGRAM) {
            copy(&file, &to.join(name))?;
        }
    }
    ensure!(
        !images.is_empty(),
        "{} has no image of version {VERSION}",
        parts.display()
    );

    let archive = to.join(format!("operator-{VERSION}.tar"));
    let digest = oci::combined(&tagged(repository), &images, &archive)?;
    let reference = format!("{}@{digest}", tagged(repository));
    println!("{reference}: {} architectures", images.len());
    fs::write(to.join("image.txt"), reference + "\n").context("write image.txt")?;
    Ok(Built { archive, digest })
}

fn tagged(repository: &str) -> String {
    format!("{repository}:{VERSION}")
}

/// Writes the image's files into `layer`, compiled from a copy of the source in a target folder of its own.
fn compile_a_copy(layer: &Path) -> Result<()> {
    const NAME: &str = "operator-release-copy";

    let _lock = lock(NAME)?;
    let folder = paths::cache()?.join(NAME);

    sources::copy(&folder.join("source"))?;
    operator::fill(layer, &folder.join("source"), &folder.join("target"), Purpose::Release)
}

fn copy(from: &Path, to: &Path) -> Result<()> {
    fs::copy(from, to).with_context(|| format!("write {}", to.display()))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_images_and_programs_of_this_version_are_released() {
        let work = tempfile::tempdir().unwrap();
        let parts = work.path().join("parts");
        let to = work.path().join("to");
        for folder in [&parts, &to] {
            fs::create_dir_all(folder).unwrap();
        }
        assert!(combine("r.example/operator", &parts, &to).is_err());

        let layer = work.path().join("layer");
        fs::create_dir_all(&layer).unwrap();
        fs::write(layer.join("productionkafka"), "x").unwrap();
        let image = operator::image_named("r.example/operator:x");
        oci::archive(&image, &[layer], &parts.join(format!("operator-{VERSION}-amd64.tar"))).unwrap();
        fs::write(parts.join("operator-0.0.1-amd64.tar"), "an older image").unwrap();
        fs::write(parts.join("productionkafka-linux-amd64"), "a program").unwrap();

        let built = combine("r.example/operator", &parts, &to).unwrap();
        let names: Vec<_> = fs::read_dir(&to)
            .unwrap()
            .map(|file| file.unwrap().file_name())
            .collect();
        assert_eq!(names.len(), 3, "{names:?}");
        let reference = fs::read_to_string(to.join("image.txt")).unwrap();
        assert_eq!(reference, format!("r.example/operator:{VERSION}@{}\n", built.digest));
    }
}
