/**
 * Sends orders, and keeps each until it has an outcome. They are kept in the tab's storage from before they are sent,
 * so that even after a reload the user is offered the same order again, and does not enter a second one.
 */
import { withToken } from "../../console/page/token.ts";
import type { Order, Outcome } from "../actions/orders.ts";
import type { Session } from "../actions/session.ts";

export interface Kept {
  readonly order: Order;
  /** What the user has ordered, such as "Pay 10.00 EUR to QSWDSESSXXX". */
  readonly summary: string;
}

/** A later desk in this tab may be another bank's or another person's. */
const keyOf = ({ bic, name }: Session) => `orders without an outcome: ${bic} ${name}`;

export const keptOrders = (session: Session): readonly Kept[] =>
  JSON.parse(sessionStorage.getItem(keyOf(session)) ?? "[]");

function replace(session: Session, id: string, ...added: readonly Kept[]): void {
  const others = keptOrders(session).filter(({ order }) => order.id !== id);
  sessionStorage.setItem(keyOf(session), JSON.stringify([...others, ...added]));
}

export const forgetOrder = (session: Session, id: string) => replace(session, id);

/** Resolves with the outcome, or with what is wrong with an order that was never sent. */
export async function sendOrder(session: Session, kept: Kept): Promise<Outcome | string> {
  const { id } = kept.order;
  const isResend = keptOrders(session).some(({ order }) => order.id === id);
  replace(session, id, kept);
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(kept.order) };
  const response = await fetch(withToken(isResend ? "/orders?resend" : "/orders"), request).catch(() => undefined);
  const body = await response?.json().catch(() => undefined);
  const isFaulty = response?.status === 400 && body !== undefined && !isResend;
  const unknown: Outcome = { id, state: "unknown", text: body?.reason ?? "The desk gave no answer." };
  const result = isFaulty ? String(body.reason) : response?.ok && body ? (body as Outcome) : unknown;
  if (typeof result === "string" || result.state !== "unknown") forgetOrder(session, id);
  return result;
}
