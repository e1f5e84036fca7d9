//! Which consumer groups follow.

use super::{Sites, last_report};
use crate::mirror::report::Report;
use crate::mirror::roles::{Mark, State};
use crate::mirror::settings::{own_name, own_prefix};
use productionkafka_api::{MirrorRole, PromotionLoss};
use serde_json::json;

const ORDERS: &str = "orders";

impl Sites {
    /// Moves a group in east, and waits until it has followed.
    async fn follows(&self, group: &str, offset: i64) {
        self.east.state().commit(group, ORDERS, offset, "");
        let what = format!("{group} is at {offset}");
        self.west
            .until(&what, |west| west.committed(group, ORDERS) == Some(offset))
            .await;
    }

    /// The group `billing` follows, and then commits the offset 3 in a drill.
    async fn after_drill() -> Self {
        let mut sites = Self::with_orders().await;
        Box::pin(sites.mirror(sites.follows("billing", 1))).await;

        sites.role = MirrorRole::Primary;
        sites.promotion.loss = PromotionLoss::Drill;
        let drill = async { drop(sites.until_reported("the drill", |report| report.open).await) };
        Box::pin(sites.mirror(drill)).await;
        sites.west.state().commit("billing", ORDERS, 3, "");

        sites.role = MirrorRole::Standby;
        sites
    }

    async fn until_checked(&self) -> Report {
        self.until_copied(ORDERS, &["1", "2", "3"]).await;
        self.until_reported("a check", |report| report.checked).await
    }
}

