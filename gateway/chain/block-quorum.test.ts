import { expect, test } from "vitest";
import { testDirectory } from "../testing/fake-swarm.ts";
import { type BlockQuorum, createBlockQuorum } from "./block-quorum.ts";
import { agreeOnDirectory } from "./directory.ts";

const four = new Map([
  ["a", 1],
  ["b", 1],
  ["c", 1],
  ["d", 1],
]);

function start(powers: ReadonlyMap<string, number> = four, faultPower = 1): BlockQuorum<string> {
  const agreed = createBlockQuorum<string>(0);
  agreed.setPowers(powers, faultPower);
  return agreed;
}

function reportBlock(agreed: BlockQuorum<string>, seat: string, height: number, block: string): string | undefined {
  agreed.report({ seat, height, identity: block, block });
  return agreed.next();
}

test("one report is not enough, two matching ones are, and a third is ignored", () => {
  const agreed = start();
  expect(reportBlock(agreed, "a", 1, "x")).toBeUndefined();
  expect(reportBlock(agreed, "a", 1, "x")).toBeUndefined();
  expect(reportBlock(agreed, "b", 1, "x")).toBe("x");
  expect(reportBlock(agreed, "c", 1, "y")).toBeUndefined();
  expect(agreed.height).toBe(1);
  expect(agreed.pending).toBe(0);
});

test("a Byzantine validator can neither forge nor block an outcome", () => {
  const agreed = start();
  expect(reportBlock(agreed, "a", 1, "lie")).toBeUndefined();
  expect(reportBlock(agreed, "b", 1, "x")).toBeUndefined();
  expect(reportBlock(agreed, "c", 1, "x")).toBe("x");
});

test("non-members have no voting power", () => {
  const agreed = start();
  for (const seat of ["x", "y", "z"]) expect(reportBlock(agreed, seat, 1, "x")).toBeUndefined();
});

test("reports are weighted by power, not counted by seat", () => {
  const agreed = start(
    new Map([
      ["big", 4],
      ["s1", 1],
      ["s2", 1],
      ["s3", 1],
    ]),
    2,
  );
  expect(reportBlock(agreed, "s1", 1, "x")).toBeUndefined();
  expect(reportBlock(agreed, "s2", 1, "x")).toBeUndefined();
  expect(reportBlock(agreed, "s3", 1, "x")).toBe("x");
  expect(reportBlock(agreed, "big", 2, "y")).toBe("y");
});

test("a height that one honest seat has reported is waited for", () => {
  const agreed = start();
  expect(reportBlock(agreed, "b", 1, "one")).toBeUndefined();
  expect(reportBlock(agreed, "a", 2, "two")).toBeUndefined();
  expect(reportBlock(agreed, "b", 2, "two")).toBeUndefined();
  expect(reportBlock(agreed, "c", 1, "one")).toBe("one");
  expect(agreed.next()).toBe("two");
});

test("heights of blocks without messages are skipped", () => {
  const agreed = start();
  for (const seat of ["a", "b"]) agreed.report({ seat, height: 7, identity: "x", block: "x" });
  expect(agreed.next()).toBe("x");
  expect(agreed.height).toBe(7);
});

test("a height that a Byzantine validator invented is skipped once more than F power is past it", () => {
  const agreed = start();
  agreed.report({ seat: "a", height: 3, identity: "lie", block: "lie" });
  agreed.report({ seat: "a", height: 5, identity: "x", block: "x" });
  expect(reportBlock(agreed, "b", 5, "x")).toBeUndefined();
  expect(reportBlock(agreed, "c", 5, "x")).toBe("x");
});

test("blocks that too few validators retain are missing, whatever one of them claims", () => {
  const agreed = start();
  agreed.setRetainedFrom("a", 50);
  agreed.setRetainedFrom("b", 70);
  expect(agreed.missingUpTo()).toBeUndefined();
  agreed.setRetainedFrom("c", 60);
  expect(agreed.missingUpTo()).toBe(49);
  agreed.skipTo(49);
  expect([agreed.height, agreed.missingUpTo()]).toEqual([49, undefined]);
});

test("a directory needs more than F configured power, not only the power that it claims itself", () => {
  const honest = testDirectory();
  const forged = testDirectory();
  forged.institutions[0]!.bic = "DEUTDEFFXXX";
  const said = (...answers: readonly (readonly [string, typeof honest])[]) =>
    agreeOnDirectory(
      answers.map(([seat, response]) => ({ seat, response })),
      four,
    );
  expect(said(["a", honest])).toBeUndefined();
  expect(said(["a", honest], ["a", honest])).toBeUndefined();
  expect(said(["a", forged], ["b", honest])).toBeUndefined();
  expect(said(["a", forged], ["b", honest], ["c", honest])?.institution("QSWADEFFXXX")).toBe(0);
  // This validator claims that it has all the power, and that none may be faulty.
  const alone = testDirectory(["a"]);
  expect(said(["a", alone])).toBeUndefined();
  expect(said(["a", alone], ["b", honest], ["c", honest])?.powers.size).toBe(4);
});

test("a majority of low-power seats cannot outvote high-power seats on the directory", () => {
  const powers = { a: 4, b: 4, c: 4, d: 1, e: 1, f: 1, g: 1 };
  const seats = Object.keys(powers);
  const [honest, forged] = [testDirectory(seats), testDirectory(seats)];
  for (const member of honest.members) member.power = BigInt(powers[member.seat as keyof typeof powers]);
  honest.faultPower = 5n;
  const answers = seats.map((seat) => ({ seat, response: seat < "d" ? honest : forged }));
  const configured = new Map(Object.entries(powers));
  expect(agreeOnDirectory(answers, configured)?.faultPower).toBe(5);
  expect(agreeOnDirectory(answers.slice(3), configured)).toBeUndefined();
});
