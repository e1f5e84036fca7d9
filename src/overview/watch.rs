//! Keeps the resources of an overview in memory, with one list and one watch for each kind.

use super::dependents::{Dependent, DependentKind};
use super::entry::Kind;
use super::operator_lease::{self, Renewals};
use super::pods::PodSummary;
use super::snapshot::{Observed, Overview};
use futures::TryStreamExt as _;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{ConfigMap, Event, Pod};
use kube::core::{ApiResource, DynamicObject, GroupVersionKind, ObjectMeta, Selector};
use kube::runtime::watcher;
use kube::{Api, Client, ResourceExt as _};
use productionkafka_api::{GROUP, VERSION, json};
use productionkafka_decisions::planner::teams::report::{LeaseName, Report};
use productionkafka_decisions::render::labels::{NODE_ID, operator_selector, report_labels};
use productionkafka_runtime::telemetry::with_causes;
use productionkafka_runtime::watch_stream;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use strum::IntoEnumIterator as _;
use tokio::sync::watch;
use tokio::task::JoinSet;

const FIRST_LIST_TIMEOUT: Duration = Duration::from_secs(20);
const RETRY_INTERVAL: Duration = Duration::from_secs(3);
/// Permissions and definitions rarely change.
const REJECTED_RETRY_INTERVAL: Duration = Duration::from_secs(300);
const LEASE_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    Resources(Kind),
    Dependents(DependentKind),
    Reports,
    Events,
    Operators,
    Pods,
}

/// What is kept of an object. It is parsed once for each change, and not for each request of the page.
enum Item {
    Parsed(Observed),
    Operator { name: String, is_down: bool },
    Pod(PodSummary),
}

/// The objects of a source by uid, or why they aren't known.
type Listing = Result<BTreeMap<String, Item>, ListFailure>;
type Listings = watch::Sender<BTreeMap<Source, Listing>>;

struct ListFailure {
    why: String,
    is_forbidden: bool,
}

pub struct Watches {
    listings: Listings,
    renewals: watch::Sender<Renewals>,
    _tasks: JoinSet<()>,
}

fn sources() -> impl Iterator<Item = Source> {
    Kind::iter()
        .filter(|kind| *kind != Kind::TopicsAndUsers)
        .map(Source::Resources)
        .chain(DependentKind::iter().map(Source::Dependents))
        .chain([Source::Reports, Source::Events, Source::Operators, Source::Pods])
}

impl Watches {
    /// Returns once each list has ended. Fails if clusters can't be listed. Without a namespace, it watches all.
    pub async fn start(client: &Client, namespace: Option<&str>) -> Result<Self, String> {
        let listings = Listings::default();
        let mut tasks = JoinSet::new();
        for source in sources() {
            tasks.spawn(keep_watching(source, source.api(client, namespace), listings.clone()));
        }

        let mut changes = listings.subscribe();
        if tokio::time::timeout(
            FIRST_LIST_TIMEOUT,
            changes.wait_for(|all| all.len() == sources().count()),
        )
        .await
        .is_err()
        {
            return Err(format!(
                "the Kubernetes API server hasn't answered within {} s",
                FIRST_LIST_TIMEOUT.as_secs()
            ));
        }

        if let Some(Err(ListFailure { why, .. })) = listings.borrow().get(&Source::Resources(Kind::ProductionKafka)) {
            return Err(format!("list ProductionKafkas: {why}"));
        }

        let renewals = watch::Sender::new(operator_lease::read(client, leases_of_reports(&listings)).await);
        tasks.spawn(keep_reading_leases(client.clone(), listings.clone(), renewals.clone()));

        Ok(Self {
            listings,
            renewals,
            _tasks: tasks,
        })
    }

    pub fn overview(&self) -> Overview {
        let listings = self.listings.borrow();
        let observed: Vec<Observed> = listings
            .iter()
            .flat_map(|(source, listing)| source.listing_observations(listing))
            .chain([Observed::Leases(self.renewals.borrow().clone())])
            .collect();

        let items = listings
            .get(&Source::Pods)
            .into_iter()
            .flatten()
            .flat_map(BTreeMap::values);
        let pods = items.filter_map(|item| match item {
            Item::Pod(pod) => Some(pod.clone()),
            _ => None,
        });
        Overview::with_pods(&observed, pods.collect(), jiff::Timestamp::now())
    }
}

