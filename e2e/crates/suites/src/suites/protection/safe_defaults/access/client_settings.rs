//! Java and librdkafka with the generated files, and no setting of their own.

use super::fixture::{Librdkafka, OWNER, create, input, java_pod, tool, topic, user, write};
use anyhow::{Result, ensure};
use e2e_harness::Context;
use e2e_harness::client_pod::counted;
use serde_json::json;

/// Both groups have an offset in the first partition, and none in the added ones.
pub fn added_partitions(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-growing";
    create(context, &topic(TOPIC, 1))?;
    let java = java_pod(context, &[])?;
    let librdkafka = Librdkafka::start(context, OWNER)?;

    let in_java = format!("{} --topic {TOPIC} --group trial-java", tool("console-consumer", OWNER));
    let in_librdkafka = |settings: &str, tag: &str, count: usize| {
        librdkafka.run(&format!(
            "consumer = Consumer(conf | {{'group.id': 'trial-librdkafka', {settings}}})
consumer.subscribe(['{TOPIC}'])
read, end = set(), time.time() + 30
while len(read) < {count} and time.time() < end:
    read |= {{m.value() for m in consumer.consume(100, 1) if not m.error() and m.value().startswith(b'{tag} ')}}
consumer.close()
print(len(read))"
        ))
    };

    write(&java, TOPIC, "before", 1)?;
    java.run(60, &format!("{in_java} --from-beginning --max-messages 1"))?;
    ensure!(in_librdkafka("'auto.offset.reset': 'earliest'", "before", 1)?.trim() == "1");

    create(context, &topic(TOPIC, 4))?;
    write(&java, TOPIC, "after", 1_000)?;

    let read = [
        java.run(60, &counted(&format!("{in_java} --timeout-ms 20000"), "after", 1_000))?,
        in_librdkafka("", "after", 1_000)?,
    ];
    ensure!(
        read.iter().all(|count| count.trim() == "1000"),
        "of 1000 records, Java and librdkafka have read {read:?}"
    );
    Ok(())
}

/// Java writes values, and librdkafka their tombstones.
pub fn same_partitions(context: &Context) -> Result<()> {
    let [customers] = input("keys-in-two-partitions.yaml")?;
    create(context, &customers)?;
    write(&java_pod(context, &[])?, "trial-customers", "customer", 100)?;

    let printed = Librdkafka::start(context, OWNER)?.run(
        "producer = Producer(conf)
for key in range(1, 101):
    producer.produce('trial-customers', None, str(key))
producer.flush(30)
consumer = Consumer(conf | {'group.id': 'trial-customers'})
consumer.assign([TopicPartition('trial-customers', number, OFFSET_BEGINNING) for number in range(6)])
records = [m for m in consumer.consume(200, 30) if not m.error()]
last = {(m.partition(), m.key()): m.value() for m in records}
print(len(records), 'records,', sum(value is not None for value in last.values()), 'values left')",
    )?;
    ensure!(printed.trim() == "200 records, 0 values left", "{printed}");
    Ok(())
}

pub fn share_group(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-jobs";
    const WORKER: &str = "trial-worker";
    const RECORDS: usize = 10;
    let role = json!({"type": "Consumer", "topic": {"name": TOPIC}, "group": {"name": WORKER}});
    create(context, &topic(TOPIC, 1))?;
    create(context, &user(WORKER, &json!([role])))?;
    let java = java_pod(context, &[WORKER])?;
    write(&java, TOPIC, "job", RECORDS)?;

    let consumer = tool("console-share-consumer", WORKER).replace("client.properties", "connection.properties");
    let options = format!("--topic {TOPIC} --group {WORKER} --max-messages {RECORDS} --timeout-ms 40000");
    let printed = java.run(60, &format!("{consumer} {options}"))?;
    let count = printed.lines().filter(|line| line.starts_with("job ")).count();
    ensure!(count == RECORDS, "the share group has read {printed}");
    Ok(())
}
