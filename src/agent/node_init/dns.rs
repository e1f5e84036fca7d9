//! Waits until the node's own host name resolves.
//!
//! A controller that starts before the others can resolve its name never joins the quorum (KAFKA-20247, and DNS races
//! when all nodes start at once). If the name doesn't resolve, the container therefore fails and the kubelet tries
//! again.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use tokio::time::{Instant, sleep, timeout};

use super::NodeInitError;

const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// Fails if Kafka won't find names like `host`, although this program does. The names of nodes need a search domain,
/// and musl, the C library of `apache/kafka`, tries none for a name with `ndots` dots or more. `root` is the root of
/// the image.
pub(crate) fn check_ndots(root: &Path, host: &str) -> Result<(), NodeInitError> {
    let has_musl = root
        .join(format!("lib/ld-musl-{}.so.1", std::env::consts::ARCH))
        .exists();

    let settings = fs::read_to_string(root.join("etc/resolv.conf")).unwrap_or_default();
    let options = settings
        .lines()
        .filter(|line| line.starts_with("options"))
        .flat_map(str::split_whitespace);
    let ndots = options
        .rev()
        .find_map(|option| option.strip_prefix("ndots:")?.parse().ok())
        .unwrap_or(1);

    if has_musl && host.matches('.').count() >= ndots {
        return Err(NodeInitError::LowNdots(ndots));
    }
    Ok(())
}

/// Waits until `host` has an address, but not longer than `limit`.
pub(crate) async fn wait_until_resolvable(host: &str, limit: Duration) -> Result<(), NodeInitError> {
    let deadline = Instant::now() + limit;
    let mut pause = FIRST_PAUSE;

    loop {
        let Err(source) = lookup(host, deadline.saturating_duration_since(Instant::now())).await else {
            return Ok(());
        };
        if Instant::now() + pause >= deadline {
            return Err(NodeInitError::Unresolved {
                host: host.to_owned(),
                timeout: limit,
                source,
            });
        }

        eprintln!("{host} does not resolve yet ({source}); trying again");
        sleep(pause).await;
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

async fn lookup(host: &str, limit: Duration) -> io::Result<()> {
    let Ok(addresses) = timeout(limit, tokio::net::lookup_host((host, 0))).await else {
        return Err(io::Error::new(io::ErrorKind::TimedOut, "no answer from DNS"));
    };

    let found = addresses?.next();
    found
        .map(drop)
        .ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, "the name has no address"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_low_ndots_stops_only_an_image_with_musl() {
        let musl = format!("ld-musl-{}.so.1", std::env::consts::ARCH);
        for (library, options, works) in [
            (musl.as_str(), "options ndots:5", true),
            (&musl, "options edns0 ndots:4", true),
            (&musl, "options ndots:3", false),
            (&musl, "# options ndots:5", false),
            ("libc.so.6", "options ndots:1", true),
        ] {
            let root = tempfile::tempdir().unwrap();
            for (folder, name) in [("lib", library), ("etc", "resolv.conf")] {
                fs::create_dir(root.path().join(folder)).unwrap();
                fs::write(
                    root.path().join(folder).join(name),
                    format!("search cluster.local\n{options}\n"),
                )
                .unwrap();
            }

            assert_eq!(
                check_ndots(root.path(), "dev-main-0-0.dev-nodes.kafka.svc").is_ok(),
                works,
                "{library} {options}"
            );
        }
    }
}
