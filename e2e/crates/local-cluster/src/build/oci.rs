//! Packs folders as an OCI image archive. The archive contains the image's manifest, so the digest is known before
//! the image is pushed, and charts can pin it. It stays the same after `skopeo copy --preserve-digests
//! oci-archive:FILE docker://NAME`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufWriter, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::pack::{Image, append, architecture, configuration, write_layers};
use crate::digest;

/// Writes the archive with one layer per folder, lowest first. Returns the manifest's digest, `sha256:…`.
pub fn archive(image: &Image, layers: &[PathBuf], to: &Path) -> Result<String> {
    let scratch = tempfile::tempdir_in(to.parent().context("the archive has a folder")?)?;
    let packed = write_layers(image, layers, scratch.path())?;
    let config = configuration(image, packed.iter().map(|(digest, _)| digest.as_str()))?;

    let mut descriptors = Vec::new();
    for (digest, file) in &packed {
        let size = fs::metadata(file)?.len();
        descriptors.push(descriptor("application/vnd.oci.image.layer.v1.tar", digest, size));
    }

    let manifest = serde_json::to_vec(&json!({
        "schemaVersion": 2, "mediaType": MANIFEST,
        "config": descriptor(
            "application/vnd.oci.image.config.v1+json", &digest::hex(&config), config.len() as u64
        ),
        "layers": descriptors,
    }))?;
    let name = digest::hex(&manifest);
    let mut manifest_descriptor = descriptor(MANIFEST, &name, manifest.len() as u64);
    if let Some(fields) = manifest_descriptor.as_object_mut() {
        fields.insert(
            "platform".into(),
            json!({"architecture": architecture(), "os": "linux"}),
        );
    }

    let mut archive = tar::Builder::new(BufWriter::new(File::create(to)?));
    for (path, bytes) in [
        ("oci-layout".to_owned(), LAYOUT.to_vec()),
        (
            "index.json".to_owned(),
            index(&[named(manifest_descriptor, &image.name)])?,
        ),
        (blob(&name), manifest),
        (blob(&digest::hex(&config)), config),
    ] {
        append(&mut archive, &path, bytes.len() as u64, bytes.as_slice())?;
    }
    for (digest, file) in &packed {
        append(
            &mut archive,
            &blob(digest),
            fs::metadata(file)?.len(),
            File::open(file)?,
        )?;
    }
    archive.into_inner()?.flush()?;
    Ok(format!("sha256:{name}"))
}

const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const INDEX: &str = "application/vnd.oci.image.index.v1+json";
const LAYOUT: &[u8] = br#"{"imageLayoutVersion":"1.0.0"}"#;

fn blob(digest: &str) -> String {
    format!("blobs/sha256/{digest}")
}

fn descriptor(kind: &str, digest: &str, size: u64) -> Value {
    json!({"mediaType": kind, "digest": format!("sha256:{digest}"), "size": size})
}

/// Adds the name that containerd gives the image on import.
fn named(mut descriptor: Value, name: &str) -> Value {
    if let Some(fields) = descriptor.as_object_mut() {
        let tag = name.rsplit_once(':').map_or("latest", |(_, tag)| tag);
        fields.insert(
            "annotations".into(),
            json!({"io.containerd.image.name": name, "org.opencontainers.image.ref.name": tag}),
        );
    }
    descriptor
}

fn index(manifests: &[Value]) -> Result<Vec<u8>> {
    let index = json!({"schemaVersion": 2, "mediaType": INDEX, "manifests": manifests});
    Ok(serde_json::to_vec(&index)?)
}