#[tokio::test]
async fn by_default_every_group_follows_until_it_commits_here_itself() {
    let sites = Sites::with_orders().await;
    Box::pin(sites.mirror(sites.follows("billing", 1))).await;

    // The mirror recognises its own commits after a restart.
    let steps = async {
        sites.follows("billing", 2).await;
        sites.west.state().commit("billing", ORDERS, 3, "");
        let report = sites
            .until_problem("group billing isn't copied, because it has committed")
            .await;
        assert_eq!(report.blocks_switch, None);
        assert_eq!(sites.west.state().committed("billing", ORDERS), Some(3));

        sites.west.state().delete_group("billing");
        sites.follows("billing", 2).await;
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_group_that_was_here_first_is_only_moved_if_the_spec_selects_it() {
    let mut sites = Sites::with_orders().await;
    sites.groups = json!([]);
    sites.east.state().commit("audit", ORDERS, 1, "");
    let report = async { assert_eq!(sites.until_checked().await.problems, [""; 0]) };
    Box::pin(sites.mirror(report)).await;
    assert_eq!(sites.west.state().committed("audit", ORDERS), None);

    sites.groups = json!(null);
    sites.west.state().commit("audit", ORDERS, 2, "");
    let is_left_alone = async {
        let report = sites.until_problem("group audit isn't copied").await;
        assert_eq!(report.copied.unwrap().groups, 0);
    };
    Box::pin(sites.mirror(is_left_alone)).await;
    assert_eq!(sites.west.state().committed("audit", ORDERS), Some(2));

    sites.groups = json!([{"name": "*"}]);
    Box::pin(sites.mirror(sites.follows("audit", 1))).await;

    sites.groups = json!(null);
    Box::pin(sites.mirror(sites.follows("audit", 0))).await;
}

#[tokio::test]
async fn without_the_acl_for_groups_records_are_copied_and_a_switch_is_blocked() {
    let sites = Sites::with_orders().await;
    sites.east.state().commit("billing", ORDERS, 1, "");
    sites.east.state().hides_groups = true;

    let steps = async {
        let report = sites.until_checked().await;
        assert!(
            report
                .blocks_switch
                .unwrap()
                .starts_with("consumer groups may be missing")
        );
        assert_eq!(report.copied.unwrap().groups, 0);
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_star_that_matches_no_group_blocks_a_switch() {
    let mut sites = Sites::with_orders().await;
    sites.groups = json!([{"name": "shop-*"}, {"name": "billing"}]);

    let steps = async {
        sites.follows("billing", 1).await;
        let report = sites.until_problem("{name: \"shop-\", patternType: Prefixed}").await;
        assert!(report.blocks_switch.is_some());
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn after_a_drill_only_the_groups_that_followed_before_follow_again() {
    let sites = Sites::after_drill().await;

    // These two groups only have the same name.
    sites.west.state().commit("local", ORDERS, 3, "");
    sites.east.state().commit("local", ORDERS, 1, "");

    let steps = async {
        sites.follows("billing", 2).await;
        sites.until_problem("group local isn't copied").await;
    };
    Box::pin(sites.mirror(steps)).await;
    assert_eq!(sites.west.state().committed("local", ORDERS), Some(3));
}

#[tokio::test]
async fn a_group_that_is_used_here_after_a_drill_is_left_alone_once_it_is_idle() {
    let sites = Sites::after_drill().await;
    sites.west.state().groups_with_members.push("billing".into());

    let steps = async {
        sites.until_problem("doesn't move group billing here").await;

        sites.west.state().commit("billing", ORDERS, 2, "");
        let is_left_alone = "group billing isn't copied, because it has committed";
        sites.until_problem(is_left_alone).await;

        sites.west.state().groups_with_members.clear();
        sites.follows("audit", 1).await;
    };
    Box::pin(sites.mirror(steps)).await;

    assert_eq!(sites.west.state().committed("billing", ORDERS), Some(2));
}

#[tokio::test]
async fn on_the_way_back_only_the_groups_follow_that_the_other_mirror_has_moved() {
    let sites = Sites::with_orders().await;
    sites.east_takes_over();
    {
        let former_primary = Report {
            mark: Mark {
                state: State::Closed,
                ..Mark::new(MirrorRole::Primary)
            },
            primary_epoch: 1,
            ..Report::default()
        };
        let mut west = sites.west.state();
        west.create(&own_name("east"));
        west.write(&own_name("east"), &[&json!(former_primary).to_string()]);
        west.create(ORDERS);
        west.commit("billing", ORDERS, 0, "");
        west.commit("local", ORDERS, 0, "");
        west.commit("never-copied", ORDERS, 0, "");
        west.groups_with_members.push("billing".into());

        let mut east = sites.east.state();
        east.commit("billing", ORDERS, 2, "");
        east.commit("local", ORDERS, 2, "");
        east.commit("never-copied", ORDERS, 2, "");

        let moved = json!({"moved": {"era": 0, "previous": null, "offset": 0}});
        for (group, shadow) in [("billing", moved), ("local", json!("independent"))] {
            let name = format!("{}group:{group}", own_prefix("west"));
            east.commit(&name, ORDERS, 0, &shadow.to_string());
        }
    }

    let steps = async {
        sites.until_problem("doesn't move group billing here").await;

        // The last consumer commits once more, and leaves.
        sites.west.state().commit("billing", ORDERS, 1, "");
        sites.west.state().groups_with_members.clear();
        sites.follows("billing", 2).await;
    };
    Box::pin(sites.mirror(steps)).await;

    let west = sites.west.state();
    let problems = last_report(&west).unwrap().problems.concat();
    for group in ["local", "never-copied"] {
        assert_eq!(west.committed(group, ORDERS), Some(0), "{group}");
        assert!(problems.contains(&format!("group {group} isn't copied")), "{problems}");
    }
}

#[tokio::test]
async fn a_selected_share_group_of_a_mirrored_topic_blocks_a_switch() {
    for (groups, topic, is_blocked) in [
        (json!(null), ORDERS, true),
        (json!([{"name": "queue"}]), ORDERS, true),
        (json!([{"name": "billing"}]), ORDERS, false),
        (json!(null), "__not-mirrored", false),
    ] {
        let mut sites = Sites::with_orders().await;
        sites.groups = groups;
        sites.east.state().share_groups.insert("queue".into(), topic.into());

        let steps = async {
            let problem = sites.until_checked().await.blocks_switch;
            let names_it = problem.map(|text| text.starts_with("share group queue reads topic orders"));
            assert_eq!(names_it, is_blocked.then_some(true), "{} {topic}", sites.groups);
        };
        Box::pin(sites.mirror(steps)).await;
    }
}
