import { expect, test } from "vitest";
import { buildBatch } from "../../protocol/codec/batch.ts";
import { hashEntry, readEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  checkMessage,
  messageHash,
  messageIdHash,
  multipleInstitutions,
  readRecord,
} from "../../protocol/codec/payment-message.ts";
import { encodeBatchPush } from "../../protocol/codec/peer-requests.ts";
import { decodePrivatePayload } from "../../protocol/codec/private-payload.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { bundle } from "../../protocol/ledger/testing/chain.ts";
import type { SubmitResult } from "./service-interfaces.ts";
import type { MessageOptions } from "./testing/payment-messages.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";
import { allMembers, allSettled, awaitResult } from "./testing/swarm-helpers.ts";

const seed = 91;

const submit = (swarm: Swarm, at: number, made: ReturnType<Swarm["bundle"]>): Promise<SubmitResult> =>
  awaitResult(swarm, swarm.driver(at).services.submit(made.message, made.private, ""));

/** Three payments of three institutions. The second one lacks the funds. */
const entries: readonly MessageOptions[] = [
  { id: "a", private: "for one" },
  { id: "b", private: "for two", institution: 1, amount: 2_000_000_000 },
  { id: "c", private: "for three", institution: 2 },
];

test("a member accepts a pushed batch with a bundle", async () => {
  const swarm = await startSwarm({ seed });
  const { chainId, genesis } = swarm.chain;
  const { bytes } = buildBatch(0, [bundle({ chainId, genesis }, [{ message: "m", id: 1 }])]);
  const [to, from] = swarm.nodes;
  const push = encodeBatchPush({ batch: bytes, privates: [] });
  const reply = await awaitResult(swarm, from!.port.request(to!.name, "batch", push, 1_000));
  expect(reply.kind).toBe("ok");
});

test("a payment is found by its receiver alone, for any sender and kind of message", async () => {
  const swarm = await startSwarm({ seed });
  await submit(swarm, 0, swarm.bundle(entries));
  swarm.submit(3, swarm.message({ id: "alone", institution: 3 }));
  await swarm.until(allSettled(swarm, 3), 20_000);
  const find = (receiver: number, id: string, sender: number, signal = new AbortController().signal) =>
    awaitResult(swarm, swarm.driver(2).services.received(receiver, { uetr: swarm.uetr(id, 0, sender) }, signal));
  expect(await find(0, "alone", 3)).toMatchObject({ sender: 3, state: { kind: "settled", code: 0 } });
  expect(await find(3, "c", 2)).toMatchObject({ sender: 2, state: { kind: "settled", code: 0 } });
  const code = receiptCode("insufficient-funds");
  expect(await find(2, "b", 1)).toMatchObject({ sender: 1, state: { kind: "settled", code } });
  expect(await find(1, "alone", 3)).toBeUndefined();
  expect(await find(0, "never sent", 3)).toBeUndefined();
  expect(await find(0, "alone", 3, AbortSignal.abort())).toBeUndefined();
});

test("a bundle settles payments of many institutions, each of which can be queried as if submitted alone", async () => {
  const swarm = await startSwarm({ seed });
  const made = swarm.bundle(entries);
  expect(await submit(swarm, 0, made)).toEqual({ kind: "accepted", messageHash: messageHash(made.message) });
  await swarm.until(allSettled(swarm, 2), 20_000);
  const { services } = swarm.driver(2);
  const signed = unwrap(checkMessage(made.message));

  for (const [i, { id, institution = 0 }] of entries.entries()) {
    const settled = i === 1 ? 0 : 1;
    const entry = signed.records.slice(128 * i, 128 * i + 128);
    const name = hashEntry(entry);
    const creditors = settled === 1 ? [institution + 1] : [];
    const state = await awaitResult(swarm, services.message(institution, messageIdHash(id)));
    const outcome = { institution, messageHash: name, payments: 1, settled, creditors };
    expect(state).toMatchObject({ kind: "settled", outcome });
    const payment = await awaitResult(swarm, services.payment(institution, readRecord(entry, 0)));
    expect(payment).toMatchObject({
      kind: "settled",
      code: receiptCode(settled === 1 ? "settled" : "insufficient-funds"),
      record: entry.subarray(0, 80),
    });
    const vault = await awaitResult(swarm, services.privatePayload(name));
    if (vault.kind !== "found") throw new Error(vault.kind);
    expect(vault).toMatchObject({ signed: entry, institution, creditors });
    const items = decodePrivatePayload(vault.content);
    expect(items).toMatchObject({ value: [{ content: new TextEncoder().encode(`${entries[i]?.private} 0`) }] });
    expect(readEntry(entry, 0).messageIdHash).toEqual(messageIdHash(id));
    const first = await awaitResult(swarm, services.privatePayload(hashEntry(signed.records.subarray(0, 128))));
    const later = first.kind === "found" && first.laterEntry?.(name);
    expect(later).toEqual(i > 0 ? { ...vault, laterEntry: expect.any(Function) } : undefined);
  }
  // A client that may read one entry may not read the whole bundle.
  expect(await awaitResult(swarm, services.privatePayload(messageHash(made.message)))).toMatchObject({
    kind: "none",
  });
});

