/** A restore replays the main archive, so a zone's archive may end below the restored height. */

import { globSync } from "node:fs";
import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { createSignedChain, restorePoint } from "../../protocol/ledger/testing/signed-chain.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { expectServed, runArchiver, serveChain, settingsFor } from "./testing/archive-fixture.ts";
import { verifyArchive } from "./verify.ts";

const firstDay = "2026-01-01";
const daysWithKey = (cwd: string) => globSync("data-keys/*/*/*", { cwd }).map((path) => path.split("/")[2]);

/** Restores a chain whose zone has archived the payment `old`, but not `late`. */
async function restoreAboveZone() {
  const lost = await serveChain();
  const folders = { "": temporaryFolder(), EU: temporaryFolder() };
  async function archive(zone: "" | "EU"): Promise<void> {
    const archiver = await runArchiver({ ...settingsFor(lost.chain.genesis, [lost.url], folders[zone]), zone });
    await archiver.sync();
    await archiver.stop();
  }
  const old = lost.pay("old", { zone: 1 });
  await archive("EU");
  const late = lost.pay("late", { zone: 1 });
  await archive("");

  const restored = await serveChain(createSignedChain(...restorePoint(lost.chain.ledger())));
  restored.faults.keptFrom = Number(late.height) + 1;
  const next = restored.pay("next", { zone: 1 });
  const settingsIn = (folder: string) => settingsFor(restored.chain.genesis, [restored.url], folder);
  async function startMain(folder: string): Promise<string> {
    const main = await runArchiver(settingsIn(folder));
    await main.sync();
    return `http://127.0.0.1:${main.port}`;
  }
  const startZone = (...mainArchivers: string[]) =>
    runArchiver({ ...settingsIn(folders.EU), zone: "EU", mainArchivers });
  async function expectErased(zone: Awaited<ReturnType<typeof startZone>>): Promise<void> {
    expect(daysWithKey(folders.EU)).toEqual([firstDay]);
    restored.setControls({ erasures: [firstDay] });
    restored.chain.skip(1, 5);
    await zone.sync();
    expect(daysWithKey(folders.EU)).toEqual([]);
  }
  return { ...restored, folders, old, late, next, startMain, startZone, expectErased };
}

test("a zone waits for the main archiver, fills its gap from it, and reports the gap's payloads as missing", async () => {
  const { chain, reports, folders, old, late, next, startMain, startZone, expectErased } = await restoreAboveZone();
  const unreachable = "http://127.0.0.1:1";
  const early = await startZone(unreachable);
  await expect(early.sync()).rejects.toThrow("serves block 2");
  await early.stop();

  const zone = await startZone(unreachable, await startMain(folders[""]));
  await zone.sync();
  for (const each of [old, next]) await expectServed(zone, chain, each);
  expect(await zone.client.getPayment(late)).toMatchObject({ height: late.height });
  expect(reports.at(-1)).toMatchObject({ zone: "EU", height: 3, missingPayloads: 1, problem: "" });
  const store = openDirectoryStore(folders.EU);
  const verdict = await verifyArchive({ store, anchor: chain.anchor, clock: timelessClock });
  expect(verdict).toMatchObject({ from: 1, payments: 3, missing: [{ height: 2, position: 0 }], faults: [] });
  expect(daysWithKey(folders[""])).toEqual([]);

  await expectErased(zone);
  await expect(zone.client.getPrivate(old)).rejects.toMatchObject({ code: Code.FailedPrecondition });
});

test("if the main archive lacks the gap too, the zone begins anew, says so, and still erases earlier data", async () => {
  const { chain, reports, next, startMain, startZone, expectErased } = await restoreAboveZone();
  const zone = await startZone(await startMain(temporaryFolder()));
  await zone.sync();
  await expectServed(zone, chain, next);
  expect(reports.at(-1)).toMatchObject({ firstHeight: 3, problem: expect.stringContaining("are not served") });
  await expectErased(zone);
});
