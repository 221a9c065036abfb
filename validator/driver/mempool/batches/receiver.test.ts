import { expect, test } from "vitest";
import { createCooperativeScheduler, runToCompletion } from "../../../../lib/async/cooperative-scheduler.ts";
import { buildBatch } from "../../../../protocol/codec/batch.ts";
import { messageHash } from "../../../../protocol/codec/payment-message.ts";
import { encodeBatchPush } from "../../../../protocol/codec/peer-requests.ts";
import { encodePrivatePayload } from "../../../../protocol/codec/private-payload.ts";
import { samplePayments, samplePrivate } from "../../../../protocol/codec/testing/samples.ts";
import { type Digest, seatIndex } from "../../../../protocol/consensus/types.ts";
import { createSimClock, createSimWorld } from "../../../simulator/ports/sim-clock.ts";
import type { StoredBatch } from "./cache.ts";
import { type BatchReceiverOptions, createBatchReceiver, matchPrivatePayloads } from "./receiver.ts";

const privateLength = encodePrivatePayload(samplePrivate).length;
const batch = buildBatch(samplePayments.header.zone, [samplePayments], undefined, privateLength);
const pushOf = (items: typeof samplePrivate) => ({
  batch: batch.bytes,
  privates: [{ message: messageHash(samplePayments.bytes), content: encodePrivatePayload(items) }],
});

const ofBlock = () => ({ kind: "needed", leader: undefined }) as const;

function createTestReceiver(finalBatches = new Map(), changes: object = {}) {
  const clock = createSimClock(createSimWorld(1));
  const charged: number[] = [];
  let stored = 0;
  let wasProcessing = false;
  const options: unknown = {
    clock,
    runCooperatively: createCooperativeScheduler(clock),
    batches: {
      isHeld: () => stored > 0,
      isStored: () => stored > 0,
      hasPrivate: () => stored > 0,
      async store() {
        stored += 1;
        wasProcessing = made.isProcessing(batch.digest);
      },
      recent: () => undefined,
    },
    membership: () => ({ storesZone: () => true, peerOf: () => "a", seatOf: () => seatIndex(1) }),
    chain: () => ({ zoneName: () => "", keysAt: () => [], time: 0 }),
    feed: () => {},
    observe: () => {},
    quotas: {
      hasCapacity: () => true,
      charge: (_member: string, _digest: string, bytes: number) => charged.push(bytes) > 0,
      chargeLeader: (_leader: string, _digest: string, bytes: number) => charged.push(bytes),
    },
    state: () => ({ finalBatches }),
    ...changes,
  };
  const made = createBatchReceiver(options as BatchReceiverOptions);
  return { ...made, stored: () => stored, wasProcessing: () => wasProcessing, charged };
}

test("a push is not acknowledged if the core has no room for the batch, and has it forgotten", async () => {
  let isHeld = false;
  const batches = { isHeld: () => isHeld, isStored: () => isHeld, hasPrivate: () => true, recent: () => undefined };
  const { receivePushed } = createTestReceiver(undefined, {
    batches: { ...batches, store: async () => (isHeld = true) },
    feed: () => (isHeld = false),
  });
  const answer = await receivePushed(seatIndex(1), encodeBatchPush(pushOf(samplePrivate)));
  expect(answer).toMatchObject({ kind: "refused", byzantine: false });
});

test("a batch that comes twice at a time is checked and kept once", async () => {
  const { receivePushed, receiveFetched, isProcessing, wasProcessing, stored } = createTestReceiver();
  const first = receivePushed(seatIndex(1), encodeBatchPush(pushOf(samplePrivate)));
  const second = receiveFetched(pushOf(samplePrivate), () => true, ofBlock);
  expect([await first, await second]).toEqual([{ kind: "held" }, { kind: "held" }]);
  expect([wasProcessing(), isProcessing(batch.digest)]).toEqual([true, false]);
  expect(stored()).toBe(1);
});

test("a copy with wrong private payloads does not prevent accepting a valid one", async () => {
  const { receivePushed, receiveFetched, stored } = createTestReceiver();
  const others = samplePrivate.map((item) => ({ ...item, content: Buffer.from("another") }));
  const first = receivePushed(seatIndex(1), encodeBatchPush(pushOf(others)));
  const second = receiveFetched(pushOf(samplePrivate), () => true, ofBlock);
  expect((await first).kind).toBe("refused");
  expect((await second).kind).toBe("held");
  expect(stored()).toBe(1);
});

test("a kept batch does not keep the frame that brought it in memory", async () => {
  let kept: Uint8Array | undefined;
  const batches = {
    isHeld: () => kept !== undefined,
    isStored: () => false,
    hasPrivate: () => true,
    recent: () => undefined,
    async store(stored: StoredBatch) {
      kept = stored.batch.messages[0]?.bytes;
    },
  };
  const push = encodeBatchPush(pushOf(samplePrivate));
  const frame = new Uint8Array(1 << 20);
  frame.set(push);
  await createTestReceiver(new Map(), { batches }).receivePushed(seatIndex(1), frame.subarray(0, push.length));
  expect(kept?.buffer.byteLength).toBe(batch.bytes.length);
});

test("a message that a faulty member put into a batch many times brings its private payload once", () => {
  const { privates } = pushOf(samplePrivate);
  const copies = buildBatch(samplePayments.header.zone, Array(50).fill(samplePayments));
  expect(runToCompletion(matchPrivatePayloads(copies, privates))).toMatchObject({ parts: [{}], missing: false });
});

