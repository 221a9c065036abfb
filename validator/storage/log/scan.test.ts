import { expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { epoch, view } from "../../../protocol/consensus/types.ts";
import { createSimDisk, type SimDisk } from "../../simulator/ports/sim-disk.ts";
import { StorageFaultError } from "../storage-errors.ts";
import { openStore } from "../store.ts";
import { bytesFrom, digestOf, unwrapStore } from "../testing.ts";
import type { Entry, Store } from "../types.ts";

const reopen = async (disk: SimDisk, open = disk.open): Promise<Store> => {
  const options = { segmentBytes: 4096, minFreeBytes: 0, idsInMemory: 64, random: bytesFrom(createRandom(1)) };
  return unwrapStore(await openStore({ ...disk, open }, "/v", options));
};
const ballot = (at: number): Entry => ({
  kind: "ballot",
  ballot: { kind: "notarize", epoch: epoch(0), view: view(at), block: digestOf("block") },
});

test("what a killed process had written and not synced is durable once it was read", async () => {
  const disk = createSimDisk(createRandom(1));
  let syncs = true;
  const store = await reopen(disk, async (path, options) => {
    const file = await disk.open(path, options);
    return { ...file, sync: () => (syncs ? file.sync() : new Promise(() => {})) };
  });
  syncs = false;
  void store.persist([ballot(1)]);
  await new Promise((resolve) => setImmediate(resolve));

  expect((await reopen(disk)).recovered.ballots).toMatchObject([{ view: 1 }]);
  disk.crash(() => 0);
  expect((await reopen(disk)).recovered.ballots).toMatchObject([{ view: 1 }]);
});

test("so is what it had written when the sync failed, although the kernel takes that for synced", async () => {
  const disk = createSimDisk(createRandom(1));
  const store = await reopen(disk);
  await store.persist([ballot(1)]);
  // The process dies before it has written the group again.
  disk.failsSync = () => {
    disk.stopAt = 0;
    return true;
  };
  await expect(store.persist([ballot(2)])).rejects.toThrow(StorageFaultError);
  disk.stopAt = Number.POSITIVE_INFINITY;

  expect((await reopen(disk)).recovered.ballots).toMatchObject([{ view: 1 }, { view: 2 }]);
  disk.crash(() => 0);
  expect((await reopen(disk)).recovered.ballots).toMatchObject([{ view: 1 }, { view: 2 }]);
});
