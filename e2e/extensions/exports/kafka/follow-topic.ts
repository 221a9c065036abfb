/** Prints a topic's values until it is killed. Arguments: CLIENT BROKER TOPIC default|committed. */
import { createRequire } from "node:module";
import { zstdDecompressSync } from "node:zlib";
import { Consumer, FetchIsolationLevels } from "@platformatic/kafka";
import { install } from "../../../../testkit/programs/programs.ts";

const [client, broker = "", topic = "", mode] = process.argv.slice(2);
const groupId = `${client}-${mode}`;

async function followWithKafkaJs(): Promise<void> {
  const { Kafka, CompressionCodecs, CompressionTypes, logLevel } = createRequire(import.meta.url)(install("kafkajs"));
  CompressionCodecs[CompressionTypes.ZSTD] = () => ({ decompress: zstdDecompressSync });
  const isolation = mode === "committed" ? { readUncommitted: false } : {};
  const consumer = new Kafka({ brokers: [broker], logLevel: logLevel.ERROR }).consumer({ groupId, ...isolation });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }: { message: { value: Buffer } }) => console.log(`${message.value}`) });
}

async function followWithPlatformatic(): Promise<void> {
  const isolation = mode === "committed" ? { isolationLevel: FetchIsolationLevels.READ_COMMITTED } : {};
  const consumer = new Consumer({ clientId: "test", bootstrapBrokers: [broker], groupId, ...isolation });
  for await (const { value } of await consumer.consume({ topics: [topic], mode: "earliest" })) console.log(`${value}`);
}

await (client === "kafkajs" ? followWithKafkaJs() : followWithPlatformatic());
