/** The agent with its volume, TLS and the real ledger. `e2e/extensions/netting` adds processes and the prover. */
import { join } from "node:path";
import { pino } from "pino";
import { expect, onTestFinished, test, vi } from "vitest";
import type { LookupScope } from "../gateway/chain/message-lookup.ts";
import { admitFile } from "../gateway/netting/admission.ts";
import { connectAgent, memberTokens } from "../gateway/netting/agent-client.ts";
import { Journal } from "../gateway/netting/journal.ts";
import { Membership } from "../gateway/netting/membership.ts";
import { WriterTables } from "../gateway/netting/tables.ts";
import { hpkeOpen, hpkePublicKey } from "../lib/keys/hpke.ts";
import { findFreePort } from "../lib/testing/free-port.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { digest } from "../protocol/consensus/types.ts";
import {
  agent,
  banks,
  base64,
  entry,
  keyNamed,
  type NettingChain,
  nettingChain,
} from "../protocol/ledger/testing/netting.ts";
import { auditorTokenInfo } from "../protocol/netting/agent-access.ts";
import { fieldFromBytes } from "../protocol/netting/poseidon2.ts";
import { startAgent } from "./agent.ts";
import { type AuditRecord, openAuditRecord, sealAuditRecord } from "./audit-record.ts";
import { agentSchema } from "./config.ts";
import { openJournals, reservedBytes } from "./journals.ts";
import { maxCallsPerCaller } from "./server.ts";
import { openStore, segmentOverheadBytes } from "./store.ts";
import { syncUntil, testMember } from "./testing/member.ts";

const keys = banks.map((bic) => keyNamed(bic));
const patience = { timeout: 30_000, interval: 5 };
const viewOf = ({ chainId, group }: NettingChain) => ({
  chainId,
  group: group(),
  banks: keys.map(({ key }) => ({ key })),
});
const run = (ledger: NettingChain, bytes: Uint8Array) => ledger.run({ bytes, closesEpoch: false });

const runOrThrow = (ledger: NettingChain) => (bytes: Uint8Array) => {
  const reason = run(ledger, bytes);
  if (reason !== "") throw new Error(reason);
};

function newFolder(): string {
  const folder = temporaryFolder();
  return folder;
}

async function start(
  ledger: NettingChain,
  dataDir = newFolder(),
  submit: (bytes: Uint8Array) => unknown = (bytes) => run(ledger, bytes),
  coSignSeconds = 10,
) {
  const listen = { host: "127.0.0.1", port: await findFreePort() };
  const [store, abort] = [openStore(dataDir), new AbortController()];
  const running = await startAgent(
    {
      config: agentSchema.parse({
        group: "retail",
        key: "-",
        dataDir,
        listen,
        validators: [],
        cycleSeconds: 999,
        coSignSeconds,
      }),
      chain: { read: async () => viewOf(ledger), submit: async (bytes) => void submit(bytes) },
      signer: {
        publicKey: Buffer.from(agent.key, "hex"),
        sign: async (bytes) => ({ kind: "signed", signature: agent.sign(bytes) }),
      },
      ...{ store, prover: undefined, log: pino({ enabled: false }), signal: abort.signal },
    },
    10,
  );
  const stopped = running.stopped.then(store.close);
  function stop() {
    abort.abort();
    return stopped;
  }
  onTestFinished(stop);
  function connect(tokens: Parameters<typeof connectAgent>[1], key = agent.key) {
    const { client, close } = connectAgent({ key, address: `https://127.0.0.1:${listen.port}` }, tokens);
    onTestFinished(close);
    return client;
  }
  const tokensOf = (member: number, signer = member) =>
    memberTokens(ledger.chainId, ledger.group(), member, async (bytes) => keys[signer]!.sign(bytes));
  const clients = keys.map((_, member) => connect(tokensOf(member)));
  const members = keys.map(({ sign }, member) => testMember(ledger.chainId, ledger.group(), member, sign));
  async function coSign() {
    const unsettled = store.segments(null);
    const signers = new Set(
      unsettled.flatMap(({ debtor, totals }) => [debtor, totals.findIndex((total) => total > 0)]),
    );
    running.cutOff();
    await sign(...signers);
  }
  const sign = (...signers: number[]) => Promise.all(signers.map((each) => members[each]!.coSignNext(clients[each]!)));
  const pay = (debtor: number, creditor: number, ...amounts: number[]) =>
    clients[debtor]!.append({ segments: [members[debtor]!.pay(creditor, ...amounts)] });
  const settle = (cycle: bigint) =>
    coSign().then(() => syncUntil(clients[0]!, ({ settledCycle }) => settledCycle === cycle));
  return { ...running, listen, store, stop, connect, tokensOf, clients, members, pay, sign, coSign, settle };
}

