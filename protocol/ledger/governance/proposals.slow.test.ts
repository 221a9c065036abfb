import * as fc from "fast-check";
import { expect, test } from "vitest";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { restoreLedger } from "../block-execution.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { governorsDigest, maxDecisions } from "../state/governance/state.ts";
import { buildProposalTransaction, buildWithdrawal, proposalId, shortId } from "../state/governance/transaction.ts";
import { ledgerOptionsOf } from "../testing/chain.ts";
import { cardOf, foundConsortium, keyOf, proofsOf, signerOf } from "../testing/consortium.ts";
import { agent, hpkeKey, memberTerms } from "../testing/netting.ts";
import { decidedReason, dueDecisions } from "./proposals.ts";
import { maxWithdrawalsPerKey } from "./undo.ts";

const fund = (amount: number, reference = `T2-${amount}`): ActionDocument => ({
  kind: "fund",
  institution: "QSWADEFFXXX",
  currency: "EUR",
  amount: `${amount}`,
  reference,
});
const day = 1_440;
const withdrawn = "an approval that it needs was withdrawn";
const cancelled = "the proposal was cancelled";
const slower = { kind: "set-parameters", parameters: { idleInterval: 60 } } as const;

/** Three of the owners a, b, c and d govern. */
function setUp() {
  const banks = foundConsortium();
  const { chain, ledger, run } = banks;
  const by =
    (authority: "approval" | "governance") =>
    (owners: string, action: ActionDocument, minutes = 60) =>
      buildProposalTransaction(
        chain.chainId,
        authority,
        { action, expiresAt: chain.genesis.time + minutes * 60_000, nonce: 0 },
        [...owners].map(signerOf),
      );
  const expiresAt = chain.genesis.time + 3_600_000;
  const idOf = (action: ActionDocument, minutes = 60) =>
    proposalId(chain.chainId, { action, expiresAt: chain.genesis.time + minutes * 60_000, nonce: 0 });
  return {
    ...banks,
    withdrawal: (owner: string, action: ActionDocument, minutes = 60, signer = owner) =>
      buildWithdrawal(
        chain.chainId,
        { id: idOf(action, minutes), expiresAt },
        { ...signerOf(signer), key: keyOf(owner) },
      ),
    cancel: (action: ActionDocument, minutes = 60): ActionDocument => ({
      kind: "cancel-proposal",
      proposal: shortId(idOf(action, minutes)),
    }),
    restart: () => unwrap(restoreLedger(ledgerOptionsOf(chain), ledger.snapshot(), ledger.executed.root)),
    approval: by("approval"),
    decision: by("governance"),
    executeDue: () => dueDecisions(ledger.state).map((each) => run(each)),
    funded: () => ledger.accounts.fields(0).balance - 100_000_000,
  };
}

test("proposals do not end each other: approved in any order, each executes once", async () => {
  const approvals = [fund(1), fund(10), slower].flatMap((action) =>
    [..."abcd"].map((owner) => [owner, action] as const),
  );
  const property = fc.property(fc.shuffledSubarray([...approvals, ...approvals], { minLength: 24 }), (order) => {
    const { run, approval, executeDue, funded, ledger } = setUp();
    const executed = order.flatMap(([owner, action]) => {
      run(approval(owner, action));
      return executeDue();
    });
    expect([executed, funded(), ledger.state.set.epoch, ledger.state.governance.proposals]).toEqual([
      ["", "", ""],
      11,
      1,
      [],
    ]);
  });
  await fc.assert(property, { numRuns: 15 });
});

test("fewer keys than the threshold execute nothing and end no epoch", () => {
  const { run, approval, decision, executeDue, ledger } = setUp();
  for (const owners of ["a", "a", "ab"]) run(approval(owners, slower));
  expect([executeDue(), ledger.state.set.epoch]).toEqual([[], 0]);
  const forged = approval("c", slower);
  const invalid = [
    decision("ab", slower),
    decision("ab", fund(1)),
    decision("aab", slower),
    decision("abg", slower),
    approval("g", slower),
    { ...forged, closesEpoch: true },
    { ...forged, bytes: forged.bytes.with(-40, forged.bytes.at(-40)! ^ 1) },
  ];
  expect(invalid.map((each) => ledger.isAdmissibleInBlock(each))).toEqual(invalid.map(() => false));
});

const proofs = proofsOf(foundConsortium().chain.chainId, "g");

