//! Many users at once: how many requests the operator sends to create them, and while nothing changes.

use super::{is_ready, put, topic};
use crate::tests::simulation::{Simulation, on_one_thread};
use serde_json::json;

const USER_COUNT: usize = 450;

fn name(number: usize) -> String {
    format!("app-{number}")
}

#[test]
fn many_users_are_created_in_few_requests_and_then_cause_no_writes() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = simulation.trace().len();

        for number in 0..USER_COUNT {
            let acls = json!([
                topic("payments", &["Read", "Describe"]),
                topic(&name(number), &["Write"])
            ]);
            put(&simulation, &name(number), &json!({"acls": acls}));
        }
        let all_ready = |simulation: &Simulation| {
            (0..USER_COUNT).all(|number| simulation.condition("kafkausers", &name(number), "Ready")["status"] == "True")
        };
        assert!(simulation.until(all_ready).await);

        let trace = simulation.trace().split_off(before);
        let count = |prefix: &str| trace.iter().filter(|call| call.starts_with(prefix)).count();
        let credentials = count("kafka AlterUserScramCredentials");
        let jobs = count("PATCH jobs/");
        println!(
            "{USER_COUNT} users: {} writes, {credentials} requests for credentials, {jobs} Jobs",
            trace.len()
        );
        assert!(credentials <= 4 && jobs <= 4, "{credentials} requests, {jobs} Jobs");
        // For each user: the finalizer, the Secret, its deletion marker, and the status at most twice.
        assert!(trace.len() <= USER_COUNT * 5 + 40, "{} writes", trace.len());

        simulation.settle().await.unwrap();
        let looks = simulation.kafka.state().access_looks;
        simulation.stay_quiet().await.unwrap();
        // `stay_quiet` runs 20 ticks twice, one of which takes 11 minutes. A new process reads the ACLs when it starts.
        let looks = simulation.kafka.state().access_looks - looks;
        assert!(looks <= 6, "{looks} looks");

        simulation.assert_no_violations();
    });
}

/// Creates one user for each reconciliation, as kubectl does with a file of many. Returns the number of ACL Jobs.
async fn jobs_while_users_arrive(simulation: &mut Simulation, count: usize) -> usize {
    for number in 0..count {
        put(
            simulation,
            &name(number),
            &json!({"acls": [topic("payments", &["Read"])]}),
        );
        simulation.work_without_kubernetes(1).await;
    }
    simulation.running_jobs()
}

#[test]
fn users_that_arrive_together_share_an_acl_job() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        assert_eq!(jobs_while_users_arrive(&mut simulation, 4).await, 0);

        simulation.work_without_kubernetes(3).await;
        assert_eq!(simulation.running_jobs(), 1);

        simulation.settle().await.unwrap();
        assert!((0..4).all(|number| is_ready(&simulation, &name(number))));
        simulation.assert_no_violations();
    });
}

#[test]
fn a_new_user_gets_its_acl_job_although_users_keep_arriving() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        assert_eq!(jobs_while_users_arrive(&mut simulation, 5).await, 1);
    });
}

#[test]
fn taking_away_an_acl_does_not_wait_for_new_users() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(
            &simulation,
            "old",
            &json!({"acls": [topic("payments", &["Read", "Write"])]}),
        );
        simulation.settle().await.unwrap();

        simulation.edit("kafkausers", "old", |user| {
            user["spec"]["acls"] = json!([topic("payments", &["Read"])]);
        });

        assert_eq!(jobs_while_users_arrive(&mut simulation, 1).await, 1);
    });
}
