import { describe, expect, test } from "vitest";
import { createMemoryKeys } from "../state/executed-keys/in-memory.ts";
import { placeOf, tagOf } from "../state/executed-keys/layout.ts";
import type { ExecutedKeys } from "../state/executed-keys/store.ts";
import { batchOf, bundle, delegating, message, testChain } from "../testing/chain.ts";
import { eraBlocks, type History } from "../trees/receipt-history-tree.ts";
import { createKeyChecker, exportedKeyBytes } from "./executed-keys-verification.ts";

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

/** Checks the keys in parts of this many, and returns "certified" or why they are wrong. */
function check(history: History, above: number, keys: readonly Uint8Array[], size = 100, known?: Uint8Array): string {
  const checker = createKeyChecker(history, above, known);
  for (let at = 0; at < keys.length; at += size) {
    const checked = checker.add(Buffer.concat(keys.slice(at, at + size)));
    if (checked.kind === "wrong") return checked.reason;
  }
  const checked = checker.finish();
  return checked.kind === "wrong" ? checked.reason : "certified";
}

describe("executed keys of a peer", () => {
  test("are certified when they are all of the chain's, in block order, in parts of any size, from any block on", () => {
    const { history, exported } = runSampleChain();
    for (const size of [1, 2, 25, 1_000])
      for (let above = 0; above <= history.count; above++)
        expect(check(history, above, exported, size, history.leavesOf(0)?.subarray(0, 32 * above))).toBe("certified");
    expect(check(history, 0, exported.toReversed())).toBe("keys out of order, or of no block");
    expect(check(history, 0, [new Uint8Array(27)])).toBe("a key is cut");
    expect(check(history, 0, new Array(530_000).fill(exported[0]), 100_000)).toBe("more keys than a block can have");
  });

  test("are wrong with any one left out, added, doubled, moved to another block or changed in any byte", () => {
    const { history, exported } = runSampleChain();
    const expectWrong = (keys: readonly Uint8Array[], what: string) =>
      expect(check(history, 0, keys), what).not.toBe("certified");
    for (const [i, key] of exported.entries()) {
      const others = exported.toSpliced(i, 1);
      expectWrong(others, `without ${i}`);
      expectWrong(exported.toSpliced(i, 0, key), `twice ${i}`);
      for (let byte = i % 3; byte < exportedKeyBytes; byte += 3) {
        const flipped = key.slice();
        flipped[byte] = (flipped[byte] ?? 0) ^ (1 << (i % 8));
        expectWrong(exported.with(i, flipped), `byte ${byte} of ${i}`);
      }
    }
    const beyond = (exported[0] ?? new Uint8Array(0)).slice();
    beyond[20] = 200;
    expectWrong([...exported, beyond], "of no block");
  });

  test("are compared era by era once the oldest eras are forgotten", () => {
    const { chain, exported } = createRecordingChain();
    const minutes = 0.01;
    for (let i = 1; i <= eraBlocks + 10; i++)
      chain.execute(i % 512 === 7 ? [batchOf(message(chain, `m${i}`, [{ id: i }]))] : [], {}, { minutes });
    const { history } = chain.ledger;
    const newer = exported.filter((key) => new DataView(key.buffer).getUint32(20, true) > eraBlocks);
    expect(newer.length).toBeGreaterThan(0);
    expect(check(history, eraBlocks, newer)).toBe("certified");
    expect(check(history, 0, exported)).toBe("certified");
    const incomplete = exported.filter((key) => key[20] !== 7);
    expect(check(history, 0, incomplete)).toBe("the keys of blocks from 1 on are not those under the certified root");
    expect(check(history, eraBlocks, newer.slice(1))).not.toBe("certified");
  });
});
