/**
 * Urgent actions take a right away: they suspend, revoke or undo. Wherever room is limited, from a key's open proposals
 * to a leader's quota, they have their own, which no routine transaction can use up.
 */

import { extensionRowOf } from "./extension-actions.ts";

interface AnyAction {
  readonly kind: string;
  readonly [field: string]: unknown;
}

export function isUrgentAction(action: AnyAction): boolean {
  switch (action.kind) {
    case "suspend-institution":
    case "set-site-operator":
    case "expel-site":
    case "set-governance":
    case "cancel-proposal":
    case "withdraw-approval":
    case "revoke-access":
    case "cancel-changes":
      return true;
    case "rotate-institution":
      return action["overlapSeconds"] === 0;
    case "delegate-institution":
      return action["delegate"] === undefined;
    case "rotate-seat":
      return action["keepAs"] === undefined;
    case "change-site":
      return action["owner"] !== undefined || action["operator"] !== undefined;
    case "set-learners":
      // A document may leave out the list, which is then parsed as empty.
      return !Array.isArray(action["learners"]) || action["learners"].length === 0;
    default:
      return extensionRowOf(action)?.isUrgent?.(action) ?? false;
  }
}
