import { expect, test } from "vitest";
import { defaultParameters } from "../../../protocol/consensus/parameters.ts";
import type { Block, Certificate } from "../../../protocol/consensus/types.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import { type CheckpointsOptions, createCheckpoints } from "./checkpoint-scheduler.ts";

const proof = { block: { header: { time: 0 } } };
const movedAt = 10;

/** Executes the blocks from `first` to 100, and returns the heights of their checkpoints. */
async function savedFrom(first: number, checkpoint: object, isCertified: (height: number) => boolean) {
  const saved: number[] = [];
  let height = first;
  const checkpoints = createCheckpoints({
    store: { recovered: { checkpoint }, space: { log: 0, left: 1, reserve: 0 } },
    ledger: () => ({ state: { links: { movedAt } }, snapshot: () => saved.push(height) }),
    parameters: () => defaultParameters,
    guard: { retry: async () => {} },
  } as unknown as CheckpointsOptions);
  for (; height <= 100; height++) {
    const header = { height, time: height, rootHeight: height - 1 };
    const block = { hash: `${height}`, header, body: { batches: [] } } as unknown as Block;
    if (isCertified(height)) checkpoints.final(block, { block: block.hash } as Certificate);
    await checkpoints.executed(block, { height } as ExecutedBlock);
  }
  return saved;
}

test("a move's checkpoint is repeated, ever more rarely, until a header proves one", async () => {
  expect(await savedFrom(movedAt, { height: 5, proof }, () => true)).toEqual([10]);
  expect(await savedFrom(movedAt, { height: 5, proof }, (height) => height > 30)).toEqual([10, 13, 17, 25, 41]);
});

// A restart has executed the blocks up to 12 from the volume, unseen by the scheduler.
test.each([
  ["was not saved", { height: 5, proof }, [13]],
  ["was not proven", { height: 10 }, [13]],
  ["is proven", { height: 10, proof }, []],
])("after a restart, a move whose checkpoint %s has one that can be proven", async (_, checkpoint, expected) => {
  expect(await savedFrom(13, checkpoint, () => true)).toEqual(expected);
});
