/** The Kafka sink against a real broker, as a user with only the documented rights. */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { cpSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { producerSendsChannel } from "@platformatic/kafka";
import { Ajv } from "ajv";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import schema from "../../../docs/reference/kafka-booking.schema.json" with { type: "json" };
import type { KafkaConfig } from "../../../exporter/kafka/config.ts";
import { createKafkaSink } from "../../../exporter/kafka/sink.ts";
import { FencedError, type Sink, SinkRefusedError } from "../../../exporter/sink.ts";
import { makeAuthority } from "../../../lib/testing/certificates.ts";
import { settleFirstCycle } from "../../../protocol/ledger/testing/netting.ts";
import { createSignedChain, restorePoint, type SignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";
import { lazy, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { eventually } from "../../../testkit/wait.ts";
import { consumers, readIds } from "./kafka/consumers.ts";
import { type Kafka, startKafka } from "./kafka-harness.ts";
import { writeFolder } from "./server-process.ts";
import { balancesOf, catchUp, nextCommit, pay, reopen } from "./sink-driver.ts";

const directory = useLogDirectory("exports-kafka-");
const defer = useCleanup();
let kafka: Kafka;

beforeAll(async () => {
  kafka = await startKafka(directory, (await reservePorts()).base);
  defer(kafka.close);
});

function sinkOf(settings: KafkaConfig): Sink {
  const sink = createKafkaSink(settings);
  onTestFinished(sink.close);
  return sink;
}

/** Exports a new chain with one block. */
async function begin(settings: KafkaConfig, payments = 10) {
  const [chain, sink] = [createSignedChain(), sinkOf(settings)];
  pay(chain, payments);
  return { chain, sink, cursor: await catchUp(sink, chain) };
}

async function expectBooks(topic: string, chain: SignedChain, payments: number, reversals = 0) {
  const balances = balancesOf(chain);
  expect(await kafka.books(topic)).toEqual({
    bookings: payments + balances.length,
    reversals,
    duplicates: 0,
    balances,
  });
}

/** Runs `fault` when the broker has acknowledged that many more requests to produce. */
function afterSends(count: number, fault: () => unknown): void {
  const { name } = producerSendsChannel.asyncStart;
  let left = count;
  const listener = () => void (--left === 0 && fault());
  subscribe(name, listener);
  onTestFinished(() => void unsubscribe(name, listener));
}

async function deleteRecords(name: string, count: number): Promise<void> {
  const partitions = Array.from({ length: count }, (_, partition) => ({ partition, offset: -1n }));
  await kafka.admin.deleteRecords({ topics: [{ name, partitions }] });
}

const countOf = async (...args: Parameters<Kafka["read"]>) => (await Array.fromAsync(kafka.read(...args))).length;

test("records match the published schema, and lie in the partitions that Java picks", async () => {
  const { chain, sink } = await begin(kafka.settings("records"), 3_000);
  const restored = createSignedChain(...restorePoint(chain.ledger()));
  pay(chain, 1);
  settleFirstCycle(chain, 750);
  await catchUp(sink, chain);
  await catchUp(sink, restored);
  const read = await Array.fromAsync(kafka.read("records"));
  // Two nets, and their reversals.
  expect(read.filter(({ record }) => record.kind === "netting" && record.amount === "750")).toHaveLength(4);
  const validate = new Ajv({ validateFormats: false }).compile({ ...schema, additionalProperties: false });
  expect(read.filter(({ record }) => !validate(record))).toEqual([]);
  expect(read.filter(({ partition, javaPartition }) => partition !== javaPartition)).toEqual([]);
  expect(new Set(read.map(({ partition }) => partition)).size).toBe(6);
  expect(read.filter(({ key }) => key === `${chain.chainId}:2:0`).map(({ record }) => record)).toMatchObject([
    { reversal: false, debit: { account: 0 }, credit: { account: 2 }, amount: "1", currency: "EUR" },
    { reversal: true, debit: { account: 2 }, credit: { account: 0 }, amount: "1", currency: "EUR" },
  ]);
});

test.for(["plaintext", "mTLS", "PLAIN", "SCRAM-SHA-256"] as const)("connects with %s", async (access) => {
  const { sink, cursor } = await begin(kafka.settings(access, access));
  expect(await reopen(sink)).toEqual(cursor);
});

test("fails with wrong credentials, and reads Strimzi's keys when the Secret changes", async () => {
  const [sasl, mtls, secretFolder] = [
    kafka.settings("secret"),
    kafka.settings("secret", "mTLS"),
    join(directory, "secret"),
  ];
  const [bySasl, byCertificate] = [sinkOf({ ...sasl, secretFolder }), sinkOf({ ...mtls, secretFolder })];
  const password = readFileSync(join(sasl.secretFolder!, "password"), "utf8");
  writeFolder(secretFolder, {
    "ca.crt": (await makeAuthority()).cert,
    username: "exporter",
    password: "not-the-password",
  });
  await expect(reopen(bySasl)).rejects.toThrow(/certificate/);
  cpSync(join(sasl.secretFolder!, "ca.crt"), join(secretFolder, "ca.crt"));
  await expect(reopen(byCertificate)).rejects.toThrow(/Kafka/);
  const error = await reopen(bySasl).catch((error) => error);
  expect(error).toBeInstanceOf(SinkRefusedError);
  expect(error.message).not.toContain("not-the-password");
  rmSync(join(secretFolder, "username"));
  writeFolder(secretFolder, { password, "sasl.jaas.config": 'ScramLoginModule required username="exporter";' });
  expect(await reopen(bySasl)).toBeUndefined();
  cpSync(mtls.secretFolder!, secretFolder, { recursive: true });
  for (const end of ["crt", "key"]) renameSync(join(secretFolder, `tls.${end}`), join(secretFolder, `user.${end}`));
  expect(await reopen(byCertificate)).toBeUndefined();
});

test("a second exporter fences the first, which stays fenced", async () => {
  const { chain, sink, cursor } = await begin(kafka.settings("fenced"));
  pay(chain, 10);
  await catchUp(sinkOf(kafka.settings("fenced")), chain);
  await expect(sink.commit(nextCommit(cursor, chain))).rejects.toThrow(FencedError);
  await expect(sink.commit(nextCommit(cursor, chain))).rejects.toThrow("not open");
  pay(chain, 10);
  await catchUp(sink, chain);
  await expectBooks("fenced", chain, 30);
});

/** Writes a block in a transaction that is aborted, again, and then the next. Returns the ids that a client may read. */
const abandonTransaction = lazy(async () => {
  await kafka.admin.createTopics({ topics: ["abandoned"], partitions: 1 });
  const [chain, sink] = [createSignedChain(), sinkOf(kafka.settings("abandoned"))];
  pay(chain, 10);
  await sink.open();
  afterSends(2, sink.close);
  await expect(sink.commit(nextCommit(undefined, chain))).rejects.toThrow();
  expect(await reopen(sink)).toBeUndefined();
  await catchUp(sink, chain);
  pay(chain, 1);
  await catchUp(sink, chain);
  // A transaction's end reaches its partitions only after the commit has returned.
  await eventually(() => expectBooks("abandoned", chain, 11));
  const committed = await Array.fromAsync(kafka.read("abandoned"), ({ record }) => record.id);
  const repeated = committed.slice(0, -1);
  return {
    committed,
    withAborted: [...repeated, ...committed],
    wholeLog: [...repeated, "marker", ...repeated, "marker", committed.at(-1)],
  };
});

test("a transaction abandoned after its cursor was written leaves nothing, except under Java's default", async () => {
  const { withAborted } = await abandonTransaction();
  expect(await Array.fromAsync(kafka.read("abandoned", "default"), ({ record }) => record.id)).toEqual(withAborted);
});

test.for([
  ["the console consumer", "withAborted", "committed"],
  ["confluent-kafka", "committed", "committed"],
  ["kafka-python", "withAborted", "committed"],
  ["aiokafka", "withAborted", "committed"],
  ["franz-go", "withAborted", "committed"],
  ["sarama", "withAborted", "committed"],
  ["kafka-go", "wholeLog", "wholeLog"],
  ["KafkaJS", "committed", "committed"],
  ["@platformatic/kafka", "committed", "committed"],
] as const)("%s reads `%s` by default, and `%s` with its setting", async ([client, byDefault, withSetting]) => {
  const ids = await abandonTransaction();
  const [broker = ""] = kafka.settings("abandoned", "plaintext").brokers;
  const read = (mode: "default" | "committed") =>
    readIds(consumers[client](broker, "abandoned", mode), ids.committed.at(-1)!);
  expect.soft(await read("default")).toEqual(ids[byDefault]);
  expect.soft(await read("committed")).toEqual(ids[withSetting]);
});

test("the cursor survives compaction and the expiry of all bookings", async () => {
  const eager = {
    "cleanup.policy": "compact",
    "segment.ms": "1",
    "min.cleanable.dirty.ratio": "0",
    "delete.retention.ms": "0",
  };
  const configs = Object.entries(eager).map(([name, value]) => ({ name, value }));
  await kafka.admin.createTopics({ topics: ["aged.cursor"], configs });
  const { chain, sink, cursor } = await begin(kafka.settings("aged"));
  for (let i = 0; i < 12; i++) await reopen(sink);
  await eventually(async () => expect(await countOf("aged.cursor")).toBeLessThan(4));
  await deleteRecords("aged", 6);
  expect(await reopen(sink)).toEqual(cursor);
  pay(chain, 5);
  await catchUp(sink, chain);
  expect(await countOf("aged")).toBe(5);
});

test("refuses a cursor topic that would expire, or that was lost", async () => {
  await kafka.admin.createTopics({ topics: ["expiring.cursor"] });
  await expect(sinkOf(kafka.settings("expiring")).open()).rejects.toThrow("needs compact");
  const { sink } = await begin(kafka.settings("lost"));
  await kafka.admin.deleteTopics({ topics: ["lost.cursor"] });
  await eventually(() => expect(reopen(sink)).rejects.toThrow("has no cursor"));
});

test("reverses each lost booking once, across an interruption and a second, deeper restore", async () => {
  const { chain, sink } = await begin(kafka.settings("restored"));
  pay(chain, 20);
  const deeper = createSignedChain(...restorePoint(chain.ledger(), "deeper", 60_000));
  pay(chain, 30);
  const restored = createSignedChain(...restorePoint(chain.ledger()));
  for (let i = 0; i < 3; i++) pay(chain, 5_000);
  await catchUp(sink, chain);
  afterSends(25, sink.close);
  await expect(catchUp(sink, restored)).rejects.toThrow();
  expect((await kafka.books("restored")).reversals).toBe(9_550);
  await expect(catchUp(sink, chain)).rejects.toThrow("changing to a restored chain");
  pay(restored, 7);
  await catchUp(sink, restored);
  await expectBooks("restored", restored, 15_067, 15_000);
  const { accounts } = await catchUp(sink, deeper);
  await expectBooks("restored", deeper, 15_067, 15_037);
  expect(accounts.map(({ balance }) => BigInt(balance))).toEqual(balancesOf(deeper));
});

test("stops if the journal no longer has a booking to reverse", async () => {
  const { chain, sink } = await begin(kafka.settings("late"));
  const restored = createSignedChain(...restorePoint(chain.ledger()));
  pay(chain, 10);
  await catchUp(sink, chain);
  await deleteRecords("late.journal", 1);
  await expect(catchUp(sink, restored)).rejects.toThrow("block 2 cannot be reversed");
});

test("a broker killed within a transaction loses and repeats nothing", async () => {
  const { chain, sink, cursor } = await begin(kafka.settings("killed"));
  pay(chain, 5_000);
  afterSends(3, kafka.kill);
  await expect(sink.commit(nextCommit(cursor, chain))).rejects.toThrow(/Kafka/);
  await kafka.start();
  await eventually(() => catchUp(sink, chain));
  await expectBooks("killed", chain, 5_010);
  expect(await countOf("killed", "read_uncommitted")).toBeGreaterThan(6_500);
});
