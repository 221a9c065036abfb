import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { hpkePublicKey } from "../../lib/keys/hpke.ts";
import { encodeContent } from "../../protocol/netting/content.ts";
import { nextCycle } from "../../protocol/netting/digests.ts";
import { fieldFromHex, fieldToHex, type NettingGroup } from "../../protocol/netting/group.ts";
import { maxCycleEntries, netCycle } from "../../protocol/netting/journal.ts";
import { entriesOf } from "../../protocol/netting/segment.ts";
import { segmentLeaf, sharesRootOf } from "../../protocol/netting/share-tree.ts";
import type { Segment } from "../../protocol/proto/netting/v1/agent_pb.js";
import { uetrAt } from "../testing/pacs008-fixtures.ts";
import { admitFile, checkIds, rowsOfFile } from "./admission.ts";
import { type ClosingResult, createCloser, publishRejections } from "./closing.ts";
import { checkCycle } from "./cycle-check.ts";
import { deliverNextCycle } from "./deliveries.ts";
import { Journal } from "./journal.ts";
import { openBackup } from "./payloads.ts";
import { type StoredPayment, toNettedPayment, WriterTables } from "./tables.ts";

const seed = new Uint8Array(32).fill(1);
const key = { seed, publicKey: Buffer.from(await hpkePublicKey(seed)).toString("base64") };
const terms = { account: 0, paymentLimit: 60, cycleLimit: 70, balance: 100, head: fieldToHex(0n) };
const groupIn = (generation: number, id = "first") =>
  ({
    name: "g",
    openedAt: 1,
    currency: "EUR",
    cycles: [],
    members: ["A", "B", "C"].map((bic) => ({
      bic,
      generation,
      renewableFrom: generation,
      ...terms,
      writer: { id, key: key.publicKey },
    })),
  }) as unknown as NettingGroup;
const idsAt = (at: number) => ({ uetr: uetrAt(at), reference: `reference-${at}` });

function cycleOf(segments: readonly Segment[]) {
  const netted = netCycle([0n, 0n, 0n], segments.flatMap(entriesOf));
  return {
    ...nextCycle(groupIn(0), netted),
    sharesRoot: sharesRootOf(segments.map(segmentLeaf)),
    height: 10,
    time: 1_000,
    proven: false,
  };
}

async function openWriter(bic = "A", maxBytes = 1 << 24, profile?: "T2") {
  const folder = mkdtempSync(join(tmpdir(), "writer-"));
  const tables = await WriterTables.open(join(folder, "db"), maxBytes);
  onTestFinished(() => tables.database.close().then(() => rmSync(folder, { recursive: true })));
  await tables.followChain("first");
  await tables.unlock({ present: [seed], earlier: [] }, 0);
  const account = { leftToday: 1_000 };
  const clock = { time: 1_000 };
  const journal = new Journal(
    {
      id: "first",
      bic,
      tables,
      profile,
      maxEntryBytes: 16_000,
      now: () => clock.time,
      feedStart: BigInt,
      readLeftToday: async () => account.leftToday,
    },
    groupIn(0),
  );
  await journal.enter(groupIn(0));
  return {
    journal,
    tables,
    clock,
    account,
    volume: () => Buffer.concat(readdirSync(folder).map((name) => readFileSync(join(folder, name)))),
    /** Each payment is its number and its amount. */
    async pay(messageId: string, ...payments: (readonly [number, number])[]) {
      const offers = payments.map(([at, amount]) => ({
        references: { ...idsAt(at), currency: 978 },
        order: { creditor: "B", amount, content: encodeContent(uetrAt(at), '{"parties":"Mustermann"}') },
      }));
      const [digest, total] = [`${payments}`, payments.length];
      const file = {
        messageId,
        digest,
        content: digest,
        version: "",
        received: clock.time,
        original: {} as never,
        total,
      };
      const result = await admitFile(
        journal,
        { group: "g", file, offers, checkedAt: clock.time, isDryRun: false },
        account.leftToday,
      );
      return typeof result === "string"
        ? result
        : result.payments.map((one) => one.references.refused?.code ?? one.state).join();
    },
    async cut(maxEntries = 16) {
      await journal.cut(key, maxEntries);
      return (await journal.readSegment(journal.tip))!;
    },
    async settle(...segments: Segment[]) {
      await journal.storeCycle(cycleOf(segments));
      await journal.settle(cycleOf(segments));
    },
    verdicts: async (...numbers: number[]) => (await checkIds(tables, numbers.map(idsAt))).join(),
    count: async (table: string) => (await tables.all(`SELECT 1 FROM ${table}`)).length,
  };
}