test("a cycle settles; a member sees only its own credits, and the auditor all", async () => {
  const [ledger, seed] = [nettingChain(), new Uint8Array(32).fill(1)];
  const auditorKey = base64(await hpkePublicKey(seed));
  expect(ledger.govern({ kind: "change-netting-group", group: "retail", currency: "EUR", auditorKey })).toBe("");
  const { pay, settle, clients, connect, monitor } = await start(ledger);
  await pay(1, 2, 30);
  await pay(0, 1, 100, 200);
  expect((await pay(0, 1, 1_000, 701)).refusal).toBe("not-covered");
  await settle(1n);
  expect(ledger.balances()).toEqual([9_700, 10_270, 10_030]);
  const { segments } = await clients[2]!.getCycle({ cycle: 1n });
  expect(segments).toMatchObject([
    { shares: [{ creditor: 2, credits: [] }] },
    { shares: [{ credits: [{ amount: 30n }] }] },
  ]);
  expect((await monitor.scrape()).text).toContain('swarm_netting_cycles_total{evidence="signatures",group="retail"} 1');

  const auditor = connect(async ({ auditorToken }) =>
    new TextDecoder().decode(await hpkeOpen(seed, auditorTokenInfo, auditorToken)),
  );
  const record = (await openAuditRecord(seed, (await auditor.getAuditRecord({ cycle: 1n })).record)) as AuditRecord;
  expect(record.entries).toEqual([entry(0, 1, 100), entry(0, 1, 200), entry(1, 2, 30)]);
  const forged = await sealAuditRecord(auditorKey, { ...record, entries: [entry(0, 1, 300), entry(1, 2, 30)] });
  expect(await openAuditRecord(seed, forged)).toBe("the entries do not give the cycle's root");
  await expect(auditor.sync({})).rejects.toThrow("only members");
});

