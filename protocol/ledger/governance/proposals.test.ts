import fc from "fast-check";
import { expect, test } from "vitest";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { restoreLedger } from "../block-execution.ts";
import { ledgerOptionsOf } from "../testing/chain.ts";
import { cardOf, foundConsortium, keyOf, signerOf } from "../testing/consortium.ts";
import { decidedReason, dueDecisions, maxDecisions } from "./proposals.ts";
import { type ActionDocument, buildProposalTransaction } from "./transaction.ts";

const fund = (amount: number): ActionDocument => ({
  kind: "fund",
  institution: "QSWADEFFXXX",
  currency: "EUR",
  amount: `${amount}`,
});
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
  return {
    ...banks,
    approval: by("approval"),
    decision: by("governance"),
    executeDue: () => dueDecisions(ledger.state).map((each) => run(each)),
    funded: () => ledger.accounts.fields(0).balance - 100_000_000,
  };
}

test("proposals do not end each other: approved in any order, each executes once", () => {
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
  fc.assert(property, { numRuns: 15 });
});

test("fewer keys than the threshold execute nothing and end no epoch", () => {
  const { run, approval, decision, executeDue, ledger } = setUp();
  for (const owners of ["a", "a", "ab"]) run(approval(owners, slower));
  expect([executeDue(), ledger.state.set.epoch]).toEqual([[], 0]);
  const forged = approval("c", slower);
  const invalid = [
    decision("ab", slower),
    decision("aab", slower),
    decision("abg", slower),
    approval("g", slower),
    { ...forged, closesEpoch: true },
    { ...forged, bytes: forged.bytes.with(-40, forged.bytes.at(-40)! ^ 1) },
  ];
  expect(invalid.map((each) => ledger.isAdmissibleInBlock(each))).toEqual(invalid.map(() => false));
});

test("approvals survive a change of the key list, except those of removed keys", () => {
  const { run, approval, decision, executeDue, funded, ledger, chain } = setUp();
  for (const each of [approval("ad", fund(1)), approval("d", fund(10))]) run(each);
  expect(run(decision("abc", { kind: "set-governance", threshold: 3, keys: [..."gcba"].map(keyOf) }))).toBe("");
  expect([run(approval("b", fund(1))), executeDue(), ledger.state.governance.proposals?.length]).toEqual(["", [], 1]);
  run(approval("g", fund(1)));
  const restarted = unwrap(restoreLedger(ledgerOptionsOf(chain), ledger.snapshot(), ledger.executed.root));
  expect([dueDecisions(restarted.state).map((each) => run(each)), funded()]).toEqual([[""], 1]);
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

test("a proposal lasts a week at most, and is not replayed once it is forgotten", () => {
  const { run, approval, decision, ledger } = setUp();
  expect(run(approval("a", fund(1), 7 * 24 * 60 + 2))).toContain("more than a week");
  expect([run(approval("a", fund(1))), run(decision("abc", fund(2)))]).toEqual(["", ""]);
  expect(run(approval("b", fund(1)), 57)).toBe("the proposal has expired");
  expect(ledger.state.governance).toMatchObject({ proposals: [], decisions: [] });
  expect(run(decision("abc", fund(2)))).toBe("the proposal has expired");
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

test("a full list of decisions holds up no expulsion, and empties as they expire", () => {
  const { run, decision, chain, funded } = setUp();
  chain.execute([], {
    governance: Array.from({ length: maxDecisions + 1 }, (_, n) => decision("abc", fund(1), 60 + n)),
  });
  expect([funded(), run(decision("abc", { kind: "expel-site", site: "d" }))]).toEqual([maxDecisions, ""]);
  chain.execute([], {}, { minutes: 60 });
  expect(run(decision("abc", fund(2), 600))).toBe("");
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