test("admits covered payments once, and cuts segments within the cycle limit", async () => {
  const { pay, cut, journal } = await openWriter();
  const file = [
    [1, 50],
    [1, 1],
    [2, 61],
    [3, 40],
    [4, 11],
  ] as const;
  for (const _ of ["first", "again"]) expect(await pay("F", ...file)).toBe("open,DUPL,AM14,open,AM04");
  expect(await pay("F", [5, 1])).toBe("other-file");
  await cut().then(() => cut());
  expect(journal.segments.map(({ paid }) => paid)).toEqual([50, 40]);
  journal.open.count = maxCycleEntries;
  await expect(pay("G", [5, 1])).rejects.toThrow("too many netted payments");
});

test("a late copy of an accepted payment is a duplicate, and not late", async () => {
  const { pay, journal, clock } = await openWriter();
  await pay("first", [1, 10]);
  const offers = [1, 2].map((at) => ({ references: { ...idsAt(at), refused: { code: "DT05", message: "" } } }));
  const file = { messageId: "late", content: "late", version: "", received: clock.time, total: 2 } as never;
  const result = await admitFile(journal, { group: "g", file, offers, checkedAt: clock.time, isDryRun: true }, 1_000);
  expect(result).toMatchObject({ payments: ["DUPL", "DT05"].map((code) => ({ references: { refused: { code } } })) });
});

test("a bank whose profile takes one payment at a time gets a report for each", async () => {
  const { pay, cut, settle, tables } = await openWriter("A", undefined, "T2");
  await pay("F", [1, 20], [2, 10]);
  await settle(await cut());
  expect(await tables.all("SELECT ids FROM feed ORDER BY cursor")).toEqual([{ ids: "[1]" }, { ids: "[2]" }]);
});

test("a large file takes several entries at both banks, which have each payment once", async () => {
  const { debtor, creditor, deliver, segment } = await settleOne(16, 1);
  await debtor.settle(segment);
  await deliver();
  for (const { tables } of [debtor, creditor]) {
    const entries = await tables.all<{ ids: string }>("SELECT ids FROM feed ORDER BY cursor");
    const ids = entries.flatMap((entry) => JSON.parse(entry.ids));
    expect([entries.length > 1, ids.length, new Set(ids).size]).toEqual([true, 16, 16]);
  }
});

test.for([
  ["nothing has changed", 0, {}, 100, "open,open"],
  ["the creditor is suspended", 1, { suspended: true }, 100, "AG10,AG10"],
  ["the debtor is suspended", 0, { suspended: true, renewableFrom: 1 }, 100, "AG10,AG10"],
  ["the creditor is retired", 1, { retired: true }, 100, "CNOR,CNOR"],
  ["the creditor's key is revoked", 1, { writer: undefined }, 100, "CNOR,CNOR"],
  ["the account's limit is lower", 0, { accountLimit: 19 }, 100, "AM14,open"],
  ["the day limit is nearly used", 0, {}, 29, "open,AM21"],
] as const)("open and new payments get the same answer if %s", async ([, index, change, leftToday, expected]) => {
  const { pay, cut, journal, tables, account } = await openWriter();
  await pay("F", [1, 20], [2, 10]);
  await cut();
  account.leftToday = leftToday;
  const members = groupIn(0).members.map((each, at) => ({ ...each, generation: 1, ...(at === index && change) }));
  await journal.enter({ ...groupIn(0), members });
  const outcomes = (await rowsOfFile(tables, "F")).map(({ state, refs }) =>
    state === "void" ? JSON.parse(refs).refused.code : state,
  );
  const fresh = await openWriter();
  fresh.account.leftToday = leftToday;
  await fresh.journal.enter({ ...groupIn(0), members });
  expect([outcomes.join(), await fresh.pay("G", [3, 20], [4, 10]), journal.segments]).toEqual([expected, expected, []]);
});

