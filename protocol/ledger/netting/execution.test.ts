import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { SettleCycle } from "../../netting/actions.ts";
import { settledCycleDigest } from "../../netting/digests.ts";
import { fenceGraceMs, newestWriters, tokenOf } from "../../netting/fence.ts";
import { loadProofVerifier } from "../../netting/groth16.ts";
import { maxGroups, recentCycles } from "../../netting/group.ts";
import { bookBlock } from "../bookings.ts";
import { supersededReason } from "../governance-admission.ts";
import { buildAgentTransaction } from "../state/governance/transaction.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { batchOf, bundle, delegating, message } from "../testing/chain.ts";
import {
  agent,
  banks,
  entry,
  keyNamed,
  memberTerms,
  type NettingChain,
  netIn,
  nettingChain,
  opening,
  signCycle,
} from "../testing/netting.ts";
import { testFrauds } from "../testing/netting-frauds.ts";
import { orderOf } from "../testing/pending-samples.ts";
import { createSignedChain, restorePoint } from "../testing/signed-chain.ts";
import { noChainReceipts } from "../trees/chain-receipts.ts";

const { verifyingKey, proofs } = JSON.parse(
  readFileSync(new URL("../golden/netting-proofs.json", import.meta.url), "utf8"),
);
const [group, bic] = ["retail", banks[0]!];
const pay = (on: NettingChain, amount = 1) => on.settle(on.cosign(entry(0, 1, amount)));
const statusOf = ({ chain, chainId }: NettingChain, cycle: SettleCycle) =>
  chain.ledger.admissionStatus(buildAgentTransaction(chainId, cycle, agent.sign));

function payOpenly({ chain, now }: NettingChain, debtor: number, amount: number): boolean {
  const id = chain.blocks.length;
  const sent = message(chain, `m${id}`, [{ id, debtor, creditor: (debtor + 1) % 3, amount }], {
    institution: debtor,
    expiry: now() + 120_000,
  });
  return chain.execute([batchOf(sent)]).messages[0]!.settled === 1;
}

describe("recorded proofs", () =>
  testFrauds({ verifyingKey: () => verifyingKey, prove: async (name) => proofs[name] }));

test("a cycle without a proof needs each payer's and payee's signature of exactly these nets", () => {
  const on = nettingChain();
  const cycle = on.cosign(entry(0, 1, 700));
  const withNets = (...nets: number[]) =>
    on.settle({ ...cycle, positions: cycle.positions.map((each, i) => ({ ...each, net: nets[i]! })) });
  expect(on.settle({ ...cycle, signatures: cycle.signatures.with(1, null) })).toBe("QSWBUS33XXX did not sign");
  expect(withNets(-700, 0, 700)).toMatch(/signature .* invalid/);
  expect(withNets(-700, 701, 0)).toMatch(/add up/);
  expect(withNets(-700, 701, -1)).toMatch(/no payment/);
  expect(on.settle({ ...cycle, currency: "USD" })).toMatch(/currency is EUR/);
  expect([on.settle(cycle), on.settle(cycle)]).toEqual(["", "the next cycle is 2"]);
  expect(statusOf(on, cycle)).toEqual({ kind: "void", reason: supersededReason });
  expect(on.held()).toEqual([1_300, 2_700, 2_000]);
  expect(pay(nettingChain({ verifyingKey, requireProof: true }))).toBe("the group requires a proof");
});

test("even with every signature, a net keeps to the prefunding and the cycle limit, and signatures expire", () => {
  const on = nettingChain();
  expect(pay(on, 2_001)).toMatch(/does not cover/);
  on.prefund(0, 4_000);
  expect(pay(on, 5_001)).toMatch(/cycle limit/);
  const late = signCycle(on.chainId, on.group(), netIn(on.group(), [entry(0, 1, 1)]), { expiresAt: on.now() });
  expect(on.settle(late)).toMatch(/expired/);
  const cycle = on.cosign(entry(0, 1, 5_000));
  const positions = cycle.positions.with(1, { ...cycle.positions[1]!, bic });
  expect(on.settle({ ...cycle, positions })).toBe("member 1 is QSWBUS33XXX");
  expect(on.settle(cycle)).toBe("");
});

test("a proof for other entries is refused, though their heads are signed", async () => {
  await loadProofVerifier();
  const on = nettingChain({ verifyingKey });
  const cycle = signCycle(on.chainId, on.group(), netIn(on.group(), [entry(0, 1, 1)]), { proof: proofs.first });
  expect(on.settle(cycle)).toBe("the proof is invalid");
});

