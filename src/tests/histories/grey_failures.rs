//! Histories in which the probe runs, and a broker or DNS fails between restarts, scaling and nodes out of service.

use super::events::{Event, Step, Trouble, Wait};
use super::records::RecordEvent;
use super::themes::{History, Start};
use crate::tests::simulation::GreyFailure;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::json;

pub fn of_one_broker() -> impl Strategy<Value = Event> {
    let failures = vec![
        GreyFailure::MuteListeners,
        GreyFailure::Isolated,
        GreyFailure::Starved,
        GreyFailure::Pausing,
        GreyFailure::ListenersOutOfReach,
        GreyFailure::BrokerOutOfReach,
    ];
    (select(failures), 100..103).prop_map(|(failure, broker)| Event::Trouble(Trouble::Grey(failure(broker))))
}

pub fn history() -> History {
    let entries = prop::collection::btree_map(
        select(vec!["100", "101", "102"]),
        select(vec!["Demoted", "Stopped"]),
        0..2,
    );
    let others = vec![
        Event::Trouble(Trouble::Grey(GreyFailure::DnsDown)),
        Event::Trouble(Trouble::RestartOperator),
        Event::Trouble(Trouble::End),
        Event::ImageThatWorks,
        Event::Request("restart"),
        Event::FollowAdvice,
        Event::FollowAdvice,
        Event::Records(RecordEvent::StallCopies),
        Event::Edit("nodePools/1/replicas", json!(3)),
    ];
    let event = prop_oneof![
        6 => of_one_broker(),
        5 => entries.prop_map(|entries| Event::Edit("maintenance/outOfService", json!(entries))),
        9 => select(others),
    ];
    let ticks = prop_oneof![5 => 0..50_usize, 1 => Just(100)];
    let step = (event, ticks).prop_map(|(event, ticks)| Step {
        event,
        wait: Wait::Ticks(ticks),
    });

    let start = any::<bool>().prop_map(|has_spare_broker| Start {
        has_probe: true,
        has_spare_broker,
        ..Start::default()
    });
    History {
        start: start.boxed(),
        steps: prop::collection::vec(step.no_shrink(), 2..9).boxed(),
    }
}
