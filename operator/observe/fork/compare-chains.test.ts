import { describe, expect, test } from "vitest";
import type { Block } from "../../../protocol/consensus/types.ts";
import { type Finality, verifyFinality } from "../../../protocol/ledger/proofs/finality-proof.ts";
import { blocksOf, findDoubleSigners, type Holder, type Verdict } from "./bisect.ts";
import { compareChains, type Member } from "./compare-chains.ts";
import { anchor, type Branch, branch, forged, proofOf } from "./testing/branches.ts";

const main = branch("main", { length: 100 });
const upTo = (length: number) => branch("main", { length, after: main.blocks.slice(0, length) });
/** Another chain from height 71 on, also signed by a quorum. */
const other = (options = {}) =>
  branch("other", { length: 90, after: main.blocks.slice(0, 70), by: [1, 2, 3], ...options });

const asked: [string, number][] = [];
const member = (name: string, { show }: Pick<Branch, "show">): Member => ({
  name,
  async show(height) {
    asked.push([name, height]);
    const document = show(height);
    return document ? { kind: "shown", document } : { kind: "failed", reason: "answered 404" };
  },
});
/** A branch that no longer shows blocks up to this height. */
const pruned = ({ show }: Branch, lost: number) => ({
  show: (height: number) => (height === 0 || height > lost ? show(height) : undefined),
});
const checkpoint = (name: string, blocks: readonly Block[], by = [0, 1, 2]): Holder => {
  const proof = verifyFinality(proofOf(blocks, by), anchor);
  return { name, blocks: blocksOf(proof as Finality), lost: Number.POSITIVE_INFINITY };
};
const forkOf = (verdict: Verdict) => {
  if (verdict.kind !== "forked") throw new Error(`no fork: ${JSON.stringify(verdict)}`);
  return { ...verdict, holders: verdict.sides.map(({ holders }) => holders) };
};

describe("one chain", () => {
  test("is reported for members at the same height or lagging", async () => {
    const members = [member("a", main), member("b", main), member("c", upTo(40)), member("d", upTo(97))];
    const { verdict, uncounted } = await compareChains(members, [], [anchor]);
    expect(verdict).toEqual({ kind: "one-chain", height: 100, holders: expect.arrayContaining(["a", "b", "c", "d"]) });
    expect(uncounted).toEqual([]);
  });

  test("ignores members that do not respond or return blocks without a quorum", async () => {
    const byzantine = { show: (height: number) => forged(other().show(height)!, main.show(1)!) };
    const silent = { show: () => undefined };
    const members = [member("a", main), member("b", main), member("byzantine", byzantine), member("silent", silent)];
    const { verdict, uncounted } = await compareChains(members, [], [anchor]);
    expect(verdict).toMatchObject({ kind: "one-chain", height: 100, holders: ["a", "b"] });
    expect(uncounted).toEqual([
      { name: "byzantine", reason: "shows a block that is not proven final: it is not signed by a quorum of epoch 0" },
      { name: "silent", reason: "answered 404" },
    ]);
  });

  test("has carriers of the height of its closing block", async () => {
    const closing = branch("main", { length: 5, after: main.blocks.slice(0, 4), closing: true });
    const last = closing.blocks[4]!;
    const carrier = branch("carrier", {
      length: 5,
      after: [...main.blocks.slice(0, 3), last],
      closing: true,
      later: 1,
    });
    const shows = (blocks: readonly Block[]) => ({ show: () => proofOf(blocks, [0, 1, 2]) });
    const members = [
      member("closed", shows(closing.blocks.slice(3))),
      member("carried", shows([...closing.blocks.slice(3), carrier.blocks[4]!])),
      member("alone", shows([carrier.blocks[4]!])),
    ];
    const { verdict } = await compareChains(members, [], [anchor]);
    expect(verdict).toMatchObject({ kind: "one-chain", height: 5, holders: ["closed", "carried"] });
  });

  test("does not join groups that keep no block of a common height", async () => {
    const here = ["a", "b", "c"].map((name) => member(name, pruned(main, 95)));
    const there = ["x", "y"].map((name) => member(name, other()));
    const { verdict, uncounted } = await compareChains([...there, ...here], [], [anchor]);
    expect(verdict).toEqual({ kind: "one-chain", height: 100, holders: ["a", "b", "c"] });
    expect(uncounted.map(({ name }) => name)).toEqual(["x", "y"]);
  });

  test("a single member gives nothing to compare", async () => {
    const { verdict, uncounted } = await compareChains([member("a", main)], [], [anchor]);
    expect(verdict).toEqual({ kind: "one-chain", height: 0, holders: [] });
    expect(uncounted).toEqual([{ name: "a", reason: "shows no block of a height that another shows" }]);
  });
});

describe("a fork", () => {
  test("is found at the first differing blocks, with their holders and signers", async () => {
    asked.length = 0;
    const members = [member("a", main), member("b", upTo(95)), member("c", other()), member("behind", upTo(60))];
    const { verdict, uncounted } = await compareChains(members, [], [anchor]);
    const fork = forkOf(verdict);
    expect(fork).toMatchObject({ height: 71, first: true, holders: [["a", "b"], ["c"]] });
    expect(fork.sides.map(({ block }) => block.hash)).toEqual([main.blocks[70]!.hash, other().blocks[70]!.hash]);
    expect(uncounted).toEqual([{ name: "behind", reason: "shows no block of that height" }]);
    // The search bisects instead of reading every block.
    expect(asked.length).toBeLessThan(24);
    const doubleSigners = findDoubleSigners(fork.sides);
    expect(doubleSigners).toMatchObject({ power: 2, fault: 1, proven: true });
    expect(doubleSigners.members.map(({ id }) => id)).toEqual(["seat-1", "seat-2"]);
  });

  test("is not hidden by a member that is ahead and shows each of the others their own branch", async () => {
    const both = { show: (height: number) => (height === 90 ? other() : main).show(height) };
    const members = [member("a", upTo(95)), member("both", both), member("c", other())];
    expect(forkOf((await compareChains(members, [], [anchor])).verdict).height).toBeLessThanOrEqual(90);
  });

  test("of different views proves nothing against a single member", async () => {
    const { verdict } = await compareChains([member("a", main), member("c", other({ later: 5 }))], [], [anchor]);
    expect(findDoubleSigners(forkOf(verdict).sides)).toMatchObject({ power: 2, proven: false });
  });

  test("is found past members that no longer have old blocks, or hide them", async () => {
    const members = [member("a", pruned(main, 80)), member("b", pruned(main, 99)), member("c", other())];
    const { verdict } = await compareChains(members, [], [anchor]);
    expect(forkOf(verdict)).toMatchObject({ height: 81, first: false, holders: [["a"], ["c"]] });
  });

  test("shows in checkpoints alone, and between one and a member", async () => {
    const ours = checkpoint("ours", main.blocks.slice(72, 80));
    const theirs = checkpoint("theirs", other().blocks.slice(68, 76), [1, 2, 3]);
    const early = checkpoint("early", main.blocks.slice(60, 68));
    const offline = await compareChains([], [ours, theirs, early], [anchor]);
    expect(forkOf(offline.verdict)).toMatchObject({ height: 73, first: false, holders: [["ours"], ["theirs"]] });
    const online = await compareChains([member("a", main)], [theirs, early], [anchor]);
    expect(forkOf(online.verdict)).toMatchObject({ height: 71, first: true, holders: [["theirs"], ["a"]] });
  });
});
