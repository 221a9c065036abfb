import { describe, expect, test } from "vitest";
import { buildBatch } from "../../protocol/codec/batch.ts";
import { encodeBatchPush } from "../../protocol/codec/exchange.ts";
import { checkMessage, messageHash, messageKey, ofMany, readRecord } from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload } from "../../protocol/codec/private-payload.ts";
import { readRow, rowName } from "../../protocol/codec/sheet.ts";
import { receiptCode } from "../../protocol/ledger/receipts.ts";
import { sheet } from "../../protocol/ledger/testing/chain.ts";
import type { SubmitResult } from "./services.ts";
import type { MessageOptions } from "./testing/messages.ts";
import { createSwarm, type Swarm } from "./testing/swarm.ts";

const everyone = [0, 1, 2, 3];

async function answered<Answer>(swarm: Swarm, asked: Promise<Answer>): Promise<Answer> {
  let isAnswered = false;
  const answer = asked.finally(() => {
    isAnswered = true;
  });
  answer.catch(() => {});
  await swarm.until(() => isAnswered, 20_000);
  return answer;
}

const hand = (swarm: Swarm, at: number, made: ReturnType<Swarm["sheet"]>): Promise<SubmitResult> =>
  answered(swarm, swarm.driver(at).services.submit(made.message, made.private, ""));

/** Three payments of three institutions. The second one lacks the funds. */
const rows: readonly MessageOptions[] = [
  { id: "a", private: "for one" },
  { id: "b", private: "for two", institution: 1, amount: 2_000_000_000 },
  { id: "c", private: "for three", institution: 2 },
];

async function started(options: Partial<Parameters<typeof createSwarm>[0]> = {}): Promise<Swarm> {
  const swarm = createSwarm({ seed: 91, protocolVersion: 4, ...options });
  await swarm.startAll();
  return swarm;
}

test.each([
  [3, "failed"],
  [4, "ok"],
])("a member of a chain in protocol version %i that is given a batch with a sheet: %s", async (version, kind) => {
  const swarm = await started({ protocolVersion: version });
  const { chainId, genesis } = swarm.chain;
  const { bytes } = buildBatch(0, [sheet({ chainId, genesis }, [{ message: "m", id: 1 }])]);
  const [to, from] = swarm.nodes;
  const push = encodeBatchPush({ batch: bytes, privates: [] });
  const reply = await answered(swarm, from!.port.request(to!.name, "batch", push, 1_000));
  expect(reply.kind).toBe(kind);
});

test("a payment is found by its receiver alone, whoever sent it, and in whatever message", async () => {
  const swarm = await started();
  await hand(swarm, 0, swarm.sheet(rows));
  swarm.submit(3, swarm.message({ id: "alone", institution: 3 }));
  await swarm.until(() => everyone.every((i) => swarm.settled(i) === 3), 20_000);
  const find = (receiver: number, id: string, sender: number, signal = new AbortController().signal) =>
    answered(swarm, swarm.driver(2).services.received(receiver, swarm.uetr(id, 0, sender), signal));
  expect(await find(0, "alone", 3)).toMatchObject({ sender: 3, state: { kind: "settled", code: 0 } });
  expect(await find(3, "c", 2)).toMatchObject({ sender: 2, state: { kind: "settled", code: 0 } });
  const code = receiptCode("insufficient-funds");
  expect(await find(2, "b", 1)).toMatchObject({ sender: 1, state: { kind: "settled", code } });
  expect(await find(1, "alone", 3)).toBeUndefined();
  expect(await find(0, "never sent", 3)).toBeUndefined();
  expect(await find(0, "alone", 3, AbortSignal.abort())).toBeUndefined();
});

