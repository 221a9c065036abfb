/** Sends files to a gateway and follows their status until it is final. */
import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { agentName, parseDate } from "../../gateway/iso20022/fields.ts";
import type { Transaction } from "../../gateway/iso20022/message.ts";
import { parseCreditTransfer } from "../../gateway/iso20022/parse.ts";
import { deriveUetr } from "../../gateway/iso20022/uetr.ts";
import { askGateway, type GatewayAddress, type GatewayAnswer } from "./gateway-http.ts";

/** One payment of a file, as written by its sender. */
export interface FilePayment {
  readonly uetr: string;
  readonly from: string;
  readonly to: string;
  readonly amount: string;
  readonly currency: string;
}

export type ReadFile =
  | {
      readonly kind: "file";
      /** BIC of the instructing agent, which sends the file. */
      readonly institution: string;
      readonly messageId: string;
      readonly payments: readonly FilePayment[];
    }
  | { readonly kind: "unreadable"; readonly institution: string | undefined; readonly reason: string };

/** Reads the fields of a pacs.008 that tables show. Validation is left to the gateway. */
export function readCreditTransfer(content: Uint8Array): ReadFile {
  const parsed = parseCreditTransfer(content);
  if (parsed.kind === "refused")
    return {
      kind: "unreadable",
      institution: parsed.group.instructingAgent,
      reason: `${parsed.finding.code} ${parsed.finding.message}`,
    };
  if (parsed.kind === "other")
    return { kind: "unreadable", institution: undefined, reason: `The file is a ${parsed.name}, not a pacs.008.` };
  const { group, transactions } = parsed.transfer;
  const institution = group.instructingAgent ?? transactions[0]?.instructingAgent ?? transactions[0]?.debtorAgent;
  if (institution === undefined)
    return { kind: "unreadable", institution, reason: "The file names no instructing agent." };
  const messageId = group.messageId ?? "";
  const derived = ({ transactionId = "", debtorAgent, settlementDate = group.settlementDate }: Transaction): string =>
    deriveUetr(agentName(institution), transactionId, debtorAgent, parseDate(settlementDate ?? ""));
  return {
    kind: "file",
    institution,
    messageId,
    payments: transactions.map((each) => ({
      uetr: each.uetr ?? derived(each),
      from: each.instructingAgent ?? institution,
      to: each.instructedAgent ?? group.instructedAgent ?? each.creditorAgent ?? "",
      amount: each.amount ?? "",
      currency: each.currency ?? "",
    })),
  };
}

/** Returns the file with today's settlement date, since stored files are from another day. */
export function datedToday(content: Uint8Array): Uint8Array {
  const today = new Date().toISOString().slice(0, 10);
  // Latin-1 has a character for every byte, so that names stay as they are in any encoding.
  const text = Buffer.from(content).toString("latin1");
  return Buffer.from(text.replace(/(<(?:[\w.-]+:)?IntrBkSttlmDt>)[^<]*/g, `$1${today}`), "latin1");
}

const reasonSchema = z.object({ code: z.string(), message: z.string().default("") });
const statusSchema = z.object({
  messageId: z.string().optional(),
  status: z.string(),
  reasons: z.array(reasonSchema).default([]),
  payments: z.array(z.object({ status: z.string(), reason: reasonSchema.optional() })).default([]),
  heights: z.array(z.number()).default([]),
});

/** Status of a file, from its pacs.002. */
export type FileStatus = z.infer<typeof statusSchema>;

export type Submission =
  /** Members hold the file's messages durably. */
  | { readonly kind: "accepted"; readonly messageId: string; readonly status: FileStatus; readonly repeated: boolean }
  /** The file was refused before anything was signed, and every payment with it. */
  | { readonly kind: "rejected"; readonly status: FileStatus }
  /** Nothing was stored: try again. */
  | { readonly kind: "busy"; readonly retryAfterSeconds: number; readonly reason: string }
  /** There was no answer. The file may have been accepted nevertheless, and sending it again is safe. */
  | { readonly kind: "unreachable"; readonly reason: string }
  | { readonly kind: "failed"; readonly reason: string };

/** Time for an answer, ms. Large files have longer to be sent: a slow line takes 500 bytes per ms. */
const answerMs = 30_000;
const bytesPerMs = 500;

type Unreachable = Submission & { readonly kind: "unreachable" };

async function post(
  gateway: GatewayAddress,
  path: string,
  institution: string,
  content: Uint8Array,
): Promise<(GatewayAnswer & { readonly kind: "answer" }) | Unreachable> {
  try {
    const headers = { "content-type": "application/xml", "x-institution": institution };
    const timeoutMs = answerMs + Math.ceil(content.length / bytesPerMs);
    const asked = { method: "POST", path, headers, body: content, timeoutMs } as const;
    return { kind: "answer", ...(await askGateway(gateway, asked)) };
  } catch (error) {
    const url = typeof gateway === "string" ? gateway : gateway.url;
    return { kind: "unreachable", reason: `The gateway at ${url} does not answer (${describe(error)}).` };
  }
}