impl Source {
    fn api(self, client: &Client, namespace: Option<&str>) -> Api<DynamicObject> {
        let own = |kind: String| ApiResource::from_gvk(&GroupVersionKind::gvk(GROUP, VERSION, &kind));
        let resource = match self {
            Self::Resources(kind) => own(kind.to_string()),
            Self::Dependents(kind) => own(kind.to_string()),
            Self::Reports => ApiResource::erase::<ConfigMap>(&()),
            Self::Events => ApiResource::erase::<Event>(&()),
            Self::Operators => ApiResource::erase::<Deployment>(&()),
            Self::Pods => ApiResource::erase::<Pod>(&()),
        };

        match namespace {
            Some(namespace) if self != Self::Operators => Api::namespaced_with(client.clone(), namespace, &resource),
            _ => Api::all_with(client.clone(), &resource),
        }
    }

    fn selection(self) -> watcher::Config {
        let all = watcher::Config::default();
        match self {
            Self::Resources(_) => all,
            // There may be thousands, which the API server lists from its cache three times as fast, but not in pages.
            Self::Dependents(_) => watcher::Config {
                page_size: None,
                ..all.any_semantic()
            },
            Self::Events => all.fields(&format!(
                "involvedObject.apiVersion={GROUP}/{VERSION},involvedObject.kind!=KafkaTopic,\
                 involvedObject.kind!=KafkaUser"
            )),
            Self::Operators => all.labels_from(&Selector::from_iter(operator_selector())),
            Self::Reports => all.labels_from(&Selector::from_iter(report_labels())),
            Self::Pods => all.labels(NODE_ID),
        }
    }

    fn parse_item(self, mut object: DynamicObject) -> Item {
        object.metadata.managed_fields = None;
        object.metadata.annotations = None;

        let observed = match self {
            Self::Resources(kind) => Observed::parse(kind, &object),
            Self::Dependents(kind) => match Dependent::parse(kind, &object) {
                Ok(resource) => Observed::Dependent(Arc::new(resource)),
                Err(why) => Observed::Note(why),
            },
            Self::Reports => match Report::of_object(&object) {
                Ok(report) => Observed::Report(object.namespace().unwrap_or_default(), Arc::new(report)),
                Err(error) => Observed::Note(format!("ConfigMap {} can't be read: {error}", object.name_any())),
            },
            Self::Events => match json::typed(&object) {
                Ok(event) => Observed::Event(Arc::new(event)),
                Err(error) => Observed::Note(format!("an event isn't shown: {error}")),
            },
            Self::Pods => match json::typed(&object) {
                Ok(pod) => return Item::Pod(PodSummary::of(&pod)),
                Err(error) => Observed::Note(format!("a pod isn't shown: {error}")),
            },
            Self::Operators => {
                return Item::Operator {
                    name: format!("{}/{}", object.namespace().unwrap_or_default(), object.name_any()),
                    is_down: object.data.pointer("/status/readyReplicas").is_none(),
                };
            }
        };
        Item::Parsed(observed)
    }

    fn listing_observations(self, listing: &Listing) -> Vec<Observed> {
        let items = match listing {
            Ok(all) => all.values(),
            Err(failure) => return Vec::from_iter(self.unlisted(failure)),
        };

        let is_down = |item: &Item| matches!(item, Item::Operator { is_down: true, .. });
        if self == Self::Operators && items.clone().all(is_down) {
            return vec![Observed::OperatorDown];
        }

        let observed = items.filter_map(|item| match item {
            Item::Parsed(observed) => Some(observed.clone()),
            Item::Operator { is_down: false, .. } | Item::Pod(_) => None,
            Item::Operator { name, .. } => Some(Observed::Note(format!(
                "operator {name} has no ready pod, so the status of its resources may be out of date"
            ))),
        });
        observed.collect()
    }

