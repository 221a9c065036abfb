import { once } from "node:events";
import { pino } from "pino";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Lease } from "../../runtime/lease-client.ts";
import { createMetrics } from "../../runtime/metrics.ts";
import { WebhookLease } from "./lease.ts";
import { decodeRecords, encodeRecords, type Records } from "./records.ts";

/** Fake timers do not reach `node:timers/promises`. */
const sleep = (ms: number) => new Promise<void>((wake) => setTimeout(wake, ms));
const metrics = createMetrics();
const pass = (seconds: number) => vi.advanceTimersByTimeAsync(1000 * seconds);
const recordAt = (place: number, epoch = -1) => ({ cursor: `0123abcd-${place}`, epoch, revision: place });

/** Gateways around one Lease, in virtual time. */
function createCluster() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const cluster = {
    lease: { metadata: {} } as Lease,
    cutOff: "",
    blind: "",
    halfBlind: "",
    events: [] as string[],
    start,
  };
  function start(name: string, records: Records = new Map()) {
    async function read() {
      if (cluster.cutOff === name) throw new Error("cut off");
      return cluster.lease;
    }
    async function write({ metadata, spec }: Lease) {
      if (metadata.resourceVersion !== cluster.lease.metadata.resourceVersion) return "conflict";
      cluster.lease = { metadata: { ...metadata, resourceVersion: crypto.randomUUID() }, spec };
      return cluster.lease;
    }
    async function send(until: AbortSignal) {
      cluster.events.push(`${name} starts at ${records.get("feed")?.revision ?? "no cursor"}`);
      await once(until, "abort");
      cluster.events.push(`${name} stops`);
    }
    const stop = new AbortController();
    const seesChain = () => cluster.blind !== name;
    const lease = new WebhookLease({
      client: { name, read, write },
      records,
      seesChain,
      seesAllChains: () => cluster.halfBlind !== name,
      metrics,
      log: pino({ level: "silent" }),
    });
    void lease.run(send, stop.signal, sleep);
    return { records, lease, stop };
  }
  return cluster;
}

async function startTwo() {
  const cluster = createCluster();
  const [a, b] = [cluster.start("a"), cluster.start("b")];
  await pass(1);
  a.records.set("feed", recordAt(7));
  await pass(2);
  expect(cluster.events.splice(0)).toEqual(["a starts at no cursor"]);
  return { cluster, a, b };
}

const annotated = (text: string) => (lease: Lease) => ({
  ...lease,
  metadata: { resourceVersion: "edited", annotations: { "validatorswarm.io/webhook-cursors": text } },
});
const LOSSES = Object.entries<(lease: Lease) => Lease>({
  intact: (lease) => lease,
  deleted: () => ({ metadata: {} }),
  recreated: () => ({ metadata: { resourceVersion: "new" }, spec: {} }),
  emptied: annotated("{}"),
  "no JSON": annotated("{feed"),
  "left with no cursor": annotated(JSON.stringify({ feed: { ...recordAt(9), cursor: "?" } })),
  "set back": annotated(JSON.stringify({ feed: recordAt(3) })),
});

test.for(LOSSES)("a sender whose Lease is %s goes on, and restores it", async ([, lose]) => {
  const { cluster, b } = await startTwo();
  cluster.lease = lose(cluster.lease);
  await pass(30);
  expect([cluster.events, b.lease.stored.get("feed")]).toEqual([[], recordAt(7)]);
});

test.for(LOSSES)("a sender that is cut off from a Lease that is %s stops before another goes on", async ([, lose]) => {
  const { cluster, a, b } = await startTwo();
  cluster.cutOff = "a";
  cluster.lease = lose(cluster.lease);
  await pass(17);
  expect([cluster.events, a.lease.isHeld]).toEqual([["a stops", "b starts at 7"], false]);
  b.stop.abort();
  await pass(1);
  expect(cluster.lease.spec?.holderIdentity).toBe("");
});

test("a sender that reaches no validator hands over to a gateway that does", async () => {
  const { cluster } = await startTwo();
  cluster.blind = "a";
  await pass(30);
  expect(cluster.events).toEqual(["a stops", "b starts at 7"]);
});

test("a sender that took a chain for a new one takes the cursor that another gateway kept", async () => {
  const cluster = createCluster();
  const sender = cluster.start("new", new Map([["feed", recordAt(90, -2_000)]]));
  await pass(5);
  cluster.start("old", new Map([["feed", recordAt(7, -1_000)]]));
  await pass(2);
  expect(sender.records.get("feed")).toEqual(recordAt(7, -1_000));
});

test("a sender that alone cannot read a shard hands over after two minutes", async () => {
  const { cluster } = await startTwo();
  cluster.halfBlind = "a";
  await pass(115);
  expect(cluster.events).toEqual([]);
  await pass(600);
  expect(cluster.events).toEqual(["a stops", "b starts at 7"]);
});

test("constant replays at another gateway neither unseat the sender nor keep a dead one in place", async () => {
  const { cluster, a, b } = await startTwo();
  setInterval(() => b.records.set("feed", recordAt(2, Date.now())), 100);
  await pass(30);
  expect([cluster.events, a.records.get("feed")?.revision]).toEqual([[], 2]);
  cluster.cutOff = "a";
  await pass(17);
  expect(cluster.events).toEqual(["a stops", "b starts at 2"]);
});

test("the records of 500 banks fit a Lease, and those with many lanes keep the oldest", () => {
  const lanes = Array.from({ length: 30 }, (_, at) => `.${at}-${10 ** 15 + at}`).join("");
  const record = { cursor: `0123abcd-${10 ** 16}${lanes}`, epoch: -Date.now(), revision: 10 ** 10 };
  const records = new Map(Array.from({ length: 1_500 }, (_, at) => [`QSWADEF${at}/reports`, record]));
  const text = encodeRecords(records, 240_000);
  expect(text.length).toBeLessThanOrEqual(240_000);
  const cursors = Array.from(decodeRecords(text).values(), ({ cursor }) => cursor);
  expect([cursors.length, new Set(cursors)]).toEqual([1_500, new Set([record.cursor, `0123abcd-${10 ** 15}`])]);
});
