import { expect, test } from "vitest";
import type { LinkAction } from "../../protocol/ledger/state/governance/link-actions.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { doesTheSame } from "./steps.ts";

const now = Date.UTC(2027, 0, 10);
const link = (ageDays: number, chainId = "ab".repeat(32)) =>
  ({ kind: "set-link", name: "p1", peer: { chainId, time: now - ageDays * dayMs } }) as LinkAction;

test("an open proposal stands for a link's step only with the same chain and a recent anchor", () => {
  const open = [link(0), link(6), link(8), link(-1), link(0, "cd".repeat(32))];
  expect(open.map((action) => doesTheSame(action, link(0), now))).toEqual([true, true, false, false, false]);
});
