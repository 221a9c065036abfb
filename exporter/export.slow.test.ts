import { once } from "node:events";
import { createServer } from "node:http2";
import { PGlite } from "@electric-sql/pglite";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { runArchiver, type ServedChain, serveChain, settingsFor } from "../archive/archiver/testing/archive-fixture.ts";
import { listenLocally } from "../lib/testing/free-port.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { codeIndexOf, referenceOfNumber } from "../protocol/codec/follow-up.ts";
import { uetrOrId } from "../protocol/codec/stated-uetr.ts";
import type { BlockRange } from "../protocol/ledger/proofs/block-range-codec.ts";
import { encodeBalances } from "../protocol/ledger/proofs/proven-balances.ts";
import { sweepIntervalMs } from "../protocol/ledger/state/links/timing.ts";
import { closingOnWeekdaysAt } from "../protocol/ledger/testing/calendars.ts";
import { message, newReference } from "../protocol/ledger/testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../protocol/ledger/testing/linked-chains.ts";
import { settleFirstCycle } from "../protocol/ledger/testing/netting.ts";
import { createSignedChain, restorePoint } from "../protocol/ledger/testing/signed-chain.ts";
import { serveSwarm } from "../testkit/virtual-time/validators.ts";
import { BlockPrunedError } from "../validator/driver/service-interfaces.ts";
import { signerNamed } from "../validator/driver/testing/payment-messages.ts";
import { createSwarm } from "../validator/driver/testing/swarm.ts";
import { allSettled } from "../validator/driver/testing/swarm-helpers.ts";
import { connectSources } from "./connect-sources.ts";
import { advance } from "./cursor.ts";
import { createExport, maxIdleBlocks } from "./export.ts";
import { createMemoryChannel } from "./fabric/testing/memory-channel.ts";
import { recordsOf } from "./kafka/record.ts";
import { createPostgresSink } from "./postgres/sink.ts";
import { CursorMovedError, type Sink, SinkRefusedError } from "./sink.ts";
import { exportedChain, responseOf } from "./testing/ranges.ts";

const database = new PGlite();
afterAll(() => database.close());
const rows = async (sql: string) => (await database.query<unknown[]>(sql, [], { rowMode: "array" })).rows;
const connect = async () => ({
  query: database.query.bind(database),
  exec: database.exec.bind(database),
  close: async () => void (await database.exec("rollback")),
});
const sinkOf = (schema: string) => createPostgresSink(connect, schema);
const institution = "QSWADEFFXXX";
const opening = (currency: string, openingBalance = 1_234) =>
  ({ kind: "open-account", account: { institution, currency, openingBalance } }) as const;

function exportOf(
  sink: Sink,
  validators: readonly { chain: Pick<ServedChain["chain"], "genesis">; url: string }[],
  archive?: string,
) {
  const urls = [...validators.map(({ url }) => url), ...(archive ? [archive] : [])];
  const { sources, close } = connectSources({
    sources: urls.map((url, i) => ({ name: `source-${i}`, url, archive: url === archive })),
  });
  onTestFinished(close);
  const events = { onRefused: vi.fn(), onProgress: vi.fn(), signal: new AbortController().signal };
  const chain = exportedChain(validators[0]!.chain);
  const options = { ...events, sink, sources, chain, restoredChainId: chain.chainId };
  return { ...events, options, ...createExport(options) };
}

async function expectLedgerBalances(schema: string, { chain }: ServedChain): Promise<void> {
  const { columns, count } = chain.ledger().accounts;
  const summed = `select (sum(credit - debit) / minor_unit)::float8
    from ${schema}.account_statement s join ${schema}.accounts a using (bic, currency)
    where ledger_index is not null group by a.id order by ledger_index`;
  const expected = [...columns.balance.subarray(0, count)];
  expect((await rows(summed)).flat()).toEqual(expected);
  expect((await sinkOf(schema).open())?.accounts.map(({ balance }) => balance)).toEqual(expected);
  const unbalanced = `select from ${schema}.trial_balance group by currency having sum(debits) <> sum(credits)`;
  expect(await rows(unbalanced)).toEqual([]);
}

