/** Says why a payment waits, with its amounts written for a person. */
import { priorityNames } from "../actions/vocabulary.ts";
import type { Waiting } from "./api.ts";
import { element, link, money } from "./parts.ts";

type Reason = Pick<Waiting, "waitsFor" | "text" | "missing" | "blockedBy">;

export function whyItWaits({ waitsFor, text, missing, blockedBy }: Reason, currency: string) {
  if (blockedBy) {
    const { amount, priority, uetr, paymentId } = blockedBy;
    const blocker = link("payments", { reference: paymentId ?? uetr }, `a payment of ${money(amount, currency)}`);
    return element("span", {}, "It is behind ", blocker, ` with ${priorityNames[priority]} priority`);
  }
  if (missing === undefined) return `It ${text}`;
  return `${money(missing, currency)} are missing${waitsFor === "reservation" ? ", because funds are reserved" : ""}`;
}
