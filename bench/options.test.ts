import { expect, test } from "vitest";
import { parseOptions } from "./options.ts";

function figuresOf(...args: string[]): readonly string[] {
  const parsed = parseOptions(args);
  return parsed.kind === "run" ? parsed.options.figures : [];
}

test("defaults to three runs of every figure, or of the figures that the peer supports", () => {
  const parsed = parseOptions([]);
  expect(parsed).toMatchObject({ kind: "run", options: { runs: 3, peer: undefined } });
  expect(figuresOf()).toEqual([
    "files",
    "singles",
    "latency",
    "alone",
    "xml",
    "resources",
    "leader-kill",
    "cpu",
    "audit",
    "overload",
    "resources-singles",
  ]);
  expect(figuresOf("--peer", "cometbft")).toEqual(["files", "singles", "latency", "alone", "leader-kill"]);
  expect(figuresOf("--peer", "cometbft,postgresql")).toContain("singles");
  expect(figuresOf("--figure", "alone, files", "--peer", "cometbft")).toEqual(["alone", "files"]);
});

test("with a commit as the peer, defaults to many short runs to detect small differences", () => {
  const short = { figures: ["alone", "cpu"], runs: 10, measureMs: 6_000, warmupMs: 4_000 };
  expect(parseOptions(["--peer", "098f20d"])).toMatchObject({ options: { peer: "098f20d", ...short } });
  const explicit = parseOptions("--peer HEAD~3 --figure files --runs 2 --seconds 3 --warmup 0".split(" "));
  expect(explicit).toMatchObject({ options: { figures: ["files"], runs: 2, measureMs: 3_000, warmupMs: 0 } });
});

test.each([
  [["--figure", "files,x"], "no figure x"],
  [
    ["--peer", "098f20d", "--figure", "resources"],
    "no figure resources: there are files, singles, latency, alone, leader-kill, cpu",
  ],
  [["--figure", "files,documents"], "without other figures"],
  [["--scenario", "post"], "need --figure documents"],
  [["--figure", "documents", "--scenario", "x"], "--scenario takes"],
  [["--figure", "documents", "--window", "0"], "--window"],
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

test("an age has a unit and a rate, and replaces the figures", () => {
  expect(parseOptions(["--age", "1d"])).toMatchObject({ options: { age: { seconds: 86_400, rate: 1_000 } } });
  for (const args of ["--age 1", "--age 6d", "--rate 5", "--age 1h --rate 0", "--age 1h --figure files"])
    expect(parseOptions(args.split(" ")).kind, args).toBe("wrong");
});