test.each<ActionDocument>([
  { kind: "set-governance", threshold: 3, keys: [..."gcba"].map(keyOf), proofs },
  { kind: "set-governance", threshold: 2, keys: [..."abcd"].map(keyOf) },
  { kind: "expel-site", site: "d" },
  { kind: "admit-site", card: cardOf("e"), threshold: 3 },
  { kind: "change-site", site: "d", owner: keyOf("g"), proofs },
])("a change of the governors ends open proposals for good: $kind", (change) => {
  const { run, approval, decision, ledger, restart } = setUp();
  expect([run(approval("ab", fund(1))), run(decision("abc", change))]).toEqual(["", ""]);
  expect(ledger.state.governance.proposals).toEqual([]);
  const reason = "the proposal ended when the governors changed";
  for (const replay of [approval("ab", fund(1)), decision("abc", fund(1))])
    expect([restart().admissionStatus(replay), run(replay)]).toEqual([{ kind: "void", reason }, reason]);
  expect(run(decision("abc", fund(1), 61))).toBe("");
});

test("signatures that never reached the chain do not meet a lower threshold later", () => {
  const { run, decision, executeDue, funded, ledger, chain, restart } = setUp();
  const terms = {
    expiresAt: chain.genesis.time + 3_600_000,
    nonce: 0,
    governors: governorsDigest(ledger.state.governance),
  };
  const signed = (authority: "approval" | "governance", owners: string, action: ActionDocument) =>
    buildProposalTransaction(chain.chainId, authority, { ...terms, action }, [...owners].map(signerOf));
  run(signed("approval", "abc", fund(1)));
  expect(dueDecisions(restart().state)).toEqual(dueDecisions(ledger.state));
  expect(executeDue()).toEqual([""]);
  run(decision("abc", { kind: "set-governance", threshold: 2, keys: [..."abcd"].map(keyOf) }));
  for (const kept of [signed("approval", "ab", fund(10)), signed("governance", "ab", fund(10))])
    expect([ledger.isAdmissibleInBlock(kept), run(kept)]).toEqual([
      false,
      "the proposal ended when the governors changed",
    ]);
  expect(funded()).toBe(1);
});

test.each([
  ["withdrawn approvals", withdrawn],
  ["a cancellation", cancelled],
  ["its reference", "the reference T2-7 was booked before"],
])("a replaced proposal funds nothing six days later, because of %s", (remedy, reason) => {
  const { run, approval, decision, withdrawal, cancel, executeDue, funded, restart } = setUp();
  const wrong = fund(1_000_000_000_00, "T2-7");
  run(approval("ab", wrong, 7 * day));
  run(approval("abc", fund(1_000_000_00, remedy === "its reference" ? "t2 -7" : "T2-8")));
  if (remedy === "withdrawn approvals") for (const owner of "ab") run(withdrawal(owner, wrong, 7 * day));
  if (remedy === "a cancellation") run(approval("abc", cancel(wrong, 7 * day)));
  executeDue();
  run(approval("d", wrong, 7 * day), 6 * day);
  for (const replayed of ["a", "ab", "abd"]) run(approval(replayed, wrong, 7 * day));
  expect([run(decision("abd", wrong, 7 * day)), dueDecisions(restart().state)]).toEqual([reason, []]);
  expect(funded()).toBe(1_000_000_00);
});

test("in any order and with any replays, a proposal executes exactly when three approvals stand", async () => {
  const owners = fc.subarray([..."abcd"], { minLength: 1 });
  const kinds = fc.constantFrom("approve", "approve", "withdraw", "withdraw", "decide", "due", "due", "cancel");
  const property = fc.property(fc.array(fc.tuple(kinds, owners), { minLength: 6 }), (steps) => {
    const { run, approval, decision, withdrawal, cancel, executeDue, funded } = setUp();
    const [approved, gone] = [new Set<string>(), new Set<string>()];
    let fate = "open";
    for (const [kind, keys] of steps) {
      if (kind === "approve") {
        run(approval(keys.join(""), fund(1)));
        for (const key of keys) approved.add(key);
      } else if (kind === "withdraw") {
        run(withdrawal(keys[0]!, fund(1)));
        gone.add(keys[0]!);
      } else if (kind === "cancel") {
        run(decision(keys.join(""), cancel(fund(1))));
        if (fate === "open" && keys.length >= 3) fate = "cancelled";
      } else {
        if (kind === "due") executeDue();
        else run(decision(keys.join(""), fund(1)));
        const standing = (kind === "due" ? approved : new Set(keys)).difference(gone);
        if (fate === "open" && standing.size >= 3) fate = "executed";
      }
      expect(funded()).toBe(Number(fate === "executed"));
    }
  });
  await fc.assert(property, { numRuns: 40 });
});

test("a proposal is cancelled before it reaches the chain, even one dated ahead, but not after it was executed", () => {
  const { run, decision, withdrawal, cancel } = setUp();
  run(decision("abc", fund(2)));
  for (const late of [decision("abc", cancel(fund(2))), withdrawal("a", fund(2))])
    expect(run(late)).toBe(decidedReason);
  expect(run(decision("abc", cancel(fund(1), 100 * day)))).toBe("");
  expect(run(decision("abc", fund(1), 100 * day), 99 * day)).toBe(cancelled);
});