/** Runs the first bank's real writer. Resolves once it has registered. */
async function startWriter(ledger: NettingChain, port: number, readLeftToday = async () => 1_000) {
  const group = () => ({ ...ledger.group(), agent: { key: agent.key, address: `https://127.0.0.1:${port}` } });
  for (const member of [1, 2]) ledger.register(member, "a");
  // The writer's signatures expire by the real clock.
  ledger.wait(Math.floor((Date.now() - ledger.now()) / 60_000) - 60);
  const directory = {
    chainId: Buffer.from(ledger.chainId, "hex"),
    institution: (bic: string) => banks.indexOf(bic),
    institutions: new Map(keys.map(({ key }, index) => [index, { key: Buffer.from(key, "hex") }])),
  };
  const client = {
    submitOrder: async ({ transaction }: { transaction: Uint8Array }) => run(ledger, transaction) === "",
  };
  const [tables, abort] = [await WriterTables.open(join(newFolder(), "db"), 1 << 24), new AbortController()];
  const seed = new Uint8Array(32);
  await tables.unlock({ present: [seed], earlier: [] }, 0);
  const warnings: string[] = [];
  const owner = { bic: banks[0]!, id: "00".repeat(16), tables, now: Date.now, feedStart: BigInt };
  const writer = new Membership(
    {
      key: { seed, publicKey: base64(await hpkePublicKey(seed)) },
      seeds: [seed],
      awaitsKey: false,
      log: pino({}, { write: (line) => void warnings.push(line) }),
      signal: abort.signal,
      scope: () => ({ directory, validators: [{ seat: "a", client }] }) as unknown as LookupScope,
      sign: async (bytes) => keys[0]!.sign(bytes),
      horizon: () => 0,
      reconciledUntil: () => 0,
      isReplaced: () => false,
    },
    new Journal({ ...owner, readLeftToday }, group()),
  );
  Object.defineProperty(writer, "latest", { get: group });
  const stopped = writer.run().then(() => tables.database.close());
  onTestFinished(() => {
    abort.abort();
    return stopped;
  });
  await expect.poll(() => writer.isRegistered, patience).toBe(true);
  let files = 0;
  /** Sends one file that pays 10 to each of these members. */
  function pay(...creditors: number[]) {
    const messageId = `F${++files}`;
    const offers = creditors.map((creditor) => ({
      references: { uetr: `${messageId}-${creditor}`, currency: 978 },
      order: { creditor: banks[creditor]!, amount: 10, content: "{}" },
    }));
    const file = {
      messageId,
      digest: "",
      content: "",
      version: "",
      received: 1,
      original: {} as never,
      total: offers.length,
    };
    return admitFile(writer.journal, { group: "retail", file, offers, checkedAt: Date.now(), isDryRun: false }, 1_000);
  }
  return { pay, warnings, journal: writer.journal };
}

test("a member that does not sign delays only its own payments, also within another's journal", async () => {
  const ledger = nettingChain();
  const { listen, store, cutOff, sign, clients } = await start(ledger, undefined, undefined, 2);
  const { pay, journal } = await startWriter(ledger, listen.port);
  await pay(2, 1);
  await expect.poll(() => store.segments(null), patience).toMatchObject([{ totals: [0, 10, 10] }]);
  cutOff();
  await sign(1);
  await expect.poll(() => store.segments(null), patience).toMatchObject([{ totals: [0, 10, 0], generation: 1 }]);
  expect((await clients[1]!.sync({})).absent).toEqual([2]);
  cutOff();
  await sign(1);
  await expect.poll(() => journal.open.count, patience).toBe(1);
  expect(ledger.balances()).toEqual([9_990, 10_010, 10_000]);
  ledger.govern({ kind: "retire-netting-member", group: "retail", member: banks[2]! });
  await expect.poll(() => journal.open.count, patience).toBe(0);
});

test("a writer's payments use up its day limit although credits offset them, and the next is rejected", async () => {
  const ledger = nettingChain();
  ledger.govern({ kind: "relimit", institution: banks[0]!, currency: "EUR", perDayLimit: 25 });
  const { listen, store, cutOff, sign, pay: credit } = await start(ledger, undefined, runOrThrow(ledger));
  const paidToday = () => ledger.chain.ledger.accounts.committed(0).dayTotal;
  const { pay, journal } = await startWriter(ledger, listen.port, async () => 25 - paidToday());
  for (const expected of [10, 20, 20]) {
    await pay(1);
    await credit(1, 0, 10);
    await expect.poll(() => store.segments(null), patience).toHaveLength(2);
    cutOff();
    await sign(1);
    await expect.poll(() => journal.open.count, patience).toBe(0);
    expect(paidToday()).toBe(expected);
  }
  const outcomes = await journal.owner.tables.all(
    "SELECT state, refs ->> '$.refused.code' AS code FROM payments WHERE file IS NOT NULL ORDER BY file",
  );
  expect(outcomes).toMatchObject([{ state: "settled" }, { state: "settled" }, { state: "void", code: "AM21" }]);
});

