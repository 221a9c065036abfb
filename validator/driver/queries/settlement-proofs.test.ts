import { expect, test } from "vitest";
import type { Block } from "../../../protocol/consensus/types.ts";
import { createProofs, type ProofsOptions } from "./settlement-proofs.ts";

test("however many proofs are asked for, one block at a time is read for them", async () => {
  let [reading, maxReading] = [0, 0];
  const options: unknown = {
    settlement: {
      outcome: async () => ({
        messages: [],
        granted: [],
        resolutions: [],
        closings: [],
        sweeps: [],
        notifications: [],
      }),
    },
    batches: {
      async load() {
        maxReading = Math.max(maxReading, ++reading);
        await new Promise((resolve) => setImmediate(resolve));
        reading -= 1;
        return { batch: { messages: [], hashes: [] } };
      },
    },
  };
  const { executedBlock } = createProofs(options as ProofsOptions);
  const block: unknown = {
    header: { height: 1 },
    body: { batches: [{ digest: "a" }, { digest: "b" }], governance: [] },
  };
  const read = await Promise.all(Array.from({ length: 3 }, () => executedBlock(block as Block)));
  expect(read).toMatchObject(Array(3).fill({ messages: [], governance: [] }));
  expect(maxReading).toBe(1);
});
