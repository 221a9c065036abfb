/** The commands that give an order. Each completes what the user has left out, and then sends it like the page. */
import { z } from "zod";
import { askGateway, GatewayError } from "../../client/ask-gateway.ts";
import { balanceResultSchema } from "../../client/gateway-responses.ts";
import { type ExitCode, exitCodes } from "../../output/exit-codes.ts";
import { type Output, writeJson } from "../../output/output.ts";
import { type Order, type Outcome, parseOrder } from "../actions/orders.ts";
import { type Desk, perform } from "../actions/perform.ts";
import { leftToReturn, newStamp, plainText, unitsOf } from "../actions/vocabulary.ts";
import { findPayment, type Wanted } from "./find-payment.ts";

/** An order as the command line has it: its payment is a reference, and fields with a default may be missing. */
export interface Draft {
  readonly kind: Order["kind"];
  readonly wanted?: Wanted;
  /** Refuses a payment that has settled, where the same document would recall it. */
  readonly mustWait?: boolean;
  readonly currency?: string | undefined;
  readonly amount?: string | undefined;
  readonly date?: string | undefined;
  readonly funder?: string | undefined;
  readonly [field: string]: unknown;
}

export interface SendOptions {
  readonly id?: string;
  /** Seconds. */
  readonly timeout: number;
}

const exitCodeOf: Readonly<Record<Outcome["state"], ExitCode>> = {
  done: exitCodes.ok,
  waiting: exitCodes.ok,
  rejected: exitCodes.failed,
  refused: exitCodes.refused,
  unknown: exitCodes.inconclusive,
};

const dated: ReadonlySet<string> = new Set(["pay", "pay-bank", "return", "transfer", "fund", "defund"]);
const flagOf = (field: string) => field.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

export async function sendOrder(desk: Desk, draft: Draft, options: SendOptions, output: Output): Promise<ExitCode> {
  const isResend = options.id !== undefined;
  const stamp = { ...newStamp(), ...(isResend && { id: options.id }) };
  const order = parseOrder({ ...(await complete(desk, draft, isResend)), ...stamp }, flagOf);
  if (typeof order === "string") return output.fail(exitCodes.usage, order);
  // Tomorrow, or after a partial return, the defaults would be others.
  const same = `--id ${order.id}${"date" in order ? ` --date ${order.date}` : ""}`;
  const again = order.kind === "return" ? `${same} --amount ${order.amount}` : same;
  // It comes first, so that it is on the terminal even if this process is ended.
  output.error(`Sending order ${order.id}. If no outcome follows, repeat the command with ${again}`);
  const outcome = await perform(desk, order, { isResend, timeoutMs: 1_000 * options.timeout });
  if (output.json) writeJson(output, outcome);
  else for (const line of describeOutcome(outcome)) output.line(line);
  if (outcome.state === "unknown") {
    output.error(`The order may have been executed. Do not enter it anew: repeat the command with ${again}`);
    output.error(`That executes it at most once. To look it up instead, run: swarm bank payments ${order.id}`);
  }
  return exitCodeOf[outcome.state];
}

function describeOutcome({ state, text, uetr, pendingId, repeated }: Outcome): readonly string[] {
  return [
    `${state === "unknown" ? "Outcome unknown. " : ""}${plainText(text)}`,
    ...(repeated ? ["This order was sent before, and sending it again changed nothing."] : []),
    ...(uetr ? [`UETR ${uetr}${state === "waiting" && pendingId ? `, id ${pendingId}` : ""}`] : []),
  ];
}

async function complete(desk: Desk, { wanted, mustWait, ...draft }: Draft, isResend: boolean) {
  const payment = wanted && (await findPayment(desk, wanted));
  if (mustWait && !isResend && payment?.status === "ACSC")
    throw new GatewayError("The payment has settled. Ask for it back with `swarm bank recall`.", true);
  if (draft.kind === "move" && payment?.pendingId === undefined)
    throw new GatewayError("The payment does not wait, so it cannot be moved.", true);
  const currency = draft.currency ?? payment?.currency ?? "";
  const left = payment?.amount && leftToReturn(payment.amount, payment.followUps);
  // With nothing left, the gateway tells a resend from a second return.
  const toReturn = left && unitsOf(left) > 0n ? left : payment?.amount;
  return {
    ...draft,
    ...(payment && { payment }),
    ...(draft.kind === "return" && { amount: draft.amount ?? toReturn }),
    ...(dated.has(draft.kind) && { date: draft.date ?? (await businessDateOf(desk, currency)) }),
    ...(draft.kind.endsWith("fund") && { funder: draft.funder ?? (await funderOf(desk, currency)) }),
  };
}

async function businessDateOf(desk: Desk, currency: string): Promise<string> {
  const { accounts } = await askGateway(desk, "GET", "/accounts", balanceResultSchema);
  const account = accounts.find((one) => one.currency === currency);
  if (account === undefined) throw new GatewayError(`${desk.bic} has no account in ${currency}.`, true);
  return account.businessDate;
}

const directorySchema = z.object({
  institutions: z.array(z.object({ bic: z.string(), funds: z.array(z.string()).default([]) })),
});

async function funderOf(desk: Desk, currency: string): Promise<string> {
  const { institutions } = await askGateway(desk, "GET", "/institutions", directorySchema);
  const [funder, ...others] = institutions.filter(({ funds }) => funds.includes(currency)).map(({ bic }) => bic);
  if (funder === undefined) throw new GatewayError(`Governance has named no funder of ${currency}.`, true);
  if (others.length === 0) return funder;
  throw new GatewayError(`${currency} has the funders ${[funder, ...others].join(", ")}. Choose with --funder.`, true);
}
