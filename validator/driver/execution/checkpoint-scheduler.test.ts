import { expect, test } from "vitest";
import { defaultParameters } from "../../../protocol/consensus/parameters.ts";
import type { Block } from "../../../protocol/consensus/types.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import { type CheckpointsOptions, createCheckpoints } from "./checkpoint-scheduler.ts";

const proof = { block: { header: { time: 0 } } };

// A restart has executed the blocks up to 12 from the volume, unseen by the scheduler.
test.each([
  ["was not saved", { height: 5, proof }, [13]],
  ["was not proven", { height: 10 }, [13]],
  ["is proven", { height: 10, proof }, []],
])("after a restart, a move whose checkpoint %s has one that can be proven", async (_, checkpoint, expected) => {
  const saved: number[] = [];
  let height = 13;
  const checkpoints = createCheckpoints({
    store: { recovered: { checkpoint }, space: { log: 0, left: 1, reserve: 0 } },
    ledger: () => ({ state: { links: { movedAt: 10 } }, snapshot: () => saved.push(height) }),
    parameters: () => defaultParameters,
    guard: { retry: async () => {} },
  } as unknown as CheckpointsOptions);
  for (; height <= 15; height++) {
    const block = { header: { time: height, rootHeight: height - 2 }, body: { batches: [] } };
    await checkpoints.executed(block as unknown as Block, { height } as ExecutedBlock);
  }
  expect(saved).toEqual(expected);
});