test("a batch is charged with its private payloads, unless a final block has it already", async () => {
  const first = createTestReceiver();
  await first.receivePushed(seatIndex(1), encodeBatchPush(pushOf(samplePrivate)));
  expect(first.charged).toEqual([batch.bytes.length + encodePrivatePayload(samplePrivate).length]);
  const late = createTestReceiver(new Map([[batch.digest, 1]]));
  expect(await late.receivePushed(seatIndex(1), encodeBatchPush(pushOf(samplePrivate)))).toEqual({ kind: "held" });
  expect(late.charged).toEqual([]);
});

test("a batch costs the same inside and outside its zone", async () => {
  const chain = () => ({ zoneName: () => "EU", keysAt: () => [], time: 0 });
  const { bytes } = batch;
  const { privates } = pushOf(samplePrivate);
  const charged = async (storesZone: boolean) => {
    const membership = () => ({ storesZone: () => storesZone, peerOf: () => "a", seatOf: () => seatIndex(1) });
    const one = createTestReceiver(undefined, { chain, membership });
    await one.receivePushed(seatIndex(1), encodeBatchPush({ batch: bytes, privates: storesZone ? privates : [] }));
    return one.charged;
  };
  expect(await charged(true)).toEqual([batch.bytes.length + privateLength]);
  expect(await charged(false)).toEqual([batch.bytes.length + privateLength]);
});

test("a batch brings no more private bytes than it states", async () => {
  const pushed = (stated: number) => {
    const { bytes } = buildBatch(batch.zone, batch.messages, batch.hashes, stated);
    return createTestReceiver().receivePushed(
      seatIndex(1),
      encodeBatchPush({ ...pushOf(samplePrivate), batch: bytes }),
    );
  };
  expect(await pushed(privateLength)).toEqual({ kind: "held" });
  expect(await pushed(privateLength - 1)).toMatchObject({ kind: "refused", byzantine: true });
});

test("a leader's account is not charged for a batch that comes after its block is final", async () => {
  const causeOf = () => ({ kind: "needed", leader: "a leader" }) as const;
  const early = createTestReceiver();
  await early.receiveFetched(pushOf(samplePrivate), () => true, causeOf);
  expect(early.charged.length).toBe(1);
  const late = createTestReceiver(new Map([[batch.digest, 1]]));
  expect(await late.receiveFetched(pushOf(samplePrivate), () => true, causeOf)).toEqual({ kind: "held" });
  expect(late.charged).toEqual([]);
});

const batchesIn = (memory: Map<Digest, StoredBatch>) => ({
  isHeld: (digest: Digest) => memory.has(digest),
  isStored: () => false,
  hasPrivate: () => true,
  store: async (stored: StoredBatch) => void memory.set(stored.batch.digest, stored),
  recent: (digest: Digest) => memory.get(digest),
});

test("a batch that a block needs does not wait for signatures in others", async () => {
  let time = 0;
  const clock = {
    // Each step takes a little, and each signature 0.1 ms.
    now() {
      time += 0.005;
      return { monotonic: time, wall: 0 };
    },
    yield: () => new Promise<void>((resolve) => void setImmediate(resolve)),
  };
  const keysAt = () => {
    time += 0.1;
    return [];
  };
  const { receiveFetched } = createTestReceiver(undefined, {
    clock,
    runCooperatively: createCooperativeScheduler(clock),
    chain: () => ({ zoneName: () => "", keysAt, time: 0 }),
    batches: batchesIn(new Map()),
  });
  const receiveBatch = (messages: number) => {
    const { bytes } = buildBatch(
      samplePayments.header.zone,
      Array(messages).fill(samplePayments),
      undefined,
      privateLength,
    );
    const push = { batch: bytes, privates: pushOf(samplePrivate).privates };
    return receiveFetched(push, () => true, ofBlock);
  };
  await Promise.all(Array.from({ length: 60 }, (_, i) => receiveBatch(100 + i)));
  const began = time;
  expect(await receiveBatch(99)).toEqual({ kind: "held" });
  expect(time - began).toBeLessThan(10);
});

test("whatever one member pushes, no turn of the event loop is long, and no answer waits for signatures", async () => {
  const turns = [0];
  const ends: (() => void)[] = [];
  let checked = 0;
  const clock = {
    // Each signature takes 0.1 ms.
    now: () => ({ monotonic: 0.1 * checked, wall: 0 }),
    yield: () => new Promise<void>((resolve) => void ends.push(resolve)),
  };
  const keysAt = () => {
    checked += 1;
    turns[turns.length - 1]! += 0.1;
    return [];
  };
  const { receivePushed } = createTestReceiver(undefined, {
    clock,
    runCooperatively: createCooperativeScheduler(clock),
    chain: () => ({ zoneName: () => "", keysAt, time: 0 }),
    batches: batchesIn(new Map()),
  });
  const pushes = Array.from({ length: 20 }, (_, i) => {
    const { bytes } = buildBatch(
      samplePayments.header.zone,
      Array(100 + i).fill(samplePayments),
      undefined,
      privateLength,
    );
    return receivePushed(seatIndex(1), encodeBatchPush({ batch: bytes, privates: pushOf(samplePrivate).privates }));
  });
  let answered = 0;
  void Promise.all(pushes).then(() => {
    answered = checked;
  });
  do {
    await new Promise((resolve) => setImmediate(resolve));
    turns.push(0);
    for (const end of ends.splice(0)) end();
    await new Promise((resolve) => setImmediate(resolve));
  } while (ends.length > 0);
  expect(Math.max(...turns)).toBeLessThan(3);
  expect(answered).toBeLessThan(100);
  expect(checked).toBe(2_190);
});
