import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type GovernanceTransaction, seatIndex } from "../../../consensus/types.ts";
import { computeThresholds } from "../../../consensus/voting-power.ts";
import type { ActionDocument } from "../../state/governance/action.ts";
import { powerIn } from "../../state/membership/site.ts";
import { foundConsortium, peerProofOf, seatOf, validatorKeys } from "../../testing/consortium.ts";
import { slashOffenders } from "./validator-set-changes.ts";

const noQuorum = expect.stringContaining("a quorum would be");
const rotation = (seat: string) =>
  ({
    kind: "rotate-seat",
    seat,
    currentKey: validatorKeys(seat).blsKey,
    ...validatorKeys(`next ${seat}`),
    peerProof: peerProofOf(`next ${seat}`, seat[0], seat),
  }) as const;
const byHand = (power: number) => ({ ...seatOf("e", 0, power), peerProof: peerProofOf("e-0", undefined, "e-0") });
const forced = (action: ActionDocument) => ({ ...action, withoutLiveQuorum: true });

/** Four sites, whose closing blocks report c as silent. */
function withSilentSite() {
  const banks = foundConsortium();
  const run = (transaction: GovernanceTransaction) =>
    banks.chain.execute([], { governance: [transaction] }, { closing: true, header: { silent: [seatIndex(2)] } })
      .governance[0]?.reason;
  return { ...banks, run };
}

test.each<ActionDocument>([
  { kind: "expel-site", site: "d" },
  rotation("d-0"),
  { kind: "set-members", members: [byHand(12)] },
  { kind: "set-seats", site: "d", members: [seatOf("d", 1, 12)], remove: ["d-0"] },
])("while a site is silent, governance's $kind has to say that it leaves no live quorum", (action) => {
  const { run, byGovernance } = withSilentSite();
  expect([run(byGovernance(action)), run(byGovernance(forced(action)))]).toEqual([noQuorum, ""]);
});

test("a silent site can be repaired or expelled, and holds up no change that leaves the powers alone", () => {
  const { run, bySite, byGovernance } = withSilentSite();
  expect(run(byGovernance({ kind: "change-site", site: "d", operator: null }))).toBe("");
  expect([run(bySite("c", rotation("c-0"))), run(byGovernance({ kind: "expel-site", site: "c" }))]).toEqual(["", ""]);
});

test("of a site's keys, only the owner of a small site may do without a live quorum", () => {
  const { run, bySite, govern } = withSilentSite();
  const reserved = expect.stringContaining("withoutLiveQuorum needs");
  expect([run(bySite("d", rotation("d-0"))), run(bySite("d", forced(rotation("d-0"))))]).toEqual([noQuorum, reserved]);
  expect([run(bySite("d", forced(rotation("d-0")), "owner")), govern({ kind: "expel-site", site: "d" })]).toEqual([
    "",
    "",
  ]);
  expect(run(bySite("a", forced(rotation("a-0")), "owner"))).toEqual(reserved);
});

test("an offender keeps its power while the others that vote would be no quorum", () => {
  const { set } = foundConsortium(Array(7).fill(1)).ledger.state;
  const waiting = (...silent: number[]) =>
    slashOffenders({ ...set, offenders: ["a-0"] }, set, { silent: silent.map(seatIndex) }).offenders;
  expect([waiting(6), waiting(5, 6)]).toEqual([[], ["a-0"]]);
});

test("three sites revoke a validator's key, once they say that the next quorum needs the new one", () => {
  const { govern, powerOf } = foundConsortium();
  expect(govern({ kind: "expel-site", site: "d" })).toBe("");
  expect([govern(rotation("c-0")), govern(forced(rotation("c-0"))), powerOf("c")]).toEqual([noQuorum, "", 12]);
});

test("after any expulsions every key can be revoked, and readers follow unless it held most of the power", async () => {
  const powers = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 4, maxLength: 5 });
  const property = fc.property(powers, fc.shuffledSubarray([..."abcde"]), (founded, expelled) => {
    const { govern, ledger } = foundConsortium(founded);
    for (const site of expelled) govern({ kind: "expel-site", site });
    for (const { id, blsKey, power } of ledger.state.set.members) {
      const was = computeThresholds(ledger.state.set.members, "Byzantine");
      expect(govern(forced(rotation(id)))).toBe("");
      const { members } = ledger.state.set;
      expect(members.map((each) => each.blsKey)).not.toContain(blsKey);
      for (let bits = 0; 2 * power <= was.total && bits < 2 ** members.length; bits++) {
        const signers = members.filter((_, seat) => (bits >> seat) & 1);
        if (powerIn(signers) < computeThresholds(members, "Byzantine").quorum) continue;
        expect(powerIn(signers.filter((each) => each.id !== id))).toBeGreaterThan(was.fault);
      }
    }
  });
  await fc.assert(property, { numRuns: 25, examples: [[[12, 6, 6, 6], ["d"]]] });
});

test("a set with F = 0 can grow again", () => {
  const { govern } = foundConsortium([1, 1, 1, 1]);
  for (const site of "dc") expect(govern({ kind: "expel-site", site })).toBe("");
  const growth = (power: number): ActionDocument => ({ kind: "set-members", members: [byHand(power)] });
  const tooMuch = expect.stringContaining("that the chain can lose");
  expect([growth(1), forced(growth(9)), forced(growth(1))].map(govern)).toEqual([tooMuch, tooMuch, ""]);
});
