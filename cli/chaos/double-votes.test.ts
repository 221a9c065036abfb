import { expect, test } from "vitest";
import { findDoubleVotes } from "./double-votes.ts";

const line = (vote: string, block: string, view = 7, peerId = "ann") =>
  JSON.stringify({ event: "vote-received", peerId, vote, epoch: 1, view, block });
const toLogs = (...lines: readonly (readonly string[])[]) => new Map(lines.map((each, i) => [`log ${i}`, each]));

test("detects a double vote split across two logs", () => {
  expect(findDoubleVotes(toLogs([line("notarize", "a")], [line("notarize", "b")]))).toHaveLength(1);
  expect(findDoubleVotes(toLogs([line("nullify", "0")], [line("finalize", "a")]))).toHaveLength(1);
});

test("repeated votes, different kinds, views or members are not double votes", () => {
  const votes = [line("notarize", "a"), line("finalize", "a"), line("suspect", "c"), line("suspect", "d")];
  const elsewhere = [line("notarize", "b", 8), line("nullify", "0", 8), line("notarize", "b", 7, "bob")];
  expect(findDoubleVotes(toLogs(votes, [...votes, ...elsewhere]))).toEqual([]);
});