test("a member with a second key signs cycles with both, and 16 such signatures fit a transaction", () => {
  const on = nettingChain(
    {},
    2_000,
    banks.map((name) => keyNamed(name, new Uint8Array(32))),
  );
  const cycle = on.cosign(entry(0, 1, 1));
  const signed = cycle.signatures[0]!;
  const stripped = { ...signed, signature: btoa(atob(signed.signature).slice(0, 64)) };
  expect(on.settle({ ...cycle, signatures: cycle.signatures.with(0, stripped) })).toMatch(/signature .* invalid/);
  const positions = Array(16).fill({ ...cycle.positions[0], net: -9e15, paid: 9e15 });
  expect(on.settle({ ...cycle, positions, signatures: Array(16).fill(signed) })).toBe("the group has 3 members");
  expect(on.settle(cycle)).toBe("");
});

test("no authority acts for another", () => {
  const on = nettingChain();
  const cycle = on.cosign(entry(0, 1, 1));
  const prefund = { kind: "prefund-netting", ...on.orderOf(0), amount: 1 } as const;
  expect(on.govern(cycle)).toMatch(/only the agent/);
  expect(on.govern(prefund)).toMatch(/only the member/);
  expect(on.order(1, prefund)).toMatch(/not a good signature/);
  expect(on.order(0, opening({}, "own"))).toMatch(/governance/);
  expect(on.settle({ kind: "close-netting-group", group } as never)).toMatch(/only submits cycles/);
  on.govern({ kind: "change-netting-group", group, agent: { key: keyNamed("next").key, address: "https://next" } });
  expect(on.settle(cycle)).toMatch(/not a good signature of the agent/);
  expect(on.chain.ledger.isAdmissibleInBlock(buildAgentTransaction(on.chainId, cycle, agent.sign))).toBe(false);
  expect(on.run(buildAgentTransaction(on.chainId, cycle, keyNamed("next").sign))).toBe("");
});

test("prefunding executes once, and cannot be spent otherwise", () => {
  const on = nettingChain();
  const order = { kind: "prefund-netting", ...on.orderOf(0), amount: 1_000 } as const;
  expect(on.order(0, { ...order, expiresAt: 1 })).toMatch(/expired/);
  expect(on.order(0, { ...order, expiresAt: 8e15 })).toMatch(/within a day/);
  expect(on.order(0, order)).toBe("");
  expect(on.order(0, order)).toMatch(/sequence 2/);
  on.chain.reopen();
  expect(on.prefund(0, 7_001)).toMatch(/available funds/);
  expect(on.govern({ kind: "withdraw", institution: bic, currency: "EUR", amount: 7_001, reference: "T2-1" })).toMatch(
    /debit cap/,
  );
  expect([payOpenly(on, 0, 7_001), payOpenly(on, 0, 7_000)]).toEqual([false, true]);
});

test("prefunding cannot take money that its bank has reserved", () => {
  const on = nettingChain();
  const order = orderOf({ changes: { instantReservation: 7_000 }, createdAt: on.now() });
  on.chain.execute([batchOf(message(on.chain, "reserve", [order], { expiry: on.now() + 600_000 }))]);
  expect(on.prefund(0, 1_001)).toMatch(/reserved for urgent or instant payments/);
  expect(on.prefund(0, 1_000)).toBe("");
});

test("money returns in the block that voids the earlier signatures", async () => {
  await loadProofVerifier();
  const on = nettingChain({ verifyingKey });
  on.notice(0, { withdraw: 9_999 });
  on.notice(0, {});
  expect(on.settle(on.cosign(entry(0, 1, 500)), 9)).toBe("");
  expect(on.group().members[0]).toMatchObject({ balance: 1_500, generation: 0 });
  const entries = [entry(0, 1, 5), entry(1, 0, 5)];
  const late = [
    on.cosign(...entries),
    signCycle(on.chainId, on.group(), netIn(on.group(), entries), { proof: proofs.first }),
  ];
  expect(on.settle(late[0]!)).toMatch(/in generation 1/);
  expect(on.group().members[0]).toMatchObject({ balance: 0 });
  for (const cycle of late)
    expect(on.settle({ ...cycle, positions: on.cosign(...entries).positions })).toMatch(/signature .* invalid/);
  expect(payOpenly(on, 0, 9_500)).toBe(true);
});

const tokenIn = ({ chain }: NettingChain) => tokenOf(newestWriters(chain.ledger.state.netting).get(bic)?.fence);

