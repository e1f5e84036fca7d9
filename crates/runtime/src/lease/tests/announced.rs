//! Announcement of the leader to the admission policy.

use super::*;
use crate::lease::config::LeaseConfig;

fn announcing(server: &Server, identity: &str) -> LeaderElection {
    let config = LeaseConfig {
        announced_in: Some("productionkafka-leader".into()),
        ..config(identity)
    };
    LeaderElection::new(server.client(), config).unwrap()
}

/// An API server with the ServiceAccount, whose annotation is still empty.
fn server() -> Server {
    let server = Server::default();
    server.with(|state| state.announced = Some(String::new()));
    server
}

async fn leads(server: &Server, identity: &str) -> Leadership {
    let shutdown = CancellationToken::new();
    within(announcing(server, identity).acquire(&shutdown)).await.unwrap()
}

fn announced(server: &Server) -> String {
    server.with(|state| state.announced.clone()).unwrap_or_default()
}

#[tokio::test]
async fn a_leader_is_announced_before_it_acts() {
    let server = server();
    let first = leads(&server, "a").await;
    assert_eq!(announced(&server), "a");

    within(first.hold(std::future::ready(()))).await;
    leads(&server, "b").await;
    assert_eq!(announced(&server), "b");
}

#[tokio::test]
async fn nothing_is_announced_without_a_policy() {
    let server = server();
    leader(&server, "a").await;
    assert_eq!((announced(&server).as_str(), server.with(|state| state.looks)), ("", 0));
}

/// It has read the annotation, is paused, and writes after another leader has announced itself.
#[tokio::test]
async fn a_former_leader_that_wakes_up_does_not_announce_itself() {
    let server = server();
    server.with(|state| state.first = Some("b".into()));
    leads(&server, "a").await;
    assert_eq!(announced(&server), "b");
}

/// Another process took over the Lease after the last renewal, before this one checks the annotation.
#[tokio::test]
async fn a_process_that_lost_the_lease_does_not_announce_itself() {
    let server = server();
    let mut election = announcing(&server, "a");
    assert!(matches!(
        election.attempt().await.unwrap(),
        super::election::Attempt::Leading { .. }
    ));

    server.put_record("b");
    election.announce().await;
    assert_eq!(announced(&server), "");
}

/// Without the ServiceAccount, or while the annotation can't be written, the process still leads and retries the
/// announcement.
#[tokio::test]
async fn a_failed_announcement_is_retried_and_does_not_end_leadership() {
    let server = Server::default();
    let leadership = leads(&server, "a").await;
    let fence = leadership.fence();

    let holding = tokio::spawn(leadership.hold(std::future::pending()));
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert!(fence.is_valid() && server.with(|state| state.looks) >= 2);

    server.with(|state| state.announced = Some(String::new()));
    within(async {
        while announced(&server) != "a" {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    })
    .await;

    let looks = server.with(|state| state.looks);
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert_eq!(server.with(|state| state.looks), looks, "once it's told, it rests");
    holding.abort();
}

#[tokio::test(start_paused = true)]
async fn a_removed_annotation_is_written_again_within_a_minute() {
    let server = server();
    let mut election = announcing(&server, "a");
    let wiped = || server.with(|state| state.announced = Some(String::new()));
    assert!(matches!(
        election.attempt().await.unwrap(),
        super::election::Attempt::Leading { .. }
    ));
    election.announce().await;

    wiped();
    tokio::time::advance(Duration::from_secs(59)).await;
    election.announce().await;
    assert_eq!(announced(&server), "", "looked at too often");

    tokio::time::advance(Duration::from_secs(1)).await;
    election.announce().await;
    assert_eq!(announced(&server), "a");
}
