/** Sends files to a gateway until they have an outcome, and follows payments that are still open then. */

import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { firstNamedReceiver } from "../../gateway/iso20022/agent-routing.ts";
import type { OrderType } from "../../gateway/iso20022/message-type.ts";
import { UNROUTABLE } from "../../gateway/iso20022/private-fields.ts";
import { parseCreditTransfer } from "../../gateway/iso20022/reader/parser.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { callerHeaders, type GatewayAddress, type GatewayResponse, requestGateway } from "./gateway-http.ts";

/** One payment of a file, as written by its sender. */
export interface FilePayment {
  readonly uetr?: string | undefined;
  /** Only a gateway knows it. */
  readonly paymentId?: string | undefined;
  readonly from: string;
  readonly to: string;
  readonly amount: string;
  readonly currency: string;
}

export type ParsedFile =
  | {
      readonly kind: "file";
      /** BIC of the instructing agent, which sends the file. */
      readonly institution: string;
      readonly messageId: string;
      readonly type: OrderType;
      readonly payments: readonly FilePayment[];
    }
  /** `isRequest`: a valid pacs.002 or pacs.028, which has no payments of its own. */
  | {
      readonly kind: "unreadable";
      readonly institution: string | undefined;
      readonly reason: string;
      readonly isRequest?: true;
    };

/** Reads the fields of a document that tables show. Validation is left to the gateway. */
export function readCreditTransfer(content: Uint8Array): ParsedFile {
  const parsed = parseCreditTransfer(content);
  if (parsed.kind === "refused")
    return {
      kind: "unreadable",
      institution: parsed.group.instructingAgent,
      reason: `${parsed.finding.code} ${parsed.finding.message}`,
    };
  if (parsed.kind === "declined") return { kind: "unreadable", institution: parsed.sender, reason: parsed.description };
  if (parsed.kind !== "parsed")
    return { kind: "unreadable", isRequest: true, institution: parsed.sender, reason: "The file orders no payment." };
  const { type, header, group, transactions } = parsed.transfer;
  const institution =
    group.instructingAgent ?? transactions[0]?.instructingAgent ?? transactions[0]?.debtorAgent ?? header.sender;
  if (institution === undefined || institution.startsWith(UNROUTABLE))
    return { kind: "unreadable", institution: undefined, reason: "The file names no instructing agent." };
  const messageId = group.messageId ?? "";
  return {
    kind: "file",
    institution,
    messageId,
    type,
    payments: transactions.map((each) => ({
      uetr: each.uetr ?? each.originalUetr,
      from: each.instructingAgent ?? institution,
      to: firstNamedReceiver(each) ?? "",
      amount: each.amount ?? "",
      currency: each.currency ?? "",
    })),
  };
}

/**
 * Returns the file with today's settlement dates, since stored files are from another day. `businessDates`: YYYY-MM-DD
 * by currency. Any other currency gets the date in UTC.
 */