test("open payments use the day limit, and a file waits if the ledger may have counted them already", async () => {
  const { pay, cut, settle, account } = await openWriter();
  account.leftToday = 50;
  expect([await pay("F", [1, 20]), await pay("G", [2, 31])]).toEqual(["open", "AM21"]);
  const segment = await cut();
  // The cycle has settled, and the writer does not know it yet.
  account.leftToday = 30;
  expect(await pay("H", [3, 10])).toBe("open");
  await expect(pay("I", [4, 20])).rejects.toThrow("day limit");
  await settle(segment);
  expect(await pay("I", [4, 20], [5, 1])).toBe("open,AM21");
});

test("a head is signed with the same total before and after a cycle settles a part of its journal", async () => {
  const { pay, cut, settle, journal } = await openWriter();
  const withTotal = (paidTotal: number) => {
    const { members } = groupIn(0);
    return { ...groupIn(0), members: members.with(0, { ...members[0]!, head: journal.head, paidTotal }) };
  };
  await pay("F", [1, 40], [2, 10]);
  const [one] = [await cut(1), await cut(1)];
  expect(journal.totalAt(journal.tip)).toEqual({ paidTotal: undefined });
  await journal.enter(withTotal(7));
  expect(journal.totalAt(journal.tip)).toEqual({ paidTotal: 57 });
  await settle(one);
  expect(journal.totalAt(journal.tip)).toBeUndefined();
  await journal.enter(withTotal(47));
  expect(journal.totalAt(journal.tip)).toEqual({ paidTotal: 57 });
});

test("a debtor co-signs no cycle that misstates what it pays", async () => {
  const { pay, cut } = await openWriter();
  await pay("F", [1, 10]);
  const segment = await cut();
  const cycle = cycleOf([segment]);
  const proposal = { heads: cycle.positions.map(() => terms.head), isSigned: () => true };
  function check(paid: number) {
    const positions = cycle.positions.with(0, { ...cycle.positions[0]!, paid });
    return checkCycle({ ...cycle, positions }, [segment], { member: 0, paid: 10, proposal });
  }
  expect(await check(10)).toMatchObject({ root: cycle.root });
  for (const paid of [9, 11]) expect(await check(paid)).toContain("misstates");
});

test("a rejection that waits for its block lets later entries into the feed, and then follows once", async () => {
  const { pay, cut, settle, journal, tables } = await openWriter();
  const results: ClosingResult[] = [];
  const whenFinal = createCloser(tables, async () => results.pop() ?? Promise.reject(new Error("share is full")));
  const publish = () => publishRejections(journal.owner, whenFinal);
  const feed = () => tables.all("SELECT ids FROM feed ORDER BY cursor");
  await pay("F", [1, 1]);
  await journal.enter(groupIn(1));
  await pay("G", [2, 1]);
  await settle(await cut());
  await expect(publish()).rejects.toThrow("share is full");
  expect(await feed()).toEqual([{ ids: "[2]" }]);
  results.push("closed");
  expect([await publish(), await publish(), await feed()]).toEqual([true, false, [{ ids: "[2]" }, { ids: "[1]" }]]);
});

test("a payment to a bank that has revoked its own key waits until its details can be delivered", async () => {
  const { pay, journal } = await openWriter();
  await pay("F", [1, 10]);
  const { members } = groupIn(0);
  await journal.enter({ ...groupIn(0), members: members.with(1, { ...members[1]!, writer: undefined }) });
  expect(await journal.cut(key, 16)).toBe(false);
  await journal.enter(groupIn(0));
  expect(await journal.cut(key, 16)).toBe(true);
});

test("a nearly full store refuses netted files, but still takes claims", async () => {
  const { pay, tables } = await openWriter("A", 160 << 10);
  await expect(pay("F", [1, 1])).rejects.toThrow("is full");
  expect(await checkIds(tables, [idsAt(1)], { messageId: "O", until: 5_000 })).toEqual(["not-settled"]);
});

test("of two routes that race for an id, one gets it", async () => {
  const { pay, tables, clock } = await openWriter();
  const claim = (at: number) =>
    checkIds(tables, [{ uetr: "other", reference: idsAt(at).reference }], { messageId: "O", until: 5_000 });
  expect(await Promise.all([pay("F", [1, 1]), claim(1)])).toEqual(["open", ["pending"]]);
  expect(await Promise.all([claim(2), pay("G", [2, 1]).catch(String)])).toEqual([
    ["not-settled"],
    expect.stringContaining("may settle until"),
  ]);
  clock.time = 5_000;
  expect(await pay("G", [2, 1])).toBe("open");
});