test.for(["message", "bundle"])("a %s pays only with the newest writer's token, however late it expires", (form) => {
  const on = nettingChain();
  const { chain } = on;
  expect(on.govern({ kind: "delegate-institution", bic, delegate: delegating().institutions![0]!.delegate })).toBe("");
  function send(fencingToken: number, fields = {}, institution = 0, id = chain.blocks.length) {
    const payment = { id, debtor: institution, creditor: 2, amount: 1, ...fields };
    const header = { institution, fencingToken, expiry: on.now() + chain.genesis.expiryWindow };
    const sent =
      form === "bundle" && institution === 0
        ? bundle(chain, [{ message: `m${id}`, ...payment, ...header }], { signedAt: on.now() })
        : message(chain, `m${id}`, [payment], header);
    const [outcome] = chain.execute([batchOf(sent)], {}, { minutes: 0 }).messages;
    return outcome ? receiptOf(outcome.codes[0]!)?.name : "not executed";
  }
  on.register(0, "a");
  const first = tokenIn(on);
  expect([send(0, { id: 999 }), send(first)]).toEqual(["settled", "settled"]);
  on.wait(fenceGraceMs / 60_000);
  expect([send(0), send(0, { id: 999 }), send(first)]).toEqual(["fenced", "fenced", "settled"]);
  // That is no rejection: the same file settles when it is resent with the new token.
  expect([send(0, {}, 0, 998), send(first, {}, 0, 998)]).toEqual(["fenced", "settled"]);
  expect([send(0, { type: "institution-transfer" }), send(0, {}, 1)]).toEqual(["settled", "settled"]);

  on.govern(opening({}, "second"));
  expect(on.register(0, "b", { group: "second", sequence: 0 })).toBe("");
  const second = tokenIn(on);
  expect([send(0), send(first), send(second)]).toEqual(["fenced", "settled", "settled"]);
  on.wait(fenceGraceMs / 60_000);
  expect(on.register(0, "b")).toBe("");
  chain.reopen();
  expect([send(first), send(second), tokenIn(on)]).toEqual(["fenced", "settled", second]);
});

test("a new writer voids its predecessor's signatures at once, but only at a limited rate", () => {
  const on = nettingChain();
  on.register(0, "a");
  const signed = on.cosign(entry(0, 1, 5));
  on.register(0, "a");
  expect(statusOf(on, signed).kind).not.toBe("void");
  on.register(0, "b");
  expect(on.settle(signed)).toMatch(/in generation 1/);
  for (let start = 3; start < 16; start++) expect(on.register(0, start.toString(16))).toBe("");
  on.wait(3);
  expect(on.register(0, "a")).toMatch(/rate limit/);
  on.wait(1);
  expect([on.register(0, "a"), on.held()[0]]).toEqual(["", 2_000]);
});

test("a retired member needs no writer once its netted payments can no longer be repeated", () => {
  const on = nettingChain();
  const members = memberTerms.map((member, i) => ({ ...member, ...(i === 0 && { retired: true as const }) }));
  for (const member of [0, 1]) on.register(member, "a");
  // Later terms do not start the period again.
  for (const _ of [1, 2]) {
    on.govern({ kind: "change-netting-group", group, terms: { members } });
    on.wait(10);
  }
  const writers = () => [...newestWriters([on.group()]).keys()];
  on.wait(30 * 1_440 - 12);
  expect(writers()).toEqual(banks.slice(0, 2));
  on.wait(1);
  on.chain.reopen();
  expect(writers()).toEqual([banks[1]]);
});

test("members join and retire, and the group closes, after the notice period", () => {
  const on = nettingChain({ members: memberTerms.slice(0, 2) });
  const change = (members: typeof memberTerms) =>
    on.govern({ kind: "change-netting-group", group, terms: { members } });
  expect(change(memberTerms.slice(1))).toMatch(/in order/);
  expect(change([...memberTerms, memberTerms[0]!])).toMatch(/twice/);
  expect(change([...memberTerms, { ...memberTerms[0]!, bic: "QSWZDEFFXXX" }])).toMatch(/no main account/);
  change(memberTerms.map((member, i) => ({ ...member, ...(i === 1 && { retired: true }) })));
  expect(pay(on)).toBe("");
  on.wait(9);
  expect(pay(on)).toMatch(/retired/);
  on.govern({ kind: "close-netting-group", group });
  expect(on.settle(on.cosign(entry(0, 2, 9)))).toBe("");
  expect(on.held()).toEqual([1_990, 0, 9]);
  on.wait(9);
  on.chain.reopen();
  expect(on.held()).toEqual([0, 0, 0]);
  expect(on.prefund(0, 1)).toMatch(/is open/);
  expect(on.govern(opening())).toMatch(/closed recently/);
  on.wait(30 * 1_440);
  on.chain.reopen();
  expect(on.chain.ledger.state.netting).toBeUndefined();
  for (let i = 0; i < maxGroups; i++) expect(on.govern(opening({}, `g${i}`))).toBe("");
  expect(on.govern(opening())).toMatch(/full/);
});

