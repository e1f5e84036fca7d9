//! A broker comes back right after a long absence, and survives large requests.

use super::access::fixture::{self, Librdkafka};
use anyhow::{Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::manual_manifests::{NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Report, resources};
use serde_json::json;
use std::time::Duration;

const USER: &str = "trial-brokers";
const TIME_LIMIT: Duration = Duration::from_mins(4);

/// For all programs of the test.
const FUNCTIONS: &str = "
import os
TOPIC = 'trial-addresses'
def leader():
    return Producer(conf).list_topics(TOPIC, 30).topics[TOPIC].partitions[0].leader
def keys():
    c = Consumer({**conf, 'group.id': TOPIC, 'enable.partition.eof': True, 'enable.auto.commit': False})
    c.assign([TopicPartition(TOPIC, 0, OFFSET_BEGINNING)])
    found = set()
    while not (m := c.poll(60)).error(): found.add(m.key().decode())
    assert m.error().name() == '_PARTITION_EOF', m.error()
    c.close()
    return sorted(found)
";

/// Leaves a transaction open until a file appears. Then it deletes everything, and writes until compaction has removed the
/// tombstones and the marker, which takes up to three rounds of the cleaner.
const DELETIONS: &str = "
p = Producer({**conf, 'transactional.id': TOPIC, 'transaction.timeout.ms': 600000})
p.init_transactions(60)
def write(names, value):
    p.begin_transaction()
    for name in names: p.produce(TOPIC, value, name)
    assert p.flush(60) == 0
customers = [f'customer-{i}' for i in range(100)]
write(customers, 'address'); p.commit_transaction(60)
write([f'aborted-{i}' for i in range(10)], 'order')
print('open')
while not os.path.exists('/tmp/stopped'): time.sleep(0.2)
p.abort_transaction(60)
write(customers, None); p.commit_transaction(60)
def write_others(seconds):
    for _ in range(seconds):
        write(['other'], 'value'); p.commit_transaction(60); time.sleep(1)
while keys() != ['other']: write_others(5)
write_others(20)
print('compacted')
";

/// Eight producers each send one record at the same time: first far above the limit for a request, and then just below it.
const OVERSIZED: &str = "
from concurrent.futures import ThreadPoolExecutor
def send(size):
    errors = []
    p = Producer({**conf, 'compression.type': 'none', 'message.max.bytes': 100_000_000, 'message.timeout.ms': 20_000, 'log_level': 0})
    p.produce('trial-large', bytes(size), partition=0, on_delivery=lambda error, _: errors.append(error))
    p.flush(60)
    return errors[0].name() if errors[0] else 'written'
with ThreadPoolExecutor(8) as pool:
    for size in [80_000_000, 16_000_000]: print('written' in set(pool.map(send, [size] * 8)))
print(send(1000))
";

pub fn tests(context: &Context, report: &mut Report) -> Result<()> {
    report.test("brokers: deleted keys stay deleted after a long stop", || {
        long_absence(context)
    });
    fixture::clean(context)?;
    report.test("brokers: oversized records end no broker", || {
        oversized_records(context)
    });
    fixture::clean(context)
}

fn start_client(context: &Context) -> Result<Librdkafka<'_>> {
    let acls = ["Topic", "Group", "TransactionalId"].map(
        |kind| json!({"resource": {"type": kind, "name": "trial-", "patternType": "Prefixed"}, "operations": ["All"]}),
    );
    let spec = json!({"cluster": CLUSTER, "authentication": {"type": "ScramSha512"}, "acls": acls});
    fixture::create(context, &resources::resource("KafkaUser", NAMESPACE, USER, &spec))?;
    Librdkafka::start(context, USER)
}

fn long_absence(context: &Context) -> Result<()> {
    let [topic] = fixture::input("deleted-keys-come-back.yaml")?;
    fixture::create(context, &topic)?;
    let plugin = Plugin::install(context, NAMESPACE)?;
    let python = start_client(context)?;

    let print = |value: &str| -> Result<String> {
        let printed = python.run(&format!("{FUNCTIONS}print({value})"))?;
        Ok(printed.trim().to_owned())
    };
    let wait_until_printed = |word: &str| {
        context.wait_until(&format!("the producer prints {word}"), TIME_LIMIT, || {
            let errors = python.run("print(open('/tmp/errors').read())")?;
            ensure!(python.printed()?.contains(word), "{errors}");
            Ok(Some(()))
        })
    };

    python.spawn(&format!("{FUNCTIONS}{DELETIONS}"))?;
    wait_until_printed("open")?;
    let node = print("leader()")?;
    plugin.expect(&format!("stop {CLUSTER} --node {node} --wait"), 0, &["done"])?;

    python.run("open('/tmp/stopped', 'w')")?;
    let compacted = wait_until_printed("compacted");
    plugin.expect(&format!("bring-back {CLUSTER} --node {node} --wait"), 0, &["done"])?;
    compacted?;

    ensure!(print("leader()")? == node, "broker {node} doesn't lead again");
    let keys = print("keys()")?;
    ensure!(keys == "['other']", "broker {node} has the keys {keys}");
    Ok(())
}

fn oversized_records(context: &Context) -> Result<()> {
    fixture::create(context, &fixture::topic("trial-large", 1))?;
    let python = start_client(context)?;

    let selector = format!("--selector=productionkafka.dev/cluster={CLUSTER}");
    let path = "--output=jsonpath={.items[*].status.containerStatuses[*].restartCount}";
    let restarts = || context.kubectl(&["-n", NAMESPACE, "get", "pods", &selector, path]);
    let before = restarts()?;
    ensure!(!before.is_empty(), "no pod matches {selector}");

    let printed = python.run(OVERSIZED)?;
    ensure!(printed.trim() == "False\nFalse\nwritten", "{printed}");
    let after = restarts()?;
    ensure!(
        after == before,
        "the restarts of the containers went from {before} to {after}"
    );
    Ok(())
}
