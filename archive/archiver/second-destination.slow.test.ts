import { globSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { createSignedChain, restorePoint } from "../../protocol/ledger/testing/signed-chain.ts";
import { eraBlocks } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import {
  expectServed,
  runArchiver,
  type ServedChain,
  serveChain,
  settingsFor,
  takeAway,
} from "./testing/archive-fixture.ts";
import { verifyArchive } from "./verify.ts";

const newFolder = () => join(temporaryFolder(), "store");

const settingsOf = ({ chain, url }: ServedChain, first: string, second: string) => ({
  ...settingsFor(chain.genesis, [url], first),
  second: { destination: { directory: second }, keys: { directory: second } },
});

/** Deletes from the validator what it was told is archived. */
function prune({ faults, reports, payloads }: ServedChain): void {
  faults.keptFrom = reports.at(-1)!.height + 1;
  payloads.clear();
}

async function expectServedAlone({ chain }: ServedChain, folder: string, paid: ReturnType<ServedChain["pay"]>[]) {
  const alone = await runArchiver(settingsFor(chain.genesis, [], folder));
  await alone.sync();
  for (const each of paid) await expectServed(alone, chain, each);
  const verdict = await verifyArchive({
    store: openDirectoryStore(folder),
    anchor: chain.anchor,
    clock: timelessClock,
  });
  expect(verdict).toMatchObject({ from: 1, missingPayloads: 0, faults: [] });
}

test("while a destination is away for days, the other frees the validators and serves, and later fills it", async () => {
  const [served, first, second] = [await serveChain(), newFolder(), newFolder()];
  const { chain, pay, setControls, payloads, reports } = served;
  const settings = settingsOf(served, first, second);
  const erased = pay("erased");
  chain.skip(1, 1);
  const late = pay("late");
  payloads.delete(toHex(late.messages[0]!));
  const before = await runArchiver(settings);
  await before.sync();
  const bringBack = takeAway(first);
  await expectServed(before, chain, erased);
  await before.stop();

  setControls({ erasures: ["2026-01-01"] });
  payloads.set(toHex(late.messages[0]!), late.content);
  chain.skip(eraBlocks, 3);
  const during = pay("during", { payments: 3 });
  const archiver = await runArchiver(settings);
  await expect(archiver.sync()).rejects.toThrow("ENOTDIR");
  expect(reports.at(-1)).toMatchObject({ height: Number(during.height), problem: expect.stringContaining(first) });
  await expectServed(archiver, chain, during);

  prune(served);
  bringBack();
  await archiver.sync();
  expect(reports.at(-1)?.problem).toBe("");
  expect(globSync("data-keys/*/2026-01-01/*", { cwd: first })).toEqual([]);
  await expectServedAlone(served, first, [late, during]);
});

test("a destination that is added later gets all history, also from before a restore", async () => {
  const [earlier, first, second] = [await serveChain(), newFolder(), newFolder()];
  const paid = [earlier.pay("before")];
  const served = await serveChain(createSignedChain(...restorePoint(earlier.chain.ledger())));
  earlier.pay("lost");
  await (await runArchiver(settingsFor(earlier.chain.genesis, [earlier.url], first))).sync();
  paid.push(served.pay("after"));
  served.faults.keptFrom = 2;
  const archiver = await runArchiver(settingsOf(served, first, second));
  // The second may fail until the first has a block of the new chain.
  await archiver.sync().catch(() => {});
  await archiver.sync();
  await expectServedAlone(served, second, paid);
});

test("a destination that is added during an outage frees the validators, but denies no earlier payment", async () => {
  const [served, first, second] = [await serveChain(), newFolder(), newFolder()];
  const { chain, url, pay, reports } = served;
  const old = pay("old");
  await (await runArchiver(settingsFor(chain.genesis, [url], first))).sync();
  prune(served);
  const bringBack = takeAway(first);
  const during = pay("during");
  const archiver = await runArchiver(settingsOf(served, first, second));
  await expect(archiver.sync()).rejects.toThrow("ENOTDIR");
  expect(reports.at(-1)?.height).toBe(2);
  await expect(archiver.client.getPayment(old)).rejects.toMatchObject({ code: Code.Unavailable });
  prune(served);
  bringBack();
  await archiver.sync();
  for (const each of [old, during]) await expectServed(archiver, chain, each);
  expect(reports.at(-1)?.problem).toContain("lacks the blocks before 2");
});
