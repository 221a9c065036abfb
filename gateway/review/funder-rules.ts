/** Who at a funder must agree before it confirms a request (docs/integration/liquidity.md). A refusal needs one person. */
import type { BankRole } from "../../protocol/ledger/state/institutions/access.ts";
import type { Policy } from "../../protocol/ledger/state/institutions/policy.ts";
import { stillCounts } from "./rules.ts";
import type { ReviewStep } from "./schema.ts";

/**
 * Returns the steps of other people that complete this confirmation, which may be none; undefined while a second person
 * is missing. A confirmation pays out the funder's money, so it needs the people that a payment would: a system alone,
 * or else someone who may enter and, with `approveEntries`, another who may approve.
 */
export function findSecondPerson(
  policy: Policy,
  own: ReviewStep & { readonly roles: readonly BankRole[] },
  steps: readonly ReviewStep[],
): readonly ReviewStep[] | undefined {
  if (own.roles.includes("pay") || !policy.controls.approveEntries) return [];
  const has = ({ officer, since }: ReviewStep, role: BankRole) => stillCounts(policy, officer, since, role);
  const isPair = (enterer: ReviewStep, approver: ReviewStep) => has(enterer, "enter") && has(approver, "approve");
  const other = steps.find((step) => step.officer !== own.officer && (isPair(step, own) || isPair(own, step)));
  return other && [other];
}