test("a netting cycle books each net against the outside", async () => {
  const served = await serveChain();
  settleFirstCycle(served.chain, 750);
  await exportOf(sinkOf("nets"), [served]).catchUp();
  await expectLedgerBalances("nets", served);
  const nets = "nets.account_statement where kind = 'netting' and counterparty = 'OUTSIDE'";
  expect(await rows(`select bic, debit, credit, cycle from ${nets} order by number`)).toEqual([
    [institution, "7.50", "0.00", "retail/1"],
    ["QSWBUS33XXX", "0.00", "7.50", "retail/1"],
  ]);
});

test("the views show exact major units, and the bookings cannot be changed", async () => {
  const served = await serveChain();
  served.chain.execute([], [opening("JPY"), opening("KWD", 9_007_199_254_740_991)]);
  const { uetr } = served.pay("first", { amount: 1_050 });
  served.chain.execute([], [{ kind: "withdraw", institution, currency: "EUR", amount: 1, reference: newReference() }]);
  await exportOf(sinkOf("views"), [served]).catchUp();
  await expectLedgerBalances("views", served);
  const own = `where bic = '${institution}'`;
  const balances = await rows(`select balance from views.balances ${own}`);
  expect(balances.flat()).toEqual(["999989.49", "1234", "9007199254740.991", "1000000.00"]);
  const statement = `select kind, counterparty, debit, balance from views.account_statement ${own} and currency = 'EUR'`;
  expect(await rows(`${statement} order by number`)).toEqual([
    ["opening", "OUTSIDE", "0.00", "1000000.00"],
    ["customer-transfer", "QSWBUS33XXX", "10.50", "999989.50"],
    ["withdraw", "OUTSIDE", "0.01", "999989.49"],
  ]);
  const totals = `select value_date::text, entries, debits, credits from views.daily_totals ${own} and currency = 'EUR'`;
  expect(await rows(totals)).toEqual([["2026-01-01", 2, "10.51", "0.00"]]);
  const payment = `select booked_at, amount from views.journal where payment_id = '${Buffer.from(uetrOrId(uetr)).toString("hex")}'`;
  expect(await rows(payment)).toEqual([[new Date("2026-01-01T00:00:02Z"), "10.50"]]);
  for (const sql of ["delete from views.bookings", "truncate views.bookings", "update views.bookings set height = 1"])
    await expect(rows(sql)).rejects.toThrow("append-only");
  await rows("insert into views.export_migrations values (99)");
  await expect(exportOf(sinkOf("views"), [served]).catchUp()).rejects.toThrow(SinkRefusedError);
});

/** Closes the euro's first day, a Thursday, at noon, and lets the evening come. Monday's is the next. */
function closeForWeekend({ chain }: ServedChain): void {
  const calendar = { ...closingOnWeekdaysAt("12:00"), holidays: [{ day: "01-02" }] };
  chain.execute([], [{ kind: "set-calendar", currency: "EUR", calendar }]);
  chain.wait(18 * 3_600_000);
}