test("a key withdraws only its own approvals, and a limited number", () => {
  const { run, approval, withdrawal, ledger, chain } = setUp();
  for (const foreign of [withdrawal("a", fund(1), 60, "d"), withdrawal("g", fund(1))])
    expect(ledger.isAdmissibleInBlock(foreign)).toBe(false);
  for (let n = 0; n < 8; n++) for (const owner of n === 0 ? "d" : "da") run(approval(owner, fund(n)));
  chain.execute([], { governance: Array.from({ length: maxWithdrawalsPerKey }, (_, n) => withdrawal("d", fund(n))) });
  // Those that another key has approved still take the room of the key that opened them.
  expect([200, 201].map((n) => run(approval("d", fund(n))))).toEqual(["", expect.stringContaining("8 open")]);
  expect(ledger.admissionStatus(withdrawal("d", fund(200))).kind).toBe("void");
  expect([..."da"].map((owner) => run(withdrawal(owner, fund(200))))).toEqual([expect.stringContaining("cancel"), ""]);
  chain.execute([], {}, { minutes: 7 * day });
  expect(ledger.state.governance.withdrawals).toEqual([]);
});

test.each([withdrawn, cancelled])("a leader closes at most one epoch with a void decision: %s", (reason) => {
  const { run, decision, withdrawal, cancel, ledger } = setUp();
  const stale = decision("abc", slower);
  run(reason === withdrawn ? withdrawal("a", slower) : decision("abc", cancel(slower)));
  // Other members may not have executed that yet.
  expect([ledger.admissionStatus(stale), ledger.isAdmissibleInBlock(stale)]).toEqual([{ kind: "void", reason }, true]);
  expect(run(stale)).toBe(reason);
  const again = ["abc", "abd", "bcd"].map((owners) => ledger.isAdmissibleInBlock(decision(owners, slower)));
  expect(again).toEqual([false, false, reason === withdrawn]);
});

test("a reference is used up by a booking for any bank in either direction, and not by a refusal", () => {
  const { run, approval, decision, restart } = setUp();
  const debit = (amount: number): ActionDocument => ({
    kind: "withdraw",
    institution: "QSWBUS33XXX",
    currency: "EUR",
    amount,
    reference: "T2-1",
  });
  const reason = "the reference T2-1 was booked before";
  const reasons = [debit(1e12), fund(1), debit(1)].map((action) => run(decision("abc", action)));
  expect(reasons).toEqual([expect.stringContaining("debit cap"), "", reason]);
  expect(restart().admissionStatus(approval("a", debit(2)))).toEqual({ kind: "void", reason });
});

test("a proposal meets the state of the moment of its threshold, and a refused one is over", () => {
  const { run, approval, decision, executeDue, govern, ledger } = setUp();
  const expulsion = { kind: "expel-site", site: "e" } as const;
  expect(ledger.admissionStatus(approval("a", expulsion))).toEqual({ kind: "void", reason: "no site e" });
  run(approval("abc", expulsion));
  expect(dueDecisions(ledger.state).map((each) => ledger.admissionStatus(each).kind)).toEqual(["waits"]);
  expect([executeDue(), govern({ kind: "admit-site", card: cardOf("e") })]).toEqual([["no site e"], ""]);
  expect(run(decision("abcd", expulsion))).toBe(decidedReason);
});

test("a proposal lasts a week at most, and is not replayed after that", () => {
  const { run, approval, decision, ledger } = setUp();
  expect(run(approval("a", fund(1), 7 * 24 * 60 + 2))).toContain("more than a week");
  expect([run(approval("a", fund(1))), run(decision("abc", fund(2)))]).toEqual(["", ""]);
  expect(run(approval("b", fund(1)), 57)).toBe("the proposal has expired");
  expect(ledger.state.governance).toMatchObject({ proposals: [], decisions: [] });
  expect(run(decision("abc", fund(2)))).toBe(decidedReason);
});

test("one key fills only its own room, and cannot reuse it quickly", () => {
  const { run, approval, ledger } = setUp();
  expect(ledger.admissionStatus(approval("d", fund(1), 9))).toMatchObject({
    reason: expect.stringContaining("too soon"),
  });
  for (let n = 0; n < 8; n++) expect(run(approval("d", fund(n)))).toBe("");
  expect(ledger.admissionStatus(approval("d", fund(8))).kind).toBe("void");
  expect(run(approval("d", fund(8)))).toContain("8 open proposals");
  expect([run(approval("a", fund(8))), run(approval("d", fund(8)))]).toEqual(["", ""]);
  const large = (n: number) => approval("c", { kind: "route-parties", parties: Array(n).fill("KLNBDE33XXX") });
  expect([run(large(3_000)), run(large(3_001))]).toEqual(["", expect.stringContaining("65536 bytes")]);
});

