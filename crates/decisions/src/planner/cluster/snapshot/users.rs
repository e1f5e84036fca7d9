//! What a cluster's status reports about its users.

use crate::planner::teams::ledger::AmountsByTeam;
use crate::planner::users::applications::activity::Activity;
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub struct UsersReport {
    /// Why ACLs can't be changed.
    pub trouble: Option<String>,
    /// The same for the ACLs of clients without a login.
    pub anonymous_problem: Option<String>,
    /// Why a user whose resource is gone still has access.
    pub revocation_problem: Option<String>,
    /// Which entry about a deleted user's credentials can't be read.
    pub unreadable_record: Option<String>,
    /// Users with a password in Kafka whose name is reserved for the operator or for nodes. `None`: not checked since
    /// this process started.
    pub impostors: Option<Vec<String>>,
    /// `None`: no broker was read since this process started.
    pub applications: Option<productionkafka_api::ApplicationsStatus>,
    /// The traffic and the denials of users.
    pub activity: Arc<Activity>,
    /// What the teams use of their budgets for users.
    pub declared: AmountsByTeam,
    /// Only while a listener changes.
    pub secrets: Option<SecretsReport>,
}

/// Which addresses the Secrets of the users have.
#[derive(Clone, Debug)]
pub struct SecretsReport {
    pub addresses: Vec<String>,
    /// A user whose Secret may still have a former address.
    pub outdated: Option<String>,
}