test("a replaced key signs until its overlap ends", () => {
  const on = nettingChain();
  on.govern({ kind: "rotate-institution", bic, key: keyNamed("next").key, overlapSeconds: 90 });
  expect([pay(on), pay(on)]).toEqual(["", `the signature of ${bic} is invalid`]);
});

test("cycles are rate-limited, and the state keeps the end of their hash chain", () => {
  const on = nettingChain();
  for (let i = 0; i < 8; i++) expect(on.settle(on.cosign(entry(0, 1, 1)), 0)).toBe("");
  const [first, ninth] = [on.group().cycles[0]!, on.cosign(entry(0, 1, 1))];
  expect(statusOf(on, ninth)).toMatchObject({ kind: "early", notBefore: on.now() + 1_000 });
  expect(on.settle(ninth, 0)).toMatch(/rate limit/);
  expect(on.settle({ ...ninth, previous: undefined })).toMatch(/previous/);
  on.settle(ninth);
  expect(on.group().cycles).toHaveLength(recentCycles);
  expect(on.group().cycles[0]!.previous).toEqual({ digest: settledCycleDigest(first), height: first.height });
});

test("a pool verifies four proofs of a group in a second, and defers the others", async () => {
  await loadProofVerifier();
  const on = nettingChain({ verifyingKey });
  const cycle = signCycle(on.chainId, on.group(), netIn(on.group(), [entry(0, 1, 1)]), { proof: proofs.first });
  expect(Array.from({ length: 5 }, () => statusOf(on, cycle).kind).join(" ")).toBe("void void void void early");
  on.wait(1);
  expect(statusOf(on, cycle)).toEqual({ kind: "void", reason: "the proof is invalid" });
});

test("a restore keeps heads and holds, and advances every generation", () => {
  const on = nettingChain();
  pay(on);
  const { state, pending } = createSignedChain(...restorePoint(on.chain.ledger)).ledger();
  expect(state.netting![0]!.members).toEqual(
    on.group().members.map((member) => ({ ...member, generation: 1, renewableFrom: 1 })),
  );
  expect(pending.totals(0).held).toBe(1_999);
});

test("in any history, holds equal the prefunding, bookings give the balances, and all money returns", async () => {
  const step = fc.tuple(
    fc.constantFrom("prefund", "notice", "cycle", "cycle", "pay", "wait", "reopen"),
    fc.nat(2),
    fc.integer({ min: 1, max: 4_000 }),
  );
  const property = fc.property(fc.array(step, { minLength: 15, maxLength: 30 }), (steps) => {
    const on = nettingChain();
    const books = on.balances();
    const book = (debit: number | "outside", credit: number | "outside", amount: number) => {
      if (debit !== "outside") books[debit]! -= amount;
      if (credit !== "outside") books[credit]! += amount;
    };
    for (const [kind, bank, amount] of steps) {
      if (kind === "prefund") on.prefund(bank, amount);
      if (kind === "notice") on.notice(bank, { withdraw: amount });
      if (kind === "cycle") on.settle(on.cosign(entry(bank, amount % 3, amount)));
      if (kind === "pay" && payOpenly(on, bank, amount)) book(bank, (bank + 1) % 3, amount);
      if (kind === "wait") on.wait(amount % 12);
      if (kind === "reopen") on.chain.reopen();
      expect(on.held()).toEqual(on.group().members.map(({ balance }) => balance));
      expect(Math.min(...on.held())).toBeGreaterThanOrEqual(0);
    }
    for (const bank of banks.keys()) on.notice(bank, { withdraw: 30_000 });
    on.wait(10);
    const block = { height: 1, time: 0, messages: [], governance: on.executed, ...noChainReceipts };
    for (const { debit, credit, amount } of bookBlock({ accounts: [...on.chain.genesis.accounts], dates: {} }, block))
      book(debit, credit, amount);
    expect([on.balances(), on.held()]).toEqual([books, [0, 0, 0]]);
  });
  await fc.assert(property, { numRuns: 10 });
});