test("a cached bundle does not keep the request that brought it in memory", async () => {
  const swarm = await startSwarm({ seed });
  const made = swarm.bundle(entries);
  const request = new Uint8Array(1 << 20);
  request.set(made.message);
  await submit(swarm, 0, { ...made, message: request.subarray(0, made.message.length) });
  await swarm.until(allSettled(swarm, 2), 20_000);
  const name = hashEntry(unwrap(checkMessage(made.message)).records.subarray(0, 128));
  const found = await awaitResult(swarm, swarm.driver(0).services.privatePayload(name));
  expect(found.kind === "found" && found.signed.buffer.byteLength).toBe(made.message.length);
});

test("a bundle resubmitted, or with its payments in another one, changes nothing and waits for nothing", async () => {
  const swarm = await startSwarm({ seed });
  const made = swarm.bundle(entries);
  await submit(swarm, 0, made);
  await swarm.until(allSettled(swarm, 2), 20_000);
  expect(await submit(swarm, 1, made)).toMatchObject({ kind: "accepted", height: expect.any(Number) });
  const other = swarm.bundle(entries.toReversed());
  expect(await submit(swarm, 1, other)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => swarm.status(1).queuedPayments === 0, 20_000);
  expect(swarm.settled(1)).toBe(2);
  const alone = swarm.submit(3, swarm.message({ id: "a", amount: 5 }));
  await swarm.until(() => alone.result !== undefined, 20_000);
  expect(alone.result).toMatchObject({ kind: "refused", code: "DU01" });
});

test("a bundle whose entries all settled is evicted first, and displaces no rejected message", async () => {
  const swarm = await startSwarm({ seed, limits: { rememberedMessages: 2, rememberedBundles: 1 } });
  const bundles = [entries, [{ id: "d" }], [{ id: "e" }]].map((some) => swarm.bundle(some));
  for (const [i, made] of bundles.entries()) {
    await submit(swarm, 0, made);
    await swarm.until(() => swarm.settled(0) === 2 + i, 20_000);
  }
  const isSettled = async (institution: number, idHash: Uint8Array) =>
    (await awaitResult(swarm, swarm.driver(0).services.message(institution, idHash))).kind === "settled";
  for (const [i, { message }] of bundles.entries())
    expect(await isSettled(multipleInstitutions, messageHash(message))).toBe(i !== 1);
  expect(await isSettled(1, messageIdHash("b"))).toBe(true);
  expect(await isSettled(0, messageIdHash("d"))).toBe(true);
  expect(await submit(swarm, 0, bundles[1]!)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => swarm.status(0).queuedPayments === 0, 20_000);
  expect(swarm.settled(0)).toBe(4);
});

test("a bundle is refused at admission when no institution in it delegated to its signer, and when it was altered", async () => {
  const swarm = await startSwarm({ seed });
  const forged = swarm.bundle(entries);
  forged.message[170]! ^= 1;
  expect(await submit(swarm, 0, forged)).toMatchObject({ kind: "refused", code: "DS17" });
  const undelegated = entries.map((entry) => ({ ...entry, private: "x" }));
  const revoke = allMembers.map((i) =>
    swarm.governance(i, { kind: "delegate-institution", bic: swarm.chain.genesis.institutions[i]!.bic }),
  );
  for (const { bytes } of revoke) await awaitResult(swarm, swarm.driver(0).services.submitGovernance(bytes));
  expect(swarm.driver(0).services.directory().institutions.length).toBe(4);
  await swarm.until(() => allMembers.every((i) => swarm.status(i).executedHeight > 5), 60_000);
  expect(await submit(swarm, 0, swarm.bundle(undelegated))).toMatchObject({ kind: "refused", code: "DS0H" });
});

test("a bundle survives a crash of all members right after it was accepted", async () => {
  const swarm = await startSwarm({ seed });
  const made = swarm.bundle(entries);
  await submit(swarm, 0, made);
  for (const i of allMembers) swarm.crash(i);
  await swarm.startAll();
  await swarm.until(allSettled(swarm, 2), 60_000);
  const state = await awaitResult(swarm, swarm.driver(1).services.message(1, messageIdHash("b")));
  expect(state).toMatchObject({ kind: "settled", outcome: { settled: 0 } });
});
