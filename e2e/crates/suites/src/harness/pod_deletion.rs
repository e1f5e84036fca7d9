//! Waits for deleted pods by their uids.
//!
//! `kubectl delete` compares the uid once, and then watches the name (`IsDeleted` in its `wait` package). If a
//! StatefulSet replaces the pod between these two steps, kubectl waits for the deletion of the new pod.

use super::Context;
use anyhow::{Result, ensure};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(10);
const PRINT_UIDS: [&str; 2] = ["--output=custom-columns=UID:.metadata.uid", "--no-headers"];
/// With these flags, the pod is gone at once, or the caller has chosen how to wait.
const OTHER_WAITS: [&str; 4] = ["--force", "--wait", "--timeout", "--dry-run"];

pub(super) fn may_hang(arguments: &[&str]) -> bool {
    let deletes_pods = arguments
        .windows(2)
        .any(|pair| matches!(pair, ["delete", "pod" | "pods"]));
    let has_flag = |flag| arguments.iter().any(|word| word.starts_with(flag));

    deletes_pods && !OTHER_WAITS.into_iter().any(has_flag)
}

/// Runs a `kubectl delete pod`, and returns its standard output once the pods are gone.
pub(super) fn run(context: &Context, arguments: &[&str]) -> Result<String> {
    let query = uid_query(arguments);
    let deleted = context.kubectl(&query)?;
    let output = context.kubectl(&[arguments, &["--wait=false"]].concat())?;

    context.wait_until(
        &format!("kubectl {} has taken effect", arguments.join(" ")),
        TIMEOUT,
        || {
            let present = context.kubectl(&query)?;
            for uid in deleted.split_whitespace() {
                ensure!(!present.contains(uid), "the pod with the uid {uid} still exists");
            }
            Ok(Some(()))
        },
    )?;
    Ok(output)
}

/// The `kubectl get` that selects the same pods.
fn uid_query<'a>(arguments: &[&'a str]) -> Vec<&'a str> {
    let words = arguments.iter().filter_map(|word| match *word {
        "delete" => Some("get"),
        "--all" | "--now" => None,
        flag if flag.starts_with("--grace-period=") => None,
        other => Some(other),
    });
    words.chain(["--ignore-not-found"]).chain(PRINT_UIDS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_graceful_deletion_of_pods_without_a_limit_may_hang() {
        for (line, expected) in [
            ("-n a delete pod --grace-period=1 b c", true),
            ("delete pods -l app=b", true),
            ("delete pod b --wait=false", false),
            ("delete pod b --force --grace-period=0", false),
            ("delete pvc b", false),
            ("wait --for=delete pod b", false),
        ] {
            let words: Vec<&str> = line.split(' ').collect();
            assert_eq!(may_hang(&words), expected, "{line}");
        }
    }
}