/** Result of a dry run. */
export type Foreseen =
  | { readonly kind: "report"; readonly status: FileStatus; readonly repeated: boolean }
  /** The file is no payment order. */
  | { readonly kind: "declined"; readonly reason: string }
  | (Submission & { readonly kind: "busy" | "unreachable" | "failed" });

/** Asks what would become of a file, without sending it for execution. */
export async function dryRunFile(gateway: GatewayAddress, institution: string, content: Uint8Array): Promise<Foreseen> {
  const answer = await post(gateway, "/iso20022?dry-run", institution, content);
  if (answer.kind === "unreachable") return answer;
  const { status: code, headers, body } = answer;
  const problem = problemOf(body);
  if (code === 429 || code === 503) return busy(answer);
  if (code === 422 && problem !== undefined) return { kind: "declined", reason: problem };
  const status = code === 200 || code === 422 ? statusSchema.safeParse(body).data : undefined;
  if (status === undefined) return { kind: "failed", reason: `The gateway refuses: ${problem ?? `HTTP ${code}`}.` };
  return { kind: "report", status, repeated: isRepeated(headers) };
}

/** Returns whether the file was sent before, so that the answer is the first one. */
const isRepeated = (headers: GatewayAnswer["headers"]) => headers["x-repeated"] !== undefined;

function busy({ status, headers, body }: GatewayAnswer): Submission & { readonly kind: "busy" } {
  const retryAfterSeconds = Number(headers["retry-after"] ?? "1");
  return { kind: "busy", retryAfterSeconds, reason: problemOf(body) ?? `HTTP ${status}` };
}

/** Sends a file for an institution. */
export async function submitFile(
  gateway: GatewayAddress,
  institution: string,
  content: Uint8Array,
): Promise<Submission> {
  const answer = await post(gateway, "/iso20022", institution, content);
  if (answer.kind === "unreachable") return answer;
  const { status: code, headers, body } = answer;
  const reason = problemOf(body) ?? `HTTP ${code}`;
  if (code === 202 || (code === 422 && problemOf(body) === undefined)) {
    const status = statusSchema.safeParse(body);
    if (!status.success) return { kind: "failed", reason: "The gateway's answer cannot be read." };
    if (code === 422) return { kind: "rejected", status: status.data };
    const messageId = decodeURIComponent(textOf(headers["x-message-id"]) ?? status.data.messageId ?? "");
    return { kind: "accepted", messageId, status: status.data, repeated: isRepeated(headers) };
  }
  if (code === 429 || code === 503) return busy(answer);
  return { kind: "failed", reason: `The gateway refuses: ${reason}.` };
}

const textOf = (header: string | string[] | undefined) => (typeof header === "string" ? header : undefined);

/** Delays between status requests, ms, growing from the first to the most. */
const askMs = { first: 10, most: 250 };

export type Settled =
  | { readonly kind: "final"; readonly status: FileStatus }
  /** The time ran out; `status` is the newest one received, if any. */
  | { readonly kind: "late"; readonly status: FileStatus | undefined };

/** Asks until every payment of an accepted file is settled or rejected. */
export async function awaitSettlement(
  gateway: GatewayAddress,
  institution: string,
  messageId: string,
  timeoutMs: number,
): Promise<Settled> {
  const deadline = performance.now() + timeoutMs;
  let status: FileStatus | undefined;
  for (let wait = askMs.first; performance.now() < deadline; wait = Math.min(askMs.most, wait * 1.5)) {
    const left = Math.ceil(deadline - performance.now());
    status = (await askStatus(gateway, institution, messageId, Math.min(answerMs, left))) ?? status;
    if (status && isFinal(status)) return { kind: "final", status };
    await delay(wait);
  }
  return { kind: "late", status };
}

async function askStatus(
  gateway: GatewayAddress,
  institution: string,
  messageId: string,
  timeoutMs: number,
): Promise<FileStatus | undefined> {
  try {
    const { status, body } = await askGateway(gateway, {
      method: "GET",
      path: `/messages/${encodeURIComponent(messageId)}`,
      headers: { "x-institution": institution },
      timeoutMs,
    });
    return status === 200 ? statusSchema.safeParse(body).data : undefined;
  } catch {
    return undefined;
  }
}

/** True when every payment is settled or rejected. */
export function isFinal(status: FileStatus): boolean {
  return status.payments.every((payment) => payment.status === "ACSC" || payment.status === "RJCT");
}

export function problemOf(body: unknown): string | undefined {
  return z.object({ detail: z.string() }).safeParse(body).data?.detail;
}

const describe = (error: unknown) => (error instanceof Error ? error.message || error.name : String(error));
