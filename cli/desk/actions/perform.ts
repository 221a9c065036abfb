/** Sends a desk's order through the gateway's public API, and says in one sentence what became of it. */
import { z } from "zod";
import { askGateway, type Caller, GatewayError } from "../../client/ask-gateway.ts";
import { describeAwaited, requestDecision } from "../../client/desk-client.ts";
import { awaitSettlement, type FileStatus, submitDocument } from "../../client/gateway-client.ts";
import { paymentsResultSchema } from "../../client/gateway-responses.ts";
import { groupThousands } from "../../output/terminal-formatting.ts";
import { type DocumentOrder, writeDocument } from "./documents.ts";
import type { Order, OrderOf, Outcome } from "./orders.ts";
import { priorityNames } from "./vocabulary.ts";

/** A caller whose bank is known. */
export type Desk = Caller & { readonly bic: string };

export interface Attempt {
  /** True if the order may have been sent before. A refusal of this request then says nothing about the order. */
  readonly isResend: boolean;
  /** How long to resend a document while the gateway is busy, ms. */
  readonly timeoutMs: number;
}

type Result = Omit<Outcome, "id">;

/** Never rejects for a fault of the gateway or the network: those give the state `unknown`. */
export async function perform(desk: Desk, order: Order, attempt: Attempt): Promise<Outcome> {
  const result = await send(desk, order, attempt).catch((error: unknown): Result => {
    if (!(error instanceof GatewayError)) throw error;
    return { state: error.isRefusal ? "refused" : "unknown", text: error.message };
  });
  if (result.state !== "refused" || !attempt.isResend) return { id: order.id, ...result };
  return { id: order.id, state: "unknown", text: `${result.text} That says nothing about an earlier attempt.` };
}

function send(desk: Desk, order: Order, attempt: Attempt): Promise<Result> {
  if (order.kind === "set-liquidity") return setLiquidity(desk, order);
  if (order.kind === "approve" || order.kind === "reject") return decideEntry(desk, order);
  return order.kind === "move" ? move(desk, order, attempt) : sendDocument(desk, order, attempt);
}

async function setLiquidity(desk: Desk, order: OrderOf<"set-liquidity">) {
  // A command that is repeated has another time, which would make it another order.
  const { kind: _, createdAt: __, currency, account, ...settings } = order;
  const path = `/accounts/${currency}/liquidity${account ? `?${new URLSearchParams({ account })}` : ""}`;
  await askGateway(desk, "POST", path, z.object({}), settings);
  return { state: "done", text: `The settings of the ${currency} account are in force.` } as const;
}

/** By the receipt that a payment has after its review. */
const afterReview: Readonly<Record<string, Result>> = {
  settled: { state: "done", text: "Approved. The payment has settled." },
  queued: { state: "waiting", text: "Approved. The payment now waits in the queue." },
  scheduled: { state: "waiting", text: "Approved. The payment now waits for its date." },
  "awaits-funder": { state: "waiting", text: "Approved. The request now waits for the funder." },
};

async function decideEntry(desk: Desk, { kind, pendingId }: OrderOf<"approve" | "reject">): Promise<Result> {
  const { outcome, awaits } = await requestDecision(desk, "/approvals", pendingId, kind);
  if (kind === "reject") return { state: "done", text: "The entry is rejected, and will not be paid." };
  if (awaits) return { state: "waiting", text: `Approved. It still waits for ${describeAwaited(awaits)}.` };
  if (outcome === undefined) return { state: "unknown", text: "Approved. What became of it is no longer known." };
  return afterReview[outcome] ?? { state: "rejected", text: `Approved, but then rejected by the ledger: ${outcome}.` };
}

/** False also if that cannot be read, as without the role `read`. */
async function hasSettled(desk: Desk, pendingId: string): Promise<boolean> {
  const path = `/payments?direction=sent&reference=${pendingId}`;
  const page = await askGateway(desk, "GET", path, paymentsResultSchema).catch(() => undefined);
  return page?.payments.some((one) => one.pendingId === pendingId && one.status === "ACSC") ?? false;
}

