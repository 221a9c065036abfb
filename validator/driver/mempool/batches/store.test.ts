import { expect, test } from "vitest";
import { buildBatch } from "../../../../protocol/codec/batch.ts";
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { messageHash } from "../../../../protocol/codec/payment-message.ts";
import { encodePrivatePayload } from "../../../../protocol/codec/private-payload.ts";
import { samplePayments, samplePrivate } from "../../../../protocol/codec/testing/samples.ts";
import { startEpoch } from "../../../../protocol/consensus/state-machine-step.ts";
import { testConfig } from "../../../../protocol/consensus/testing/cluster.ts";
import { digest, height, seatIndex } from "../../../../protocol/consensus/types.ts";
import { createSimClock, createSimWorld } from "../../../simulator/ports/sim-clock.ts";
import type { Entry } from "../../../storage/types.ts";
import type { DriverContext } from "../../options.ts";
import { createMempool, type MempoolOptions } from "../mempool.ts";
import { withHeldBatches } from "./store.ts";

const batch = buildBatch(samplePayments.header.zone, [samplePayments]);
const message = toHex(messageHash(samplePayments.bytes));
const privates = [{ message, content: encodePrivatePayload(samplePrivate) }];
const unchecked = { batch, authenticUnder: [undefined] };

/** The mempool of a member that holds all private payloads while it is in their zone, and caches one batch. */
function createMember(isInside = () => true, waitingBatchBytes = 1) {
  const stored = new Map<string, Uint8Array>();
  const options: unknown = {
    clock: createSimClock(createSimWorld(1)),
    store: {
      hasBatch: (name: string) => stored.has(name),
      hasPrivate: (name: string) => stored.has(name),
      batch: async (name: string) => stored.get(name),
    },
    guard: {
      async persist(entries: readonly Entry[]) {
        for (const entry of entries) {
          if (entry.kind === "batch") stored.set(entry.digest, entry.bytes);
          if (entry.kind === "private") stored.set(entry.message, entry.content);
        }
      },
    },
    limits: { waitingBatchBytes, executedBatchBytes: 1 },
    state: () => ({ finalBatches: new Map() }),
    view: { zoneName: () => "" },
    membership: () => ({ storesZone: isInside }),
  };
  return createMempool(options as DriverContext, options as MempoolOptions);
}

test("a batch without the private payloads that belong here is kept, and not held until they have come", async () => {
  const { batches } = createMember();
  await batches.store(unchecked, []);
  expect([await batches.load(batch.digest), batches.isHeld(batch.digest)]).toEqual([unchecked, false]);
  await batches.store(unchecked, privates);
  expect(batches.isHeld(batch.digest)).toBe(true);
});

test("messages are indexed with their batch, and not when only private payloads come: it may have been executed long ago", async () => {
  const [whole, late] = [createMember(), createMember()];
  await whole.batches.store(unchecked, privates);
  await late.batches.store(unchecked, []);
  await late.batches.store(unchecked, privates);
  expect([whole, late].map(({ index }) => [...index.batches()])).toEqual([[batch.digest], []]);
});

test("a dropped batch leaves memory and the index, so that nothing is executed that the log may have pruned", async () => {
  const { batches, index, drop } = createMember(undefined, 1 << 20);
  await batches.store(unchecked, privates);
  expect(batches.recent(batch.digest)).toBe(unchecked);
  drop([batch.digest]);
  expect(batches.recent(batch.digest)).toBeUndefined();
  await expect.poll(() => [...index.batches()]).toEqual([]);
});

test("a member that has left a zone no longer awaits its private payloads", async () => {
  let isInside = true;
  const { batches } = createMember(() => isInside);
  await batches.store(unchecked, []);
  const config = testConfig({ powers: [1, 1, 1, 1] });
  const executed = { height: height(1), root: config.anchor.root, coverage: { modeSeq: 0, degraded: [] } };
  const state = {
    ...startEpoch(config, seatIndex(0), executed),
    awaitedBatches: new Map([
      [batch.digest, height(1)],
      [digest("ab".repeat(32)), height(2)],
    ]),
  };
  const awaited = () => [...withHeldBatches(state, batches).awaitedBatches.values()];
  expect(awaited()).toEqual([1, 2]);
  isInside = false;
  expect(awaited()).toEqual([2]);
});