test("1,100 fundings and withdrawals, approved eight minutes apart, block no suspension or revocation", () => {
  const { run, approval, executeDue, funded } = setUp();
  const bic = "QSWADEFFXXX";
  let minutes = 0;
  function grant(action: ActionDocument): void {
    minutes += 8;
    expect([run(approval("abc", action, minutes + 7 * day - 60), 8), executeDue()]).toEqual(["", [""]]);
  }
  for (let n = 0; n < 1_100; n++)
    grant({ kind: n % 2 ? "withdraw" : "fund", institution: bic, currency: "EUR", amount: 100, reference: `${n}` });
  expect(funded()).toBe(0);
  grant({ kind: "suspend-institution", bic });
  grant({ kind: "rotate-institution", bic, key: keyOf("next"), overlapSeconds: 0 });
});

test("a week of routine decisions and full rooms block no suspension, revocation or funding, and allow no replay", () => {
  const { run, approval, decision, executeDue, chain, ledger, funded } = setUp();
  const bic = "QSWADEFFXXX";
  const first = decision("abc", { kind: "resume-institution", bic }, 7 * day);
  const fundings = Array.from({ length: 1_100 }, (_, n) => decision("abc", fund(1, `${n}`), 7 * day));
  const open = Array.from({ length: 32 }, (_, n) => approval("abcd"[n % 4]!, fund(n), 7 * day));
  chain.execute([], { governance: [first, ...fundings, ...open] });
  expect([funded(), ledger.state.governance.decisions?.length]).toEqual([1_100, maxDecisions]);
  expect(run(approval("a", fund(99), 7 * day), 6 * day)).toContain("8 open proposals");
  const urgent: ActionDocument[] = [
    { kind: "suspend-institution", bic },
    { kind: "rotate-institution", bic, key: keyOf("next"), overlapSeconds: 0 },
    { kind: "change-site", site: "d", operator: null },
  ];
  for (const action of urgent) expect([run(approval("abc", action, 7 * day)), executeDue()]).toEqual(["", [""]]);
  expect([run(decision("abc", fund(99), 7 * day)), run(first)]).toEqual(["", decidedReason]);
});

const netting = { kind: "change-netting-group", group: "retail" } as const;
const newAgent = { ...netting, agent: { key: agent.key, address: "https://agent.example" } };

test.each<[string, ActionDocument, boolean]>([
  ["a netting agent's replacement", newAgent, true],
  ["an auditor's replacement", { ...netting, auditorKey: hpkeKey }, true],
  ["a learner's removal", { kind: "set-learners", remove: [{ id: "reader" }] }, true],
  ["new netting terms", { ...newAgent, terms: { members: memberTerms } }, false],
  ["a new learner", { kind: "set-learners", learners: [{ id: "reader", peerKey: keyOf("reader") }] }, false],
])("beside a key's routine proposals, only a revocation finds room: %s", (_, action, findsRoom) => {
  const { run, approval } = setUp();
  for (let n = 0; n < 8; n++) run(approval("a", fund(n)));
  expect(run(approval("a", action))).toEqual(findsRoom ? "" : expect.stringContaining("8 open proposals"));
});

test("a transaction cannot claim another urgency than its action has", () => {
  const { decision, cancel, ledger } = setUp();
  for (const { bytes } of [decision("abc", fund(1)), decision("abc", cancel(fund(1)))]) {
    const claims = [0, 1, 2].filter((flag) =>
      ledger.isAdmissibleInBlock({ bytes: bytes.with(7, flag), closesEpoch: false }),
    );
    expect(claims).toEqual([bytes[7]]);
  }
});

test("a block's validity does not depend on how far a member has executed the epoch", () => {
  const { run, approval, decision, ledger, chain } = setUp();
  const admission = { kind: "admit-site", card: cardOf("e") } as const;
  const [executed, expiring] = [decision("abc", slower), decision("abc", admission)];
  run(executed);
  const all = [executed, expiring, approval("a", fund(1)), decision("abc", fund(1)), approval("abc", admission)];
  const block = { height: 9, time: chain.genesis.time + 86_400_000 };
  for (const next of [...all.slice(2), approval("a", fund(2))]) {
    expect(all.map((each) => ledger.isAdmissibleInBlock(each, block))).toEqual([false, true, true, true, true]);
    run(next, 25);
  }
  expect(run(expiring)).toBe("the proposal has expired");
  expect([executed, expiring].map((each) => ledger.isAdmissibleInBlock(each, block))).toEqual([false, false]);
});