/** A new priority and a new place are two documents. The first may already let the payment settle. */
async function move(desk: Desk, order: OrderOf<"move">, attempt: Attempt): Promise<Result> {
  const first = await sendDocument(desk, order, attempt);
  if (first.state !== "done" || !order.priority || !order.place) return first;
  // The second would then stay in the bank's records as a rejection.
  if (await hasSettled(desk, order.payment.pendingId)) return { ...first, text: `${first.text} It has settled.` };
  const second = await sendDocument(desk, { ...order, id: `${order.id}.2`, priority: undefined }, attempt);
  if (second.reason === "AG09") return { ...first, text: `${first.text} It no longer waits in the queue.` };
  if (second.state === "rejected") return { ...first, text: `${first.text} Its place is not changed. ${second.text}` };
  return { ...second, state: second.state === "done" ? "done" : "unknown", text: `${first.text} ${second.text}` };
}

async function sendDocument(desk: Desk, order: DocumentOrder, { timeoutMs }: Attempt): Promise<Result> {
  const { gateway, bic, person } = desk;
  const sent = await submitDocument(gateway, bic, Buffer.from(writeDocument(bic, order)), { timeoutMs, person });
  switch (sent.kind) {
    case "busy":
      return { state: "unknown", text: `The gateway gave no outcome in time: ${sent.reason}.` };
    case "unreachable":
    case "forgotten":
      return { state: "unknown", text: sent.reason };
    case "not-found":
      return { state: "refused", text: sent.reason };
    case "failed":
      return { state: sent.followsFailure ? "unknown" : "refused", text: sent.reason };
    case "rejected":
    case "answered":
      return describeStatus(order, sent.status);
    case "accepted": {
      // The first report does not say what a payment waits for, and that of a resend is the first one again.
      const { status } = await awaitSettlement(gateway, bic, sent, 0, person);
      return { ...describeStatus(order, status), ...(sent.repeated && { repeated: true }) };
    }
  }
}

/** Rejections that do not mean "unpaid". */
const paidOtherwise: Readonly<Record<string, Result>> = {
  DU01: { state: "unknown", text: "An order with other content has this id. This one was not executed." },
  DU03: { state: "done", text: "It was paid before, by an earlier order. Nothing more was paid.", repeated: true },
  DUPL: { state: "waiting", text: "An earlier order for it still waits. Nothing more will be paid.", repeated: true },
};

function describeStatus(order: DocumentOrder, { status: whole, reasons, payments: [one] }: FileStatus): Result {
  const { status = whole, reason = reasons[0], uetr, pendingId, pending, resolution } = one ?? {};
  const ids = { uetr: "payment" in order ? order.payment.uetr : uetr, pendingId };
  if (status === "CNCL" || resolution === "cancelled")
    return { ...ids, state: "done", text: "The payment is cancelled, and will not be paid." };
  if (resolution === "already-returned") return { ...ids, state: "done", text: "The payment has already come back." };
  if (status === "RJCT") {
    const text = `Rejected${reason ? `: ${reason.message} (${reason.code})` : ""}.`;
    return { ...ids, reason: reason?.code, ...(paidOtherwise[reason?.code ?? ""] ?? { state: "rejected", text }) };
  }
  if (status === "ACSC" || status === "RCVD") return { ...ids, state: "done", text: describeSuccess(order) };
  if (status === "ACSP") return { ...ids, state: "waiting", text: "Accepted. It waits for its netting cycle." };
  if (status !== "PDNG") return { ...ids, state: "unknown", text: `The gateway reports the status ${status}.` };
  return { ...ids, state: "waiting", text: `Not settled yet: it ${pending?.text ?? "waits"}.` };
}

const money = (amount: string, currency: string) => `${groupThousands(amount)} ${currency}`;

function describeSuccess(order: DocumentOrder): string {
  switch (order.kind) {
    case "pay":
    case "pay-bank":
      return `Paid ${money(order.amount, order.currency)} to ${order.to}.`;
    case "move":
      return order.priority
        ? `Its priority is now ${priorityNames[order.priority]}.`
        : `It was moved to the ${order.place} of its priority.`;
    case "recall":
      return `The payment can no longer be stopped, so ${order.payment.to} has been asked to return it.`;
    case "return":
      return `Returned ${money(order.amount, order.payment.currency)} to ${order.payment.from}.`;
    case "refuse-recall":
      return `The recall is refused, and ${order.payment.from} has been told.`;
    case "defer-recall":
      return `${order.payment.from} has been told that an answer will follow. The recall stays open.`;
    case "confirm":
      return `${order.payment.from} has been told that its payment was credited.`;
    case "transfer":
      return `Moved ${money(order.amount, order.currency)} between your accounts.`;
    case "fund":
      return `${order.funder} has funded the account with ${money(order.amount, order.currency)}.`;
    case "defund":
      return `${order.funder} has taken ${money(order.amount, order.currency)} from the account.`;
  }
}
