/** Tests rule 3 on a single member: which payments it has to have before it signs for its region. */
import { describe, expect, test } from "vitest";
import { startEpoch } from "./state-machine-step.ts";
import { hashOf } from "./testing/cluster.ts";
import {
  batch,
  block,
  casts,
  certified,
  config,
  coverage,
  propose,
  self,
  startMember,
  type TestMember,
} from "./testing/single-member-harness.ts";
import { type Block, height, view } from "./types.ts";

const first = block(1, { body: { batches: [batch] } });

describe("rule 3: a region that signs counts as having all payments up to the block", () => {
  test("no finalize of a final block before its payload is held: its region would count as having it", () => {
    const one = startMember();
    one.feed(propose(first));
    expect(casts(one.feed(certified("finalize", 1, first)))).toEqual([]);
    expect(casts(one.feed({ kind: "batch-held", batch, creator: undefined }))).toEqual(["finalize 1"]);
  });

  test.each([
    ["counts as having the payload", [], ["finalize 1"]],
    ["without its private part does not", [batch.digest], []],
  ])("execution %s", (_, lacking, expected) => {
    const one = startMember();
    one.feed(propose(first));
    one.feed(certified("finalize", 1, first));
    const executed = { height: height(1), root: hashOf("mine"), coverage };
    expect(casts(one.feed({ kind: "executed", ...executed, lacking }))).toEqual(expected);
  });

  const second = block(2, { height: height(2), parentView: view(1), parent: first.hash, time: 100_100 });

  /** Proposes and notarizes these blocks of views from 1 on. Returns how the member votes. */
  const notarized = (one: TestMember, blocks: readonly Block[]) =>
    blocks.flatMap((of) => [
      ...casts(one.feed(propose(of))),
      ...casts(one.feed(certified("notarize", of.header.view, of))),
    ]);

  /** Returns a member that lacks the payload of the first of two notarized blocks. */
  function lacking() {
    const one = startMember();
    expect(notarized(one, [first, second])).toEqual(["notarize 2"]);
    return one;
  }

  test("no finalize before the payload of every block below it is held", () => {
    const effects = lacking().feed({ kind: "batch-held", batch, creator: undefined });
    expect(casts(effects)).toEqual(["finalize 1", "finalize 2"]);
  });

  test("a payload that does not come in a second stops no later block", () => {
    const one = lacking();
    const tick = () => casts(one.feed({ kind: "timer", timer: "gather", view: view(3) }));
    one.wait(999);
    expect(tick()).toEqual([]);
    one.wait(1);
    expect(tick()).toEqual(["finalize 2"]);
    const third = block(3, { height: height(3), parentView: view(2), parent: second.hash, time: 100_200 });
    expect(notarized(one, [third])).toEqual(["notarize 3", "finalize 3"]);
  });

  test.each([
    ["goes on", "something of the last one still is", new Map([[batch.digest, height(1)]]), [block(1)], ["finalize 1"]],
    ["begins anew", "nothing is", new Map(), [first, second], []],
  ])("that second %s in the next epoch if %s missing", (_, __, awaitedBatches, blocks, expected) => {
    const before = { ...lacking().state(), awaitedBatches };
    const executed = { height: height(0), root: config.anchor.root, coverage };
    const one = startMember(config, self, startEpoch(config, self, executed, before));
    one.wait(1_000);
    expect(notarized(one, blocks).filter((vote) => vote.startsWith("finalize"))).toEqual(expected);
  });
});

test("a batch without its private payloads is enough to notarize, and not to finalize", () => {
  const one = startMember();
  one.feed(propose(first));
  expect(casts(one.feed({ kind: "batch-partial", batch }))).toEqual(["notarize 1"]);
  expect(casts(one.feed(certified("notarize", 1, first)))).toEqual([]);
  expect(casts(one.feed({ kind: "batch-held", batch, creator: undefined }))).toEqual(["finalize 1"]);
  expect(one.ignored({ kind: "batch-partial", batch })).toBe("batch-not-needed");
});
