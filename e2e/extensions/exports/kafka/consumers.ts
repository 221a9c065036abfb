/** Common Kafka clients, each with its defaults or with the setting that docs/integration/kafka.md gives it. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { install, type ProgramName } from "../../../../testkit/programs/programs.ts";

type Reading = [broker: string, topic: string, mode: "default" | "committed"];

/** Returns a command that prints the values of a topic with one partition, one in each line. */
type Consumer = (...reading: Reading) => readonly string[];

const GIVE_UP_AFTER_MS = 300_000;

const here = (file: string) => join(import.meta.dirname, file);

function python(client: ProgramName): Consumer {
  return (...reading) => [
    "env",
    `PYTHONPATH=${install(client)}`,
    "python3",
    here("follow_topic.py"),
    client,
    ...reading,
  ];
}

function go(client: string): Consumer {
  return (...reading) => [install("kafka-go-clients"), client, ...reading];
}

function node(client: string): Consumer {
  return (...reading) => [process.execPath, here("follow-topic.ts"), client, ...reading];
}

const consoleConsumer: Consumer = (broker, topic, mode) => [
  "java",
  "-XX:TieredStopAtLevel=1",
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
  `--class-path=${install("kafka-tools")}`,
  "org.apache.kafka.tools.consumer.ConsoleConsumer",
  ...["--bootstrap-server", broker, "--topic", topic, "--from-beginning"],
  ...(mode === "committed" ? ["--isolation-level", "read_committed"] : []),
];

export const consumers = {
  "the console consumer": consoleConsumer,
  "confluent-kafka": python("confluent-kafka"),
  "kafka-python": python("kafka-python"),
  aiokafka: python("aiokafka"),
  "franz-go": go("franz-go"),
  sarama: go("sarama"),
  "kafka-go": go("kafka-go"),
  KafkaJS: node("kafkajs"),
  "@platformatic/kafka": node("platformatic"),
};

/** Returns the ids of the bookings up to `lastId`, and "marker" for each record that only ends a transaction. */
export async function readIds([program = "", ...args]: readonly string[], lastId: string): Promise<string[]> {
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"], timeout: GIVE_UP_AFTER_MS });
  const ids: string[] = [];
  try {
    for await (const value of createInterface(child.stdout)) {
      ids.push(value.startsWith("\0") ? "marker" : JSON.parse(value).id);
      if (ids.at(-1) === lastId) return ids;
    }
    throw new Error(`the consumer ended after ${ids.length} records`);
  } finally {
    child.kill("SIGKILL");
  }
}
