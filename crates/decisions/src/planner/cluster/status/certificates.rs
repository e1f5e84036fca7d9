//! The condition `CertificatesValid`. The first row that applies is its reason.
//!
//! | Reason                  | Status  | When                                                          |
//! |-------------------------|---------|---------------------------------------------------------------|
//! | AuthorityLost           | False   | the Secret of a CA is gone                                    |
//! | Expired                 | False   | a certificate that is in use has expired                      |
//! | Expiring                | False   | one expires within a day                                      |
//! | NamesMissing            | False   | a listener's own certificate is missing a host                |
//! | CaExpiring, ExpiresSoon | True    | somebody has to renew a CA, or another certificate            |
//! | NotObserved             | Unknown | a Secret with certificates can't be read                      |
//! | AuthorityNotGiven       | True    | the CA in an external Secret isn't used                       |
//! | Renewing                | True    | brokers load a new certificate, or a CA is being replaced     |
//! | Current                 | True    | otherwise                                                     |

use super::verdict::Verdict;
use crate::model::text::first_chars;
use crate::planner::cluster::cause::Cause;
use crate::planner::cluster::certificates::expiry::EXPIRES_SOON;
use crate::planner::cluster::certificates::external_ca::CA_EXPIRING;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::listeners::certificate_names::NAMES_MISSING;
use crate::planner::cluster::snapshot::CertificateChecks;
use crate::planner::cluster::snapshot::watched_certificate::Urgency;
use crate::planner::rolling_update::node_list;
use productionkafka_api::CertificateProblems;
use std::time::Duration;

/// The reason while a certificate that is in use has expired.
pub const EXPIRED: &str = "Expired";

const MAX_MESSAGE_CHARS: usize = 1_000;

pub fn valid(input: &ClusterInput) -> Verdict {
    let Some(checks) = &input.snapshot.certificates.checks else {
        return Verdict::not_observed("the certificates weren't read");
    };
    if !checks.ca_problems.is_empty() {
        return Verdict::no(Cause::AuthorityLost.reason(), checks.ca_problems.join("; "));
    }
    let Some(first) = checks.watched.first() else {
        return Verdict::not_observed("there are no certificates yet");
    };

    let urgencies = checks.watched.iter().map(|certificate| certificate.urgency(input.now));
    let urgency = urgencies.min().unwrap_or(Urgency::Valid);

    // The message has all problems, so that the most urgent one hides no other. Missing names come first, because they
    // lock clients out already.
    let sentences = [checks.missing_names.clone(), other_problems(input, checks)].concat();
    let message = first_chars(&sentences.join("; "), MAX_MESSAGE_CHARS);

    match urgency {
        Urgency::Expired => Verdict::no(EXPIRED, message),
        Urgency::Urgent => Verdict::no("Expiring", message),
        _ if !checks.missing_names.is_empty() => Verdict::no(NAMES_MISSING, message),
        Urgency::Warning if checks.expiring_cas.is_empty() => Verdict::yes(EXPIRES_SOON, message),
        Urgency::Warning => Verdict::yes(CA_EXPIRING, message),
        Urgency::Valid if checks.problem.is_some() => Verdict::not_observed(message),
        Urgency::Valid if !checks.external_ca_problems.is_empty() => Verdict::yes("AuthorityNotGiven", message),
        Urgency::Valid if !sentences.is_empty() => Verdict::yes("Renewing", message),
        Urgency::Valid => {
            let is_short_lived = first.notice.urgent < Duration::from_hours(24);
            let format = if is_short_lived {
                "%Y-%m-%d %H:%M UTC"
            } else {
                "%Y-%m-%d"
            };
            let until = first.not_after.strftime(format);
            Verdict::yes("Current", format!("all certificates are valid until {until} or longer"))
        }
    }
}

/// `None` unless a certificate is missing a name, and the condition says so.
pub fn problems(input: &ClusterInput) -> Option<CertificateProblems> {
    let checks = input.snapshot.certificates.checks.as_ref()?;
    if checks.missing_names.is_empty() || !checks.ca_problems.is_empty() {
        return None;
    }

    let bounded = |message: &String| first_chars(message, MAX_MESSAGE_CHARS);
    let others = other_problems(input, checks);
    Some(CertificateProblems {
        missing_names: checks.missing_names.iter().map(bounded).collect(),
        others: (!others.is_empty()).then(|| bounded(&others.join("; "))),
    })
}

/// A sentence for each problem but missing names, the most urgent first.
fn other_problems(input: &ClusterInput, checks: &CertificateChecks) -> Vec<String> {
    let mut due: Vec<_> = checks.watched.iter().collect();
    due.retain(|certificate| certificate.urgency(input.now) != Urgency::Valid);
    due.sort_by_key(|certificate| certificate.urgency(input.now));

    let mut sentences: Vec<String> = due.iter().map(|certificate| certificate.message(input.now)).collect();
    if let Some(why) = &checks.problem {
        sentences.push(format!("the operator can't check all certificates: {why}"));
    }
    sentences.extend_from_slice(&checks.external_ca_problems);
    sentences.extend(reloading(input));
    sentences.extend_from_slice(&checks.rotations);
    sentences
}

fn reloading(input: &ClusterInput) -> Option<String> {
    let brokers = node_list(&input.report.reloading);
    (!brokers.is_empty()).then(|| {
        format!("the previous certificate for clients is still in use on node {brokers}: Kafka loads the new one within about two minutes")
    })
}