test("of a refusal and a netted file that race for a message id, one gets it", async () => {
  const { pay, tables } = await openWriter();
  const refuse = (messageId: string) => checkIds(tables, [], { messageId, until: 5_000 }).catch(String);
  expect(await Promise.all([pay("F", [1, 1]), refuse("F")])).toEqual([
    "open",
    expect.stringContaining("has just taken"),
  ]);
  expect(await Promise.all([refuse("G"), pay("G", [2, 1]).catch(String)])).toEqual([
    [],
    expect.stringContaining("with this id"),
  ]);
});

test("a rejection is told once the ledger has closed its file, and never if a copy was executed first", async () => {
  const { pay, tables, journal } = await openWriter();
  const results: ClosingResult[] = [];
  const whenFinal = createCloser(tables, async () => results.pop() ?? Promise.reject(new Error("no block")));
  async function statesOf(messageId: string) {
    const [file] = await tables.files([messageId]);
    const { payments } = await whenFinal({
      file,
      payments: (await rowsOfFile(tables, messageId)).map(toNettedPayment),
    });
    return payments.map(({ state }) => state).join();
  }
  await pay("F", [1, 1], [2, 61]);
  await pay("G", [3, 1]);
  await expect(statesOf("F")).rejects.toThrow("no block");
  results.push("closed");
  expect([await statesOf("G"), await statesOf("F"), await statesOf("F")]).toEqual([
    "open",
    "open,refused",
    "open,refused",
  ]);
  await journal.enter(groupIn(1));
  results.push("overtaken");
  await expect(statesOf("G")).rejects.toThrow("executed first");
  expect([await statesOf("G"), await tables.files(["G"])]).toEqual(["", []]);
});

test("only a new generation frees open ids, and pruning spares them", async () => {
  const { pay, cut, settle, verdicts, journal, tables, count } = await openWriter();
  await pay("F", [1, 1], [2, 1]);
  await settle(await cut(1));
  await journal.enter(groupIn(0));
  await tables.prune(0, 1_000);
  expect(await verdicts(1, 2)).toBe("settled,pending");
  await tables.prune(0, 1_001);
  expect([await verdicts(1, 2), await tables.setting("pruned")]).toEqual(["not-settled,pending", "11"]);
  await journal.enter(groupIn(1));
  expect([await verdicts(2), await count("rejections")]).toEqual(["not-settled", 1]);
  await tables.prune(0, 1_001);
  expect(await Promise.all(["payments", "files", "feed", "rejections", "segments"].map(count))).toEqual([
    0, 0, 0, 0, 0,
  ]);
});

test.for([
  ["signs its open payments again", 1, "pending"],
  ["rejects them if another generation came between", 2, "not-settled"],
] as const)("a writer that has restarted and registered %s", async ([, generation, verdict]) => {
  const { pay, cut, verdicts, journal } = await openWriter();
  await pay("F", [1, 1]);
  await cut();
  const before = groupIn(generation - 1, "other");
  const restarted = new Journal({ ...journal.owner, id: "second" }, before);
  await restarted.load();
  await restarted.enter(before);
  expect(await verdicts(1)).toBe("pending");
  await restarted.enter(groupIn(generation, "second"));
  await restarted.cut(key, 16);
  const segment = await restarted.readSegment(restarted.tip);
  expect([await verdicts(1), segment?.generation]).toEqual([verdict, verdict === "pending" ? 1 : undefined]);
});

test.for([
  [9, "not-settled"],
  [10, "settled"],
] as const)("after a restore to block %i, a payment of block 10 is %s", async ([height, verdict]) => {
  const { pay, cut, settle, verdicts, journal, tables } = await openWriter();
  await pay("F", [1, 1], [2, 1]);
  await settle(await cut(1));
  const { head } = journal;
  await tables.followChain("second", { chainDigest: "first", height });
  await journal.load();
  await journal.enter(groupIn(0));
  expect([await verdicts(1, 2), journal.tip]).toEqual([`${verdict},not-settled`, height < 10 ? terms.head : head]);
});

