import { expect, test } from "vitest";
import { encodeBatchPush } from "../../../../protocol/codec/peer-requests.ts";
import { samplePayments } from "../../../../protocol/codec/testing/samples.ts";
import { defaultNetworkLimits } from "../../../network/limits.ts";
import { createSimClock, createSimWorld } from "../../../simulator/ports/sim-clock.ts";
import { defaultLimits } from "../../limits.ts";
import type { PendingSubmission } from "./queue.ts";
import { createSealer, type SealedBatch } from "./sealer.ts";

const world = createSimWorld(1);
const clock = createSimClock(world);

/** Creates a submission with this many payments. Only its size and zone matter here. */
function pending(count: number, zone = "", privateBytes = 0, institution = 0): PendingSubmission {
  const bytes = new Uint8Array(224 + 64 * count);
  const header = { ...samplePayments.header, kind: 1, institution, zone: zone === "" ? 0 : 1, count };
  const message = { bytes, header, records: bytes.subarray(224) };
  const submission = {
    message,
    hash: new Uint8Array(32),
    private: privateBytes > 0 ? { message: "00".repeat(32), content: new Uint8Array(privateBytes) } : undefined,
    key: new Uint8Array(32),
    sender: String(institution),
    zone,
    traceparents: "",
  };
  return { submission, since: 0, batch: undefined, acceptedAt: undefined, waiting: [] };
}

function createTestSealer(changes: { readonly inFlight?: number; readonly hasCapacity?: () => boolean } = {}) {
  const made: SealedBatch[] = [];
  const sealing = createSealer({
    random: (bytes) => new Uint8Array(bytes),
    clock,
    inFlight: changes.inFlight ?? 4,
    batchBytes: 512 * 1024,
    batchPayments: 100,
    hasCapacity: changes.hasCapacity ?? (() => true),
    sealed: (sealed) => made.push(sealed),
  });
  const sizes = () => made.map(({ batch }) => batch.payments);
  let at = 0;
  /** Completes the batch that has been in flight longest. */
  const completeOldest = () => sealing.releaseSlot(made[at++]!);
  return { ...sealing, completeOldest, sizes, made };
}

test("a single message is sealed at once; those that arrive while it is in flight are batched", async () => {
  const { add, completeOldest, sizes } = createTestSealer();
  add(pending(1));
  await world.runFor(0);
  expect(sizes()).toEqual([1]);
  for (let i = 0; i < 5; i++) add(pending(2));
  await world.runFor(0);
  expect(sizes()).toEqual([1]);
  completeOldest();
  expect(sizes()).toEqual([1, 10]);
});

test("a full batch does not wait for the others, up to the in-flight limit", async () => {
  const { add, completeOldest, sizes } = createTestSealer({ inFlight: 2 });
  add(pending(1));
  await world.runFor(0);
  for (let i = 0; i < 7; i++) add(pending(50));
  await world.runFor(0);
  expect(sizes()).toEqual([1, 100]);
  completeOldest();
  expect(sizes()).toEqual([1, 100, 100]);
  completeOldest();
  expect(sizes()).toEqual([1, 100, 100, 100]);
  completeOldest();
  completeOldest();
  expect(sizes()).toEqual([1, 100, 100, 100, 50]);
});

test("zones never share a batch", async () => {
  const { add, completeOldest, made } = createTestSealer();
  add(pending(1, "EU"));
  add(pending(2));
  add(pending(4, "EU"));
  await world.runFor(0);
  completeOldest();
  expect(made.map(({ zone, batch }) => [zone, batch.zone, batch.payments])).toEqual([
    ["EU", 1, 5],
    ["", 0, 2],
  ]);
});

test("a payment is in the next batch of its zone, whatever others of the zone and other zones have piled up", async () => {
  const { add, completeOldest, made } = createTestSealer({ inFlight: 2 });
  for (let i = 0; i < 100; i++) add(pending(40));
  await world.runFor(0);
  add(pending(1, "", 0, 1));
  add(pending(1, "EU", 0, 2));
  completeOldest();
  completeOldest();
  const institutions = made
    .slice(2)
    .map(({ entries }) => entries.map((entry) => entry.submission.message.header.institution));
  expect(institutions).toEqual([[1, 0, 0], [2], [0, 0]]);
});

test("without capacity nothing is sealed, and the waiting messages fill one batch", async () => {
  let hasCapacity = false;
  const { add, sealDue, sizes } = createTestSealer({ hasCapacity: () => hasCapacity });
  for (let i = 0; i < 10; i++) add(pending(3));
  await world.runFor(0);
  expect(sizes()).toEqual([]);
  hasCapacity = true;
  sealDue();
  expect(sizes()).toEqual([30]);
});

test("a payment does not wait for a file in flight", async () => {
  const { add, completeOldest, made } = createTestSealer({ inFlight: 1 });
  const file = 2_000_000;
  for (let i = 0; i < 5; i++) add(pending(1, "", file));
  await world.runFor(0);
  for (let i = 0; i < 3; i++) add(pending(1, "", 500, 1));
  await world.runFor(0);
  expect(made.map(({ entries }) => entries.length)).toEqual([1, 3]);
  while (made.length < 6) completeOldest();
  expect(made.map(({ entries }) => entries.length)).toEqual([1, 3, 1, 1, 1, 1]);
});

test("a batch and its private payloads fit one frame", () => {
  const { batchBytes, batchPrivateBytes } = defaultLimits;
  // The most single-payment messages that a batch holds, each with its share of the private bytes.
  const maxMessages = Math.floor(batchBytes / (224 + 64));
  const push = encodeBatchPush({
    batch: new Uint8Array(batchBytes),
    privates: Array.from({ length: maxMessages }, () => ({
      message: new Uint8Array(32),
      content: new Uint8Array(Math.floor(batchPrivateBytes / maxMessages)),
    })),
  });
  expect(push.length).toBeLessThan(defaultNetworkLimits.frameBytes);
});