test("SQL and Kafka give a return its business day, its reason, and the UETR and kind of its original", async () => {
  const served = await serveChain();
  const [uetr, id] = [4, 6].map((version) => `7d3c5a10-0000-${version}000-8000-000000000001`);
  const original = Buffer.from(id!.replaceAll("-", ""), "hex");
  served.pay("cover", { terms: { type: "institution-transfer", uetr: original } });
  closeForWeekend(served);
  const back = { type: "return", debtor: 2, creditor: 0, occurrence: 0 } as const;
  const reference = referenceOfNumber({ ...back, original }, 1);
  const terms = { ...back, reference, number: 1, codeIndex: codeIndexOf("AC04") };
  served.pay("back", { institution: 1, signer: signerNamed("payee"), valueDate: 2026_01_05, terms });
  const sink = sinkOf("tied");
  const commit = vi.spyOn(sink, "commit");
  await exportOf(sink, [served]).catchUp();
  const columns = "value_date::text, payment_id, original_id, original_kind, return_reason";
  expect(await rows(`select ${columns} from tied.journal where uetr = '${uetr}' order by number`)).toEqual([
    ["2026-01-01", uetr, null, null, null],
    ["2026-01-05", expect.not.stringContaining(uetr!), uetr, "institution-transfer", "AC04"],
  ]);
  expect(commit.mock.calls.flatMap(([{ bookings, after }]) => recordsOf(bookings, after)).slice(-2)).toMatchObject([
    { valueDate: "2026-01-01", uetr, paymentId: uetr, exponent: 2 },
    { valueDate: "2026-01-05", uetr, originalId: uetr, originalKind: "institution-transfer", returnReason: "AC04" },
  ]);
});

test("a restore also undoes the days of a lost calendar and of a lost currency", async () => {
  const live = await serveChain();
  live.pay("kept");
  const restored = await serveChain(createSignedChain(...restorePoint(live.chain.ledger(), "later", 19 * 3_600_000)));
  closeForWeekend(live);
  live.chain.execute([], [opening("JPY")]);
  await exportOf(sinkOf("days"), [live]).catchUp();
  restored.pay("in the evening");
  restored.chain.wait(24 * 3_600_000);
  restored.chain.execute([], [opening("JPY")]);
  await exportOf(sinkOf("days"), [restored]).catchUp();
  expect(await rows("select currency, value_date::text from days.journal order by number desc limit 2")).toEqual([
    ["JPY", "2026-01-02"],
    ["EUR", "2026-01-01"],
  ]);
});

test("neither a second exporter nor a lost answer to a commit books twice", async () => {
  const served = await serveChain();
  const sink = sinkOf("twice");
  const [first, second] = [exportOf(sink, [served]), exportOf(sinkOf("twice"), [served])];
  await second.catchUp();
  served.pay("first");
  const { commit } = sink;
  vi.spyOn(sink, "commit").mockImplementationOnce((next) => commit(next).then(() => Promise.reject(new Error("lost"))));
  await expect(first.catchUp()).rejects.toThrow("lost");
  await expect(second.catchUp()).rejects.toThrow(CursorMovedError);
  served.pay("second");
  for (const each of [first, second]) await each.catchUp();
  await expectLedgerBalances("twice", served);
});

test("a lying source is passed over, and without a true range the export stops with the reason", async () => {
  const honest = await serveChain();
  const liar = await serveChain(honest.chain);
  liar.faults.tamper = (range: BlockRange) => ({ ...range, blocks: [] });
  honest.pay("first");
  const { catchUp, onRefused } = exportOf(sinkOf("faults"), [liar, honest]);
  await catchUp();
  expect(onRefused.mock.calls).toEqual([["source-0", expect.stringContaining("history")]]);
  honest.pay("second");
  honest.faults.keptFrom = 3;
  await expect(catchUp()).rejects.toMatchObject({ reason: "RangeRefused" });
  liar.faults.keptFrom = 3;
  await expect(catchUp()).rejects.toMatchObject({ reason: "RangeMissing" });
  const down = exportOf(sinkOf("faults"), [{ ...honest, url: "http://127.0.0.1:1" }]);
  await expect(down.catchUp()).rejects.toMatchObject({ reason: "SourcesUnavailable" });
  honest.faults.keptFrom = 1;
  await catchUp();
  await expectLedgerBalances("faults", honest);
});

test("an idle chain rarely moves an appended cursor, and the next commit proves the blocks between", async () => {
  const served = await serveChain();
  const sink = { ...sinkOf("idle"), overwritesCursor: false };
  const commit = vi.spyOn(sink, "commit");
  const { catchUp, onProgress } = exportOf(sink, [served]);
  for (const blocks of [1, 5, 5, 0, maxIdleBlocks - 1, 1]) {
    if (blocks === 0) served.pay("between");
    else served.chain.skip(blocks);
    await catchUp();
    expect(onProgress.mock.lastCall?.[0].height).toBe(served.chain.ledger().executed.height);
  }
  const spans = commit.mock.calls.map(([{ before, after }]) => `${before?.height ?? 0}-${after.height}`);
  expect(spans).toEqual(["0-1", "1-12", `12-${12 + maxIdleBlocks}`]);
});

