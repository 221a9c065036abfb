import { expect, test, vi } from "vitest";
import { runArchiver, settingsFor } from "../../archive/archiver/testing/archive-fixture.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import { messageHash, messageHeaderLength } from "../../protocol/codec/payment-message.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { height as toHeight } from "../../protocol/consensus/types.ts";
import { verifyProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import {
  PendingStatus_State as Pending,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { serveSwarm } from "../../testkit/virtual-time/validators.ts";
import { createClients } from "../rpc/testing/servers.ts";
import type { MessageOptions } from "./testing/payment-messages.ts";
import { createSwarm, pendingAccountOf, type Swarm, trueTime } from "./testing/swarm.ts";
import { allMembers, awaitResult, expectSameRoots, tamperWithReplies } from "./testing/swarm-helpers.ts";
import { anchorOf, clockOf } from "./testing/trust-anchor.ts";

const accounts = { debtor: pendingAccountOf(0), creditor: pendingAccountOf(1), amount: 10, private: "a name" };
const instant = { terms: { instant: true } };

function pass(swarm: Swarm, ms: number): Promise<void> {
  const until = swarm.world.now() + ms;
  return swarm.until(() => swarm.world.now() >= until, ms + 5_000);
}

/** Runs until a settled block has the record. */
async function send(swarm: Swarm, fields: MessageOptions, inBundle = false) {
  const options = { ...accounts, ...fields };
  const signed = inBundle ? swarm.bundle([options]).message : swarm.message(options);
  const name = inBundle ? hashEntry(signed.slice(messageHeaderLength)) : messageHash(signed);
  const { blocks, stop } = swarm.stream(0, 0);
  const content = swarm.privateOf(options)!;
  swarm.submit(0, signed, content);
  const find = () => blocks.find(({ messages }) => messages.length > 0);
  await swarm.until(() => find() !== undefined, 10_000);
  stop();
  return { name, content, id: pendingId(name, 0), uetr: swarm.uetr(fields.id, 0), height: find()!.height };
}

const decide = (swarm: Swarm, id: Uint8Array, type: "accept" | "reject") =>
  send(
    swarm,
    { id: type, institution: 1, terms: { type, uetr: id, reference: Buffer.from("AC04".padEnd(16, "\0")) } },
    true,
  );

test("an idle chain times a hold out in a settled block within 1.5 s, and at most the clocks' error early", async () => {
  const swarm = createSwarm({
    seed: 1,
    pendingAccounts: true,
    clock: (node) => ({ offset: [200, -200, 0, 0][node]! }),
  });
  await swarm.startAll();
  const { blocks } = swarm.stream(1, 1);
  for (const [i, life] of [1_100, 1_500, 1_900, 2_300].entries()) {
    const deadline = trueTime(swarm.world) + life;
    await send(swarm, { id: `${i}`, ...instant, life });
    const find = () => blocks.flatMap(({ resolutions = [] }) => resolutions)[i];
    await swarm.until(() => find() !== undefined, life + 5_000);
    expect(find()?.code).toBe(receiptCode("timed-out"));
    expect(trueTime(swarm.world) - deadline).toSatisfy((late: number) => late >= -200 && late < 1_500);
  }
});

test("validators and the archive give the same account of held, queued and resolved payments", async () => {
  const swarm = createSwarm({ seed: 2, pendingAccounts: true });
  await swarm.startAll();
  const paid = await send(swarm, { id: "paid", ...instant }, true);
  const refused = await send(swarm, { id: "refused", ...instant });
  const held = await send(swarm, { id: "held", ...instant });
  const queued = await send(swarm, { id: "queued", amount: 5_000 });
  const notice = await send(swarm, { id: "notice", terms: { type: "notice" } }, true);
  await send(swarm, { id: "copy", uetrsOf: "held" });
  const height = BigInt((await decide(swarm, paid.id, "accept")).height);
  await decide(swarm, refused.id, "reject");
  await pass(swarm, 3_000);
  const urls = await serveSwarm(swarm);
  const archiver = await runArchiver(settingsFor(swarm.chain.genesis, urls, temporaryFolder()));
  await archiver.sync();
  const validator = createClients(urls[2]!).settlement;
  for (const client of [validator, archiver.client]) {
    const refusal = { code: receiptCode("refused-by-creditor"), reasonCode: "AC04" };
    expect(
      (await client.findPending({ ids: [paid, refused, held, notice].map(({ id }) => id) })).statuses,
    ).toMatchObject([
      { state: Pending.RESOLVED, code: 0, height },
      { state: Pending.RESOLVED, ...refusal },
      { state: Pending.PENDING },
      { state: Pending.UNKNOWN },
    ]);
    for (const [find, institution] of [
      [client.getPayment, 0],
      [client.getReceivedPayment, 1],
    ] as const)
      expect(
        await Promise.all([paid, refused, held, notice].map(({ uetr }) => find({ institution, uetr }))),
      ).toMatchObject([
        { state: State.SETTLED, reason: 0, height, pending: { height: BigInt(paid.height) } },
        { state: State.SETTLED, reason: refusal.code, reasonCode: "AC04" },
        { state: State.PENDING },
        { state: State.SETTLED, reason: receiptCode("delivered") },
      ]);
    const found = await client.findPayments({
      ids: Buffer.concat([paid, queued].flatMap(({ uetr }) => [uetr, new Uint8Array(16)])),
    });
    expect([found.heights, found.pendingIds.map(toHex)]).toEqual([
      [height, 0n],
      ["", toHex(queued.id)],
    ]);
    const { proof } = await client.getProof(paid);
    expect(verifyProof(proof, anchorOf(swarm), clockOf(swarm))).toMatchObject({
      kind: "settled",
      height: Number(height),
    });
    for (const each of [refused, held, notice]) await expect(client.getProof(each)).rejects.toThrow("not_found");
    for (const { name, content, height: at } of [paid, refused, queued, notice])
      expect(toHex((await client.getPrivate({ messages: [name], height: BigInt(at), creditor: 1 })).contents[0]!)).toBe(
        toHex(content),
      );
    const seen: unknown[] = [];
    const ending = new AbortController();
    for await (const block of client.watchSettlements({ fromHeight: 1n, institution: 1 }, ending))
      if (seen.push(...block.messages, ...block.resolutions) === 8) break;
    ending.abort();
    const asked = { asked: [1], creditors: [], settled: 0, rejected: 0 };
    expect(seen).toMatchObject([asked, asked, asked, { creditors: [1] }, { rejected: 0 }, { code: 0 }, {}, refusal]);
  }
  const first = await validator.listPending({ pageSize: 1 });
  const others = [{ pageToken: first.nextPageToken }, { institution: 1 }, { toDecide: true }].map((query) =>
    validator.listPending(query),
  );
  expect(
    [first, ...(await Promise.all(others))].map(({ payments }) => payments.map(({ id }) => toHex(id)).join()),
  ).toEqual([...[held, queued, held].map(({ id }) => toHex(id)), ""]);
  expect((await validator.getAccounts({})).accounts[1]).toMatchObject({
    balance: 990n,
    held: 10n,
    available: 980n,
    queued: 5_000n,
  });
});

test("a new validator gets the payloads of payments that wait or have waited, when no peer has their blocks", async () => {
  let forged = 0;
  const replyBytes = 8_192;
  const swarm = createSwarm({
    ...{ seed: 3, pendingAccounts: true, learners: 1, segmentBytes: 1 << 12, zones: [["EU"], [], [], ["EU"]] },
    parameters: { checkpointInterval: 4 },
    batchGrace: 4,
    limits: { replyBytes },
    port: tamperWithReplies((index, protocol, truth) =>
      protocol === "fetch-payload" && index !== 3 && truth.length > 0 && ++forged ? truth.with(-1, 0) : truth,
    ),
  });
  for (const i of allMembers) await swarm.start(i);
  const after = (seconds: number) => ({ notBefore: Math.ceil(trueTime(swarm.world) / 1_000) + seconds });
  const ended = await send(swarm, { id: "ended", terms: after(17) }, true);
  const waiting = await send(swarm, { id: "waiting", terms: after(3_600) });
  const { height: last } = await send(swarm, { id: "in zone", terms: after(3_600), zone: 1 });
  await send(swarm, { id: "notice", terms: { type: "notice" } });
  await decide(swarm, (await send(swarm, { id: "refused", ...instant })).id, "reject");
  await send(swarm, { id: "many", payments: 90, amount: 1, terms: after(3) });
  await pass(swarm, 26_000);
  const storeOf = (node: number) => swarm.nodes[node]!.store!;
  for (const node of allMembers) {
    const { outcome } = storeOf(node);
    expect(storeOf(node).lowestHeight).toBeGreaterThan(last);
    vi.spyOn(storeOf(node), "outcome").mockImplementation(async (at) => (at > last ? outcome(at) : undefined));
  }
  const counts = () => swarm.nodes.map((_, node) => storeOf(node).retained.files.size);
  await swarm.start(4);
  await swarm.until(() => counts()[4] === 2, 30_000);
  expect([counts(), forged > 0]).toEqual([[3, 2, 2, 3, 2], true]);
  // The block with 90 resolutions does not fit one reply.
  const [many] = await swarm.driver(4).services.paidAt(0, [{ uetr: swarm.uetr("many", 0) }]);
  await swarm.until(
    () => swarm.nodes[4]!.events.some((each) => each.kind === "history" && each.from <= many!.height),
    30_000,
  );
  expect((await storeOf(4).outcome(toHeight(many!.height)))?.length).toBeGreaterThan(2 * replyBytes);
  swarm.crash(4);
  await swarm.start(4);
  for (const { name, content, height } of [ended, waiting]) {
    expect(await storeOf(4).outcome(height)).toBeUndefined();
    const found = await awaitResult(swarm, swarm.driver(4).services.privatePayload(name, height));
    expect(found.kind === "found" && [toHex(found.content), found.creditors]).toEqual([toHex(content), [1]]);
  }
  swarm.world.suspend(6 * dayMs);
  await swarm.until(() => counts().join() === "2,1,1,2,1", 60_000);
  await expectSameRoots(swarm, [0, 4]);
});

test("a sender that fills the space for payloads neither delays nor displaces another's, and erasure deletes them", async () => {
  const swarm = createSwarm({ seed: 4, pendingAccounts: true });
  await swarm.startAll();
  const store = swarm.nodes[1]!.store!;
  vi.spyOn(store.history, "capacityBytes", "get").mockReturnValue(16 * 16 * 4_096);
  const after = (seconds: number) => ({ notBefore: Math.ceil(trueTime(swarm.world) / 1_000) + seconds });
  const flood = Array.from({ length: 600 }, (_, i) => ({
    debtor: accounts.debtor,
    creditor: accounts.creditor,
    id: `${i}`,
    terms: after(80_000),
  }));
  swarm.submit(0, swarm.bundle(flood).message);
  await pass(swarm, 1_000);
  const back = { institution: 1, debtor: accounts.creditor, creditor: accounts.debtor };
  await send(swarm, { id: "times out", ...back, ...instant, life: 11_000 });
  const { name, height } = await send(swarm, { id: "modest", ...back, terms: after(12) });
  const filesOf = (sender: number) => [...store.retained.files.values()].filter((file) => file.sender === sender);
  await pass(swarm, 20_000);
  expect(filesOf(0).length).toSatisfy((files: number) => files >= 15 && files <= 17);
  expect(filesOf(1)).toMatchObject([{ name: toHex(name) }]);
  swarm.world.suspend(2 * 3_600_000);
  await pass(swarm, 15_000);
  expect(filesOf(1)).toHaveLength(1);

  const erased = [`${utcDayOf(filesOf(1)[0]!.time)}/${swarm.chain.genesis.institutions[1]!.bic}`];
  const report = { zone: "", zones: [], height, time: 0, dropUpTo: 0, expiredBefore: {}, problem: "", erased };
  await awaitResult(
    swarm,
    store.reportArchive(report).then(() => true),
  );
  // Without its block, only the file could serve the payload.
  expect((await awaitResult(swarm, swarm.driver(1).services.privatePayload(name, toHeight(1)))).kind).toBe("erased");
  const isOnDisk = () =>
    swarm.nodes[1]!.disk.files()
      .keys()
      .some((path) => path.includes(toHex(name)));
  expect(isOnDisk()).toBe(true);
  await swarm.until(() => !isOnDisk(), 10_000);
  expect(filesOf(0)).not.toEqual([]);
});
