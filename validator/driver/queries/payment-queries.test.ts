import { expect, test } from "vitest";
import { buildBatch } from "../../../protocol/codec/batch.ts";
import { messageIdHash, readRecord } from "../../../protocol/codec/payment-message.ts";
import { samplePayments } from "../../../protocol/codec/testing/samples.ts";
import { height } from "../../../protocol/consensus/types.ts";
import { startSwarm } from "../testing/swarm.ts";
import { allSettled, awaitResult } from "../testing/swarm-helpers.ts";
import { createQueries, type QueriesOptions } from "./payment-queries.ts";

test("concurrent payment lookups scan cached batches for at most a millisecond per event loop iteration", async () => {
  const batch = buildBatch(samplePayments.header.zone, [samplePayments]);
  const { institution, messageIdHash: idHash } = samplePayments.header;
  let time = 0;
  let turn = 0;
  let longest = 0;
  const options: unknown = {
    clock: {
      now: () => ({ monotonic: time }),
      yield: async () => {
        await new Promise(setImmediate);
        turn = time;
      },
    },
    store: { retained: { read: async () => undefined }, ids: { find: () => undefined } },
    settlement: { heightOfMessage: () => undefined },
    index: { find: () => ({ batch: batch.digest }) },
    state: () => ({ finalBatches: new Map() }),
    batches: {
      recentCandidates: () => [...Array.from({ length: 500 }, (_, i) => [i]), [batch.digest]],
      recent(digest: unknown) {
        time += 0.01;
        longest = Math.max(longest, time - turn);
        return { batch: digest === batch.digest ? batch : { messages: [] } };
      },
    },
    ledger: () => ({ pending: { index: { byPaymentIds: () => undefined } }, keptIds: { find: () => undefined } }),
  };
  const queries = createQueries(options as QueriesOptions);
  const { uetr } = readRecord(samplePayments.records, 0);
  const sought = [uetr, ...Array.from({ length: 20 }, (_, i) => new Uint8Array(16).fill(i + 1))];
  const found = await Promise.all(sought.map((each) => queries.payment(institution, { uetr: each })));
  const record = samplePayments.records.slice(0, 80);
  expect(found).toEqual([
    { kind: "pending", messageIdHash: idHash, record },
    ...sought.slice(1).map(() => ({ kind: "unknown" })),
  ]);
  expect(longest).toBeLessThan(1.1);
});

test("a private payload is sought in recent blocks only if its block is not named", async () => {
  const read: number[] = [];
  const options: unknown = {
    clock: { yield: async () => {} },
    store: { retained: { read: async () => undefined }, lowestHeight: 1 },
    settlement: {
      height: 100_000,
      heightOfHash: () => undefined,
      async outcome(at: number) {
        read.push(at);
        return { messages: [] };
      },
    },
  };
  const { privatePayload } = createQueries(options as QueriesOptions);
  expect(await privatePayload(new Uint8Array(32))).toMatchObject({ kind: "none" });
  expect([read[0], read.length]).toEqual([100_000, 64]);
});

test.each([0, 2])("payloads are read without the block's earlier batches, of which %i are repeats", async (repeats) => {
  const hashes = Array.from({ length: 50 }, (_, i) => new Uint8Array(32).fill(i));
  const payments = samplePayments.header.count;
  const codes = new Uint8Array(payments);
  const body = { batches: hashes.map((_, digest) => ({ digest, payments })) };
  const reads = { outcomes: 0, batches: 0 };
  const options: unknown = {
    store: {
      finalBlock: async () => ({ block: { header: {}, body } }),
      privatePayload: async () => new Uint8Array(1),
      archive: { isErased: () => false },
    },
    settlement: {
      height: 1,
      async outcome() {
        reads.outcomes += 1;
        return { messages: hashes.slice(repeats).map((messageHash) => ({ messageHash, payments, codes })) };
      },
    },
    batches: {
      async load(digest: number) {
        reads.batches += 1;
        return { batch: { hashes: [hashes[digest]], messages: [samplePayments] } };
      },
    },
    chain: { directory: () => ({ institutions: [] }), zoneName: () => "" },
    ledger: () => ({ accounts: { columns: { institution: [] } } }),
  };
  const { privatePayload } = createQueries(options as QueriesOptions);
  for (const hash of hashes.slice(-10)) expect(await privatePayload(hash, height(1))).toMatchObject({ kind: "found" });
  expect(reads).toEqual({ outcomes: 1, batches: 10 * (1 + repeats) });
});

test("a rejected payment keeps its outcome, and no other message takes its id", async () => {
  const swarm = await startSwarm({ seed: 2 });
  const { services } = swarm.driver(0);
  const stream = swarm.stream(0, 1);
  const ask = (id: string) => awaitResult(swarm, services.payment(0, { reference: swarm.reference(id, 0) }));
  swarm.submit(0, swarm.message({ id: "a", referencesOf: "unfunded", amount: 2_000_000_000 }));
  await swarm.until(() => stream.blocks.some(({ messages }) => messages.length > 0), 10_000);
  expect(await ask("unfunded")).toMatchObject({ kind: "settled", code: 9 });
  const other = services.submit(swarm.message({ id: "a" }), undefined, "");
  expect(await awaitResult(swarm, other)).toMatchObject({ kind: "refused", code: "DU01" });
  expect([await ask("unfunded"), await ask("a")]).toMatchObject([{ kind: "settled", code: 9 }, { kind: "unknown" }]);
});

test("many messages are found in the order of their ids, each with its block's time, and only for their sender", async () => {
  const swarm = await startSwarm({ seed: 2 });
  const stream = swarm.stream(0, 1);
  const executed = () => stream.blocks.filter(({ messages }) => messages.length > 0);
  for (const [at, id] of ["a", "b"].entries()) {
    swarm.submit(0, swarm.message({ id }));
    await swarm.until(() => executed().length > at, 10_000);
  }
  const ids = ["b", "never", "a", "b"].map((id) => messageIdHash(id));
  const ask = (institution: number) => awaitResult(swarm, swarm.driver(0).services.messages(institution, ids));
  const [a, b] = executed().map(({ height, time }) => ({ kind: "settled", height, time, outcome: { settled: 1 } }));
  expect(await ask(0)).toMatchObject([b, { kind: "unknown" }, a, b]);
  expect(await ask(1)).toMatchObject(ids.map(() => ({ kind: "unknown" })));
});

test("a payment is pending by either id, for its own institution, until it is executed", async () => {
  const swarm = await startSwarm({ seed: 2 });
  const { services } = swarm.driver(0);
  const ids = [{ uetr: swarm.uetr("a", 0) }, { reference: swarm.reference("a", 1) }, { uetr: swarm.uetr("b", 0) }];
  const ask = (institution: number) => services.pending(institution, ids, new AbortController().signal);
  const accepted = services.submit(swarm.message({ id: "a", payments: 2 }), undefined, "");
  const [own, other] = await awaitResult(
    swarm,
    accepted.then(() => Promise.all([ask(0), ask(1)])),
  );
  expect(own).toEqual([true, true, false]);
  expect(other).not.toContain(true);
  await swarm.until(allSettled(swarm, 2), 10_000);
  expect(await awaitResult(swarm, ask(0))).not.toContain(true);
});
