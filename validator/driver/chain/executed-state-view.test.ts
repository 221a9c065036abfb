import { expect, test, vi } from "vitest";
import { createMemoryIds } from "../../../protocol/ledger/state/remembered-ids/in-memory.ts";
import { createSwarm } from "../testing/swarm.ts";
import { createChainView } from "./executed-state-view.ts";
import { ledgerFromGenesis } from "./open-ledger.ts";

test("the directory reads the accounts only for a caller that uses them, and once for each block", () => {
  const ledger = ledgerFromGenesis(createSwarm({ seed: 1 }).chain, createMemoryIds());
  const reads = vi.spyOn(ledger.accounts, "committed");
  const view = createChainView(
    () => ledger,
    () => 0,
  );
  expect(view.directory().institutions).toHaveLength(4);
  expect(reads).not.toHaveBeenCalled();
  expect([view.directory().accounts.length, view.directory().accounts.length]).toEqual([4, 4]);
  expect(reads).toHaveBeenCalledTimes(4);
});