test("an old copy whose branch lost sends again only what the settled branch lacks", async () => {
  const [lost, copy] = [await openWriter(), await openWriter()];
  await lost.pay("F", [1, 10]);
  const segment = await lost.cut();
  await copy.pay("G", [1, 10], [2, 20]);
  await copy.cut();
  const backup = (await openBackup([seed], segment))!;
  expect(await openBackup([seed], { ...segment, from: new Uint8Array(32).fill(1) })).toBeUndefined();
  expect(await copy.journal.adopt(segment, backup, false)).toBe(false);
  expect(await copy.journal.adopt(segment, backup, true)).toBe(true);
  await copy.settle(segment);
  expect(entriesOf(await copy.cut()).map(({ amount }) => amount)).toEqual([20]);
  expect(await copy.verdicts(1, 2)).toBe("settled,pending");
});

test("a creditor co-signs no cycle that hides a credit", async () => {
  const { pay, cut } = await openWriter();
  await pay("F", [1, 10], [2, 20]);
  const [one, two] = [await cut(1), await cut(1)];
  const honest = cycleOf([one, two]);
  const heads = honest.positions.map(({ head }) => fieldFromHex(head));
  const diverted = nextCycle(groupIn(0), { root: fieldFromHex(honest.root), heads, nets: [-30n, 10n, 20n], paid: [] });
  const check = (cycle: typeof diverted, segments: Segment[], isSigned = () => true) =>
    checkCycle(cycle, segments, { member: 1, paid: 0, proposal: { heads: heads.map(() => terms.head), isSigned } });
  const emptied = { ...two, shares: two.shares.map((share) => ({ ...share, credits: [] })) };
  expect(await check(honest, [one, two])).toMatchObject({ root: honest.root });
  expect(await check(diverted, [one, two])).toContain("net differs");
  expect(await check(diverted, [one])).toContain("does not reach its head");
  expect(await check(diverted, [two])).toContain("gap");
  expect(await check(diverted, [one, emptied])).toContain("credits differ");
  expect(await check(diverted, [one, emptied], () => false)).toContain("signature");
  expect(await check({ ...honest, root: terms.head }, [one, two])).toContain("root differs");
  for (const sharesRoot of [undefined, sharesRootOf([one, { ...two, debtor: 2 }].map(segmentLeaf))])
    expect(await check({ ...honest, sharesRoot }, [one, two])).toContain("root of the shares");
});

test("a delivery that the agent interrupts continues without repeating a credit", async () => {
  const [debtor, { journal, settle, clock, tables }] = [await openWriter(), await openWriter("B")];
  await debtor.pay("F", [1, 10], [2, 20]);
  const segments = [await debtor.cut(1), await debtor.cut(1)];
  await settle(...segments);
  let calls = 0;
  async function* segmentsOf() {
    yield* segments.slice(0, ++calls === 2 ? 1 : 2);
  }
  const deliver = () =>
    deliverNextCycle(journal, { seeds: [seed], segmentsOf, takeChecked: () => undefined, waive: () => false });
  await expect(deliver()).rejects.toThrow("has changed");
  clock.time += 5_000;
  expect([await deliver(), await journal.undelivered()]).toEqual([true, undefined]);
  expect(await tables.all("SELECT uetr FROM payments")).toEqual([{ uetr: uetrAt(1) }, { uetr: uetrAt(2) }]);
});

test("cycles that the agent lost delay no new one, and stay due until the bank waives them", async () => {
  const [debtor, { journal, clock, count }] = [await openWriter(), await openWriter("B")];
  await debtor.pay("F", [1, 10]);
  const segment = await debtor.cut();
  const settled = cycleOf([segment]);
  for (let cycle = 1; cycle <= 8; cycle++)
    await journal.storeCycle({ ...settled, cycle }).then(() => journal.settle({ ...settled, cycle }));
  const deliver = (code: Code, isWaived: boolean) =>
    deliverNextCycle(journal, {
      seeds: [seed],
      async *segmentsOf(cycle) {
        if (cycle < 8) throw new ConnectError("no answer", code);
        yield segment;
      },
      takeChecked: () => undefined,
      waive: () => isWaived,
    });
  await expect(deliver(Code.NotFound, false)).rejects.toThrow("it has none");
  await expect(deliver(Code.Unavailable, true)).rejects.toThrow("no answer");
  expect([await deliver(Code.NotFound, false), await count("payments")]).toEqual([true, 1]);
  clock.time += 5_000;
  for (let lost = 0; lost < 7; lost++) expect(await deliver(Code.NotFound, true)).toBe(true);
  expect(await journal.undelivered()).toBeUndefined();
});

