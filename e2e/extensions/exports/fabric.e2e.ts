/** The Fabric sink and the chaincode server. The tests share one channel, because a real one is slow to start. */
import { createPrivateKey } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { RangeResponse } from "../../../exporter/cursor.ts";
import type { FabricEntry } from "../../../exporter/fabric/chaincode/api.ts";
import type { FabricConfig } from "../../../exporter/fabric/config.ts";
import { createFabricSink } from "../../../exporter/fabric/sink.ts";
import { positionOf } from "../../../exporter/journal.ts";
import { CursorMovedError, type Sink, SinkRefusedError } from "../../../exporter/sink.ts";
import { forgeries } from "../../../exporter/testing/forgeries.ts";
import { responseOf } from "../../../exporter/testing/ranges.ts";
import { epoch } from "../../../protocol/consensus/types.ts";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { encodeAnchor } from "../../../protocol/ledger/proofs/trust-anchor.ts";
import { testGenesis } from "../../../protocol/ledger/testing/chain.ts";
import { settleFirstCycle } from "../../../protocol/ledger/testing/netting.ts";
import { createSignedChain, restorePoint, type SignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";
import { scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { eventually } from "../../../testkit/wait.ts";
import { startExport } from "./fabric/running-export.ts";
import { type Fabric, fabricBin, startFabric } from "./fabric-harness.ts";
import { balancesOf, catchUp, nextCommit, pay, reopen } from "./sink-driver.ts";

const directory = useLogDirectory("exports-fabric-");
const defer = useCleanup();
const chain = createSignedChain();
const textsOf = (...chains: SignedChain[]) => chains.map(({ genesis }) => canonicalJson(genesis));
let fabric: Fabric;

beforeAll(async () => {
  fabric = await startFabric(directory, (await reservePorts()).base, canonicalJson(chain.genesis), { bin: fabricBin });
  defer(fabric.close);
});

function sinkOf(changes: Partial<FabricConfig> = {}): Sink {
  const sink = createFabricSink({ ...fabric.settings, ...changes });
  onTestFinished(sink.close);
  return sink;
}

/** The stored balances, and the sum of the journal, are the ledger's. */
async function expectBooks(of: SignedChain, reversals = 0): Promise<void> {
  const balances = balancesOf(of);
  expect(await fabric.books()).toMatchObject({ height: of.ledger().executed.height, balances, reversals });
  const sums = balances.map(() => 0n);
  const names = Object.keys(await fabric.balances());
  for (let at = (await fabric.client.books()).entries - 1; at >= 0; at--)
    for (const { changes } of (await fabric.client.query<FabricEntry>("Entry", String(at))).items)
      for (const [account, change] of Object.entries(changes)) sums[names.indexOf(account)]! += BigInt(change);
  expect(sums).toEqual(balances);
}

test("the scenarios run on Fabric's own peers and orderer", ({ skip }) => {
  skip(!fabricBin, "no real network was used: FABRIC_BIN names no release of Fabric");
  expect(fabric.network.blocks().includes("etcdraft")).toBe(true);
});

const opened = step("the first writer cannot choose the chain", async () => {
  const other = createSignedChain(testGenesis({ members: chain.genesis.members, chainName: "other" }));
  pay(other, 1);
  await expect(catchUp(sinkOf(), other)).rejects.toThrow(SinkRefusedError);
  pay(chain, 10);
  const cursor = await catchUp(sinkOf(), chain);
  const accounts = cursor.accounts.map((account) => ({ ...account, balance: 0 }));
  expect(await sinkOf().open()).toEqual({ ...cursor, accounts });
  await expectBooks(chain);
});

test("the chaincode refuses 1,000 changed or omitted records, a gap and a repetition", async () => {
  await opened();
  const sink = sinkOf();
  for (let i = 0; i < 3; i++) pay(chain, 50);
  const commit = nextCommit(await sink.open(), chain);
  const forged = [...forgeries(commit.response, 1_000)];
  expect(forged).toHaveLength(1_000);
  const offer = (response: RangeResponse) => sink.commit({ ...commit, response });
  for (const { what, response } of forged) await expect(offer(response), what).rejects.toThrow(SinkRefusedError);
  for (const first of [1, 3]) await expect(offer(responseOf(chain, first))).rejects.toThrow("the books need 2");
  await sink.commit(commit);
  await expect(sink.commit(commit)).rejects.toThrow(CursorMovedError);
  await expectBooks(chain);
});

test("the chaincode books the nets of a netting cycle", async () => {
  settleFirstCycle(chain, 750);
  await catchUp(sinkOf(), chain);
  await expectBooks(chain);
});

test("of two exporters at once, one gives way", async () => {
  const sinks = [sinkOf(), sinkOf()];
  // The loser fails Fabric's validation or, if it is endorsed too late, is refused by the chaincode.
  for (let round = 0; round < 10; round++) {
    pay(chain, 10);
    const commit = nextCommit((await Promise.all(sinks.map(reopen)))[0], chain);
    const errors = await Promise.all(sinks.map((sink) => sink.commit(commit).catch((error) => error)));
    expect(errors.filter(Boolean)).toEqual([expect.any(CursorMovedError)]);
  }
  await expectBooks(chain);
});

test("an exporter with an Ed25519 identity writes the books", async () => {
  const settings = fabric.settingsOf("bankEd25519");
  expect(createPrivateKey(readFileSync(join(settings.secretFolder, "identity.key"))).asymmetricKeyType).toBe("ed25519");
  expect((await startExport(chain, settings)).problems).toEqual([]);
  await expectBooks(chain);
});

test("only the writers' organization writes, and only to a peer with the expected name", async () => {
  pay(chain, 1);
  await expect(catchUp(sinkOf(fabric.settingsOf("auditor")), chain)).rejects.toThrow("not among the writers");
  await expect(sinkOf({ serverName: "other" }).open()).rejects.toThrow(/altnames/);
});

scenario("a block larger than an orderer's limit is booked by one small transaction", async () => {
  await opened();
  const sink = sinkOf();
  await catchUp(sink, chain);
  pay(chain, 140_000);
  const commit = nextCommit(await sink.open(), chain);
  expect(commit.response.range.length).toBeGreaterThan(10 << 20);
  const [before, began] = [fabric.network.blocks().length, performance.now()];
  await sink.commit(commit);
  const seconds = ((performance.now() - began) / 1_000).toFixed(1);
  const bytes = fabric.network.blocks().length - before;
  await expectBooks(chain);
  expect(bytes).toBeLessThan(50_000);
  return `140,000 payments in ${seconds} s and ${bytes} bytes`;
});

test("with the members' newer anchor, retired keys prove nothing", async () => {
  await opened();
  const { set } = createSignedChain(...restorePoint(chain.ledger())).anchor;
  const anchor = encodeAnchor("test", { ...chain.anchor, set: { ...set, epoch: epoch(9) }, height: 1_000 });
  await fabric.approve(textsOf(chain), { anchor });
  pay(chain, 1);
  await expect(catchUp(sinkOf(), chain)).rejects.toThrow("0 power of the trusted set of epoch 9");
  await fabric.approve(textsOf(chain));
});

test("a restore needs the members' approval, and reverses each lost block once", async () => {
  await opened();
  const sink = sinkOf();
  const deeper = createSignedChain(...restorePoint(chain.ledger(), "deeper", 60_000));
  pay(chain, 30);
  const restored = createSignedChain(...restorePoint(chain.ledger()));
  for (let i = 0; i < 105; i++) {
    pay(chain, 2);
    await catchUp(sink, chain);
  }
  await expect(catchUp(sink, restored)).rejects.toThrow("have not approved");
  await fabric.approve(textsOf(chain, restored), { count: 1 });
  await expect(catchUp(sink, restored)).rejects.toThrow("have not approved");
  await fabric.approve(textsOf(chain, restored));
  await fabric.client.submit("Restore", positionOf(await reopen(sink)), restored.chainId);
  expect((await fabric.client.books()).reversals).toBe(200);
  await expect(catchUp(sink, chain)).rejects.toThrow("changing to a restored chain");
  pay(restored, 7);
  await catchUp(sink, restored);
  await expectBooks(restored, 210);
  await fabric.approve(textsOf(chain, deeper));
  await catchUp(sink, deeper);
  await expectBooks(deeper, 247);
});

test("each line of the chaincode server's log is JSON, also after a refusal", async () => {
  await expect(fabric.client.submit("Unheard")).rejects.toThrow("the functions are");
  const lines = await eventually(() => {
    const text = readFileSync(fabric.logOf("validator-swarm", 0), "utf8");
    expect(text).toContain("the functions are");
    return text.trimEnd().split("\n");
  });
  for (const line of lines) expect(JSON.parse(line)).toHaveProperty("event");
});
