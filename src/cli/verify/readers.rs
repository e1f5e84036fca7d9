//! Finds out who may read the private keys of the CAs. Asks the API server about every subject of a role binding.

use super::account::Account;
use super::ask::AT_ONCE;
use crate::planner::security_controls::Reader;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec};
use k8s_openapi::api::rbac::v1::{ClusterRoleBinding, RoleBinding, Subject};
use kube::api::{Api, ListParams, PostParams};
use kube::{Client, ResourceExt};
use std::collections::BTreeSet;

/// Label of the bindings that every API server creates for the components of Kubernetes.
const OF_KUBERNETES: &str = "kubernetes.io/bootstrapping";

/// User and groups of a subject, as an access review needs them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Somebody {
    shown: String,
    user: Option<String>,
    groups: Vec<String>,
}

fn somebody(subject: Subject, namespace: &str) -> Somebody {
    let authenticated = || vec!["system:authenticated".to_owned()];
    match subject.kind.as_str() {
        "ServiceAccount" => {
            let account = Account {
                namespace: subject.namespace.unwrap_or_else(|| namespace.to_owned()),
                name: subject.name,
            };
            Somebody {
                shown: format!("ServiceAccount {}/{}", account.namespace, account.name),
                user: Some(account.user()),
                groups: account.groups(),
            }
        }
        "Group" => Somebody {
            shown: format!("Group {}", subject.name),
            user: None,
            groups: vec![subject.name],
        },
        _ => Somebody {
            shown: format!("User {}", subject.name),
            user: Some(subject.name),
            groups: authenticated(),
        },
    }
}

/// Everyone who may read the CA keys, except the operator and the components of Kubernetes.
pub(super) async fn of_keys(
    client: &Client,
    namespace: &str,
    cluster: &str,
    operator: Option<&Account>,
) -> Result<Vec<Reader>, kube::Error> {
    let operator = operator.map(Account::user);
    let (here, everywhere): (Api<RoleBinding>, Api<ClusterRoleBinding>) =
        (Api::namespaced(client.clone(), namespace), Api::all(client.clone()));
    let all = ListParams::default();
    let (here, everywhere) = tokio::try_join!(here.list(&all), everywhere.list(&all))?;
    let everywhere = everywhere
        .items
        .into_iter()
        .filter(|binding| !binding.labels().contains_key(OF_KUBERNETES));
    let subjects = everywhere
        .filter_map(|binding| binding.subjects)
        .chain(here.items.into_iter().filter_map(|binding| binding.subjects));
    let people: BTreeSet<Somebody> = subjects.flatten().map(|subject| somebody(subject, namespace)).collect();
    let people = people
        .into_iter()
        .filter(|one| one.user.is_none() || one.user != operator);
    let judged = people.map(|one| reader(client, one, namespace, cluster));
    let judged: Vec<Option<Reader>> = stream::iter(judged).buffered(AT_ONCE).try_collect().await?;
    Ok(judged.into_iter().flatten().collect())
}

async fn reader(
    client: &Client,
    somebody: Somebody,
    namespace: &str,
    cluster: &str,
) -> Result<Option<Reader>, kube::Error> {
    let secret = |verb: &str, name: Option<String>| ResourceAttributes {
        verb: Some(verb.to_owned()),
        resource: Some("secrets".to_owned()),
        namespace: Some(namespace.to_owned()),
        name,
        ..ResourceAttributes::default()
    };
    let ways = [
        secret("get", Some(format!("{cluster}-cluster-ca"))),
        secret("get", Some(format!("{cluster}-clients-ca"))),
        secret("list", None),
    ];
    for way in ways {
        if may(client, &somebody, way).await? {
            let everything = ResourceAttributes {
                verb: Some("*".into()),
                group: Some("*".into()),
                resource: Some("*".into()),
                ..ResourceAttributes::default()
            };
            let administrator = may(client, &somebody, everything).await?;
            return Ok(Some(Reader {
                who: somebody.shown,
                administrator,
            }));
        }
    }
    Ok(None)
}

async fn may(client: &Client, somebody: &Somebody, what: ResourceAttributes) -> Result<bool, kube::Error> {
    let api: Api<SubjectAccessReview> = Api::all(client.clone());
    let review = SubjectAccessReview {
        spec: SubjectAccessReviewSpec {
            user: somebody.user.clone(),
            groups: Some(somebody.groups.clone()),
            resource_attributes: Some(what),
            ..SubjectAccessReviewSpec::default()
        },
        ..SubjectAccessReview::default()
    };
    let answer = api.create(&PostParams::default(), &review).await?;
    Ok(answer.status.is_some_and(|status| status.allowed))
}
