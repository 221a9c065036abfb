/** Finds the one payment that a reference on the command line names. */
import { askGateway, GatewayError } from "../../client/ask-gateway.ts";
import { type PaymentsResult, paymentsResultSchema } from "../../client/gateway-responses.ts";
import type { Desk } from "../actions/perform.ts";
import { plainText } from "../actions/vocabulary.ts";

export type Found = PaymentsResult["payments"][number];

export interface Wanted {
  readonly reference: string;
  readonly direction: "sent" | "received";
  /** The messages that it may be. */
  readonly types: readonly string[];
  readonly counterparty?: string | undefined;
  /** Business date, YYYY-MM-DD. */
  readonly on?: string | undefined;
}

/** A page reads some thousand payments. Beyond this many, the user has to say more. */
const maxPages = 20;

const describe = ({ type, from, to, amount, currency, date, uetr, paymentId }: Found) =>
  `  ${paymentId ?? uetr}  ${type} of ${date}, ${amount} ${currency} from ${from} to ${to}`;

/**
 * Rejects with `GatewayError` unless exactly one fits: money must not go to the wrong one of two payments with the
 * same reference. Rejected attempts count only if there is no other.
 */
export async function findPayment(desk: Desk, { reference, direction, types, counterparty, on }: Wanted) {
  const filter = { reference, direction, ...(counterparty && { counterparty }), ...(on && { date: on }) };
  const isId = ({ uetr, paymentId, pendingId }: Found) =>
    [uetr, paymentId, pendingId].includes(reference.toLowerCase());
  const found: Found[] = [];
  let after: string | undefined = "";
  let gap: string | undefined;
  for (let pages = 0; after !== undefined && !found.some(isId); pages++) {
    if (pages === maxPages)
      throw new GatewayError("Too many payments to search. Give the UETR, or the payment's date with --on.", true);
    const query: URLSearchParams = new URLSearchParams({ ...filter, ...(after && { after }) });
    const page: PaymentsResult = await askGateway(desk, "GET", `/payments?${query}`, paymentsResultSchema);
    found.push(...page.payments.filter(({ type }) => types.includes(type)));
    after = page.next;
    gap ??= page.note;
  }
  const live = found.filter(({ status }) => status !== "RJCT" && status !== "CNCL");
  const [payment = found[0], ...others] = live;
  const named = `the reference ${plainText(reference)}`;
  if (payment === undefined && gap)
    throw new GatewayError(`It is not known whether a payment has ${named}: ${gap}.`, true);
  if (payment === undefined) throw new GatewayError(`No payment that you have ${direction} has ${named}.`, true);
  if (others.length === 0) return payment;
  const advice = "Name one by its UETR, or add --type, --counterparty or --on";
  throw new GatewayError([`Several payments have ${named}. ${advice}:`, ...live.map(describe)].join("\n"), true);
}
