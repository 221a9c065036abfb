/** The banks' lists, read as a gateway reads them, against the blocks that they are made from. */
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import { fetchExcerpts } from "../../../gateway/chain/excerpts.ts";
import type { LookupScope } from "../../../gateway/chain/message-lookup.ts";
import { openAccountHistory } from "../../../gateway/statements/account-history.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { timelessClock } from "../../../protocol/crypto/followed-chain.ts";
import { type BookAccount, bookBlock } from "../../../protocol/ledger/bookings.ts";
import type { SomeControls } from "../../../protocol/ledger/state/institutions/controls.ts";
import { noReceipt, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { bundle, message, newReference } from "../../../protocol/ledger/testing/chain.ts";
import { settleFirstCycle } from "../../../protocol/ledger/testing/netting.ts";
import { createSignedChain, restorePoint, type SignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";
import { allInstitutions } from "../../../validator/rpc/services/settlement.ts";
import { openDirectoryStore } from "../../stores/directory-store.ts";
import { emptyLists } from "../catalog.ts";
import { openKeyDirectory } from "../destination.ts";
import { openHeads } from "../head.ts";
import { createControlledChain, runArchiver, serveChain, settingsFor } from "../testing/archive-fixture.ts";
import { verifyArchive } from "../verify.ts";
import { resetIndex } from "../writer.ts";

type Running = Awaited<ReturnType<typeof runArchiver>>;
/** Each bank has its euros in account 2 × its index, and its dollars in the next. */
const [frankfurt, newYork, singapore] = [0, 1, 2];
const bics = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX", "QSWDSESSXXX"];

async function setUp(controls?: SomeControls) {
  const served = await serveChain(controls && createControlledChain(controls));
  const folder = temporaryFolder();
  const settings = settingsFor(served.chain.genesis, [served.url], folder);
  const store = openDirectoryStore(folder);
  const heads = openHeads(store, openKeyDirectory(folder));
  const { chainId } = served.chain;
  return {
    ...served,
    folder,
    settings,
    heads,
    archiver: await runArchiver(settings),
    listFiles: () => globSync(`${folder}/archive/*/*/lists/**/*-*`).sort(),
    rebuild: async (id = chainId) => resetIndex({ heads, unlocked: store }, id, (await heads.load(id))!),
    faultsOf: async ({ anchor } = served.chain) =>
      (await verifyArchive({ store, anchor, clock: timelessClock }))!.faults,
  };
}

const savings = { institution: bics[newYork]!, currency: "EUR", name: "savings" };
const accounts: BookAccount[] = [
  ...bics.flatMap((institution) => ["EUR", "USD"].map((currency) => ({ institution, currency }))),
  savings,
];

function scopeOf({ client }: Running, institution: number): LookupScope {
  const listed = accounts.map((each) => ({ ...each, institution: bics.indexOf(each.institution) }));
  const directory = { accounts: new Map(listed.entries()), calendars: new Map() };
  const archives = [{ seat: "archive", client }];
  return { directory, institution, archives, validators: [], timeoutMs: 60_000 } as unknown as LookupScope;
}

async function historyOf(archiver: Running, account: number, from = 0) {
  const scope = scopeOf(archiver, bics.indexOf(accounts[account]!.institution));
  const pages = await Array.fromAsync(openAccountHistory(scope, account, new AbortController().signal)(from));
  return pages.flatMap(({ blocks }) => blocks);
}

/** Returns the running number of each of New York's bookings in euros. */
const numbersOf = async (archiver: Running, from = 0) =>
  (await historyOf(archiver, 2, from)).flatMap(({ bookings }) => bookings.map(({ number }) => number));

const upTo = (last: number, first = 1) => Array.from({ length: last - first + 1 }, (_, at) => first + at);

const fund = (account: BookAccount, amount: number) =>
  ({ kind: "fund", ...account, amount, reference: newReference() }) as const;

/** Executes a block of each kind that a list has a place for, and calls `between` after each. */
async function executeVariety(chain: SignedChain, between: () => Promise<unknown>): Promise<void> {
  const steps = [
    () => settleFirstCycle(chain, 750),
    () => chain.execute([], [{ kind: "open-account", account: { ...savings, openingBalance: 70 } }]),
    () => chain.execute([], [{ kind: "configure-account", ...accounts[4]!, queue: true }]),
    () => {
      const toSeveral = [2, 4, 2, 8, 6].map((creditor, at) => ({ id: 100 + at, creditor, amount: at === 2 ? 0 : 5 }));
      const entries = [
        { message: "to", id: 1, institution: singapore, debtor: 4 },
        { message: "dollars", id: 2, institution: singapore, debtor: 5, creditor: 3, currency: 840 },
        { message: "own", id: 3, institution: newYork, debtor: 2, creditor: 8 },
        { message: "copy", id: 1, institution: singapore, debtor: 4 },
        { message: "queued", id: 4, institution: singapore, debtor: 4, amount: 2_000_000_00 },
      ];
      chain.execute([message(chain, "file", toSeveral), bundle(chain, entries)], [fund(accounts[2]!, 9)]);
    },
    () => chain.execute([], [fund(accounts[4]!, 2_000_000_00), fund(savings, 1)]),
    () => chain.execute([]),
    () => {
      chain.wait(dayMs);
      chain.execute([], [fund(accounts[2]!, 3)]);
    },
  ];
  for (const step of steps) {
    step();
    await between();
  }
}

test("each account has the bookings and closing balances of the blocks, numbered without a gap", async () => {
  const { chain, archiver, faultsOf } = await setUp();
  await executeVariety(chain, archiver.sync);
  const { blocks } = chain.range(1);
  expect(blocks.flatMap(({ resolutions }) => resolutions.map(({ code }) => code))).toEqual([0]);
  const books = { accounts: accounts.slice(0, -1), dates: {} };
  const all = blocks.flatMap((block) => bookBlock(books, block));
  expect(new Set(all.map(({ kind }) => kind))).toEqual(new Set(["netting", "opening", "payment", "fund"]));
  for (const [account, { currency }] of accounts.entries()) {
    const history = await historyOf(archiver, account);
    const own = all.filter(({ debit, credit }) => [debit, credit].includes(account));
    expect(history.flatMap(({ bookings }) => bookings)).toEqual(own.map((each, at) => ({ ...each, number: at + 1 })));
    const closing = blocks.at(-1)!.closings.find((each) => each.currency === currency)!;
    const closingBalance = BigInt(new Map(closing.balances).get(account)!);
    expect(history.at(-1)).toMatchObject({ closingBalance, closedDays: 1 });
  }
  // A reader that begins within a segment gets the same numbers.
  expect(await numbersOf(archiver, blocks.at(-1)!.height)).toEqual([(await numbersOf(archiver)).length]);
  expect(await faultsOf()).toEqual([]);
});

test("a history that is read again fetches only the pages after those that it has", async () => {
  const { pay, archiver } = await setUp();
  const { height } = pay("first");
  await archiver.sync();
  const readBankList = vi.fn(archiver.client.readBankList);
  const scope = scopeOf({ ...archiver, client: { ...archiver.client, readBankList } }, newYork);
  const read = openAccountHistory(scope, 2, new AbortController().signal);
  const pages = await Array.fromAsync(read(0));
  pay("second");
  await archiver.sync();
  readBankList.mockClear();
  expect(await Array.fromAsync(read(0))).toMatchObject([...pages, { blocks: [{ bookings: [{ number: 2 }] }] }]);
  expect(readBankList.mock.calls[0]![0].fromHeight).toBe(BigInt(height) + 1n);
});

test("a bank's old blocks have what validators report to it, without the receipts of others' payments", async () => {
  const { chain, archiver } = await setUp();
  await executeVariety(chain, async () => {});
  await archiver.sync();
  const watch = (request: object) => Array.fromAsync(archiver.client.watchSettlements({ fromHeight: 1n, ...request }));
  const contentOf = (blocks: Awaited<ReturnType<typeof watch>>, bank: number) =>
    blocks
      .flatMap(({ height, time, messages, resolutions, notifications }) =>
        [...messages, ...resolutions, ...notifications].map((each) => ({ height, time, ...each })),
      )
      .map((each) => {
        if (!("reasons" in each) || each.institution === bank || each.reasons.length < 2) return each;
        return { height: each.height, message: each.message, count: each.reasons.length };
      });
  for (const [institution, bic] of bics.entries()) {
    const fromBlocks = contentOf(await watch({ institution: allInstitutions, bics: [bic] }), institution);
    expect(contentOf(await watch({ institution }), institution)).toEqual(fromBlocks);
    expect(fromBlocks).not.toEqual([]);
  }
  const file = (await watch({ institution: newYork })).flatMap(({ messages }) => messages)[0]!;
  expect([[...file.reasons], file.creditors]).toEqual([[0, noReceipt, noReceipt, 0, noReceipt], [newYork]]);
  const sent = (await watch({ institution: frankfurt })).flatMap(({ messages }) => messages)[0]!;
  expect([...sent.reasons]).toEqual([0, 0, receiptCode("zero-amount"), 0, 0]);
});

test("an excerpt has a bank's own payloads, also late ones, and says when they are erased", async () => {
  const { chain, pay, archiver, payloads, setControls } = await setUp();
  const [paid, rejected, late] = [pay("paid"), pay("rejected", { amount: 0 }), pay("late")];
  payloads.delete(toHex(late.messages[0]!));
  await archiver.sync();
  async function read(bank: number) {
    const wanted = [paid, rejected, late].map(({ messages, height }) => ({ message: messages[0]!, height }));
    const found = (await fetchExcerpts(scopeOf(archiver, bank), wanted, 0))!;
    const textOf = (content?: Uint8Array) => new TextDecoder().decode(content);
    return [...found.values()].map((one) => (one === "erased" ? one : textOf(one.items?.get(0)?.content)));
  }
  expect(await read(frankfurt)).toEqual(["IBAN of paid 0", "IBAN of rejected 0"]);
  expect(await read(singapore)).toEqual([]);
  payloads.set(toHex(late.messages[0]!), late.content);
  await archiver.sync();
  expect(await read(newYork)).toEqual(["IBAN of paid 0", "IBAN of late 0"]);
  setControls({ erasures: ["2026-01-01"] });
  chain.skip(1, 4);
  await archiver.sync();
  expect(await read(newYork)).toEqual(["erased", "erased"]);
});

test.each([
  ["changed", (file: string) => writeFileSync(file, readFileSync(file).fill(7, 0, 900))],
  ["missing", (file: string) => rmSync(file)],
])("a list that is %s is named, never read as empty, and built again", async (_, damage) => {
  const { pay, archiver, settings, listFiles, faultsOf, rebuild } = await setUp();
  for (const id of ["first", "second"]) {
    pay(id, { payments: 3 });
    await archiver.sync();
  }
  const [file] = listFiles();
  damage(file!);
  const name = expect.stringContaining(file!.slice(file!.indexOf("archive/v1")));
  expect(await faultsOf()).toEqual([name]);
  const restarted = await runArchiver(settings);
  await restarted.sync();
  await expect(numbersOf(restarted)).rejects.toMatchObject({ status: 503, message: name });
  const watching = Array.fromAsync(restarted.client.watchSettlements({ fromHeight: 1n, institution: newYork }));
  await expect(watching).rejects.toMatchObject({ code: Code.DataLoss });
  await rebuild();
  await restarted.sync();
  expect([await numbersOf(restarted), await faultsOf(), listFiles().length]).toEqual([upTo(6), [], 2]);
});

test("while lists are rebuilt they are unavailable, and one that leaves a booking out fails verification", async () => {
  const { chain, pay, archiver, settings, heads, faultsOf, reports } = await setUp();
  pay("first");
  await archiver.sync();
  expect(reports.at(-1)?.problem).toBe("");
  await archiver.stop();
  const head = (await heads.load(chain.chainId))!;
  await heads.commit(chain.chainId, { ...head, sequence: head.sequence + 1, lists: emptyLists(head.height) });
  expect(await faultsOf()).toEqual([expect.stringContaining("does not list what blocks 1 to 1 have")]);
  await heads.commit(chain.chainId, { ...head, sequence: head.sequence + 2, lists: emptyLists(0) });
  // The archiver cannot build the lists without the block.
  const [blocks] = globSync(`${settings.destination.directory}/archive/*/*/blocks/**/*-*`);
  writeFileSync(blocks!, readFileSync(blocks!).fill(7, 0, 20));
  const stuck = await runArchiver(settings);
  await stuck.sync();
  const message = expect.stringContaining("lists have reached block 0 of 1");
  await expect(numbersOf(stuck)).rejects.toMatchObject({ status: 503, message });
  expect(reports.at(-1)?.problem).toContain("statements wait for the index and the lists, at block 0 of 1");
});

test("small objects are merged, and one that was lost before its merge is built again unasked", async () => {
  const { pay, archiver, listFiles, faultsOf } = await setUp();
  for (let round = 0; round < 35; round++) {
    pay(`payment ${round}`);
    await archiver.sync();
    if (round === 5) rmSync(listFiles()[2]!);
  }
  expect([await numbersOf(archiver), await faultsOf(), listFiles().length]).toEqual([upTo(35), [], 4]);
});

test("a restored chain counts on from the restored height, within a segment", async () => {
  const { chain, pay, archiver, folder, faultsOf, rebuild } = await setUp();
  pay("kept", { payments: 2 });
  const restored = await serveChain(createSignedChain(...restorePoint(chain.ledger())));
  pay("undone", { payments: 5 });
  await archiver.sync();
  restored.pay("new");
  const continued = await runArchiver(settingsFor(restored.chain.genesis, [restored.url], folder));
  await continued.sync();
  expect([await numbersOf(continued), await faultsOf(restored.chain)]).toEqual([upTo(3), []]);
  await rebuild(restored.chain.chainId);
  await continued.sync();
  expect([await numbersOf(continued), await faultsOf(restored.chain)]).toEqual([upTo(3), []]);
  expect([await numbersOf(archiver), await faultsOf()]).toEqual([upTo(7), []]);
});

test("lists expire with their blocks, and neither a rebuild nor a new destination counts from 1 again", async () => {
  const { chain, pay, archiver, settings, listFiles, faultsOf, rebuild } = await setUp({
    retentionDays: 30,
    personalDataDays: 10,
  });
  pay("expires", { payments: 4 });
  await archiver.sync();
  const [expired] = listFiles();
  chain.wait(40 * dayMs);
  const from = Number(pay("stays").height);
  await archiver.sync();
  expect(listFiles()).not.toContain(expired);
  await expect(numbersOf(archiver)).rejects.toMatchObject({ status: 410 });
  const expected = [{ closedDays: 1, bookings: [{ number: 5 }] }];
  expect(await historyOf(archiver, 2, from)).toMatchObject(expected);
  await rebuild();
  await archiver.sync();
  expect([await historyOf(archiver, 2, from), await faultsOf()]).toMatchObject([expected, []]);
  await archiver.stop();

  const store = { directory: join(temporaryFolder(), "second") };
  const both = await runArchiver({ ...settings, second: { destination: store, keys: store } });
  await both.sync();
  await both.sync();
  const alone = await runArchiver(settingsFor(chain.genesis, [], store.directory));
  await alone.sync();
  expect(await historyOf(alone, 2, from)).toMatchObject(expected);
});