/// Writes one archive with the images of `archives`, one for each architecture. Returns the digest of the index that
/// lists them, which selects the image on every architecture.
pub fn combined(name: &str, archives: &[PathBuf], to: &Path) -> Result<String> {
    let scratch = tempfile::tempdir_in(to.parent().context("the archive has a folder")?)?;
    let mut manifests = BTreeMap::new();
    let mut blobs = BTreeMap::new();
    for (number, archive) in archives.iter().enumerate() {
        let folder = scratch.path().join(number.to_string());
        tar::Archive::new(File::open(archive)?)
            .unpack(&folder)
            .with_context(|| format!("read {}", archive.display()))?;

        let index: Value = serde_json::from_slice(&fs::read(folder.join("index.json"))?)?;
        let mut manifest = index.pointer("/manifests/0").cloned().context("an image")?;
        if let Some(fields) = manifest.as_object_mut() {
            fields.remove("annotations");
        }

        let platform = manifest.pointer("/platform/architecture").and_then(Value::as_str);
        let platform = platform.context("an architecture")?.to_owned();
        let other = manifests.insert(platform.clone(), manifest);
        ensure!(other.is_none(), "there are two images for {platform}");

        for file in digest::files(&folder.join("blobs/sha256"))? {
            blobs.insert(file.file_name().unwrap_or_default().to_owned(), file);
        }
    }

    let list = index(&manifests.into_values().collect::<Vec<_>>())?;
    let digest = digest::hex(&list);
    let outer = index(&[named(descriptor(INDEX, &digest, list.len() as u64), name)])?;

    let mut archive = tar::Builder::new(BufWriter::new(File::create(to)?));
    for (path, bytes) in [
        ("oci-layout".to_owned(), LAYOUT.to_vec()),
        ("index.json".to_owned(), outer),
        (blob(&digest), list),
    ] {
        append(&mut archive, &path, bytes.len() as u64, bytes.as_slice())?;
    }
    for (name, file) in &blobs {
        let size = fs::metadata(file)?.len();
        append(&mut archive, &blob(&name.to_string_lossy()), size, File::open(file)?)?;
    }
    archive.into_inner()?.flush()?;
    Ok(format!("sha256:{digest}"))
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use super::*;

    fn contents(archive: &Path) -> BTreeMap<String, Vec<u8>> {
        let mut files = BTreeMap::new();
        for entry in tar::Archive::new(File::open(archive).unwrap()).entries().unwrap() {
            let mut entry = entry.unwrap();
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).unwrap();
            files.insert(entry.path().unwrap().display().to_string(), bytes);
        }
        files
    }

    #[test]
    fn blobs_are_named_by_digest_and_referenced_from_the_index() {
        let work = tempfile::tempdir().unwrap();
        let layer = work.path().join("layer");
        fs::create_dir_all(&layer).unwrap();
        fs::write(layer.join("program"), "x").unwrap();
        let image = Image {
            name: "docker.io/example/thing:7".to_owned(),
            ..Image::default()
        };
        let file = work.path().join("image.tar");

        let digest = archive(&image, &[layer], &file).unwrap();
        let files = contents(&file);
        let blobs: Vec<_> = files.iter().filter(|(path, _)| path.starts_with("blobs/")).collect();
        assert_eq!(blobs.len(), 3);
        assert!(blobs.iter().all(|(path, bytes)| **path == blob(&digest::hex(bytes))));

        let read_blob = |digest: &Value| {
            let bytes = &files[&blob(digest.as_str().unwrap().trim_start_matches("sha256:"))];
            (
                bytes.len() as u64,
                serde_json::from_slice::<Value>(bytes).unwrap_or_default(),
            )
        };

        let index: Value = serde_json::from_slice(&files["index.json"]).unwrap();
        let listed = &index["manifests"][0];
        assert_eq!(listed["digest"], digest.as_str());
        assert_eq!(listed["annotations"]["org.opencontainers.image.ref.name"], "7");
        let (size, manifest) = read_blob(&listed["digest"]);
        assert_eq!(listed["size"], size);
        let (size, config) = read_blob(&manifest["config"]["digest"]);
        assert_eq!(manifest["config"]["size"], size);
        assert_eq!(config["rootfs"]["diff_ids"][0], manifest["layers"][0]["digest"]);
    }

    #[test]
    fn images_of_several_architectures_get_one_digest() {
        let work = tempfile::tempdir().unwrap();
        let layer = work.path().join("layer");
        fs::create_dir_all(&layer).unwrap();
        fs::write(layer.join("program"), "x").unwrap();
        let path = |name: &str| work.path().join(name);
        let image = Image {
            name: "docker.io/example/thing:7".to_owned(),
            ..Image::default()
        };

        let here = archive(&image, &[layer], &path("here.tar")).unwrap();

        // The same image, as a computer of another architecture would name it.
        let other = path("other");
        tar::Archive::new(File::open(path("here.tar")).unwrap())
            .unpack(&other)
            .unwrap();
        let text = fs::read_to_string(other.join("index.json")).unwrap();
        fs::write(other.join("index.json"), text.replace(architecture(), "other")).unwrap();
        let mut tar = tar::Builder::new(File::create(path("other.tar")).unwrap());
        tar.append_dir_all(".", &other).unwrap();
        tar.finish().unwrap();

        let all = [path("here.tar"), path("other.tar")];
        let digest = combined("docker.io/example/thing:7", &all, &path("all.tar")).unwrap();
        let files = contents(&path("all.tar"));
        let outer: Value = serde_json::from_slice(&files["index.json"]).unwrap();
        assert_eq!(outer["manifests"][0]["digest"], digest.as_str());
        let list: Value = serde_json::from_slice(&files[&blob(digest.trim_start_matches("sha256:"))]).unwrap();
        let platforms = [0, 1].map(|position| list["manifests"][position]["platform"]["architecture"].clone());
        assert_eq!(platforms, [architecture(), "other"]);
        assert_eq!(list["manifests"][0]["digest"], here.as_str());
        assert!(files.contains_key(&blob(here.trim_start_matches("sha256:"))));

        let twice = [path("here.tar"), path("here.tar")];
        assert!(combined("x:1", &twice, &path("twice.tar")).is_err());
    }
}