test("a debtor signs no cycle that gives the credit of a member that it leaves out to another", async () => {
  const ledger = nettingChain();
  const { listen, store, cutOff, sign } = await start(ledger);
  const { put } = store;
  store.put = (segment, ...rest) => put({ ...segment, totals: [0, 10, 0] }, ...rest);
  const { pay, warnings } = await startWriter(ledger, listen.port);
  await pay(2);
  await expect.poll(() => store.segments(null), patience).toHaveLength(1);
  cutOff();
  await sign(1);
  await expect.poll(() => warnings.join(), patience).toContain(`it leaves out the creditor ${banks[2]}`);
  expect(ledger.group().cycles).toEqual([]);
});

test("a member that voids a cycle is left out of the next one", async () => {
  const ledger = nettingChain();
  ledger.register(2, "a");
  const { pay, cutOff, sign, clients, store } = await start(ledger);
  await pay(0, 1, 100);
  await pay(2, 1, 1);
  cutOff();
  await sign(0);
  ledger.register(2, "b");
  await syncUntil(clients[2]!, ({ generation }) => generation === 1);
  await clients[2]!.append({ segments: [testMember(ledger.chainId, ledger.group(), 2, keys[2]!.sign).pay(1, 1)] });
  await sign(0, 1);
  await syncUntil(clients[0]!, ({ settledCycle }) => settledCycle === 1n);
  await pay(0, 1, 20);
  cutOff();
  await sign(0, 1);
  await syncUntil(clients[0]!, ({ settledCycle }) => settledCycle === 2n);
  expect([ledger.balances(), store.segments(null).length]).toEqual([[9_880, 10_120, 10_000], 1]);
});

test("a member above its day limit is left out, and told to renew its journal", async () => {
  const ledger = nettingChain();
  const limitDay = (perDayLimit: number) =>
    ledger.govern({ kind: "relimit", institution: banks[2]!, currency: "EUR", perDayLimit });
  limitDay(10);
  const { pay, coSign, sign, settle, clients } = await start(ledger, undefined, runOrThrow(ledger));
  await Promise.all([pay(2, 1, 4), pay(1, 2, 4)]);
  await settle(1n);
  // Its net is a credit, and it pays 1 too much.
  await Promise.all([pay(0, 1, 100), pay(2, 1, 6), pay(1, 2, 7)]);
  limitDay(9);
  await coSign();
  await syncUntil(clients[2]!, ({ blocked }) => blocked);
  await sign(0, 1, 2);
  await expect.poll(ledger.balances, patience).toEqual([9_900, 10_093, 10_007]);
});

test("impostors, excess calls and a full volume are refused", async () => {
  const { connect, tokensOf, clients, store, pay } = await start(nettingChain());
  await expect(connect(tokensOf(0, 1)).sync({})).rejects.toThrow("the token is invalid");
  await expect(connect(tokensOf(0), keys[0]!.key).sync({})).rejects.toThrow("does not hold the agent's key");
  await expect(clients[0]!.getAuditRecord({ cycle: 1n })).rejects.toThrow("only the auditor");
  const { version } = await clients[0]!.sync({});
  const calls = Array.from({ length: maxCallsPerCaller + 1 }, () => clients[0]!.sync({ knownVersion: version }));
  await expect(Promise.all(calls)).rejects.toThrow("too many concurrent calls");
  vi.spyOn(store, "freeBytes").mockReturnValue(1 << 20);
  expect((await pay(1, 0, 5)).refusal).toBe("backlog-full");
});

test("a member takes at most half of the room, settled or not, and the others go on", async () => {
  const { pay, settle, store, clients, members } = await start(nettingChain());
  await pay(0, 1, 1);
  const size = store.segments(null)[0]!.bytes + segmentOverheadBytes;
  await settle(1n);
  let room = 4 * size - 1;
  const used = () => size * [1, 2, null].flatMap(store.segments).length;
  vi.spyOn(store, "freeBytes").mockImplementation(() => reservedBytes + room - used());
  const [second, third] = [members[0]!.pay(1, 2), members[0]!.pay(1, 3)];
  const append = async (...segments: (typeof second)[]) => (await clients[0]!.append({ segments })).refusal;
  expect(await append(second)).toBe("over-quota");
  room += 1;
  expect([await append(second, third), used()]).toEqual(["over-quota", 2 * size]);
  room += size / 2;
  expect((await pay(1, 0, 1)).refusal).toBe("");
  // Signing a held segment again takes no room.
  expect([await append(second), await append(third)]).toEqual(["", "over-quota"]);
  await settle(2n);
  await expect.poll(() => store.cycle(1), patience).toBeUndefined();
  expect(store.freeBytes() - store.headroom(0)).toBe(size);
});

