// KafkaJS.

import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { Kafka, logLevel, Partitioners } from "kafkajs";

/** @type {(key: string) => string} */
const secret = (key) => readFileSync(`/etc/kafka-credentials/${key}`, "utf8");
const login = { username: secret("username"), password: secret("password") };

const kafka = new Kafka({
  brokers: secret("bootstrap.servers").split(","),
  ssl: { ca: secret("ca.crt") },
  sasl:
    secret("sasl.mechanism") === "SCRAM-SHA-256"
      ? { mechanism: "scram-sha-256", ...login }
      : { mechanism: "scram-sha-512", ...login },
  // The defaults, 1 second and 5 retries, don't outlast the restart of a broker.
  connectionTimeout: 10_000,
  retry: { retries: 20, maxRetryTime: 3000 },
  logLevel: logLevel.WARN,
});

const consumer = kafka.consumer({ groupId: "greeter-kafkajs" });
await consumer.subscribe({ topic: "greetings", fromBeginning: true });
await consumer.run({ eachMessage: async ({ message }) => console.log(`read ${message.value}`) });

const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
await producer.connect();
for (;;) {
  const value = `kafkajs-${Date.now()}`;
  await producer.send({ topic: "greetings", messages: [{ value }] });
  console.log(`wrote ${value}`);
  await setTimeout(1000);
}