describe("a sheet", () => {
  test("settles payments of many institutions, each of which is asked for as if it had come alone", async () => {
    const swarm = await started();
    const made = swarm.sheet(rows);
    expect(await hand(swarm, 0, made)).toEqual({ kind: "accepted", messageHash: messageHash(made.message) });
    await swarm.until(() => everyone.every((i) => swarm.settled(i) === 2), 20_000);
    const { services } = swarm.driver(2);
    const signed = checkMessage(made.message);
    if (signed.kind === "refused") throw new Error(signed.error.reason);

    for (const [i, { id, institution = 0 }] of rows.entries()) {
      const settled = i === 1 ? 0 : 1;
      const row = signed.value.records.slice(128 * i, 128 * i + 128);
      const name = rowName(row);
      const creditors = settled === 1 ? [institution + 1] : [];
      const state = await answered(swarm, services.message(institution, messageKey(id)));
      const outcome = { institution, messageHash: name, payments: 1, settled, creditors };
      expect(state).toMatchObject({ kind: "settled", outcome });
      const payment = await answered(swarm, services.payment(institution, readRecord(row, 0).uetr));
      expect(payment).toMatchObject({
        kind: "settled",
        code: receiptCode(settled === 1 ? "settled" : "insufficient-funds"),
        record: row.subarray(0, 64),
      });
      const vault = await answered(swarm, services.privatePayload(name));
      if (vault.kind !== "found") throw new Error(vault.reason);
      expect(vault).toMatchObject({ signed: row, institution, creditors });
      const items = decodePrivatePayload(vault.content);
      expect(items).toMatchObject({ value: [{ content: new TextEncoder().encode(`${rows[i]?.private} 0`) }] });
      expect(readRow(row, 0).messageKey).toEqual(messageKey(id));
    }
    // A client that may read one row may not read the whole sheet.
    expect(await answered(swarm, services.privatePayload(messageHash(made.message)))).toMatchObject({ kind: "none" });
  });

  test("handed in again, or its payments in another one, changes nothing, and waits for nothing", async () => {
    const swarm = await started();
    const made = swarm.sheet(rows);
    await hand(swarm, 0, made);
    await swarm.until(() => everyone.every((i) => swarm.settled(i) === 2), 20_000);
    expect(await hand(swarm, 1, made)).toMatchObject({ kind: "accepted", height: expect.any(Number) });
    const other = swarm.sheet(rows.toReversed());
    expect(await hand(swarm, 1, other)).toMatchObject({ kind: "accepted" });
    await swarm.until(() => swarm.driver(1).services.status().queuedPayments === 0, 20_000);
    expect(swarm.settled(1)).toBe(2);
    const alone = swarm.submit(3, swarm.message({ id: "a", amount: 5 }));
    await swarm.until(() => alone.result !== undefined, 20_000);
    expect(alone.result).toMatchObject({ kind: "refused", code: "DU01" });
  });

  test("whose rows all settled is forgotten first, and takes no rejected message's place", async () => {
    const swarm = await started({ limits: { rememberedMessages: 2, rememberedSheets: 1 } });
    const sheets = [rows, [{ id: "d" }], [{ id: "e" }]].map((some) => swarm.sheet(some));
    for (const [i, made] of sheets.entries()) {
      await hand(swarm, 0, made);
      await swarm.until(() => swarm.settled(0) === 2 + i, 20_000);
    }
    const isSettled = async (institution: number, key: Uint8Array) =>
      (await answered(swarm, swarm.driver(0).services.message(institution, key))).kind === "settled";
    for (const [i, { message }] of sheets.entries())
      expect(await isSettled(ofMany, messageHash(message))).toBe(i !== 1);
    expect(await isSettled(1, messageKey("b"))).toBe(true);
    expect(await isSettled(0, messageKey("d"))).toBe(true);
    expect(await hand(swarm, 0, sheets[1]!)).toMatchObject({ kind: "accepted" });
    await swarm.until(() => swarm.driver(0).services.status().queuedPayments === 0, 20_000);
    expect(swarm.settled(0)).toBe(4);
  });

  test("is refused at the door when nobody in it named its signer, when it was changed, and before its version", async () => {
    const swarm = await started();
    const forged = swarm.sheet(rows);
    forged.message[170]! ^= 1;
    expect(await hand(swarm, 0, forged)).toMatchObject({ kind: "refused", code: "DS17" });
    const strangers = rows.map((row) => ({ ...row, private: "x" }));
    const revoke = everyone.map((i) =>
      swarm.governance(i, { kind: "delegate-institution", bic: swarm.chain.genesis.institutions[i]!.bic }),
    );
    for (const { bytes } of revoke) await answered(swarm, swarm.driver(0).services.submitGovernance(bytes));
    expect(swarm.driver(0).services.directory().institutions.length).toBe(4);
    await swarm.until(() => everyone.every((i) => swarm.driver(i).services.status().executedHeight > 5), 60_000);
    expect(await hand(swarm, 0, swarm.sheet(strangers))).toMatchObject({ kind: "refused", code: "DS0H" });
    const third = await started({ protocolVersion: 3 });
    expect(await hand(third, 0, third.sheet(rows))).toMatchObject({ kind: "refused", code: "FF01" });
  });

  test("survives every member's death right after it was accepted", async () => {
    const swarm = await started();
    const made = swarm.sheet(rows);
    await hand(swarm, 0, made);
    for (const i of everyone) swarm.crash(i);
    await swarm.startAll();
    await swarm.until(() => everyone.every((i) => swarm.settled(i) === 2), 60_000);
    const state = await answered(swarm, swarm.driver(1).services.message(1, messageKey("b")));
    expect(state).toMatchObject({ kind: "settled", outcome: { settled: 0 } });
  });
});