test("a new epoch reaches Fabric without a payment, so that retired keys prove nothing there", async () => {
  const served = await serveChain();
  const channel = createMemoryChannel(exportedChain(served.chain));
  const { catchUp } = exportOf(channel.sink(), [served]);
  served.pay("last");
  await catchUp();
  served.chain.execute([], [{ kind: "set-calendar", currency: "EUR", calendar: closingOnWeekdaysAt("12:00") }]);
  served.chain.execute([]);
  await catchUp();
  expect(await channel.client.books()).toMatchObject({ entries: 1, cursor: { trusted: { set: { epoch: 1 } } } });
});

test("a source that never answers does not hold up an export that has caught up", async () => {
  const served = await serveChain();
  const silent = createServer();
  onTestFinished(() => void silent.close());
  const port = await listenLocally(silent);
  const asked = once(silent, "stream");
  await exportOf(sinkOf("silent"), [served], `http://127.0.0.1:${port}`).catchUp();
  await asked;
});

test("a caller that stops at its target gets no error from the range that was read ahead", async () => {
  const served = await serveChain();
  served.chain.skip(2);
  served.faults.tamper = ({ first }) => served.chain.range(first, first);
  const reached = new AbortController();
  const { options } = exportOf({ ...sinkOf("target"), commit: async () => {} }, [served]);
  const { catchUp } = createExport({ ...options, signal: reached.signal, onProgress: () => reached.abort() });
  await expect(catchUp()).resolves.toBeUndefined();
});

test("a restored chain needs consent to open a sink, and a settled block to reverse bookings", async () => {
  const live = await serveChain();
  live.pay("kept");
  const restored = await serveChain(createSignedChain(...restorePoint(live.chain.ledger())));
  live.pay("lost");
  await exportOf(sinkOf("consent"), [live]).catchUp();
  const { options, catchUp } = exportOf(sinkOf("consent"), [restored]);
  const open = vi.spyOn(options.sink, "open");
  const refusal = { reason: "RestoreNotAccepted", message: expect.stringContaining(restored.chain.chainId) };
  for (const restoredChainId of [undefined, live.chain.chainId])
    await expect(createExport({ ...options, restoredChainId }).catchUp()).rejects.toMatchObject(refusal);
  expect(open).not.toHaveBeenCalled();
  await expect(catchUp()).rejects.toThrow("has not settled a block");
  await expectLedgerBalances("consent", live);
  restored.chain.skip(1);
  await catchUp();
  await expectLedgerBalances("consent", restored);
  expect(await rows("select entries, debits, credits from consent.daily_totals")).toEqual([
    [1, "0.01", "0.00"],
    [1, "0.00", "0.01"],
  ]);
});