/** Settles one file. `deliver` fetches it with the keys that the creditor then has. */
async function settleOne(payments = 1, amount = 10) {
  const [debtor, creditor] = [await openWriter(), await openWriter("B")];
  await debtor.pay("F", ...Array.from({ length: payments }, (_, at) => [at + 1, amount] as const));
  const segment = await debtor.cut();
  await creditor.settle(segment);
  const deliver = () =>
    deliverNextCycle(creditor.journal, {
      seeds: creditor.tables.keys.seeds,
      awaitsKey: creditor.tables.keys.lockedAt > 0,
      async *segmentsOf() {
        yield segment;
      },
      takeChecked: () => undefined,
      waive: () => false,
    });
  return { debtor, creditor, deliver, segment };
}

const contentsOf = async (tables: WriterTables) =>
  (await tables.all<StoredPayment>("SELECT * FROM payments ORDER BY id")).map((row) => tables.decrypt(row)?.content);
const readable = expect.stringContaining("Mustermann");
const nextSeed = new Uint8Array(32).fill(2);

test("neither bank's volume shows customer data, or a key to it", async () => {
  const { debtor, creditor, deliver } = await settleOne();
  await deliver();
  for (const { volume, tables } of [debtor, creditor]) {
    const parts = [uetrAt(1), "Mustermann", Buffer.from(seed), Buffer.from(seed).toString("hex")];
    expect(parts.filter((part) => volume().includes(part))).toEqual([uetrAt(1)]);
    expect(await contentsOf(tables)).toEqual([readable]);
  }
});

test("after a rotation the new key alone opens all payments, and the old one no later payment", async () => {
  const { pay, tables } = await openWriter();
  await pay("F", [1, 1]);
  await tables.unlock({ present: [seed, nextSeed], earlier: [] }, 1);
  await tables.unlock({ present: [nextSeed], earlier: [] }, 2);
  await pay("G", [2, 1]);
  expect([await contentsOf(tables), tables.keys.lockedAt]).toEqual([[readable, readable], 0]);
  await tables.unlock({ present: [seed], earlier: [] }, 3);
  expect(await contentsOf(tables)).toEqual([readable, undefined]);
});

test("without its earlier key a writer pays on, rejects what it cannot send, and keeps credits for that key", async () => {
  const { debtor, creditor, deliver } = await settleOne();
  await debtor.pay("G", [2, 20]);
  for (const { tables } of [debtor, creditor]) await tables.unlock({ present: [nextSeed], earlier: [] }, 1);
  await debtor.pay("H", [3, 30]);
  expect(entriesOf(await debtor.cut()).map(({ amount }) => amount)).toEqual([30]);
  // A copy of the volume could still sign it in this generation.
  expect([await debtor.verdicts(2), debtor.journal.needsRenewal]).toEqual(["pending", true]);
  await debtor.journal.enter({
    ...groupIn(0),
    members: groupIn(0).members.map((each) => ({ ...each, generation: 1 })),
  });
  expect([await debtor.verdicts(2, 3), debtor.journal.needsRenewal]).toEqual(["not-settled,pending", false]);
  await expect(deliver()).rejects.toThrow("previous key");
  await creditor.tables.unlock({ present: [nextSeed], earlier: [seed] }, 2);
  await deliver();
  expect(await contentsOf(creditor.tables)).toEqual([readable]);
});

test("a writer that starts without its earlier key leaves no state in which what it rejects could continue", async () => {
  const { pay, verdicts, journal, tables } = await openWriter();
  await pay("F", [1, 10]);
  await tables.unlock({ present: [nextSeed], earlier: [] }, 1);
  await pay("G", [2, 10]);
  const restarted = new Journal({ ...journal.owner, id: "second" }, groupIn(0));
  await restarted.load();
  await restarted.enter(groupIn(1, "second"));
  expect(await verdicts(1, 2)).toBe("not-settled,pending");
});