    fn unlisted(self, failure: &ListFailure) -> Option<Observed> {
        let why = &failure.why;
        Some(match self {
            // The role `view` may not read these kinds, which is no problem of the cluster.
            Self::Resources(kind @ (Kind::KafkaConnect | Kind::KafkaConnector)) if failure.is_forbidden => {
                Observed::Note(format!("no {kind} is shown: {why}"))
            }
            Self::Resources(kind) => Observed::unreadable(kind, &ObjectMeta::default(), why.clone()),
            Self::Dependents(kind) => Observed::Note(format!("no {kind} is shown: {why}")),
            // Only a team needs a report, and its entry says if there is none.
            Self::Reports => return None,
            Self::Events => Observed::Note(format!("events aren't shown: {why}")),
            Self::Pods => Observed::Note(format!("Kubernetes nodes and restarts aren't shown: {why}")),
            Self::Operators => Observed::OperatorUnknown(why.to_owned()),
        })
    }
}

fn leases_of_reports(listings: &Listings) -> BTreeSet<LeaseName> {
    let all = listings.borrow();
    let items = all
        .get(&Source::Reports)
        .into_iter()
        .flatten()
        .flat_map(BTreeMap::values);
    let leases = items.filter_map(|item| match item {
        Item::Parsed(Observed::Report(_, report)) if report.details.is_some() => report.operator_lease.clone(),
        _ => None,
    });
    leases.collect()
}

/// A watch would bring an event for each renewal.
async fn keep_reading_leases(client: Client, listings: Listings, renewals: watch::Sender<Renewals>) {
    loop {
        tokio::time::sleep(LEASE_INTERVAL).await;
        renewals.send_replace(operator_lease::read(&client, leases_of_reports(&listings)).await);
    }
}

/// Lists again after every error: only a list proves that the objects are current.
async fn keep_watching(source: Source, api: Api<DynamicObject>, listings: Listings) {
    while let Err(error) = follow(source, api.clone(), &listings).await {
        let status = match &error {
            watcher::Error::InitialListFailed(kube::Error::Api(status))
            | watcher::Error::WatchStartFailed(kube::Error::Api(status))
            | watcher::Error::WatchFailed(kube::Error::Api(status))
            | watcher::Error::WatchError(status) => Some(status),
            _ => None,
        };
        let why = match status {
            Some(status) if status.code == 410 => None,
            Some(status) if status.code == 404 && source == Source::Resources(Kind::ProductionKafka) => {
                Some("Kubernetes doesn't know this kind: check the context, or install the operator".into())
            }
            Some(status) => Some(status.message.clone()),
            None => Some(with_causes(&error)),
        };
        let is_forbidden = status.is_some_and(|status| status.code == 403);
        listings.send_modify(|all| all.extend(why.map(|why| (source, Err(ListFailure { why, is_forbidden })))));

        let is_rejected = status.is_some_and(|status| matches!(status.code, 403 | 404));
        tokio::time::sleep(if is_rejected {
            REJECTED_RETRY_INTERVAL
        } else {
            RETRY_INTERVAL
        })
        .await;
    }
}

async fn follow(source: Source, api: Api<DynamicObject>, listings: &Listings) -> Result<(), watcher::Error> {
    let mut events = Box::pin(watch_stream::events(api, source.selection()));
    let mut listed = BTreeMap::new();
    let row = |object: DynamicObject| [(object.uid().unwrap_or_default(), source.parse_item(object))];

    while let Some(event) = events.try_next().await? {
        listings.send_modify(|all| match (event, all.get_mut(&source)) {
            (watcher::Event::InitApply(object), _) => listed.extend(row(object)),
            (watcher::Event::InitDone, _) => drop(all.insert(source, Ok(std::mem::take(&mut listed)))),
            (watcher::Event::Apply(object), Some(Ok(known))) => known.extend(row(object)),
            (watcher::Event::Delete(object), Some(Ok(known))) => drop(known.remove(&object.uid().unwrap_or_default())),
            _ => {}
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_kinds_that_viewers_may_not_read_are_left_out_with_a_note() {
        for (kind, is_forbidden, is_note) in [
            (Kind::KafkaConnect, true, true),
            (Kind::KafkaConnector, true, true),
            (Kind::KafkaConnector, false, false),
            (Kind::KafkaMirror, true, false),
        ] {
            let why = "no".to_owned();
            let observed = Source::Resources(kind).unlisted(&ListFailure { why, is_forbidden });
            assert_eq!(matches!(observed.unwrap(), Observed::Note(_)), is_note, "{kind}");
        }
    }
}
