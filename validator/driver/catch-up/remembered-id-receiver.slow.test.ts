import { beforeAll, expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { exportedIdBytes } from "../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { testChain } from "../../../protocol/ledger/testing/chain.ts";
import { syntheticBlocks } from "../../../protocol/ledger/testing/synthetic-blocks.ts";
import { createHistory, eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { createSimDisk, type SimDisk } from "../../simulator/ports/sim-disk.ts";
import type { IdExport } from "../../storage/remembered-ids/export.ts";
import { type DurableRememberedIds, openRememberedIds } from "../../storage/remembered-ids/remembered-ids.ts";
import { StorageFaultError } from "../../storage/storage-errors.ts";
import { bytesFrom } from "../../storage/testing.ts";
import { receiveIds } from "./remembered-id-receiver.ts";

const height = 3 * eraBlocks + 100;
const { ids: truth, leaves } = syntheticBlocks(0, height, 1);
const eraBytes = (truth.length / height) * eraBlocks;
const ledger = { history: createHistory(), forgotten: 0, state: testChain().ledger.state };
const random = bytesFrom(createRandom(1));
let peer: IdExport;

async function open(disk: SimDisk) {
  const ids = await openRememberedIds(disk, "/k", { random, idsInMemory: 1 << 10, paymentsPerDay: 40_000 });
  await ids.sweep();
  return ids;
}

beforeAll(async () => {
  for (let at = 0; at < leaves.length; at += 32) ledger.history.append(leaves.subarray(at, at + 32));
  const ids = await open(createSimDisk(createRandom(1)));
  await ids.staged.begin({ above: 0, height, forgotten: 0, window: 0 });
  await ids.staged.add(truth, height);
  await ids.staged.adopt();
  await ids.checkpoint(height);
  peer = ids.export(height)!;
});

/** Fetches in small parts until all ids are adopted, or about `maxBytes` have come. The transfer is not ended. */
async function fetchIds({ staged }: DurableRememberedIds, maxBytes = Number.POSITIVE_INFINITY, lieFrom = maxBytes) {
  const receiver = await receiveIds(ledger, { staged });
  const result = { from: receiver.cursor.above, bytes: 0, fault: undefined as string | undefined };
  while (result.bytes < maxBytes && !result.fault) {
    const part = (await peer.read(receiver.cursor, height))!.subarray(0, 4_001 * exportedIdBytes);
    if (result.bytes >= lieFrom) part[0]! ^= 1;
    result.bytes += part.length;
    result.fault = await (part.length > 0 ? receiver.add(part) : receiver.finish());
    if (part.length === 0 && !result.fault) return staged.adopt().then(() => result);
  }
  return result;
}

async function expectAllIds(ids: DurableRememberedIds) {
  await ids.staged.end();
  await ids.checkpoint(height);
  const parts = await Array.fromAsync(ids.export(height)!.parts());
  expect(Buffer.concat(parts).equals(truth)).toBe(true);
  expect(parts[0]).toHaveLength(eraBytes);
  for (let at = 0; at < height; at += 97) expect(ids.find(1, 0, truth, 5 * at * exportedIdBytes)?.height).toBe(at + 1);
}

test("a join fetches and checks each id once", async () => {
  const ids = await open(createSimDisk(createRandom(2)));
  expect(await fetchIds(ids)).toEqual({ from: 0, bytes: truth.length });
  await expectAllIds(ids);
});

test("certified eras survive a lying peer and a power cut, and count only once they are adopted", async () => {
  const disk = createSimDisk(createRandom(3));
  const ids = await open(disk);
  expect((await fetchIds(ids, truth.length, 1.1 * eraBytes)).fault).toContain("from 4097 on");
  await ids.staged.end();
  expect(await fetchIds(ids, 1.5 * eraBytes)).toMatchObject({ from: eraBlocks, fault: undefined });
  expect(ids.find(1, 0, truth, 0)).toBeUndefined();
  disk.crash(createRandom(4));
  const restarted = await open(disk);
  expect(await fetchIds(restarted)).toEqual({ from: 2 * eraBlocks, bytes: truth.length - 2 * eraBytes });
  await expectAllIds(restarted);
});

test.each([1, 2, 3])("a join ends with exactly the chain's ids, wherever the disk fails: seed %i", async (seed) => {
  const draw = createRandom(seed);
  const disk = createSimDisk(draw);
  let ids = await open(disk);
  let faults = 0;
  for (let isDone = false; !isDone;) {
    const failsAt = disk.operations + draw() * 40 * (faults + 1);
    disk.beforeWrite = () => {
      if (disk.operations > failsAt) disk.failing = "input-output";
    };
    const outcome = await fetchIds(ids).catch((error: unknown) => error);
    [disk.failing, disk.beforeWrite] = [undefined, undefined];
    isDone = !(outcome instanceof StorageFaultError);
    if (isDone) expect(outcome).toHaveProperty("fault", undefined);
    else if (++faults % 2 === 1) await ids.staged.end();
    else {
      disk.crash(draw);
      ids = await open(disk);
    }
  }
  expect(faults).toBeGreaterThan(0);
  await expectAllIds(ids);
});

test("staged ids are fetched again if damaged, and removed once the validator has passed them", async () => {
  const disk = createSimDisk(createRandom(5));
  await fetchIds(await open(disk), 1.1 * eraBytes);
  for (const path of disk.files().keys()) if (path.endsWith(".ids")) disk.flip(path, 100, 1);
  const ids = await open(disk);
  expect((await fetchIds(ids, 1.1 * eraBytes)).from).toBe(0);
  await ids.staged.end();
  await ids.release(eraBlocks - 1);
  expect(disk.used).toBeGreaterThan(eraBytes);
  await ids.release(eraBlocks);
  expect(disk.used).toBe(0);
});
