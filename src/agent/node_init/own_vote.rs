//! Lets a former voter start.
//!
//! A candidate that loses an election keeps its vote for itself in `quorum-state`. At its next start, Kafka takes that
//! for a candidacy, and ends with "must be in the set of voters" if the node isn't a voter any more
//! (`QuorumState.initialize`).
//!
//! Removing the vote is safe for voters, too. The leader of that epoch has won a majority without it, and a follower
//! grants no vote in its own epoch (`FollowerState.canGrantVote`). The epoch, and votes for other nodes, must stay.

use serde_json::{Map, Value, json};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::Path;

const NO_DIRECTORY: &str = "AAAAAAAAAAAAAAAAAAAAAA";

/// `partition` is the directory of the metadata log.
pub fn clear(partition: &Path, node: u32) -> io::Result<()> {
    let path = partition.join("quorum-state");
    let stored = match fs::read(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        result => result?,
    };
    let Some(state) = without_lost_vote(&stored, node) else {
        return Ok(());
    };

    let temporary = path.with_extension("tmp");
    let mut file = File::create(&temporary)?;
    file.write_all(state.to_string().as_bytes())?;
    file.sync_all()?;
    fs::rename(temporary, path)
}

fn without_lost_vote(stored: &[u8], node: u32) -> Option<Value> {
    let mut state: Map<String, Value> = serde_json::from_slice(stored).ok()?;
    let number = |field: &str| state.get(field)?.as_u64();
    if number("data_version")? > 1 || number("votedId")? != u64::from(node) || number("leaderId")? == u64::from(node) {
        return None;
    }

    state.insert("votedId".into(), json!(-1));
    if let Some(directory) = state.get_mut("votedDirectoryId") {
        *directory = json!(NO_DIRECTORY);
    }
    Some(state.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(leader: i32, voted: i32, version: i32) -> Value {
        let directory = if voted < 0 { NO_DIRECTORY } else { "other" };
        json!({
            "leaderId": leader,
            "leaderEpoch": 7,
            "votedId": voted,
            "votedDirectoryId": directory,
            "data_version": version,
        })
    }

    #[test]
    fn only_the_own_vote_in_a_lost_election_is_cleared() {
        let cleared = |state: &Value| without_lost_vote(state.to_string().as_bytes(), 2);
        assert_eq!(cleared(&state(0, 2, 1)), Some(state(0, -1, 1)));

        for kept in [
            state(-1, 2, 1),
            state(2, 2, 1),
            state(0, 1, 1),
            state(0, -1, 1),
            state(0, 2, 2),
        ] {
            assert_eq!(cleared(&kept), None, "{kept}");
        }
    }
}
