import { describe, expect, test } from "vitest";
import { createMemoryIds } from "../state/remembered-ids/in-memory.ts";
import { receiptsRootKind } from "../state/remembered-ids/kinds.ts";
import { placeOf, tagOf } from "../state/remembered-ids/layout.ts";
import type { RememberedIds } from "../state/remembered-ids/store.ts";
import { batchOf, bundle, delegating, message, testChain } from "../testing/chain.ts";
import { eraBlocks, type History } from "../trees/receipt-history-tree.ts";
import { receiptsRoot } from "../trees/receipt-tree.ts";
import { createIdChecker, exportedIdBytes } from "./remembered-ids-verification.ts";

/** Creates a chain and records its ids as a peer's export gives them. */
function createRecordingChain() {
  const exported: Uint8Array[] = [];
  const inner = createMemoryIds();
  const ids: RememberedIds = {
    ...inner,
    add(kind, institution, source, offset, height, position, detail = 0) {
      const added = inner.add(kind, institution, source, offset, height, position);
      if (!added) return false;
      const id = new Uint8Array(exportedIdBytes);
      const view = new DataView(id.buffer);
      id.set(source.subarray(offset, offset + 16));
      view.setUint32(16, tagOf(kind, institution, detail), true);
      view.setUint32(20, height, true);
      view.setUint32(24, placeOf(position, detail), true);
      exported.push(id);
      return true;
    },
  };
  return { chain: testChain(delegating(), { ids }), exported };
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

/** Checks the ids in parts of this many, and returns "certified" or why they are wrong. */
function check(history: History, above: number, ids: readonly Uint8Array[], size = 100, known?: Uint8Array): string {
  const checker = createIdChecker(history, above, known);
  for (let at = 0; at < ids.length; at += size) {
    const checked = checker.add(Buffer.concat(ids.slice(at, at + size)));
    if (checked.kind === "wrong") return checked.reason;
  }
  const checked = checker.finish();
  return checked.kind === "wrong" ? checked.reason : "certified";
}

describe("remembered ids of a peer", () => {
  test("are certified when they are all of the chain's, in block order, in parts of any size, from any block on", () => {
    const { history, exported } = runSampleChain();
    for (const size of [1, 2, 25, 1_000])
      for (let above = 0; above <= history.count; above++)
        expect(check(history, above, exported, size, history.leavesOf(0)?.subarray(0, 32 * above))).toBe("certified");
    expect(check(history, 0, exported.toReversed())).toBe("ids out of order, or of no block");
    expect(check(history, 0, [new Uint8Array(27)])).toBe("an id is cut");
    expect(check(history, 0, new Array(530_000).fill(exported[0]), 100_000)).toBe("more ids than a block can have");
  });

  test("are wrong with any one left out, added, doubled, moved to another block or changed in any byte", () => {
    const { history, exported } = runSampleChain();
    const expectWrong = (ids: readonly Uint8Array[], what: string) =>
      expect(check(history, 0, ids), what).not.toBe("certified");
    for (const [i, id] of exported.entries()) {
      const others = exported.toSpliced(i, 1);
      expectWrong(others, `without ${i}`);
      expectWrong(exported.toSpliced(i, 0, id), `twice ${i}`);
      for (let byte = i % 3; byte < exportedIdBytes; byte += 3) {
        const flipped = id.slice();
        flipped[byte] = (flipped[byte] ?? 0) ^ (1 << (i % 8));
        expectWrong(exported.with(i, flipped), `byte ${byte} of ${i}`);
      }
    }
    const beyond = (exported[0] ?? new Uint8Array(0)).slice();
    beyond[20] = 200;
    expectWrong([...exported, beyond], "of no block");
  });

  test("are wrong with a receipts root for an empty block, although that gives the same leaf", () => {
    const { history, exported } = runSampleChain();
    const root = receiptsRoot(new Uint8Array(0));
    const halves = [0, 1].map((half) => {
      const id = Buffer.concat([root.subarray(16 * half, 16 * half + 16)], exportedIdBytes);
      for (const [at, word] of [tagOf(receiptsRootKind, 0), 2, half].entries())
        id.writeUInt32LE(word >>> 0, 16 + 4 * at);
      return id;
    });
    const third = exported.findIndex((id) => id[20] === 3);
    expect(check(history, 0, exported.toSpliced(third, 0, ...halves))).toBe("the ids of block 2 make no block");
  });

  test("are compared era by era once the oldest eras are forgotten", () => {
    const { chain, exported } = createRecordingChain();
    const minutes = 0.01;
    for (let i = 1; i <= eraBlocks + 10; i++)
      chain.execute(i % 512 === 7 ? [batchOf(message(chain, `m${i}`, [{ id: i }]))] : [], {}, { minutes });
    const { history } = chain.ledger;
    const newer = exported.filter((id) => new DataView(id.buffer).getUint32(20, true) > eraBlocks);
    expect(newer.length).toBeGreaterThan(0);
    expect(check(history, eraBlocks, newer)).toBe("certified");
    expect(check(history, 0, exported)).toBe("certified");
    const incomplete = exported.filter((id) => id[20] !== 7);
    expect(check(history, 0, incomplete)).toBe("the ids of blocks from 1 on are not those under the certified root");
    expect(check(history, eraBlocks, newer.slice(1))).not.toBe("certified");
  });
});
