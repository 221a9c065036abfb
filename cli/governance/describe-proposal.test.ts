import { expect, test } from "vitest";
import { describeGovernance } from "../../operator/reconcile/governance-status.ts";
import { type ActionDocument, proposalSchema } from "../../protocol/ledger/state/governance/action.ts";
import { foundConsortium, seatOf } from "../../protocol/ledger/testing/consortium.ts";
import { describeProposal } from "./describe-proposal.ts";

test.each<ActionDocument>([
  {
    kind: "set-members",
    members: [
      { id: "a-0", power: 8 },
      { id: "b-0", power: 10 },
    ],
    remove: ["a-1"],
  },
  {
    kind: "set-members",
    members: [
      { id: "a-0", power: 8 },
      { id: "a-1", site: "c", power: 6 },
      { id: "c-0", power: 12 },
    ],
  },
  { kind: "set-seats", site: "a", members: [seatOf("a", 0, 6), seatOf("a", 1, 6), seatOf("a", 2, 3)] },
])("signers of a difference see the powers that the chain grants afterwards: %#", (action) => {
  const { chain, ledger, split, govern, powerOf } = foundConsortium();
  split("a", 8, 4);
  const proposal = proposalSchema.parse({ action, expiresAt: 1, nonce: 0 });
  const text = describeProposal(chain.chainId, proposal, describeGovernance(ledger.state));
  expect(govern(action)).toBe("");
  for (const site of "abcd") expect(text).toMatch(new RegExp(`power of ${site} +12 +${powerOf(site)}\\b`));
});
