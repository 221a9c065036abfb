import { beforeAll, expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { exportedKeyBytes } from "../../../protocol/ledger/proofs/executed-keys-verification.ts";
import { testChain } from "../../../protocol/ledger/testing/chain.ts";
import { syntheticBlocks } from "../../../protocol/ledger/testing/synthetic-blocks.ts";
import { createHistory, eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { createSimDisk, type SimDisk } from "../../simulator/ports/sim-disk.ts";
import { type DurableExecutedKeys, openExecutedKeys } from "../../storage/executed-keys/executed-keys.ts";
import type { KeyExport } from "../../storage/executed-keys/export.ts";
import { StorageFaultError } from "../../storage/storage-errors.ts";
import { bytesFrom } from "../../storage/testing.ts";
import { receiveKeys } from "./executed-key-receiver.ts";

const height = 3 * eraBlocks + 100;
const { keys: truth, leaves } = syntheticBlocks(0, height, 1);
const eraBytes = (truth.length / height) * eraBlocks;
const ledger = { history: createHistory(), forgotten: 0, state: testChain().ledger.state };
const random = bytesFrom(createRandom(1));
let peer: KeyExport;

async function open(disk: SimDisk) {
  const keys = await openExecutedKeys(disk, "/k", { random, keysInMemory: 1 << 10, paymentsPerDay: 40_000 });
  await keys.sweep();
  return keys;
}

beforeAll(async () => {
  for (let at = 0; at < leaves.length; at += 32) ledger.history.append(leaves.subarray(at, at + 32));
  const keys = await open(createSimDisk(createRandom(1)));
  await keys.staged.begin({ above: 0, height, forgotten: 0, window: 0 });
  await keys.staged.add(truth, height);
  await keys.staged.adopt();
  await keys.checkpoint(height);
  peer = keys.export(height)!;
});

/** Fetches in small parts until all keys are adopted, or about `maxBytes` have come. The transfer is not ended. */
async function fetchKeys({ staged }: DurableExecutedKeys, maxBytes = Number.POSITIVE_INFINITY, lieFrom = maxBytes) {
  const receiver = await receiveKeys(ledger, { staged });
  const result = { from: receiver.cursor.above, bytes: 0, fault: undefined as string | undefined };
  while (result.bytes < maxBytes && !result.fault) {
    const part = (await peer.read(receiver.cursor, height))!.subarray(0, 4_001 * exportedKeyBytes);
    if (result.bytes >= lieFrom) part[0]! ^= 1;
    result.bytes += part.length;
    result.fault = await (part.length > 0 ? receiver.add(part) : receiver.finish());
    if (part.length === 0 && !result.fault) return staged.adopt().then(() => result);
  }
  return result;
}

async function expectAllKeys(keys: DurableExecutedKeys) {
  await keys.staged.end();
  await keys.checkpoint(height);
  const parts = await Array.fromAsync(keys.export(height)!.parts());
  expect(Buffer.concat(parts).equals(truth)).toBe(true);
  expect(parts[0]).toHaveLength(eraBytes);
  for (let at = 0; at < height; at += 97)
    expect(keys.find(1, 0, truth, 5 * at * exportedKeyBytes)?.height).toBe(at + 1);
}

test("a join fetches and checks each key once", async () => {
  const keys = await open(createSimDisk(createRandom(2)));
  expect(await fetchKeys(keys)).toEqual({ from: 0, bytes: truth.length });
  await expectAllKeys(keys);
});

test("certified eras survive a lying peer and a power cut, and count only once they are adopted", async () => {
  const disk = createSimDisk(createRandom(3));
  const keys = await open(disk);
  expect((await fetchKeys(keys, truth.length, 1.1 * eraBytes)).fault).toContain("from 4097 on");
  await keys.staged.end();
  expect(await fetchKeys(keys, 1.5 * eraBytes)).toMatchObject({ from: eraBlocks, fault: undefined });
  expect(keys.find(1, 0, truth, 0)).toBeUndefined();
  disk.crash(createRandom(4));
  const restarted = await open(disk);
  expect(await fetchKeys(restarted)).toEqual({ from: 2 * eraBlocks, bytes: truth.length - 2 * eraBytes });
  await expectAllKeys(restarted);
});

test.each([1, 2, 3])("a join ends with exactly the chain's keys, wherever the disk fails: seed %i", async (seed) => {
  const draw = createRandom(seed);
  const disk = createSimDisk(draw);
  let keys = await open(disk);
  let faults = 0;
  for (let isDone = false; !isDone; ) {
    const failsAt = disk.operations + draw() * 40 * (faults + 1);
    disk.beforeWrite = () => {
      if (disk.operations > failsAt) disk.failing = "input-output";
    };
    const outcome = await fetchKeys(keys).catch((error: unknown) => error);
    [disk.failing, disk.beforeWrite] = [undefined, undefined];
    isDone = !(outcome instanceof StorageFaultError);
    if (isDone) expect(outcome).toHaveProperty("fault", undefined);
    else if (++faults % 2 === 1) await keys.staged.end();
    else {
      disk.crash(draw);
      keys = await open(disk);
    }
  }
  expect(faults).toBeGreaterThan(0);
  await expectAllKeys(keys);
});

test("staged keys are fetched again if damaged, and removed once the validator has passed them", async () => {
  const disk = createSimDisk(createRandom(5));
  await fetchKeys(await open(disk), 1.1 * eraBytes);
  for (const path of disk.files().keys()) if (path.endsWith(".keys")) disk.flip(path, 100, 1);
  const keys = await open(disk);
  expect((await fetchKeys(keys, 1.1 * eraBytes)).from).toBe(0);
  await keys.staged.end();
  await keys.release(eraBlocks - 1);
  expect(disk.used).toBeGreaterThan(eraBytes);
  await keys.release(eraBlocks);
  expect(disk.used).toBe(0);
});
