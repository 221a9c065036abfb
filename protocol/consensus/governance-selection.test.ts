import { describe, expect, test } from "vitest";
import type { ActionDocument } from "../ledger/state/governance/action.ts";
import { buildProposalTransaction } from "../ledger/state/governance/transaction.ts";
import { decisionOf, governor } from "../ledger/testing/chain.ts";
import { evidenceMagic } from "./governance/transaction-header.ts";
import { selectGovernance } from "./governance-selection.ts";
import { electLeader } from "./leader-election.ts";
import { roundOf } from "./state.ts";
import {
  casts,
  config,
  leaderOfFirst,
  propose,
  startMember,
  block as toBlock,
} from "./testing/single-member-harness.ts";
import { type Effect, type GovernanceTransaction, seatIndex, type View, view } from "./types.ts";

const actions = {
  close: { kind: "set-parameters", parameters: {} },
  fund: { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 1, reference: "T2-1" },
} as const;
const decision = (nonce: number, kind: keyof typeof actions) => decisionOf(config.chainId, 0, actions[kind], nonce);
const ofSeat: GovernanceTransaction = { bytes: new Uint8Array([1]), closesEpoch: true };
const evidence: GovernanceTransaction = { bytes: Uint8Array.of(...evidenceMagic, 2), closesEpoch: false };

test("approvals have a quota of their own, which takes nothing from decisions", () => {
  const reactionTo = (...governance: GovernanceTransaction[]) =>
    casts(startMember().feed(propose(toBlock(1, { body: { governance } }))));
  const action = { kind: "route-parties" as const, parties: Array(600).fill("KLNBDE33XXX") };
  const large = buildProposalTransaction(config.chainId, "approval", { action, expiresAt: 1, nonce: 0 }, [governor]);
  expect(reactionTo(large, large)).toEqual(["nullify 1"]);
  expect(reactionTo(large, decision(0, "fund"))).toEqual(["notarize 1"]);
});

const proposals = (effects: readonly Effect[]) =>
  effects.flatMap((effect) => (effect.kind === "propose" ? [effect.body.governance] : []));

test("a leader proposes evidence first, then decisions, and nothing after one that closes the epoch", () => {
  const one = startMember(config, leaderOfFirst);
  const give = (transaction: GovernanceTransaction) =>
    proposals(one.feed({ kind: "governance", transaction, chargedTo: "" }));
  const [first, second, third] = [decision(0, "fund"), decision(1, "close"), decision(2, "fund")];
  one.feed({ kind: "disk", healthy: false });
  for (const transaction of [ofSeat, first, second, third, evidence]) give(transaction);
  expect(proposals(one.feed({ kind: "disk", healthy: true }))).toEqual([[evidence, first, second]]);
  one.feed({ kind: "governance-void", transactions: [first, second] });
  expect(one.state().governance.map(({ transaction }) => transaction)).toEqual([ofSeat, third, evidence]);
});

test("after a view that failed with a change of the epoch, the next leader leaves changes out", () => {
  const one = startMember();
  const [funding, change] = [decision(0, "fund"), decision(1, "close")];
  for (const transaction of [funding, change]) one.feed({ kind: "governance", transaction, chargedTo: "" });
  const inNextView = () => selectGovernance({ ...one.state(), view: view(2) }, config.anchor.hash, []);
  expect(inNextView()).toEqual([funding, change]);
  one.feed(propose(toBlock(1, { body: { governance: [change] } })));
  expect(inNextView()).toEqual([funding]);
});

test.each([0, 3, 8])("a primary that fails with changes on purpose cannot keep them out, after %i draws", (drawn) => {
  const withRoles = { ...config, preferred: [seatIndex(0)], drawn };
  const one = startMember(withRoles, seatIndex(1));
  const change = decision(0, "close");
  one.feed({ kind: "governance", transaction: change, chargedTo: "" });
  const failed = [1, 2, 3]
    .map(view)
    .map((at) => ({ ...roundOf(one.state(), at), giveUp: "invalid-proposal" as const }));
  const rounds = new Map(failed.map((round) => [round.view, round]));
  const carries = (at: View) =>
    selectGovernance({ ...one.state(), rounds, view: at }, config.anchor.hash, []).length > 0;
  const views = Array.from({ length: 32 }, (_, n) => view(4 + n)).filter(carries);
  expect(views.map((at) => electLeader(withRoles, at) === 0)).toEqual([false, false]);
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

  test("rejects that bank's requests, but accepts evidence, decisions and another bank's requests", () => {
    const { give, next, pool } = filled();
    expect(give(request(64), "A")).toBe("governance-pool-full");
    const [asked, other] = [decision(0, "fund"), request(65)];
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

test("a transaction that does not fit into a block holds up none behind it", () => {
  const one = startMember(config, leaderOfFirst);
  one.feed({ kind: "disk", healthy: false });
  const [small, large] = [request(1), request(2, 300_000)];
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

describe.each(["governance", "approval"] as const)("routine transactions of the authority %s", (authority) => {
  const signed = (action: ActionDocument, nonce = 0) =>
    buildProposalTransaction(config.chainId, authority, { action, expiresAt: 1, nonce }, [governor]);
  const suspension = signed({ kind: "suspend-institution", bic: "QSWADEFFXXX" });

  test("fill their lane of the pool beside 64 banks, and a suspension still goes first", () => {
    const one = startMember(config, leaderOfFirst);
    one.feed({ kind: "disk", healthy: false });
    const give = (transaction: GovernanceTransaction, party: number) =>
      one.ignored({ kind: "governance", transaction, chargedTo: `${party}` });
    for (let i = 0; i < 64; i++) give(request(i), i);
    for (let i = 0; i < 64; i++) expect(give(signed(actions.fund, i), i)).toBeUndefined();
    expect([give(signed(actions.fund, 64), 64), give(suspension, 0)]).toEqual(["governance-pool-full", undefined]);
    expect(proposals(one.feed({ kind: "disk", healthy: true }))[0]?.[0]).toBe(suspension);
  });

  test("use up no quota that a suspension needs", () => {
    const large = signed({ kind: "route-parties", parties: Array(600).fill("KLNBDE33XXX") });
    const reactionTo = (next: GovernanceTransaction) =>
      casts(startMember().feed(propose(toBlock(1, { body: { governance: [large, next] } }))));
    expect([signed(actions.fund), suspension].map(reactionTo)).toEqual([["nullify 1"], ["notarize 1"]]);
  });
});
