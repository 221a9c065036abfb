import { expect, test } from "vitest";
import { testDirectory } from "../testing/swarm.ts";
import { type Agreement, agreement } from "./block-quorum.ts";
import { agreeOnDirectory } from "./directory.ts";

const four = new Map([
  ["a", 1],
  ["b", 1],
  ["c", 1],
  ["d", 1],
]);

function start(powers: ReadonlyMap<string, number> = four, faultPower = 1): Agreement<string> {
  const agreed = agreement<string>(0);
  agreed.weigh(powers, faultPower);
  return agreed;
}

function say(agreed: Agreement<string>, seat: string, height: number, block: string): string | undefined {
  agreed.report({ seat, height, identity: block, block });
  return agreed.next();
}

test("one report is not enough, two alike are, the third is late", () => {
  const agreed = start();
  expect(say(agreed, "a", 1, "x")).toBeUndefined();
  expect(say(agreed, "a", 1, "x")).toBeUndefined();
  expect(say(agreed, "b", 1, "x")).toBe("x");
  expect(say(agreed, "c", 1, "y")).toBeUndefined();
  expect(agreed.height).toBe(1);
  expect(agreed.pending).toBe(0);
});

test("a liar neither makes an outcome nor stops one", () => {
  const agreed = start();
  expect(say(agreed, "a", 1, "lie")).toBeUndefined();
  expect(say(agreed, "b", 1, "x")).toBeUndefined();
  expect(say(agreed, "c", 1, "x")).toBe("x");
});

test("strangers have no power", () => {
  const agreed = start();
  for (const seat of ["x", "y", "z"]) expect(say(agreed, seat, 1, "x")).toBeUndefined();
});

test("power counts, not heads", () => {
  const agreed = start(
    new Map([
      ["big", 4],
      ["s1", 1],
      ["s2", 1],
      ["s3", 1],
    ]),
    2,
  );
  expect(say(agreed, "s1", 1, "x")).toBeUndefined();
  expect(say(agreed, "s2", 1, "x")).toBeUndefined();
  expect(say(agreed, "s3", 1, "x")).toBe("x");
  expect(say(agreed, "big", 2, "y")).toBe("y");
});

test("a height that one honest seat has reported is waited for", () => {
  const agreed = start();
  expect(say(agreed, "b", 1, "one")).toBeUndefined();
  expect(say(agreed, "a", 2, "two")).toBeUndefined();
  expect(say(agreed, "b", 2, "two")).toBeUndefined();
  expect(say(agreed, "c", 1, "one")).toBe("one");
  expect(agreed.next()).toBe("two");
});

test("blocks without messages are left out, and the heights between are none", () => {
  const agreed = start();
  for (const seat of ["a", "b"]) agreed.report({ seat, height: 7, identity: "x", block: "x" });
  expect(agreed.next()).toBe("x");
  expect(agreed.height).toBe(7);
});

test("a height that a liar made up is passed over once more than the faulty power is past it", () => {
  const agreed = start();
  agreed.report({ seat: "a", height: 3, identity: "lie", block: "lie" });
  agreed.report({ seat: "a", height: 5, identity: "x", block: "x" });
  expect(say(agreed, "b", 5, "x")).toBeUndefined();
  expect(say(agreed, "c", 5, "x")).toBe("x");
});

test("what too few have is missing, whatever one of them says", () => {
  const agreed = start();
  agreed.keepsFrom("a", 50);
  agreed.keepsFrom("b", 70);
  expect(agreed.missingUpTo()).toBeUndefined();
  agreed.keepsFrom("c", 60);
  expect(agreed.missingUpTo()).toBe(49);
  agreed.leaveOut(49);
  expect([agreed.height, agreed.missingUpTo()]).toEqual([49, undefined]);
});

test("a directory is believed when more than the faulty power says it, not only by its own account", () => {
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

test("light seats do not agree on a directory against the heavy ones, though they are more", () => {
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
