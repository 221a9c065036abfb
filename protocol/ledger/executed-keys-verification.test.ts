import { describe, expect, test } from "vitest";
import { placeOf, tagOf } from "./executed-key-layout.ts";
import { checkKeys, exportedKeyBytes } from "./executed-keys-verification.ts";
import { createMemoryKeys } from "./in-memory-executed-keys.ts";
import { eraBlocks } from "./receipt-history-tree.ts";
import { batchOf, bundle, delegating, message, testChain } from "./testing/chain.ts";
import type { ExecutedKeys } from "./types.ts";

/** Creates a chain and records its keys as a peer's export gives them. */
function createRecordingChain() {
  const exported: Uint8Array[] = [];
  const inner = createMemoryKeys();
  const keys: ExecutedKeys = {
    ...inner,
    add(kind, institution, source, offset, height, position, detail = 0) {
      const added = inner.add(kind, institution, source, offset, height, position);
      if (!added) return false;
      const key = new Uint8Array(exportedKeyBytes);
      const view = new DataView(key.buffer);
      key.set(source.subarray(offset, offset + 16));
      view.setUint32(16, tagOf(kind, institution, detail), true);
      view.setUint32(20, height, true);
      view.setUint32(24, placeOf(position, detail), true);
      exported.push(key);
      return true;
    },
  };
  return { chain: testChain(delegating(), { keys }), exported };
}

/** Runs settled and rejected payments, alone and in bundles, an empty block, and two institutions in one block. */
function runSampleChain() {
  const { chain, exported } = createRecordingChain();
  const amount = 900_000_000;
  chain.execute([batchOf(message(chain, "a", [{ id: 1 }, { id: 2, amount }, { id: 3, reference: 3 }]))]);
  chain.execute([]);
  const other = message(chain, "a", [{ id: 1, debtor: 2, creditor: 0 }], { institution: 1 });
  chain.execute([batchOf(message(chain, "poor", [{ id: 4, amount }])), batchOf(other)]);
  const entries = [
    { id: 5 },
    { id: 5 },
    { id: 6, amount },
    { id: 7, institution: 1, debtor: 2, creditor: 0 },
    { id: 8, reference: 1 },
  ];
  const five = bundle(
    chain,
    entries.map((entry, i) => ({ message: `entry ${i}`, ...entry })),
  );
  chain.execute([batchOf(message(chain, "before", [{ id: 9 }]), five, message(chain, "behind", [{ id: 10 }]))]);
  for (let i = 0; i < 20; i++) {
    const payments = Array.from({ length: i + 1 }, (_, n) => ({ id: 100 * (i + 1) + n, amount: 1 }));
    chain.execute([batchOf(message(chain, `m${i}`, payments))]);
  }
  return { history: chain.ledger.history, exported };
}

const parts = (keys: readonly Uint8Array[]) =>
  async function* () {
    for (const key of keys) yield key;
  };

describe("executed keys of a peer", () => {
  test("are certified when they are all of the chain's, in any order, with any memory that holds a block's", async () => {
    const { history, exported } = runSampleChain();
    const shuffled = exported.toReversed();
    for (const keysInMemory of [24, 25, 40, 100, 1_000]) {
      const result = await checkKeys({ history, above: 0, scan: parts(shuffled), keysInMemory });
      expect(result).toEqual({ kind: "certified" });
    }
    const result = await checkKeys({ history, above: 0, scan: parts(shuffled), keysInMemory: 10 });
    expect(result).toMatchObject({ kind: "wrong" });
  });

  test("are wrong with any one left out, added, doubled, moved to another block or changed in any byte", async () => {
    const { history, exported } = runSampleChain();
    const expectWrong = async (keys: readonly Uint8Array[], what: string) =>
      expect((await checkKeys({ history, above: 0, scan: parts(keys) })).kind, what).toBe("wrong");
    for (const [i, key] of exported.entries()) {
      const others = exported.toSpliced(i, 1);
      await expectWrong(others, `without ${i}`);
      await expectWrong([...exported, key], `twice ${i}`);
      for (let byte = i % 3; byte < exportedKeyBytes; byte += 3) {
        const flipped = key.slice();
        flipped[byte] = (flipped[byte] ?? 0) ^ (1 << (i % 8));
        await expectWrong([...others, flipped], `byte ${byte} of ${i}`);
      }
    }
    const beyond = (exported[0] ?? new Uint8Array(0)).slice();
    beyond[20] = 200;
    await expectWrong([...exported, beyond], "of no block");
  });

  test("are compared era by era once the oldest eras are forgotten", async () => {
    const { chain, exported } = createRecordingChain();
    const minutes = 0.01;
    for (let i = 1; i <= eraBlocks + 10; i++)
      chain.execute(i % 512 === 7 ? [batchOf(message(chain, `m${i}`, [{ id: i }]))] : [], {}, { minutes });
    const { history } = chain.ledger;
    const newer = exported.filter((key) => new DataView(key.buffer).getUint32(20, true) > eraBlocks);
    expect(newer.length).toBeGreaterThan(0);
    expect(await checkKeys({ history, above: eraBlocks, scan: parts(newer) })).toEqual({ kind: "certified" });
    expect(await checkKeys({ history, above: 0, scan: parts(exported) })).toEqual({ kind: "certified" });
    expect(await checkKeys({ history, above: 0, scan: parts(exported.filter((key) => key[20] !== 7)) })).toMatchObject({
      reason: "the keys of blocks from 1 on are not those under the certified root",
    });
    expect((await checkKeys({ history, above: eraBlocks, scan: parts(newer.slice(1)) })).kind).toBe("wrong");
  });
});
