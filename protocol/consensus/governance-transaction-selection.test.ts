import { describe, expect, test } from "vitest";
import { buildTransaction } from "../ledger/governance-transaction.ts";
import { evidenceMagic } from "./governance-transaction-header.ts";
import {
  casts,
  config,
  coverage,
  leaderOfFirst,
  propose,
  startMember,
  block as toBlock,
} from "./testing/single-member-harness.ts";
import type { Effect, GovernanceTransaction } from "./types.ts";
import { height } from "./types.ts";

const sign = { key: 0, sign: () => new Uint8Array(64) };
const numbered = (sequence: number, kind: "fund" | "close") =>
  buildTransaction(
    config.chainId,
    sequence,
    kind === "close"
      ? { kind: "set-parameters", parameters: {} }
      : { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 1 },
    [sign],
  );
const ofSeat: GovernanceTransaction = { bytes: new Uint8Array([1]), closesEpoch: true };
const evidence: GovernanceTransaction = { bytes: Uint8Array.of(...evidenceMagic, 2), closesEpoch: false };

/** Returns how a member reacts to the first leader's block that carries these transactions. */
function reactionTo(governance: readonly GovernanceTransaction[], sequence: number): readonly string[] {
  const one = startMember();
  one.feed({ kind: "executed", height: height(1), root: config.anchor.root, coverage, sequence });
  return casts(one.feed(propose(toBlock(1, { closing: governance.some((t) => t.closesEpoch), body: { governance } }))));
}

describe("a block that would end its epoch", () => {
  const [fund, close] = [(n: number) => numbered(n, "fund"), (n: number) => numbered(n, "close")];
  test.each<[string, readonly GovernanceTransaction[], string]>([
    ["by a transaction in its turn", [close(7)], "notarize 1"],
    ["after another of the same block", [fund(7), close(8)], "notarize 1"],
    ["by one that was executed long ago", [close(3)], "nullify 1"],
    ["by one whose turn has not come", [close(8)], "nullify 1"],
    ["by one that another took the turn of", [fund(7), close(7)], "nullify 1"],
    ["by a seat's, which has no number", [ofSeat], "notarize 1"],
  ])("%s", (_, governance, expected) => expect(reactionTo(governance, 7)).toEqual([expected]));

  test("a block that closes nothing must be in sequence too", () =>
    expect(reactionTo([fund(3), evidence], 7)).toEqual(["nullify 1"]));
});

const proposals = (effects: readonly Effect[]) =>
  effects.flatMap((effect) => (effect.kind === "propose" ? [effect.body.governance] : []));

test("a leader proposes evidence first, then numbered transactions in sequence, and nothing after one that closes the epoch", () => {
  const one = startMember(config, leaderOfFirst);
  const give = (transaction: GovernanceTransaction) =>
    proposals(one.feed({ kind: "governance", transaction, chargedTo: "" }));
  const [first, second, third] = [numbered(0, "fund"), numbered(1, "close"), numbered(2, "fund")];
  // These transactions are out of sequence: no leader proposes them, and no member waits for a block with them.
  expect([third, second].flatMap(give)).toEqual([]);
  one.feed({ kind: "disk", healthy: false });
  for (const transaction of [ofSeat, first, evidence]) give(transaction);
  expect(proposals(one.feed({ kind: "disk", healthy: true }))).toEqual([[evidence, first, second]]);
  one.feed({ kind: "governance-void", transactions: [first, second] });
  expect(one.state().governance.map(({ transaction }) => transaction)).toEqual([third, ofSeat, evidence]);
});

/** Returns a request of a bank: its number, then as many bytes as it takes. */
const request = (n: number, bytes = 2): GovernanceTransaction => {
  return { bytes: new Uint8Array(bytes).fill(9, 0, 1).fill(n, 1), closesEpoch: false };
};

describe("a pool that one bank's requests have filled", () => {
  const filled = () => {
    const one = startMember(config, leaderOfFirst);
    one.feed({ kind: "disk", healthy: false });
    const give = (transaction: GovernanceTransaction, chargedTo: string) =>
      one.ignored({ kind: "governance", transaction, chargedTo });
    for (let i = 0; i < 64; i++) give(request(i), "A");
    const next = () => proposals(one.feed({ kind: "disk", healthy: true }))[0];
    return { give, next, pool: () => one.state().governance.map(({ transaction }) => transaction) };
  };

  test("rejects that bank's requests, but accepts evidence, numbered transactions and another bank's requests", () => {
    const { give, next, pool } = filled();
    expect(give(request(64), "A")).toBe("governance-pool-full");
    const [asked, other] = [numbered(0, "fund"), request(65)];
    expect([give(other, "B"), give(asked, ""), give(evidence, "a member")]).toEqual([undefined, undefined, undefined]);
    expect(pool()).toEqual([...Array.from({ length: 63 }, (_, i) => request(i)), other, asked, evidence]);
    expect(next()).toEqual([evidence, asked, request(0), other, ...[1, 2, 3, 4].map((i) => request(i))]);
  });

  test("accepts one proof against each member, however many there are", () => {
    const { give, pool } = filled();
    const proof = (n: number) => ({ ...evidence, bytes: Uint8Array.of(...evidenceMagic, n) });
    expect(give(proof(1), "a member")).toBeUndefined();
    expect(give(proof(2), "a member")).toBe("governance-known");
    for (let i = 3; i < 80; i++) expect(give(proof(i), `member ${i}`)).toBeUndefined();
    expect(pool()).toHaveLength(64 + 78);
  });
});

test("the next transaction in sequence evicts one that is far ahead", () => {
  const one = startMember();
  const give = (sequence: number) =>
    one.ignored({ kind: "governance", transaction: numbered(sequence, "fund"), chargedTo: "" });
  for (let i = 1; i <= 64; i++) give(i);
  expect([give(65), give(0), give(64)]).toEqual(["governance-pool-full", undefined, "governance-pool-full"]);
});

test("a transaction that does not fit into a block holds up none behind it", () => {
  const one = startMember(config, leaderOfFirst);
  one.feed({ kind: "disk", healthy: false });
  const [small, large] = [request(1), request(2, 200_000)];
  for (const transaction of [large, small]) one.feed({ kind: "governance", transaction, chargedTo: "A" });
  expect(proposals(one.feed({ kind: "disk", healthy: true }))).toEqual([[small]]);
});

test("banks' requests, however many, leave room for one that closes the epoch", () => {
  const one = startMember(config, leaderOfFirst);
  one.feed({ kind: "disk", healthy: false });
  for (let i = 0; i < 20; i++) one.feed({ kind: "governance", transaction: request(i), chargedTo: "A" });
  one.feed({ kind: "governance", transaction: ofSeat, chargedTo: "an owner" });
  expect(proposals(one.feed({ kind: "disk", healthy: true }))[0]?.at(-1)).toBe(ofSeat);
});
