import { expect, test } from "vitest";
import { block } from "../../../protocol/consensus/testing/single-member-harness.ts";
import type { History } from "../run-history-types.ts";
import { checkQuiet } from "./quiet.ts";

function violationsFor(...times: readonly number[]) {
  const blocks = times.map((time, i) => block(i + 1, { time }));
  const finals = blocks.map(({ hash }, i) => ({ kind: "final", at: 0, node: 0, height: i + 1, block: hash }) as const);
  const history: Pick<History, "facts" | "blocks"> = {
    facts: [{ kind: "quiet", at: 0, dueAt: 20_000 }, ...finals],
    blocks: new Map(blocks.map((each) => [each.hash, each])),
  };
  return checkQuiet(history).map(({ detail }) => detail);
}

test("a chain must not rest through the time of a scheduled payment", () => {
  expect(violationsFor(19_000, 21_000, 31_000)).toEqual([]);
  expect(violationsFor(19_000, 29_000)).toEqual(["a scheduled payment waits 9000 ms too long"]);
  expect(violationsFor(19_000)).toHaveLength(1);
});
