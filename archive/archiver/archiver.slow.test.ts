import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { wrappingKeyId } from "../../lib/keys/wrapping.ts";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { concat, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { verifyRange } from "../../protocol/ledger/proofs/block-range.ts";
import { verifyProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import type { SomeControls } from "../../protocol/ledger/state/institutions/controls.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { message, testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { decisionOn } from "../../protocol/ledger/testing/pending-samples.ts";
import { createSignedChain, membersNamed, restorePoint } from "../../protocol/ledger/testing/signed-chain.ts";
import { eraBlocks } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { createClients } from "../../validator/rpc/testing/servers.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { createBlobReader } from "./blobs.ts";
import { type ArchiverSettings, archiverSchema } from "./config.ts";
import { openKeyDirectory } from "./destination.ts";
import { type ArchiveHead, archiveFolder, headKey, loadHead, openHeads } from "./head.ts";
import { openDataKeys } from "./personal-data.ts";
import { connectSource } from "./sources.ts";
import {
  createControlledChain,
  expectServed,
  runArchiver,
  serveChain,
  settingsFor,
} from "./testing/archive-fixture.ts";
import { verifyArchive } from "./verify.ts";
import { adoptHead, extendArchive, resetIndex } from "./writer.ts";

async function setUp(changes: Partial<ArchiverSettings> = {}, controls?: SomeControls) {
  const served = await serveChain(controls && createControlledChain(controls));
  const folder = temporaryFolder();
  const settings = { ...settingsFor(served.chain.genesis, [served.url], folder), ...changes };
  const store = openDirectoryStore(folder);
  const verify = ({ anchor } = served.chain) => verifyArchive({ store, anchor, clock: timelessClock });
  return { ...served, folder, store, settings, verify, start: () => runArchiver(() => settings) };
}

test("after 400 days, payments of every era are served and proven under the newest header, without a validator", async () => {
  const { chain, pay, start, settings, verify, reports } = await setUp();
  const archiver = await start();
  const paid = [];
  for (let i = 0; i < 32; i++) {
    paid.push(pay(`m${i}`));
    chain.skip(i === 7 ? eraBlocks * 2 - chain.ledger().executed.height : 800, 12.5);
    await archiver.sync();
    if (i % 4 === 3) await expectServed(archiver, chain, paid[0]!);
  }
  expect(reports.at(-1)).toMatchObject({ height: chain.ledger().executed.height, problem: "", dropUpTo: 0 });
  const alone = await runArchiver({ ...settings, validators: [] });
  await alone.sync();
  for (const each of paid.filter((_, i) => i % 4 === 0)) await expectServed(alone, chain, each);
  const { range } = await alone.client.getBlockRange({ fromHeight: 1n });
  const now = chain.now();
  expect(verifyRange(range, [], { ...chain.anchor, time: now }, { now })).toMatchObject({ trusted: { time: now + 1 } });
  const watch = (institution: number) =>
    Array.fromAsync(alone.client.watchSettlements({ fromHeight: 1n, institution }), ({ height }) => height);
  const top = BigInt(chain.ledger().executed.height);
  expect(await watch(1)).toEqual([...paid.map(({ height }) => height), top]);
  expect(await watch(3)).toEqual([top]);
  expect(await verify()).toMatchObject({ payments: 32, faults: [] });
});

test("finds rejections, second references and received payments, and prefers the settlement to its duplicate", async () => {
  const { chain, pay, start } = await setUp();
  const paid = pay("first", { payments: 700, private: "x".repeat(900) });
  const duplicate = pay("again", { uetrsOf: "first" });
  const rejected = pay("zero", { amount: 0 });
  const { client, sync } = await start();
  await sync();
  await expectServed({ client }, chain, paid);
  expect(await client.getMessage(duplicate)).toMatchObject({ rejected: 1 });
  const messageIdHashes = [duplicate.messageIdHash, new Uint8Array(32), paid.messageIdHash];
  const timeOf = ({ height }: typeof paid) => BigInt(chain.range(Number(height)).blocks[0]!.time);
  expect((await client.findMessages({ institution: 0, messageIdHashes })).messages).toMatchObject([
    { height: duplicate.height, time: timeOf(duplicate), rejected: 1 },
    { state: State.UNKNOWN },
    { height: paid.height, time: timeOf(paid), rejected: 0 },
  ]);
  expect(await client.getPayment(rejected)).toMatchObject({ reason: receiptCode("zero-amount") });
  await expect(client.getProof(rejected)).rejects.toMatchObject({ code: Code.NotFound });
  expect(await client.getReceivedPayment({ institution: 1, reference: paid.second })).toMatchObject({ height: 1n });
  expect(await client.getReceivedPayment({ institution: 2, uetr: paid.uetr })).toMatchObject({ state: State.UNKNOWN });
  expect(await client.getPayment({ institution: 1, uetr: paid.uetr })).toMatchObject({ state: State.UNKNOWN });
  expect(
    await client.findPayments({ ids: concat(new Uint8Array(16), paid.second, rejected.uetr, rejected.second) }),
  ).toMatchObject({ heights: [1n, 0n], horizon: { height: 3n, forgottenUntil: 0n } });
});

test("a funder finds a funding that it has confirmed, although its own account was debited", async () => {
  const [bank, other, funder] = [0, 1, 2];
  const accounts = testGenesis().genesis.institutions.map(({ bic }, at) => ({
    institution: bic,
    currency: "EUR",
    openingBalance: 0,
    ...(at === funder && { debitCap: 1_000, funding: true as const }),
  }));
  const { chain, url } = await serveChain(createSignedChain(testGenesis({ members: membersNamed("seat"), accounts })));
  const funding = { id: 1, type: "liquidity-transfer", debtor: funder, creditor: bank, amount: 600 } as const;
  const request = message(chain, "request", [funding]);
  chain.execute([request]);
  chain.execute([message(chain, "decision", [decisionOn(request, 0, "accept")], { institution: funder })]);
  const { client, sync } = await runArchiver(settingsFor(chain.genesis, [url], temporaryFolder()));
  await sync();
  const findAs = (institution: number) =>
    client.getReceivedPayment({ institution, uetr: request.records.subarray(0, 16) });
  expect(await findAs(funder)).toMatchObject({ state: State.SETTLED, sender: bank, height: 2n });
  expect(await findAs(other)).toMatchObject({ state: State.UNKNOWN });
});

test("neither a retry receipt, a refused copy nor a stale one hides what became of a payment", async () => {
  const { chain, pay, start } = await setUp();
  const paid = pay("paid");
  chain.skip(eraBlocks - 1);
  chain.skip(1, 20);
  const stale = pay("paid", { valueDate: 20260101 });
  expect(chain.range(Number(stale.height)).blocks[0]?.messages[0]?.codes[0]).toBe(receiptCode("forgotten-date"));
  const waiting = pay("waiting", { terms: { review: true } });
  pay("copy", { uetrsOf: "waiting", referencesOf: "waiting", terms: { refused: true } });
  const refused = pay("refused", { terms: { refused: true } });
  const early = pay("early", { valueDate: 20270101 });
  const { client, sync } = await start();
  await sync();
  expect.soft(await client.getMessage(paid)).toMatchObject({ height: paid.height, rejected: 0 });
  expect.soft(await client.getPayment(waiting)).toMatchObject({ state: State.PENDING });
  expect(await client.getPayment(refused)).toMatchObject({ reason: receiptCode("refused") });
  expect(await client.getMessage(early)).toMatchObject({ state: State.UNKNOWN });
  expect(await client.getPayment(early)).toMatchObject({ state: State.UNKNOWN });
});

test("every changed, missing or truncated object is named, and never read as not found", async () => {
  const { chain, pay, start, folder, store, settings, verify } = await setUp();
  const paid = pay("first");
  await (await start()).sync();
  const keys = (await Array.fromAsync(store.list(""), ({ key }) => key)).filter(
    (key) => key !== headKey(chain.chainId, 0) && !key.startsWith("begun/"),
  );
  expect(keys).toHaveLength(11);
  for (const key of keys) {
    const file = join(folder, key);
    const bytes = readFileSync(file);
    for (const damaged of [
      bytes.with(9, bytes[9]! ^ 1),
      bytes.subarray(0, -1),
      ...(key.includes("heads") ? [] : [undefined]),
    ]) {
      if (damaged) writeFileSync(file, damaged);
      else rmSync(file);
      if (key.startsWith("archive")) expect((await verify())?.faults).toEqual([expect.stringContaining(key)]);
      // Payments are served without the genesis document and the banks' lists.
      if (key.includes("/genesis/") || key.includes("/lists/")) continue;
      const archiver = await runArchiver({ ...settings, validators: [] });
      await archiver.sync().catch(() => {});
      await expect(expectServed(archiver, chain, paid)).rejects.toMatchObject({
        code: Code.DataLoss,
        message: expect.stringContaining(key),
      });
      // It would try again in a few seconds, and put back a key ring that a later step has removed.
      await archiver.stop();
    }
    writeFileSync(file, bytes);
  }
  rmSync(join(folder, archiveFolder(chain.chainId), "heads"), { recursive: true });
  expect((await verify())?.faults).toEqual([expect.stringContaining("heads/ is missing")]);
});

test("a stray object among the heads stops no archiver", async () => {
  const { chain, pay, start, store } = await setUp();
  const paid = pay("first");
  const before = await start();
  await before.sync();
  await before.stop();
  await store.put(`${archiveFolder(chain.chainId)}/heads/0chunks/00/00`, Buffer.from("a chunk of a checkpoint"));
  const later = pay("second");
  const archiver = await start();
  await archiver.sync();
  for (const each of [paid, later]) await expectServed(archiver, chain, each);
});

test("a lost index stops no blocks, and is built again", async () => {
  const { chain, pay, start, folder, store, reports } = await setUp();
  const paid = pay("first");
  const archiver = await start();
  await archiver.sync();
  rmSync(join(folder, archiveFolder(chain.chainId), "index"), { recursive: true });
  const later = pay("second");
  expect(await archiver.sync()).toBe(2);
  expect(reports.at(-1)?.problem).toContain("is missing");
  await expect(archiver.client.getPayment(later)).rejects.toMatchObject({ code: Code.Unavailable });
  const heads = openHeads(store, openKeyDirectory(folder));
  await resetIndex({ heads, unlocked: store }, chain.chainId, (await heads.load(chain.chainId))!);
  await archiver.sync();
  for (const each of [paid, later]) await expectServed(archiver, chain, each);
});

test("a head that the store's writer made hides no payment and erases nothing", async () => {
  const keys = temporaryFolder();
  const { chain, pay, start, store } = await setUp({ keys: { directory: keys } });
  const paid = pay("first");
  const running = await start();
  await running.sync();
  const head = (await loadHead(store, chain.chainId))!;
  const forged = {
    ...head,
    sequence: head.sequence + 1,
    index: undefined,
    expiredBefore: { QSWADEFFXXX: "2999-01-01" },
  };
  await openHeads(store, store).commit(chain.chainId, forged);
  const restarted = await start();
  for (const { sync } of [running, restarted]) await expect(sync()).rejects.toThrow("is not signed with");
  await expectServed(running, chain, paid);
  await expect(restarted.client.getPayment(paid)).rejects.toMatchObject({ code: Code.DataLoss });
  await store.remove(headKey(chain.chainId, forged.sequence));
  await restarted.sync();
  await expectServed(restarted, chain, paid);
});

test.each(["its later heads", "everything"])(
  "an archive that has lost %s does not begin anew unasked",
  async (lost) => {
    const keys = temporaryFolder();
    const { chain, pay, start, store, folder, faults } = await setUp({ keys: { directory: keys } });
    pay("first");
    const before = await start();
    await before.sync();
    await before.stop();
    faults.keptFrom = 2;
    const later = pay("second");
    if (lost === "everything") rmSync(join(folder, "archive"), { recursive: true });
    else await store.remove(headKey(chain.chainId, 1));
    const restarted = await start();
    await expect(restarted.sync()).rejects.toThrow(`delete begun/${chain.chainId}`);
    rmSync(join(keys, "begun", chain.chainId));
    await restarted.sync();
    await expectServed(restarted, chain, later);
  },
);

test("without its wrapping key an archiver says so and is unavailable, and it goes on with the key", async () => {
  const wrappingKeyFile = join(temporaryFolder(), "wrapping.key");
  const { chain, pay, start, reports } = await setUp({ wrappingKeyFile });
  const key = "01".repeat(32);
  writeFileSync(wrappingKeyFile, key);
  const paid = pay("first");
  const first = await start();
  await first.sync();
  await first.stop();
  writeFileSync(wrappingKeyFile, "02".repeat(32));
  const later = pay("second");
  const archiver = await start();
  await expect(archiver.sync()).rejects.toThrow("is locked");
  const problem = expect.stringContaining("needs the wrapping key");
  expect(reports.at(-1)).toMatchObject({ height: 0, problem, wrappingKeyId: wrappingKeyId(key) });
  await expect(archiver.client.getPrivate(paid)).rejects.toMatchObject({ code: Code.Unavailable });
  writeFileSync(`${wrappingKeyFile}.previous`, key);
  await archiver.sync();
  for (const each of [paid, later]) await expectServed(archiver, chain, each);
});

test("after the loss of its signing key, an archive is served again once it is adopted", async () => {
  const { chain, pay, start, store, folder } = await setUp();
  const paid = pay("first");
  await (await start()).sync();
  await store.remove("signing-key");
  const archiver = await start();
  await expect(archiver.sync()).rejects.toThrow("signing-key is missing");
  await adoptHead({ heads: openHeads(store, openKeyDirectory(folder)), unlocked: store }, chain);
  await archiver.sync();
  await expectServed(archiver, chain, paid);
});

test("missing payloads are listed, and supplied weeks and a restart later, unless they were erased", async () => {
  const { chain, pay, setControls, start, payloads, reports, verify } = await setUp();
  pay("erased");
  chain.skip(1, 1);
  const [late, never] = [pay("late", { payments: 3 }), pay("never")];
  payloads.clear();
  const present = pay("present");
  const first = await start();
  await first.sync();
  expect(reports.at(-1)).toMatchObject({ height: Number(present.height), missingPayloads: 5, problem: "" });
  await expect(first.client.getPrivate(late)).rejects.toThrow("no validator has supplied it yet");
  // Enough segments to move the first one into a node of the catalog.
  for (let i = 0; i < 32; i++) {
    chain.skip(1, 0.5);
    await first.sync();
  }
  await first.stop();
  setControls({ erasures: ["2026-01-01"] });
  chain.skip(1, 3);
  payloads.set(toHex(late.messages[0]!), late.content);
  const restarted = await start();
  await restarted.sync();
  for (const each of [late, present]) await expectServed(restarted, chain, each);
  expect(await verify()).toMatchObject({ missing: [{ height: Number(never.height), position: 0 }], faults: [] });
});

test("an archiver that dies at any write, and two at once, leave one complete archive", async () => {
  const { chain, url, pay, start, store, folder, settings, verify } = await setUp();
  const config = archiverSchema.parse(settings);
  const source = connectSource("seat", url, () => ({}));
  onTestFinished(source.close);
  const paid = [pay("first")];
  let deaths = 0;
  for (let allowed = 0; allowed < 10; allowed++) {
    let left = allowed;
    const dying =
      <Result>(write: (key: string, bytes: Uint8Array) => Promise<Result>): typeof write =>
      (...call) =>
        left-- > 0 ? write(...call) : Promise.reject(new StoreError("killed"));
    const unlocked = { ...store, put: dying(store.put), create: dying(store.create) };
    const keyStore = { ...unlocked, ring: openKeyDirectory(folder).ring };
    const stores = {
      unlocked,
      blobs: createBlobReader(unlocked),
      keys: (head: ArchiveHead) => openDataKeys(keyStore, head),
      followLock() {},
      heads: openHeads(unlocked, keyStore),
    };
    await extendArchive({
      chain,
      config,
      ...stores,
      sources: [source],
      mainArchivers: [],
      onProblem: expect.fail,
    }).catch(() => deaths++);
  }
  expect(deaths).toBeGreaterThan(4);
  const both = [await start(), await start()];
  for (let i = 0; i < 4; i++) {
    paid.push(pay(`m${i}`));
    expect(await Promise.all(both.map(({ sync }) => sync()))).toEqual([i + 2, i + 2]);
  }
  for (const [i, each] of paid.entries()) await expectServed(both[i % 2]!, chain, each);
  expect(await verify()).toMatchObject({ payments: 5, faults: [] });
});

test("begins with the oldest kept block, and then stops at a forged or pruned one", async () => {
  const { chain, pay, start, faults, reports } = await setUp();
  const early = pay("early");
  chain.skip(eraBlocks + 10);
  faults.keptFrom = eraBlocks + 6;
  const paid = pay("first");
  chain.skip(2 * eraBlocks);
  const archiver = await start();
  const height = await archiver.sync();
  await expectServed(archiver, chain, paid);
  expect((await archiver.client.getPayment(early)).horizon?.forgottenUntil).toBeGreaterThan(chain.genesis.time + 1_000);
  pay("second");
  faults.tamper = (range) => ({ ...range, blocks: [] });
  await expect(archiver.sync()).rejects.toThrow("history");
  faults.keptFrom = height + 2;
  await expect(archiver.sync()).rejects.toThrow(`no validator serves block ${height + 1}`);
  expect(reports.at(-1)).toMatchObject({ height, problem: expect.stringContaining("not kept here") });
});

test("personal data is erased by bank and day, then expires; proofs last until the blocks expire", async () => {
  const controls = { retentionDays: 30, personalDataDays: 10, erasures: ["2026-01-01"] };
  const { chain, pay, setControls, start, folder, reports, verify } = await setUp({}, controls);
  const first = pay("first");
  const archiver = await start();
  const { client, sync } = archiver;
  const after = async (days: number) => {
    chain.skip(3_000, days);
    const paid = pay(`after ${days}`);
    await sync();
    return paid;
  };
  await sync();
  await expectServed(archiver, chain, first);
  const second = await after(1);
  await after(2);
  setControls({ erasures: [] });
  await sync();
  await expect(client.getPrivate(first)).rejects.toMatchObject({ code: Code.FailedPrecondition });
  await expectServed(archiver, chain, second);
  expect(globSync("data-keys/*/2026-01-01/*", { cwd: folder })).toEqual([]);
  expect(reports.at(-1)?.erased).toContain("2026-01-01/QSWADEFFXXX");
  await after(11);
  await expect(client.getPrivate(second)).rejects.toMatchObject({ code: Code.FailedPrecondition });
  expect(globSync("data-keys/*/*/*", { cwd: folder })).toHaveLength(1);
  expect(verifyProof((await client.getProof(first)).proof, chain.anchor, timelessClock).kind).toBe("settled");
  await expectServed(archiver, chain, await after(25));
  expect(await client.getPayment(first)).toMatchObject({
    state: State.UNKNOWN,
    horizon: { forgottenUntil: BigInt(Date.parse("2026-01-10")) },
  });
  await expect(client.getBlockRange({ fromHeight: 1n })).rejects.toMatchObject({ code: Code.OutOfRange });
  expect(globSync("archive/**/private/**/*-*", { cwd: folder })).toHaveLength(2);
  expect(await verify()).toMatchObject({ payments: 2, faults: [] });
});

test("a restored chain serves the earlier chain's payments up to the restored height", async () => {
  const { chain, pay, start, folder, verify } = await setUp();
  const paid = [pay("first")];
  chain.skip(3 * eraBlocks);
  paid.push(pay("second"));
  const restored = await serveChain(createSignedChain(...restorePoint(chain.ledger())));
  const lost = pay("lost");
  chain.skip(eraBlocks);
  await (await start()).sync();
  paid.push(restored.pay("new"));
  const archiver = await runArchiver(settingsFor(restored.chain.genesis, [restored.url], folder));
  await archiver.sync();
  for (const each of paid) await expectServed(archiver, restored.chain, each);
  const { range } = await archiver.client.getBlockRange({ fromHeight: 2n });
  expect(verifyRange(range, [], restored.chain.anchor, timelessClock).kind).toBe("proven");
  expect(await archiver.client.getPayment(lost)).toMatchObject({ state: State.UNKNOWN });
  for (const each of [chain, restored.chain]) expect(await verify(each)).toMatchObject({ payments: 3, faults: [] });
});

test("over TLS a reader gets no personal data, and a stranger nothing", async () => {
  const { chain, pay, start, settings, folder } = await setUp();
  const paid = pay("first");
  await (await start()).sync();
  const authority = await makeAuthority();
  const pems = { ...(await issueCertificate(authority, "CN=archive")), ca: authority.cert };
  for (const [name, text] of Object.entries(pems)) writeFileSync(join(folder, name), text);
  const tls = {
    cert: join(folder, "cert"),
    key: join(folder, "key"),
    ca: join(folder, "ca"),
    readers: ["CN=reader"],
    gateways: ["CN=gateway"],
  };
  const { port, sync } = await runArchiver({ ...settings, validators: [], tls });
  await sync();
  async function allowed(subject: string, chainId: string = chain.chainId) {
    const { settlement } = createClients(`https://127.0.0.1:${port}`, {
      ...(await issueCertificate(authority, subject)),
      ca: pems.ca,
    });
    const calls = await Promise.allSettled([
      settlement.getBlockRange({ fromHeight: 1n }),
      settlement.getPayment(paid, { headers: { "chain-id": chainId } }),
      settlement.getPrivate(paid).then(({ contents }) => expect(contents[0]).not.toHaveLength(0)),
    ]);
    return calls.map(({ status }) => status === "fulfilled");
  }
  expect(await allowed("CN=gateway")).toEqual([true, true, true]);
  expect(await allowed("CN=gateway", "ab".repeat(32))).toEqual([true, false, true]);
  expect(await allowed("CN=reader")).toEqual([true, true, false]);
  expect(await allowed("CN=stranger")).toEqual([false, false, false]);
});
