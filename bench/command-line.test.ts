import { expect, test } from "vitest";
import { parseOptions } from "./command-line.ts";

const parse = (line: string) => parseOptions(line.split(" "));

test("defaults to three runs of documents", () => {
  const options = { figure: "documents", scenario: ["post", "grpc"], runs: 3, warmupMs: 20_000, measureMs: 5_000 };
  expect(parseOptions([])).toMatchObject({ kind: "run", options });
});

test("options replace a figure's own times", () => {
  expect(parse("--figure wan --warmup 0")).toMatchObject({ options: { warmupMs: 0, measureMs: 10_000 } });
});

test("an age has a unit", () => {
  expect(parse("--figure age --age 1d")).toMatchObject({ options: { age: 86_400 } });
});

test("bounds are selected by the beginnings of their names", () => {
  const boundNames = [
    "payments/late-reader",
    "payments/late-reader-backlog",
    "sites/maintenance-gap",
    "sites/maintenance-turn",
  ];
  expect(parse("--bounds sites payments/late")).toMatchObject({ options: { figure: "bounds", boundNames } });
});

test.each([
  ["--bounds late", `no bound's name begins with "late"`],
  ["--bounds --figure cost", "--bounds excludes"],
  ["--long", "takes no --long"],
  ["--figure x", "--figure"],
  ["--figure files --scenario post", "takes no --scenario"],
  ["--scenario post,x", "--scenario"],
  ["--sweep out.svg --peer HEAD", "--sweep excludes"],
  ["--window 0", "--window"],
  ["--runs 1.5", "--runs"],
  ["--seconds soon", "--seconds"],
  ["--figure age --age 1", "--age"],
  ["--figure age --age 6d", "--age"],
  ["--figure age --rate 0", "--rate"],
  ["--figure shards --counts 1,0", "--counts"],
  ["--nonsense", "--nonsense"],
  ["stray", "stray"],
])("%s is rejected with a reason that names it", (line, reason) => {
  expect(parse(line)).toEqual({ kind: "wrong", reason: expect.stringContaining(reason) });
});