test("books that are ahead, behind, empty or two restores old all reach the restored balances", async () => {
  const folder = temporaryFolder();
  async function archive({ chain, url }: ServedChain): Promise<string> {
    const archiver = await runArchiver(settingsFor(chain.genesis, [url], folder));
    await archiver.sync();
    return `http://127.0.0.1:${archiver.port}`;
  }
  async function restore({ chain }: ServedChain, name: string): Promise<ServedChain> {
    const served = await serveChain(createSignedChain(...restorePoint(chain.ledger(), name)));
    served.faults.keptFrom = chain.ledger().executed.height + 1;
    return served;
  }
  async function follow(served: ServedChain, schemas: readonly string[]): Promise<void> {
    const url = await archive(served);
    for (const schema of schemas) {
      await exportOf(sinkOf(schema), [served], url).catchUp();
      await expectLedgerBalances(schema, served);
    }
  }
  const first = await serveChain();
  first.pay("kept");
  await follow(first, ["behind"]);
  first.pay("also kept");
  const second = await restore(first, "second");
  first.pay("lost");
  const sibling = await restore(first, "sibling");
  first.chain.execute([], [opening("JPY")]);
  await follow(first, ["ahead", "asleep"]);
  second.chain.execute([], [opening("CHF")]);
  const third = await restore(second, "third");
  second.pay("lost later");
  await follow(second, ["ahead", "sideways"]);
  third.chain.execute([], [opening("JPY", 7)]);
  await expect(exportOf(sinkOf("asleep"), [third]).catchUp()).rejects.toMatchObject({ reason: "OtherChain" });
  await follow(third, ["ahead", "asleep", "behind", "empty"]);
  const reversed = await rows("select kind from ahead.journal where reversal order by number");
  expect(reversed.flat()).toEqual(["opening", "customer-transfer", "customer-transfer"]);
  sibling.pay("other");
  await follow(sibling, ["sideways"]);
  for (const schema of ["ahead", "sideways"])
    await expect(exportOf(sinkOf(schema), [second]).catchUp()).rejects.toThrow("restored later");
});

test("without block 1, an empty sink starts only on request, from true and recent balances of busy validators", async () => {
  const swarm = createSwarm({ seed: 1 });
  await swarm.startAll();
  let paid = 0;
  const pay = () => swarm.submit(0, swarm.message({ id: `payment ${paid++}` }));
  pay();
  await swarm.until(allSettled(swarm, 1), 60_000);
  let isForging = true;
  for (const i of swarm.nodes.keys()) {
    const { services } = swarm.driver(i);
    const { blockRange } = services;
    vi.spyOn(services, "blockRange").mockImplementation(async (query) => {
      if (query.first === 1 && !query.balances) throw new BlockPrunedError(2);
      if (query.balances && i === 0) pay();
      const answer = await blockRange(query);
      if (answer && "balances" in answer && isForging) answer.balances[4]! ^= 1;
      return answer;
    });
  }
  const urls = await serveSwarm(swarm);
  const plain = exportOf(
    sinkOf("late"),
    urls.map((url) => ({ url, chain: swarm.chain })),
  );
  await expect(plain.catchUp()).rejects.toThrow(/block 1; startFromBalances/);
  const { catchUp } = createExport({ ...plain.options, chain: { ...plain.options.chain, startFromBalances: true } });
  const eventually = (check: () => Promise<unknown>) => vi.waitFor(check, { timeout: 50_000 });
  using now = vi.spyOn(Date, "now").mockReturnValue(swarm.chain.genesis.time + 3_600_000);
  await eventually(() => expect(catchUp()).rejects.toThrow("not under the header's root"));
  isForging = false;
  await eventually(() => expect(catchUp()).rejects.toThrow("older than 5 minutes"));
  now.mockReturnValue(swarm.chain.genesis.time);
  plain.onRefused.mockClear();
  await eventually(() => expect(catchUp().then(() => sinkOf("late").open())).resolves.toBeDefined());
  pay();
  const balances = () =>
    swarm
      .driver(1)
      .services.directory()
      .accounts.map(({ balance }) => Number(balance));
  await eventually(async () => {
    await catchUp();
    expect(allSettled(swarm, paid)()).toBe(true);
    expect((await sinkOf("late").open())?.accounts.map(({ balance }) => balance)).toEqual(balances());
  });
  expect(plain.onRefused).not.toHaveBeenCalled();
  expect(await rows("select kind, min(height)::int, count(*)::int from late.journal group by 1 order by 2")).toEqual([
    ["opening", (await sinkOf("late").open())?.startHeight, balances().length],
    ["customer-transfer", expect.any(Number), expect.any(Number)],
  ]);
});

function payOn(linked: LinkedChains, home: string, debtor: number, creditor: number, amount: number): void {
  const header = { institution: debtor, expiry: linked.now + 3_600_000 };
  const file = message(linked.chain(home), `${amount}`, [{ id: amount, debtor, creditor, amount }], header);
  expect(linked.execute(home, [file])).toEqual(["settled"]);
}

