import { expect, test } from "vitest";
import { hashOf } from "./testing/cluster.ts";
import {
  batch,
  block,
  casts,
  certified,
  childOf,
  config,
  coverage,
  leaderOfFirst,
  propose,
  self,
  startMember,
} from "./testing/single-member-harness.ts";
import { reportTurn } from "./turn-timing.ts";
import { height } from "./types.ts";

/** Returns the report on a view that follows views of 100 ms with small blocks. */
function reportAfter({ idle = 0, busy = 0, bytes = 300, clockStep = 0 }) {
  const recent = Array.from({ length: 32 }, () => ({ leader: self, milliseconds: 100, bytes: 300 }));
  const one = startMember(config, self, { ...startMember().state(), turns: { recent } });
  const first = block(1, { body: { batches: [{ ...batch, bytes }] } });
  one.wait(idle);
  one.feed(propose(first));
  one.wait(busy);
  one.stepWall(clockStep);
  one.feed(certified("notarize", 1, first));
  expect(one.state().turns.recent).toHaveLength(32);
  return reportTurn(one.state()).turnDelay;
}

test("a turn's delay excludes idling, clock errors and unusually large blocks", () => {
  expect(reportAfter({ busy: 400 })).toBe(300);
  expect(reportAfter({ busy: 150 })).toBe(1);
  expect(reportAfter({ idle: 900, busy: 100 })).toBe(1);
  expect(reportAfter({ busy: 100, clockStep: 400 })).toBe(1);
  expect(reportAfter({ busy: 400, bytes: 1 << 20 })).toBeUndefined();
});

test("a view without a block is reported unless its leader is down", () => {
  for (const gone of [true, false]) {
    const one = startMember();
    one.feed({ kind: "presence", seat: leaderOfFirst, gone });
    one.feed(certified("nullify", 1, undefined));
    expect("turnDelay" in reportTurn(one.state())).toBe(!gone);
  }
});

test("a block closes the epoch exactly if the root that it names says so", () => {
  for (const closesEpoch of [true, false])
    for (const closing of [true, false]) {
      const [one, first, root] = [startMember(), block(1), hashOf("root")];
      one.feed(propose(first));
      one.feed(certified("finalize", 1, first));
      expect(casts(one.feed(propose(childOf(first, { rootHeight: height(1), root, closing }))))).toEqual([]);
      const effects = one.feed({ kind: "executed", height: height(1), root, coverage, closesEpoch });
      expect(casts(effects)).toEqual([closing === closesEpoch ? "notarize 2" : "nullify 2"]);
    }
});
