import { expect, test } from "vitest";
import { parseOptions } from "./options.ts";

function figuresOf(...args: string[]): readonly string[] {
  const parsed = parseOptions(args);
  return parsed.kind === "run" ? parsed.options.figures : [];
}

test("defaults to three runs of every figure, or of the figures that the peer supports", () => {
  const parsed = parseOptions([]);
  expect(parsed).toMatchObject({ kind: "run", options: { runs: 3, peer: undefined } });
  expect(figuresOf()).toEqual(["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k"]);
  expect(figuresOf("--peer", "cometbft")).toEqual(["a", "b", "c", "f"]);
  expect(figuresOf("--figure", "c, a", "--peer", "cometbft")).toEqual(["c", "a"]);
});

test("with a commit as the peer, defaults to many short runs to detect small differences", () => {
  const short = { figures: ["c", "g"], runs: 10, measureMs: 6_000, warmupMs: 4_000 };
  expect(parseOptions(["--peer", "098f20d"])).toMatchObject({ options: { peer: "098f20d", ...short } });
  const explicit = parseOptions([
    "--peer",
    "HEAD~3",
    "--figure",
    "a",
    "--runs",
    "2",
    "--seconds",
    "3",
    "--warmup",
    "0",
  ]);
  expect(explicit).toMatchObject({ options: { figures: ["a"], runs: 2, measureMs: 3_000, warmupMs: 0 } });
});

test.each([
  [["--figure", "a,x"], "no figure x"],
  [["--peer", "098f20d", "--figure", "e"], "no figure e: there are a, b, c, f, g, h"],
  [["--runs", "0"], "--runs"],
  [["--runs", "1.5"], "--runs"],
  [["--seconds", "soon"], "--seconds"],
  [["--soak", "0"], "--soak"],
  [["--port-base", "x"], "--port-base"],
  [["--nonsense"], "--nonsense"],
  [["stray"], "stray"],
])("%j is rejected with a reason that names it", (args, reason) => {
  const parsed = parseOptions(args);
  expect(parsed.kind === "wrong" ? parsed.reason : parsed.kind).toContain(reason);
});
