import { expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { epoch, height, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { createSimDisk } from "../simulator/ports/sim-disk.ts";
import { openStore } from "../storage/store.ts";
import { bytesFrom, testBlock, testCertificate, unwrapStore } from "../storage/testing.ts";
import {
  evaluateStatement,
  restoreSigningRecord,
  type SigningRecord,
  type Statement,
  withFinalized,
  withSigned,
} from "./signing-record.ts";

/** Opens the record as the signing guard does, from what the store recovered. */
async function reopen(disk: ReturnType<typeof createSimDisk>, draw: () => number) {
  const options = { segmentBytes: 4096, minFreeBytes: 0, idsInMemory: 1 << 10, random: bytesFrom(draw) };
  const store = unwrapStore(await openStore(disk, "/v", options));
  const { ballots, proposals, finalized: newest } = store.recovered;
  const proposed = proposals.map(({ block: { hash, header } }): Statement => {
    return { kind: "proposal", epoch: header.epoch, view: header.view, block: hash };
  });
  return { store, record: restoreSigningRecord(newest?.block.header, [...ballots, ...proposed]) };
}

const kinds = ["proposal", "notarize", "nullify", "finalize"] as const;

test("through final blocks, pruning, checkpoints and power cuts the log keeps what the record needs", async () => {
  let pruned = 0;
  for (let seed = 1; seed <= 12; seed++) {
    const draw = createRandom(seed);
    const disk = createSimDisk(draw);
    let { store, record } = await reopen(disk, draw);
    const everything: Statement[] = [];
    let final = 0;
    for (let step = 0; step < 60; step++) {
      const at = final + 1 + Math.floor(3 * draw());
      const block = testBlock(at, [], Math.floor(2 * draw()));
      const kind = kinds[Math.floor(4 * draw())] ?? "notarize";
      const asked = { kind, epoch: epoch(0), view: view(at), block: kind === "nullify" ? zeroDigest : block.hash };
      const what = draw();
      if (what < 0.6) {
        if (evaluateStatement(record, asked).kind !== "allowed") continue;
        record = withSigned(record, asked);
        everything.push(asked);
        const { kind: statementKind, ...rest } = asked;
        await store.persist([
          statementKind === "proposal"
            ? { kind: "proposal", proposal: { block, finalization: undefined } }
            : { kind: "ballot", ballot: { kind: statementKind, ...rest } },
        ]);
      } else if (what < 0.85) {
        final = at;
        record = withFinalized(record, { epoch: epoch(0), view: view(at) });
        const finalization = testCertificate("finalize", at, block.hash);
        store.keep({ kind: "block", block });
        store.keep({ kind: "final", height: height(at), hash: block.hash, finalization });
      } else if (what < 0.93) {
        await store.persist([]);
        await store.saveCheckpoint({ height: height(final), root: zeroDigest, proof: undefined, parts: [] });
        await store.prune(height(final));
        pruned += 1;
      } else {
        disk.crash(draw);
        ({ store, record } = await reopen(disk, draw));
        final = record.finalized;
        expectMemory(record, everything, `seed ${seed}, step ${step}`);
      }
    }
  }
  expect(pruned).toBeGreaterThan(20);
});

/** Expects a refusal of everything that contradicts a statement ever signed. */
function expectMemory(record: SigningRecord, everything: readonly Statement[], where: string): void {
  const other = testBlock(1_000).hash;
  for (const statement of everything) {
    const { kind } = statement;
    const against: Statement[] = kind === "nullify" ? [] : [{ ...statement, block: other }];
    if (kind === "nullify") against.push({ ...statement, kind: "finalize", block: other });
    if (kind === "finalize") against.push({ ...statement, kind: "nullify", block: zeroDigest });
    for (const next of against)
      expect(evaluateStatement(record, next).kind, `${where}: ${kind} ${statement.view}`).toBe("refused");
  }
}
