import { describe, expect, test } from "vitest";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { blockWith } from "../codec/testing/builders.ts";
import { regionBitmap } from "../consensus/regions/bitmap.ts";
import type { Body, CoverageChange, Header, Proposal, RegionBallot, RegionCertificate } from "../consensus/types.ts";
import { epoch, seatIndex, view } from "../consensus/types.ts";
import { type BlockRules, signProposal, verifyProposal } from "./proposal-verification.ts";
import { certify, testMembers } from "./testing/members.ts";

const set = testMembers([1, 1, 1, 1], { revealInterval: 4 });
const { config, members } = set;
const leader = seatIndex(2);

function header(change: Partial<Header> = {}) {
  const { chainId, epoch, anchor } = config;
  return { chainId, epoch, view: view(5), parent: anchor.hash, proposer: leader, root: anchor.root, ...change };
}

interface Draft {
  readonly header?: Partial<Header>;
  readonly body?: Partial<Body>;
  readonly reveal?: Uint8Array;
  readonly signer?: number;
}

function proposal({ header: change, body, reveal, signer = leader }: Draft = {}): Proposal {
  const block = blockWith(header(change), body, reveal);
  return signProposal(set.peer(signer), config, { block, finalization: undefined });
}

const rules: BlockRules = { isAdmissibleInBlock: () => true };

function check(given: Proposal, change: Partial<BlockRules> = {}): string {
  const result = runToCompletion(verifyProposal(members, given, { ...rules, ...change }));
  return result.kind === "verified" ? "verified" : `${result.kind}: ${result.reason}`;
}

function certified(kind: "suspect" | "sight", region: string): RegionCertificate {
  const ballot: RegionBallot = { kind, epoch: config.epoch, modeSeq: 0, regions: regionBitmap(config, [region]) };
  return certify(config, ballot, [0, 1, 3], set.bls);
}

const change = (fields: Partial<CoverageChange> = {}): CoverageChange => ({
  kind: "degrade-region",
  regions: ["region-2"],
  certificate: certified("suspect", "region-2"),
  ...fields,
});

test("a leader's proposal is verified as it is", () => {
  const given = proposal();
  expect(runToCompletion(verifyProposal(members, given, rules))).toEqual({ kind: "verified", proposal: given });
});

describe("forged: nothing is held against the leader it names", () => {
  test("signed by another member", () => {
    expect(check(proposal({ signer: 1 }))).toBe("forged: the signature is not its proposer's");
  });
  test("a proposer outside the set, another epoch", () => {
    expect(check(proposal({ header: { proposer: seatIndex(4) } }))).toBe("forged: its proposer is not in the set");
    expect(check(proposal({ header: { epoch: epoch(1) } }))).toBe("forged: its proposer is not in the set");
  });
  test("another block under the signature", () => {
    const { signature } = proposal();
    expect(check({ ...proposal({ header: { time: 2_001 } }), signature })).toBe(
      "forged: the signature is not its proposer's",
    );
  });
});

describe("reveals", () => {
  const due = { header: { view: view(8) } };
  const reveal = set.bls(leader).signReveal(config, { epoch: config.epoch, view: view(8) });
  test("due in every fourth view", () => {
    expect(check(proposal({ ...due, reveal }))).toBe("verified");
    expect(check(proposal(due))).toBe("invalid: a reveal is missing or not due");
    expect(check(proposal({ reveal }))).toBe("invalid: a reveal is missing or not due");
  });
  test("the proposer's own, of this view", () => {
    const others = set.bls(1).signReveal(config, { epoch: config.epoch, view: view(8) });
    const earlier = set.bls(leader).signReveal(config, { epoch: config.epoch, view: view(4) });
    for (const wrong of [others, earlier, new Uint8Array(96)])
      expect(check(proposal({ ...due, reveal: wrong }))).toBe("invalid: the reveal is not its proposer's");
  });
});

describe("coverage changes", () => {
  const bearing = (one: CoverageChange) => check(proposal({ body: { coverage: [one] } }));
  test("need a quorum certificate for exactly that change", () => {
    expect(bearing(change())).toBe("verified");
    expect(bearing(change({ kind: "restore-region", certificate: certified("sight", "region-2") }))).toBe("verified");
  });
  test.each<[string, CoverageChange]>([
    ["of another region", change({ regions: ["region-1"] })],
    ["of one region more", change({ regions: ["region-2", "region-3"] })],
    ["of another kind", change({ kind: "restore-region" })],
    ["sighted, not suspected", change({ certificate: certified("sight", "region-2") })],
    ["replayed for another mode", change({ certificate: { ...certified("suspect", "region-2"), modeSeq: 1 } })],
    ["below the quorum", change({ certificate: { ...certified("suspect", "region-2"), signers: [seatIndex(0)] } })],
  ])("refused: %s", (_, one) => expect(bearing(one)).toBe("invalid: a coverage change without its quorum"));
});

test("every governance transaction is checked for admissibility", () => {
  const transactions = [1, 2].map((i) => ({ bytes: Uint8Array.of(i), closesEpoch: false }));
  const given = proposal({ body: { governance: transactions } });
  const asked: number[] = [];
  const isAdmissibleInBlock: BlockRules["isAdmissibleInBlock"] = ({ bytes }) => asked.push(bytes[0] ?? 0) > 0;
  const result = runToCompletion(verifyProposal(members, given, { ...rules, isAdmissibleInBlock }));
  expect([result.kind, asked]).toEqual(["verified", [1, 2]]);
  expect(check(given, { isAdmissibleInBlock: () => false })).toBe(
    "invalid: a governance transaction that no block may carry now",
  );
});

test("nothing follows a transaction that closes the epoch", () => {
  const governance = [1, 2].map((i) => ({ bytes: Uint8Array.of(i), closesEpoch: true }));
  expect(check(proposal({ body: { governance: governance.slice(1) } }))).toBe("verified");
  expect(check(proposal({ body: { governance } }))).toContain("follows one that closes the epoch");
});

test("a header may contain the head of an audit trail", () => {
  const given = proposal({ header: { trail: { trail: 1, size: 7, root: config.anchor.root } } });
  expect(check(given)).toBe("verified");
});
