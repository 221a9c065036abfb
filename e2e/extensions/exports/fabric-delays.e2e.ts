/** A Fabric export through slow peers and outages. Blocks are cut as by default. */
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, beforeAll, expect } from "vitest";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { createSignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { eventually } from "../../../testkit/wait.ts";
import { heightOf, keepPaying, startExport } from "./fabric/running-export.ts";
import { type Fabric, fabricBin, startFabric } from "./fabric-harness.ts";
import { balancesOf, pay } from "./sink-driver.ts";

const directory = useLogDirectory("exports-fabric-delays-");
const defer = useCleanup();
const chain = createSignedChain();
let fabric: Fabric;

beforeAll(async () => {
  const options = { bin: fabricBin, batchTimeoutMs: 2_000 };
  fabric = await startFabric(directory, (await reservePorts()).base, canonicalJson(chain.genesis), options);
  defer(fabric.close);
});

afterEach(() => fabric.network.delayAuditor(0));

async function expectBooks(): Promise<void> {
  expect(await fabric.books()).toMatchObject({ height: heightOf(chain), balances: balancesOf(chain) });
}

async function secondsOf(work: Promise<unknown>): Promise<number> {
  const began = performance.now();
  await work;
  return Math.round((performance.now() - began) / 100) / 10;
}

scenario("a peer that is two seconds behind is not taken for a second exporter", async () => {
  const exporter = await startExport(chain, fabric.settings);
  fabric.network.delayAuditor(2_000);
  let behind = 0;
  {
    using _ = keepPaying(chain);
    for (const last = heightOf(chain) + 100; heightOf(chain) < last; await delay(100))
      behind = Math.max(behind, (heightOf(chain) - exporter.status().height) / 2);
  }
  recordBound("extensions/fabric-slow-peer", behind);
  expect(exporter.problems, `the books were up to ${behind} s behind`).toEqual([]);
  await exporter.caughtUp();
  await expectBooks();
  return `at most ${behind} s behind`;
});

scenario("a block of 30,000 payments arrives once while a peer is three seconds behind", async () => {
  const exporter = await startExport(chain, fabric.settings);
  fabric.network.delayAuditor(3_000);
  // The auditor's peer still lacks this payment's transaction when the large block is offered.
  pay(chain, 1);
  await exporter.caughtUp();
  const before = fabric.network.blocks().length;
  pay(chain, 30_000);
  const seconds = await secondsOf(exporter.caughtUp());
  const bytes = fabric.network.blocks().length - before;
  expect(exporter.problems).toEqual([]);
  await expectBooks();
  expect(bytes).toBeLessThan(50_000);
  return `${seconds} s and ${bytes} bytes`;
});

scenario("a transaction that the orderer has lost is repeated", async () => {
  const exporter = await startExport(chain, fabric.settings);
  const lost = fabric.network.loseNextTransaction();
  pay(chain, 1);
  await lost;
  expect((await fabric.books()).height).toBe(heightOf(chain) - 1);
  const seconds = await secondsOf(exporter.caughtUp());
  recordBound("extensions/fabric-lost-transaction", seconds);
  expect(exporter.problems).toEqual([]);
  await expectBooks();
  return `committed ${seconds} s after the loss`;
});

scenario("an export that a stuck peer holds up says so, and goes on when that peer does", async () => {
  const exporter = await startExport(chain, fabric.settings);
  // Both organizations endorse this only once they have the same books.
  await eventually(() => fabric.client.submit("Books"));
  fabric.network.delayAuditor(Infinity);
  // The stuck peer still endorses one transaction, but does not see its result.
  pay(chain, 1);
  await exporter.caughtUp();
  pay(chain, 1);
  await eventually(() => expect(exporter.status()).toMatchObject({ phase: "Exporting", lagBlocks: 1 }));
  const stop = eventually(() => expect(exporter.status()).toMatchObject({ phase: "Stopped" }), 120_000);
  const seconds = await secondsOf(stop);
  recordBound("extensions/fabric-stall-reported", seconds);
  expect(exporter.status()).toMatchObject({ reason: "SinkUnavailable", message: expect.stringContaining("AuditMSP") });
  fabric.network.delayAuditor(0);
  await exporter.caughtUp();
  expect(exporter.status().phase).toBe("Exporting");
  expect(exporter.problems.filter(({ event }) => event !== "export-stopped")).toEqual([]);
  await expectBooks();
  return `stopped after ${seconds} s`;
});

scenario("the export goes on through its second peer when the first dies", async () => {
  const exporter = await startExport(chain, fabric.settings);
  pay(chain, 1);
  // The peer dies during a transaction, whose outcome the exporter then has to find out.
  await eventually(() => expect(exporter.status().lagBlocks).toBe(1));
  const restart = await fabric.network.killFirstPeer();
  await expect(fabric.client.books()).rejects.toThrow("UNAVAILABLE");
  const seconds = await secondsOf(exporter.caughtUp());
  pay(chain, 1);
  await exporter.caughtUp();
  expect(exporter.problems).toEqual([]);
  await restart();
  await eventually(expectBooks);
  return `the pending block arrived after ${seconds} s`;
});
