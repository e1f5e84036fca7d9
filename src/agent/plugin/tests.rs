use super::*;
use aws_lc_rs::digest::{SHA512, digest};
use flate2::{Compression, write::GzEncoder};
use std::io::{BufRead, BufReader, Cursor, Write};
use std::net::TcpListener;
use tar::EntryType;
use zip::write::SimpleFileOptions;

fn tar(path: &str, kind: EntryType, content: &[u8]) -> Vec<u8> {
    let mut header = tar::Header::new_gnu();
    // The library's own setter rejects bad paths.
    header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
    header.set_entry_type(kind);
    header.set_size(content.len() as u64);
    header.set_cksum();
    let mut builder = tar::Builder::new(Vec::new());
    builder.append(&header, content).unwrap();
    builder.into_inner().unwrap()
}

fn tar_gz(path: &str, kind: EntryType, content: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(&tar(path, kind, content)).unwrap();
    encoder.finish().unwrap()
}

/// Without content, the entry is a link.
fn zip(path: &str, content: Option<&[u8]>) -> Vec<u8> {
    let (mut writer, options) = (
        zip::ZipWriter::new(Cursor::new(Vec::new())),
        SimpleFileOptions::default(),
    );
    if let Some(content) = content {
        writer.start_file(path, options).unwrap();
        writer.write_all(content).unwrap();
    } else {
        writer.add_symlink(path, "/etc", options).unwrap();
    }
    writer.finish().unwrap().into_inner()
}

/// Serves `body` after a redirect, and installs it with the checksum of `expected`.
fn download(name: &str, body: &[u8], expected: &[u8], root: &Path) -> Result<(), PluginError> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let sum: String = digest(&SHA512, expected)
        .as_ref()
        .iter()
        .map(|byte| format!("{byte:02X}"))
        .collect();
    let archive = format!("{sum}=http://{}/{name}?a=b", listener.local_addr().unwrap());
    let responses = [("302 Found\r\nlocation: /moved", Vec::new()), ("200 OK", body.to_vec())];
    std::thread::spawn(move || {
        for (status, body) in responses {
            let mut stream = listener.accept().unwrap().0;
            BufReader::new(&stream)
                .lines()
                .find(|line| line.as_ref().unwrap().is_empty());
            let head = format!(
                "HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n",
                body.len()
            );
            // In one write: the client follows a redirect as soon as it has the location, and hangs up.
            stream.write_all(&[head.as_bytes(), &body].concat()).unwrap();
        }
    });
    run(&Args {
        to: root.join("plugin"),
        directory: None,
        archives: vec![archive.parse().unwrap()],
        ca: None,
        cache: root.join("cache").exists().then(|| root.join("cache")),
    })
}

#[test]
fn a_kept_archive_is_used_only_while_it_has_its_checksum() {
    let root = tempfile::tempdir().unwrap();
    let cache = root.path().join("cache");
    fs::create_dir(&cache).unwrap();
    let kept = || -> Vec<PathBuf> {
        fs::read_dir(&cache)
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .collect()
    };
    let first = zip("A.class", Some(b"first"));
    let second = zip("A.class", Some(b"second"));

    download("a.jar", &first, &first, root.path()).unwrap();
    download("a.jar", &second, b"a wrong checksum", root.path()).unwrap_err();
    download("a.jar", b"not what the server had", &first, root.path()).unwrap();
    assert_eq!(fs::read(root.path().join("plugin/a.jar")).unwrap(), first);

    fs::write(&kept()[0], &second).unwrap();
    download("a.jar", b"not what the server had", &first, root.path()).unwrap_err();

    download("a.jar", &second, &second, root.path()).unwrap();
    assert_eq!(kept().len(), 1);
}

#[test]
fn every_format_is_installed_and_replaces_an_earlier_attempt() {
    let (root, jar) = (tempfile::tempdir().unwrap(), zip("A.class", Some(b"code")));
    for (name, body, path) in [
        ("a.tar.gz", tar_gz("./one/a.jar", EntryType::Regular, &jar), "one/a.jar"),
        ("a.tar", tar("two/a.jar", EntryType::Regular, &jar), "two/a.jar"),
        ("download", zip("three/a.jar", Some(&jar)), "three/a.jar"),
        ("a.jar", jar.clone(), "a.jar"),
    ] {
        download(name, &body, &body, root.path()).unwrap();
        assert_eq!(fs::read(root.path().join("plugin").join(path)).unwrap(), jar);
        assert_eq!(fs::read_dir(root.path().join("plugin")).unwrap().count(), 1);
    }
}

#[test]
fn nothing_is_unpacked_of_a_file_with_another_checksum() {
    let root = tempfile::tempdir().unwrap();
    let error = download("a.zip", &zip("a.jar", Some(b"code")), b"other", root.path()).unwrap_err();
    assert!(error.to_string().starts_with("a.zip: the checksum differs"), "{error}");
    assert_eq!(fs::read_dir(root.path().join("plugin")).unwrap().count(), 0);
}

#[test]
fn harmful_archives_are_rejected_with_the_reason() {
    let (root, zeros) = (tempfile::tempdir().unwrap(), vec![0; 8 << 20]);
    let absolute = root.path().join("a.jar");
    for (body, reason) in [
        (tar_gz("../a.jar", EntryType::Regular, b"x"), "\"../a.jar\" is outside"),
        (
            tar_gz(absolute.to_str().unwrap(), EntryType::Regular, b"x"),
            "is outside",
        ),
        (zip("lib/../../a.jar", Some(b"x")), "is outside"),
        (tar_gz("a.jar", EntryType::Symlink, b""), "\"a.jar\" is a link"),
        (tar_gz("a.jar", EntryType::Link, b""), "is a link"),
        (tar_gz("a.jar", EntryType::Fifo, b""), "special file"),
        (zip("a.jar", None), "is a link"),
        (tar_gz("a.jar", EntryType::Regular, &zeros), "50 times its size"),
        (tar_gz("name", EntryType::GNULongName, &zeros), "50 times its size"),
        (zip("a.jar", Some(&zeros)), "50 times its size"),
        (zip("README", Some(b"x")), "has no .jar"),
        (b"<html>Sign in</html>".to_vec(), "isn't a .tar.gz"),
    ] {
        let error = download("file", &body, &body, root.path()).unwrap_err().to_string();
        assert!(error.contains(reason), "{reason}: {error}");
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    }
}