export function withTodaysDate(content: Uint8Array, businessDates?: ReadonlyMap<string, string>): Uint8Array {
  const today = utcDayOf(Date.now());
  // Latin-1 has a character for every byte, so that names stay as they are in any encoding.
  const text = Buffer.from(content).toString("latin1");
  // A date follows its amount, unless it is that of the whole file.
  let currency = /\bCcy=["'](\w+)/.exec(text)?.[1] ?? "";
  const dated = text
    .replace(/\bCcy=["'](\w+)|(<(?:[\w.-]+:)?(?:IntrBk)?SttlmDt>)[^<]*/g, (found, code?: string, tag?: string) => {
      currency = code ?? currency;
      return tag ? tag + (businessDates?.get(currency) ?? today) : found;
    })
    // A recall, its answer and a change of priority are dated by their creation.
    .replace(/((?:Assgne>\s*|ModfyTx>.*?)<(?:[\w.-]+:)?CreDtTm>)[\d-]{10}/s, `$1${today}`);
  return Buffer.from(dated, "latin1");
}

const reasonSchema = z.object({ code: z.string(), message: z.string().default("") });
const pendingSchema = z.object({ waitsFor: z.string(), text: z.string(), deadline: z.string().optional() });
const statusSchema = z.object({
  messageId: z.string().optional(),
  status: z.string(),
  reasons: z.array(reasonSchema).default([]),
  payments: z
    .array(
      z.object({
        uetr: z.string().optional(),
        paymentId: z.string().optional(),
        note: z.string().optional(),
        resolution: z.string().optional(),
        status: z.string(),
        reason: reasonSchema.optional(),
        pendingId: z.string().optional(),
        pending: pendingSchema.optional(),
      }),
    )
    .default([]),
  heights: z.array(z.number()).default([]),
});

/** Status of a file, from its pacs.002. */
export type FileStatus = z.infer<typeof statusSchema>;

export type Submission =
  /** A block has settled some of the file's payments or left them pending, or they wait for their netting cycle. */
  | { readonly kind: "accepted"; readonly messageId: string; readonly status: FileStatus; readonly repeated: boolean }
  /** Every payment of the file is rejected, and no copy of it settles. */
  | { readonly kind: "rejected"; readonly status: FileStatus }
  /** No verdict: the file may still settle. Send it again. */
  | { readonly kind: "busy"; readonly retryAfterSeconds: number; readonly reason: string }
  /** No verdict: the gateway finds nothing that the document refers to, or no longer knows what became of it. */
  | { readonly kind: "not-found" | "forgotten"; readonly reason: string }
  /** There was no answer that can be read. The file may settle nevertheless, and sending it again is safe. */
  | { readonly kind: "unreachable"; readonly reason: string }
  /** `followsFailure`: an earlier request got a 5xx, and may have been executed. */
  | { readonly kind: "failed"; readonly reason: string; readonly followsFailure?: boolean };

/** Base response timeout. Large files get extra upload time, assuming a slow link of 500 bytes per ms. */
const responseTimeoutMs = 30_000;
const bytesPerMs = 500;

type Unreachable = Submission & { readonly kind: "unreachable" };

async function postFile(
  gateway: GatewayAddress,
  path: string,
  institution: string,
  content: Uint8Array,
  waitMs = responseTimeoutMs,
  person?: string,
): Promise<(GatewayResponse & { readonly kind: "answer" }) | Unreachable> {
  try {
    const headers = { "content-type": "application/xml", ...callerHeaders(institution, person) };
    const timeoutMs = Math.ceil(waitMs + content.length / bytesPerMs);
    const request = { method: "POST", path, headers, body: content, timeoutMs } as const;
    return { kind: "answer", ...(await requestGateway(gateway, request)) };
  } catch (error) {
    const url = typeof gateway === "string" ? gateway : gateway.url;
    return { kind: "unreachable", reason: `The gateway at ${url} does not answer (${describe(error)}).` };
  }
}

/** Result of a dry run. */
export type DryRunResult =
  | { readonly kind: "report"; readonly status: FileStatus; readonly repeated: boolean }
  /** The file is not a payment order. */
  | { readonly kind: "declined"; readonly reason: string }
  | (Submission & { readonly kind: "busy" | "unreachable" | "failed" });

/** Predicts a file's outcome without executing it. */
export async function dryRunFile(
  gateway: GatewayAddress,
  institution: string,
  content: Uint8Array,
): Promise<DryRunResult> {
  const answer = await postFile(gateway, "/iso20022?dry-run", institution, content);
  if (answer.kind === "unreachable") return answer;
  const { status: code, headers, body } = answer;
  const problem = problemOf(body);
  if (code === 429 || code === 503) return toBusyResult(answer);
  if (code === 400 && problem !== undefined) return { kind: "declined", reason: problem };
  const status = code === 200 || code === 422 ? statusSchema.safeParse(body).data : undefined;
  if (status === undefined) return { kind: "failed", reason: `The gateway refuses: ${problem ?? `HTTP ${code}`}.` };
  return { kind: "report", status, repeated: isRepeated(headers) };
}

/** True if the response is an idempotent replay of the first one. */
const isRepeated = (headers: GatewayResponse["headers"]) => headers["x-repeated"] !== undefined;

function toBusyResult({ status, headers, body }: GatewayResponse): Submission & { readonly kind: "busy" } {
  const seconds = Number(headers["retry-after"]);
  // A proxy may name a date instead.
  const retryAfterSeconds = Number.isNaN(seconds) ? 1 : seconds;
  return { kind: "busy", retryAfterSeconds, reason: problemOf(body) ?? `HTTP ${status}` };
}

/** Sends an order for an institution. */
export async function submitFile(...request: Parameters<typeof submitDocument>): Promise<Submission> {
  const result = await submitDocument(...request);
  return result.kind === "answered" ? { kind: "failed", reason: "The file orders no payment." } : result;
}

interface SubmitOptions {
  /** Asks the ledger to refuse every part of the file that it has not executed. */
  readonly isWithdrawal?: boolean;
  /** How long to wait and to resend for an outcome. */
  readonly timeoutMs?: number;
  /** See `callerHeaders`. */
  readonly person?: string | undefined;
}

/** A decision, a status request and a recall that cancels have no file of their own to follow. */
type Answered = { readonly kind: "answered"; readonly status: FileStatus };

/** Sends any document, and sends it again while the gateway is busy. The result is `busy` once the time is up. */
export async function submitDocument(
  gateway: GatewayAddress,
  institution: string,
  content: Uint8Array,
  { isWithdrawal = false, timeoutMs = responseTimeoutMs, person }: SubmitOptions = {},
): Promise<Submission | Answered> {
  const path = isWithdrawal ? "/iso20022/withdrawals" : "/iso20022";
  const deadline = performance.now() + timeoutMs;
  const leftMs = () => Math.max(0, deadline - performance.now());
  let busy: Submission = { kind: "busy", retryAfterSeconds: 0, reason: "the gateway has not answered" };
  for (let followsFailure = false; ;) {
    const answer = await postFile(gateway, path, institution, content, leftMs() + 1, person);
    if (answer.kind === "unreachable") return leftMs() > 0 ? answer : busy;
    const result = readSubmission(answer);
    if (result.kind === "failed") return { ...result, followsFailure };
    followsFailure ||= answer.status >= 500;
    if (result.kind !== "busy" || result.retryAfterSeconds * 1_000 >= leftMs()) return result;
    busy = result;
    await delay(result.retryAfterSeconds * 1_000);
  }
}

function readSubmission(answer: GatewayResponse): Submission | Answered {
  const { status: code, headers, body } = answer;
  const reason = problemOf(body) ?? `HTTP ${code}`;
  // A proxy answers 502 or 504 also for a file that has settled.
  if (code === 429 || code >= 500) return toBusyResult(answer);
  if (code === 404 || code === 410)
    return { kind: code === 404 ? "not-found" : "forgotten", reason: `The gateway gives no verdict: ${reason}.` };
  if (code !== 200 && code !== 422) return { kind: "failed", reason: `The gateway refuses: ${reason}.` };
  const status = statusSchema.safeParse(body).data;
  if (status === undefined) return { kind: "unreachable", reason: "The gateway's answer cannot be read." };
  if (code === 422) return { kind: "rejected", status };
  const messageId = textOf(headers["x-message-id"]);
  if (messageId === undefined) return { kind: "answered", status };
  return { kind: "accepted", messageId: decodeURIComponent(messageId), status, repeated: isRepeated(headers) };
}

const textOf = (header: string | string[] | undefined) => (typeof header === "string" ? header : undefined);

/** Backoff between status requests. */
const pollDelayMs = { first: 10, max: 250 };

export type SettlementResult =
  | { readonly kind: "final"; readonly status: FileStatus }
  /** All that is left waits for funds or for its date, which may take days. */
  | { readonly kind: "pending"; readonly status: FileStatus }
  /** The time ran out; `status` is the newest one received. */
  | { readonly kind: "late"; readonly status: FileStatus };

/** Follows the payments of an accepted file that are held for a decision or wait for their netting cycle. */
export async function awaitSettlement(
  gateway: GatewayAddress,
  institution: string,
  { messageId, status }: Submission & { readonly kind: "accepted" },
  timeoutMs: number,
  person?: string,
): Promise<SettlementResult> {
  const caller = callerHeaders(institution, person);
  const deadline = performance.now() + timeoutMs;
  // The first report is built from receipts, which do not say until when a payment waits.
  if (isDeferred(status)) status = (await fetchStatus(gateway, caller, messageId, responseTimeoutMs)) ?? status;
  for (let wait = pollDelayMs.first; ; wait = Math.min(pollDelayMs.max, wait * 1.5)) {
    if (isFinal(status)) return { kind: "final", status };
    if (isDeferred(status)) return { kind: "pending", status };
    const left = Math.ceil(deadline - performance.now());
    if (left <= 0) return { kind: "late", status };
    await delay(wait);
    status = (await fetchStatus(gateway, caller, messageId, Math.min(responseTimeoutMs, left))) ?? status;
  }
}

async function fetchStatus(
  gateway: GatewayAddress,
  headers: Readonly<Record<string, string>>,
  messageId: string,
  timeoutMs: number,
): Promise<FileStatus | undefined> {
  try {
    const { status, body } = await requestGateway(gateway, {
      method: "GET",
      path: `/messages/${encodeURIComponent(messageId)}`,
      headers,
      timeoutMs,
    });
    return status === 200 ? statusSchema.safeParse(body).data : undefined;
  } catch {
    return undefined;
  }
}

const isOpen = ({ status }: { readonly status: string }) => status === "PDNG" || status === "ACSP";

/** True when no payment of the file is open. */
export const isFinal = (status: FileStatus): boolean => !isOpen(status) && !status.payments.some(isOpen);

function isDeferred({ payments }: FileStatus): boolean {
  const open = payments.filter(isOpen);
  return open.length > 0 && open.every(({ pending }) => pending !== undefined && pending.waitsFor !== "decision");
}

export function problemOf(body: unknown): string | undefined {
  return z.object({ detail: z.string() }).safeParse(body).data?.detail;
}

const describe = (error: unknown) => (error instanceof Error ? error.message || error.name : String(error));