test("the books of a hub and its shards match their chains and add up, also across a restore", async () => {
  const linked = new LinkedChains(["p", "q"], banksAt(["p", "q", "hub"], 100));
  async function exportAll(): Promise<string> {
    for (const [name, chain] of linked.chains) {
      const served = await serveChain(chain);
      await exportOf(sinkOf(name), [served]).catchUp();
      const { columns, count } = chain.ledger().accounts;
      const books = `select (credits_minor - debits_minor)::float8 from ${name}.accounts where ledger_index is not null`;
      expect((await rows(`${books} order by ledger_index`)).flat()).toEqual([...columns.balance.subarray(0, count)]);
    }
    const all = [...linked.chains.keys()].map((name) => `select balance from ${name}.balances`).join(" union all ");
    return String(await rows(`select sum(balance) from (${all})`));
  }
  payOn(linked, "p", 0, 1, 30);
  payOn(linked, "hub", 2, 0, 5);
  linked.relayAll();
  expect(await exportAll()).toBe("3.00");
  expect(await rows("select kind, debit_bic, credit_bic, amount from q.journal order by number")).toEqual([
    ["sweep", "OUTSIDE", bicOf(1), "1.00"],
    ["sweep", "OUTSIDE", bicOf(1), "0.30"],
  ]);

  const restore = linked.checkpoint("p");
  const account = { institution: bicOf(0), currency: "EUR", name: "second", openingBalance: 7 };
  linked.govern("hub", { kind: "open-account", account });
  payOn(linked, "q", 1, 0, 11);
  linked.relayAll();
  linked.now += sweepIntervalMs({ shard: "p" });
  payOn(linked, "p", 0, 2, 20);
  // Money that has left a shard is in no chain's books until the hub takes the packet. The restore undoes this.
  expect(await exportAll()).toBe("2.87");

  restore();
  linked.relink("p");
  await exportOf(sinkOf("p"), [await serveChain(linked.chain("p"))]).catchUp();
  expect((await sinkOf("p").open())?.accounts.map(({ balance }) => balance)).toEqual([75, 0, 0]);
  linked.relayAll();
  expect(await exportAll()).toBe("3.07");
  expect(await rows("select account, balance from p.balances where balance > 0")).toEqual([
    ["", "0.86"],
    ["second", "0.07"],
  ]);
});

test("the archive serves a shard's books from its genesis, which has no accounts", async () => {
  const linked = new LinkedChains(["p", "q"], banksAt(["p", "q"], 100));
  payOn(linked, "p", 0, 1, 30);
  linked.relayAll();
  const served = await serveChain(linked.chain("p"));
  const archiver = await runArchiver(settingsFor(served.chain.genesis, [served.url], temporaryFolder()));
  await archiver.sync();
  served.faults.keptFrom = Number.POSITIVE_INFINITY;
  await exportOf(sinkOf("archived"), [served], `http://127.0.0.1:${archiver.port}`).catchUp();
  await expectLedgerBalances("archived", served);
});

test("a shard's books may start from balances before it has accounts, and date a currency from its first", () => {
  const linked = new LinkedChains([], banksAt(["p"], 0));
  linked.add("p");
  linked.execute("p");
  const signed = linked.chain("p");
  const chain = { ...exportedChain(signed), startFromBalances: true };
  const balances = encodeBalances(signed.ledger().balancesProof(1)!, signed.range(1).proof);
  const opened = advance(undefined, { range: new Uint8Array(0), handovers: [], balances }, chain);
  if (opened.kind === "refused") throw new Error(opened.reason);
  linked.relayAll();
  expect(advance(opened.after, responseOf(signed, 2), chain)).toMatchObject({
    bookings: [],
    after: { accounts: [{ institution: bicOf(0), balance: 0, openedAt: 3 }], dates: { EUR: 2026_01_01 } },
  });
});