test("a cycle from before a restart overtakes the next proposal, and each payment settles once", async () => {
  const [ledger, folder, delayed] = [nettingChain(), newFolder(), Promise.withResolvers<Uint8Array>()];
  const first = await start(ledger, folder, delayed.resolve);
  await first.pay(0, 1, 100);
  await first.coSign();
  const transaction = await delayed.promise;
  await first.pay(0, 1, 20);
  await first.stop();
  const { pay, cutOff, clients, settle, store } = await start(ledger, folder);
  expect((await pay(0, 1, 100)).refusal).toBe("");
  cutOff();
  await syncUntil(clients[0]!, ({ proposal }) => proposal !== "");
  expect(run(ledger, transaction)).toBe("");
  await syncUntil(clients[0]!, ({ settledCycle }) => settledCycle === 1n);
  await settle(2n);
  expect(ledger.balances()).toEqual([9_880, 10_120, 10_000]);
  expect([1, 2, null].map(store.segments)).toMatchObject([[{ total: 100 }], [{ total: 20 }], []]);
});

test("a matured notice voids the member's journal", async () => {
  const ledger = nettingChain();
  const { pay, clients } = await start(ledger);
  await pay(0, 1, 100);
  ledger.notice(0, { withdraw: 2_000 });
  ledger.wait(11);
  expect(fieldFromBytes((await syncUntil(clients[0]!, ({ generation }) => generation > 0)).acceptedHead)).toBe(0n);
  expect((await pay(0, 1, 1)).refusal).toBe("other-generation");
});

test("a new agent continues another's cycles, prunes what all have stored, and follows a restore", async () => {
  const ledger = nettingChain();
  ledger.settle(ledger.cosign(entry(0, 1, 5)));
  const checkpoint = viewOf(ledger);
  const { pay, settle, clients, store } = await start(ledger);
  await pay(0, 1, 7);
  await settle(2n);
  expect((await clients[1]!.getCycle({ cycle: 1n })).segments).toEqual([]);
  for (const client of clients) await client.sync({ storedCycle: 2n });
  await expect.poll(() => store.cycle(1), patience).toBeUndefined();
  expect(store.segments(2)).toHaveLength(1);

  await pay(1, 0, 9);
  const { follow } = openJournals(store);
  follow({ ...checkpoint, chainId: digest("ab".repeat(32)) });
  expect([store.lastCycle(), store.segments(2), store.segments(null)]).toEqual([1, [], []]);
  expect(() => follow({ ...checkpoint, group: { ...checkpoint.group, openedAt: 77 } })).toThrow("an earlier group");
});

test("a member that fetches nothing delays pruning only while there is room", async () => {
  const { pay, settle, store } = await start(nettingChain());
  const free = vi.spyOn(store, "freeBytes").mockReturnValue(2 ** 32);
  for (const cycle of [1n, 2n]) await pay(0, 1, 7).then(() => settle(cycle));
  expect(store.segments(1)).toHaveLength(1);
  free.mockReturnValue(2 ** 29);
  await expect.poll(() => store.cycle(1), patience).toBeUndefined();
  expect(store.segments(2)).toHaveLength(1);
});

test("without the prover that its group requires, the agent takes no segment that might not fit the circuit", async () => {
  const { pay, clients } = await start(
    nettingChain({ requireProof: true, verifyingKey: base64(new Uint8Array(4_272)) }),
  );
  expect((await clients[0]!.sync({})).maxSegmentEntries).toBe(0);
  expect((await pay(0, 1, 7)).refusal).toBe("too-large");
});
