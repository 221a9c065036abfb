/** What a payment costs a Fabric channel with 5,000 accounts, and whom it disturbs. Blocks are cut as by default. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { beforeAll, expect } from "vitest";
import { connectFabric, type FabricClient } from "../../../exporter/fabric/client.ts";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { testGenesis } from "../../../protocol/ledger/testing/chain.ts";
import { createSignedChain, membersNamed } from "../../../protocol/ledger/testing/signed-chain.ts";
import { lazy, scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { heightOf, keepPaying, startExport } from "./fabric/running-export.ts";
import { type Fabric, fabricBin, startFabric } from "./fabric-harness.ts";
import { balancesOf, pay } from "./sink-driver.ts";

const directory = useLogDirectory("exports-fabric-accounts-");
const defer = useCleanup();
const bics = testGenesis().genesis.institutions.map(({ bic }) => bic);
const accounts = Array.from({ length: 5_000 }, (_, i) => ({
  institution: bics[i % bics.length]!,
  currency: "EUR",
  openingBalance: 1_000_000_00,
  ...(i >= bics.length && { name: String(i).padStart(8, "a") }),
}));
const chain = createSignedChain(testGenesis({ members: membersNamed("seat"), accounts }));
/** All payments go from the first account to the third. */
const [paying, untouched] = [`${bics[0]}/EUR`, `${bics[3]}/EUR`];
/** What a payment would add if its transaction wrote every balance. */
const allBalancesBytes = 503_000;
let fabric: Fabric;

beforeAll(async () => {
  const options = { bin: fabricBin, batchTimeoutMs: 2_000 };
  fabric = await startFabric(directory, (await reservePorts()).base, canonicalJson(chain.genesis), options);
  defer(fabric.close);
});

scenario("with 5,000 accounts, a payment adds less than a twentieth of all balances to the blocks", async () => {
  const began = performance.now();
  const exporter = await startExport(chain, fabric.settings);
  const seconds = ((performance.now() - began) / 1_000).toFixed(1);
  const before = fabric.network.blocks().length;
  for (let i = 0; i < 5; i++) {
    pay(chain, 1);
    await exporter.caughtUp();
  }
  const bytes = Math.round((fabric.network.blocks().length - before) / 5);
  expect(bytes).toBeLessThanOrEqual(0.05 * allBalancesBytes);
  expect((await fabric.books()).balances).toEqual(balancesOf(chain));
  return `${bytes} bytes for a payment; the first range took ${seconds} s and ${before} bytes`;
});

const reader = lazy(async (): Promise<FabricClient> => {
  const program = join(import.meta.dirname, "fabric/balance-reader.ts");
  const serve = await fabric.deploy("reader", program, () => ["Note", untouched]);
  await serve();
  const client = connectFabric(fabric.settingsOf("bank", "reader"));
  defer(client.close);
  return client;
});

/** Returns how many of 30 transactions of another chaincode fail that read the account, while payments go on. */
async function countConflicts(account: string): Promise<number> {
  const exporter = await startExport(chain, fabric.settings);
  const { submit } = await reader();
  const before = heightOf(chain);
  using _ = keepPaying(chain);
  // The pauses spread the reads over every phase of the exporter's transactions.
  const reads = Array.from({ length: 30 }, (_, i) => delay(700 * i).then(() => submit("Note", account)));
  const failures = (await Promise.allSettled(reads)).filter((read) => read.status === "rejected");
  for (const { reason } of failures) expect(reason.message).toMatch(/MVCC_READ_CONFLICT|do not match/);
  expect(exporter.status().height, "the books changed meanwhile").toBeGreaterThan(before + 10);
  return failures.length;
}

scenario("other banks' payments do not disturb a chaincode that reads a balance", async () => {
  expect(await countConflicts(untouched)).toBe(0);
  expect(await (await reader()).query("Note", untouched)).toEqual({ account: untouched, balance: 1_000_000_00 });
  return "0 of 30 reads conflict";
});

scenario("a chaincode that reads a changing balance conflicts with its changes", async () => {
  const conflicts = await countConflicts(paying);
  expect(conflicts).toBeGreaterThan(0);
  return `${conflicts} of 30 reads conflict`;
});
