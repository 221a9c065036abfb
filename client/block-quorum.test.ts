import { toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { agreeOnDirectory, directoryReply } from "../gateway/chain/participant-directory.ts";
import { testDirectory } from "../gateway/testing/directory-fixture.ts";
import { type GetDirectoryResponse, GetDirectoryResponseSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import { type BlockQuorum, createBlockQuorum } from "./block-quorum.ts";
import { configuredTrust, equalTrust } from "./trust.ts";

const four = new Map(Object.entries({ a: 1, b: 1, c: 1, d: 1 }));

function start(powers: ReadonlyMap<string, number> = four, faultPower = 1): BlockQuorum<string> {
  const quorum = createBlockQuorum<string>(0);
  quorum.setTrust({ powers, faultPower });
  return quorum;
}

function reportBlock(quorum: BlockQuorum<string>, seat: string, height: number, block: string): string | undefined {
  quorum.report({ seat, height, identity: block, block });
  return quorum.next();
}

test("one report is not enough, two matching ones are, and a third is ignored", () => {
  const quorum = start();
  expect(reportBlock(quorum, "a", 1, "x")).toBeUndefined();
  expect(reportBlock(quorum, "a", 1, "x")).toBeUndefined();
  expect(reportBlock(quorum, "b", 1, "x")).toBe("x");
  expect(reportBlock(quorum, "c", 1, "y")).toBeUndefined();
  expect(quorum.height).toBe(1);
  expect(quorum.pending).toBe(0);
});

test("a Byzantine validator can neither forge nor block an outcome", () => {
  const quorum = start();
  expect(reportBlock(quorum, "a", 1, "lie")).toBeUndefined();
  expect(reportBlock(quorum, "b", 1, "x")).toBeUndefined();
  expect(reportBlock(quorum, "c", 1, "x")).toBe("x");
});

test("a seat's bytes are pending until its reports are replaced, agreed on or skipped", () => {
  const quorum = start();
  const report = (seat: string, height: number, bytes: number) =>
    quorum.report({ seat, height, bytes, identity: "x", block: "x" });
  const pending = () => ["a", "b"].map(quorum.pendingBytes);
  for (const height of [1, 2, 3]) report("a", height, 100);
  report("a", 1, 5);
  report("b", 1, 7);
  expect(pending()).toEqual([205, 7]);
  quorum.next();
  expect(pending()).toEqual([200, 0]);
  quorum.skipTo(2);
  expect(pending()).toEqual([100, 0]);
});

test("non-members have no voting power", () => {
  const quorum = start();
  for (const seat of ["x", "y", "z"]) expect(reportBlock(quorum, seat, 1, "x")).toBeUndefined();
});

test("reports are weighted by power, not counted by seat", () => {
  const quorum = start(new Map(Object.entries({ big: 4, s1: 1, s2: 1, s3: 1 })), 2);
  expect(reportBlock(quorum, "s1", 1, "x")).toBeUndefined();
  expect(reportBlock(quorum, "s2", 1, "x")).toBeUndefined();
  expect(reportBlock(quorum, "s3", 1, "x")).toBe("x");
  expect(reportBlock(quorum, "big", 2, "y")).toBe("y");
});

test("a height that one honest seat has reported is waited for", () => {
  const quorum = start();
  expect(reportBlock(quorum, "b", 1, "one")).toBeUndefined();
  expect(reportBlock(quorum, "a", 2, "two")).toBeUndefined();
  expect(reportBlock(quorum, "b", 2, "two")).toBeUndefined();
  expect(reportBlock(quorum, "c", 1, "one")).toBe("one");
  expect(quorum.next()).toBe("two");
});

test("heights of blocks without messages are skipped", () => {
  const quorum = start();
  for (const seat of ["a", "b"]) quorum.report({ seat, height: 7, identity: "x", block: "x" });
  expect(quorum.next()).toBe("x");
  expect(quorum.height).toBe(7);
});

test("a height that a Byzantine validator invented is skipped once more than F power is past it", () => {
  const quorum = start();
  quorum.report({ seat: "a", height: 3, identity: "lie", block: "lie" });
  quorum.report({ seat: "a", height: 5, identity: "x", block: "x" });
  expect(reportBlock(quorum, "b", 5, "x")).toBeUndefined();
  expect(reportBlock(quorum, "c", 5, "x")).toBe("x");
});

test("blocks that too few validators retain are missing, whatever one of them claims", () => {
  const quorum = start();
  quorum.setRetainedFrom("a", 50);
  quorum.setRetainedFrom("b", 70);
  expect(quorum.missingUpTo()).toBeUndefined();
  quorum.setRetainedFrom("c", 60);
  expect(quorum.missingUpTo()).toBe(49);
  quorum.skipTo(49);
  expect([quorum.height, quorum.missingUpTo()]).toEqual([49, undefined]);
});

const encode = (directory: GetDirectoryResponse) => toBinary(GetDirectoryResponseSchema, directory);

test("a directory needs more than F configured power, not only the power that it claims itself", () => {
  const honest = testDirectory();
  const forged = testDirectory();
  forged.institutions[0]!.bic = "DEUTDEFFXXX";
  const agreeOn = (...answers: readonly (readonly [string, typeof honest])[]) =>
    agreeOnDirectory(
      answers.map(([seat, response]) => directoryReply(seat, encode(response))),
      equalTrust([...four.keys()]),
    );
  expect(agreeOn(["a", honest])).toBeUndefined();
  expect(agreeOn(["a", honest], ["a", honest])).toBeUndefined();
  expect(agreeOn(["a", forged], ["b", honest])).toBeUndefined();
  expect(agreeOn(["a", forged], ["b", honest], ["c", honest])?.institution("QSWADEFFXXX")).toBe(0);
  // This validator claims that it has all the power, and that none may be faulty.
  const alone = testDirectory(["a"]);
  expect(agreeOn(["a", alone])).toBeUndefined();
  expect(agreeOn(["a", alone], ["b", honest], ["c", honest])?.powers.size).toBe(4);
});

test("a lagging validator and one that echoes it do not take the directory back, but a restore does", () => {
  const [old, recent, restored] = [testDirectory(), testDirectory(), testDirectory()];
  recent.institutions[0]!.policyRevision = 1n;
  restored.chainId = new Uint8Array(32).fill(99);
  const seats = [...four.keys()];
  const agreeOn = (responses: readonly GetDirectoryResponse[], before?: ReturnType<typeof agreeOnDirectory>) =>
    agreeOnDirectory(
      responses.map((response, at) => directoryReply(seats[at]!, encode(response))),
      equalTrust(seats),
      before,
    );
  const known = agreeOn([recent, recent])!;
  expect(agreeOn([old, old, recent, recent])?.revision).toBe(known.revision);
  expect(agreeOn([old, old, old, recent])?.revision).toBe(known.revision - 1);
  expect(agreeOn([old, old, recent], known)).toBeUndefined();
  expect(agreeOn([restored, restored], known)?.chainId).toEqual(restored.chainId);
});

test("a majority of low-power seats cannot outvote high-power seats on the directory", () => {
  const powers = { a: 4, b: 4, c: 4, d: 1, e: 1, f: 1, g: 1 };
  const seats = Object.keys(powers);
  const [honest, forged] = [testDirectory(seats), testDirectory(seats)];
  for (const member of honest.members) member.power = BigInt(powers[member.seat as keyof typeof powers]);
  honest.faultPower = 5n;
  const answers = seats.map((seat) => directoryReply(seat, encode(seat < "d" ? honest : forged)));
  const configured = configuredTrust(Object.entries(powers).map(([seat, power]) => ({ seat, power })));
  expect(agreeOnDirectory(answers, configured)?.faultPower).toBe(5);
  expect(agreeOnDirectory(answers.slice(3), configured)).toBeUndefined();
});
