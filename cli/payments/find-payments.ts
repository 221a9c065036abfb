/** `swarm bank payments [REFERENCE]` */

import { problemOf } from "../client/gateway-client.ts";
import { type GatewayAddress, requestGateway } from "../client/gateway-http.ts";
import type { PaymentsResult } from "../client/gateway-responses.ts";
import { paymentsResultSchema } from "../client/gateway-responses.ts";
import { uetrCell } from "../client/payment-table.ts";
import { type GatewayOptions, type OpenAccess, withGateway } from "../cluster/find-swarm-endpoints.ts";
import { plainText } from "../desk/actions/vocabulary.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { groupThousands, table } from "../output/terminal-formatting.ts";

export interface FindOptions extends GatewayOptions {
  readonly as?: string;
  readonly date?: string;
  readonly counterparty?: string;
  readonly amount?: string;
  readonly currency?: string;
  readonly status?: string;
  readonly reason?: string;
  readonly type?: string;
  readonly enteredBy?: string;
  readonly direction?: string;
  readonly after?: string;
  readonly limit: number;
  /** Seconds. */
  readonly timeout: number;
}

const pageTimeoutMs = 60_000;
const maxPage = 200;

export const findPayments = (open: OpenAccess, reference: string | undefined, options: FindOptions, output: Output) =>
  withGateway(open, options, output, async (gateway) => {
    const found = await readPages(gateway, reference, options, output);
    if (typeof found === "number") return found;
    if (output.json) writeJson(output, found);
    else for (const line of formatPayments(found)) output.line(line);
    return exitCodes.ok;
  });

function conditionsOf({
  date,
  counterparty,
  amount,
  currency,
  status,
  reason,
  type,
  enteredBy,
  direction,
}: FindOptions) {
  // The table groups thousands. Any other comma may be a decimal one, which the gateway refuses.
  const plain = /^\d{1,3}(,\d{3})+(\.\d+)?$/.test(amount ?? "") ? amount!.replaceAll(",", "") : amount;
  return { date, counterparty, amount: plain, currency, status, reason, type, enteredBy, direction };
}

/** Follows `next` until it has enough payments, or its time is up. */
async function readPages(
  gateway: GatewayAddress,
  reference: string | undefined,
  options: FindOptions,
  output: Output,
): Promise<PaymentsResult | ExitCode> {
  const { as, date, after, limit, timeout } = options;
  const endsAt = performance.now() + 1_000 * timeout;
  const headers: Readonly<Record<string, string>> = as === undefined ? {} : { "x-institution": as };
  const found: PaymentsResult = { payments: [], next: after };
  for (;;) {
    const left = String(Math.min(maxPage, limit - found.payments.length));
    const filter = { reference, ...conditionsOf(options), after: found.next, limit: left };
    const query = new URLSearchParams(Object.entries(filter).filter((entry): entry is [string, string] => !!entry[1]));
    const request = { method: "GET", path: `/payments?${query}`, headers, timeoutMs: pageTimeoutMs } as const;
    const answer = await requestGateway(gateway, request).catch((error: Error) => error);
    if (answer instanceof Error)
      return output.fail(exitCodes.unreachable, `The gateway does not answer (${answer.message}).`);
    const page = paymentsResultSchema.safeParse(answer.body).data;
    if (answer.status !== 200 || page === undefined) {
      const code = [429, 503].includes(answer.status) ? exitCodes.unreachable : exitCodes.refused;
      return output.fail(code, `The gateway refuses: ${problemOf(answer.body) ?? `HTTP ${answer.status}`}.`);
    }
    found.payments.push(...page.payments);
    found.next = page.next;
    found.note ??= page.note;
    if (page.next === undefined || found.payments.length >= limit || performance.now() > endsAt) return found;
    // A UETR has found each bank's payment at once. Reading all blocks for the rest is left to whoever asks for it.
    if (
      !after &&
      !date &&
      page.payments.some(({ uetr, paymentId }) => [uetr, paymentId].includes(reference?.toLowerCase() ?? ""))
    )
      return found;
    if (!output.json) output.error(`${found.payments.length} found; searching on with --after ${page.next} …`);
  }
}

type Found = PaymentsResult["payments"][number];

const money = ({ amount, currency = "" }: Pick<Found, "amount" | "currency">) =>
  amount === undefined ? "" : `${groupThousands(amount)} ${currency}`;
const words = (...parts: readonly (string | undefined)[]) => parts.filter(Boolean).join(" ");

function recallStateText({ state, deadline }: NonNullable<Found["followUps"]>[number]): string {
  if (state === "open" || state === "overdue") return `${state}, due ${deadline}`;
  return state === "accepted" ? "accepted, not returned" : state!;
}

/** Returns who pays whom, and for what: "Erika DE89… → Astrid SE45…: Invoice 7". */
function customersText({ debtor, debtorAccount, creditor, creditorAccount, remittance }: Found): string {
  const sides = [words(debtor, debtorAccount), words(creditor, creditorAccount)];
  const flow = sides.some(Boolean) && sides.map((side) => side || "–").join(" → ");
  return plainText([flow, remittance?.join(" / ")].filter(Boolean).join(": "));
}

function rowsOf(payment: Found): string[][] {
  const { direction, type, from, to = "–", status, reason, date = "–", followUps } = payment;
  const other = direction === "sent" ? to.replace(/\s/g, " ") : from;
  // A funding credits the bank that has sent it.
  const party = `${(direction === "sent") === (payment.funding !== "fund") ? "to" : "from"} ${other}`;
  const detail = reason?.code ?? payment.creditorStatus ?? payment.returnReason ?? payment.cycle;
  // With a line end, the other bank could write rows of its own.
  const reference = (payment.transactionId ?? payment.endToEndId ?? payment.messageId ?? "–").replace(/\s/g, " ");
  const later = followUps?.map((one) => [
    one.date ?? "–",
    `  ${words(one.kind, one.code)}`,
    "",
    money(one),
    one.state ? recallStateText(one) : words(one.status, one.reason?.code),
  ]);
  const id = payment.pending?.waitsFor === "review" && payment.pendingId ? `id ${payment.pendingId}` : undefined;
  const state = words(status, detail, id, payment.pending?.text);
  return [
    [date, type, party, money(payment), state, reference, uetrCell(payment), customersText(payment)],
    ...(later ?? [["", "  history unknown"]]),
  ];
}

function formatPayments({ payments, next, note }: PaymentsResult): readonly string[] {
  const columns = ["date", "message", "counterparty", "amount", "status", "reference", "UETR", "details"].map(
    (title) => ({
      title,
      right: title === "amount",
    }),
  );
  return [
    ...(payments.length > 0 ? table(columns, payments.flatMap(rowsOf)) : [`No payment found${next ? " so far" : ""}.`]),
    ...(note ? [`Note: ${note}.`] : []),
    ...(next ? [`There may be older ones: add --after ${next}`] : []),
  ];
}
