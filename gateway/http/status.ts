/** Answers for the status of a file by message id and of a payment by UETR. */
import { createHash } from "node:crypto";
import { recordLength } from "../../protocol/codec/payment-message.ts";
import {
  type GetPaymentResponse,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { askAny, type Validator } from "../chain/client.ts";
import type { Directory } from "../chain/directory.ts";
import { askAlike } from "../chain/quorum-read.ts";
import { reasonOf } from "../chain/receipts.ts";
import { afterBlock } from "../delivery/feed.ts";
import type { Gateway } from "../gateway.ts";
import type { StatusReport, TransactionStatus } from "../iso20022/pacs002.ts";
import { normalizeUuid, uuidToBytes } from "../iso20022/uetr.ts";
import { type Answer, jsonReport, problem, retryLater, type TakeRoom, xmlReport } from "../runtime/responses.ts";
import { inTurns } from "../runtime/scheduler.ts";
import type { FileState } from "../store/file-states.ts";
import type { FileRecord } from "../store/records.ts";
import { type FileOnChain, fileOnChain, settledMessage } from "../submission/rebuild.ts";
import { judged } from "../submission/reconciliation.ts";
import { groupStatus, reportOn } from "../submission/status.ts";

/** Most messages of a file that validators are asked about in one query. */
const MAX_ASKED = 8;
const ASK_TIMEOUT = 2_000;

/** Returns the status of a file that the institution sent. */
export async function messageStatus(
  gateway: Gateway,
  institution: number,
  messageId: string,
  xml: boolean,
  takeRoom: TakeRoom,
): Promise<Answer> {
  const own = await reportOnRecord(gateway, institution, messageId, takeRoom);
  if (own === "full") return UNREAD;
  if (own === undefined) {
    const told = await statusOnChain(gateway, institution, messageId, xml, takeRoom);
    return orUnaccepted(gateway, institution, messageId, told);
  }
  return xml ? xmlReport(200, own.report) : jsonReport(200, own.report, settledAt(own.state));
}

const UNREAD = retryLater(429, 1000, "too many answers have not been read");
const UNACCEPTED = retryLater(503, 1000, "the file has come, but is not accepted yet: send it again, unchanged");

/** Corrects "there is none" for a file that is here: its sender could pay again, under another message id. */
function orUnaccepted({ intake }: Gateway, institution: number, messageId: string, told: Answer): Answer {
  return told.status === 404 && intake.isOpen(institution, messageId) ? UNACCEPTED : told;
}

/** Returns the present report on a file that this gateway took; `full` without room for its payments. */
async function reportOnRecord(
  gateway: Gateway,
  institution: number,
  messageId: string,
  takeRoom: TakeRoom,
): Promise<{ readonly state: FileState; readonly report: StatusReport } | "full" | undefined> {
  const found = await gateway.intake.find(institution, messageId);
  const state = found && (await judged({ ...gateway, submitTimeout: ASK_TIMEOUT }, found, Date.now()));
  if (state === undefined) return undefined;
  // Whoever hears "accepted" does not send it again. Only the chain can tell whether another gateway took it.
  if (!state.answered && state.parts.every(({ kind }) => kind === "pending")) return undefined;
  if (!takeRoom(state.payments)) return "full";
  const record = await gateway.intake.record(state);
  if (record === undefined) return undefined;
  return { state, report: await inTurns(reportOn(record, state, "now", await orderedParts(gateway, record, state))) };
}

/** Returns the status of a file of another gateway: settled messages as on the chain, pending ones as accepted. */
async function statusOnChain(
  gateway: Gateway,
  institution: number,
  messageId: string,
  xml: boolean,
  takeRoom: TakeRoom,
): Promise<Answer> {
  const directory = gateway.directory();
  if (directory === undefined) return problem(503, "the gateway does not know the participants yet; try again");
  const file = await fileOnChain(gateway.validators, directory, institution, messageId, ASK_TIMEOUT, takeRoom);
  if (file === undefined) return problem(404, "no file of this message id came from you");
  if (file === "full") return UNREAD;
  if (file === "missing") return problem(503, "too few validators can tell of the file now; try again");
  const report = await inTurns(reportOn(file.record, file, "now"));
  const waiting = file.parts.flatMap(({ kind }) => (kind === "pending" ? [{ status: "ACTC" as const }] : []));
  const whole = { ...report, time: Date.now(), status: groupStatus([...report.transactions, ...waiting]) };
  return xml ? xmlReport(200, whole) : jsonReport(200, whole, settledAt(file));
}

/** Returns the status of a payment that the institution sent or received. */
export async function paymentStatus(
  gateway: Gateway,
  institution: number,
  text: string,
  xml: boolean,
  takeRoom: TakeRoom,
): Promise<Answer> {
  const uetr = normalizeUuid(text);
  if (uetr === undefined) return problem(400, "this is not a UETR");
  const found = gateway.intake.findByUetr(uetr);
  if (found?.institution === institution) {
    const own = await reportOnRecord(gateway, institution, found.messageId, takeRoom);
    if (own === "full") return UNREAD;
    const isRejected = own?.report.transactions[found.payment]?.status === "RJCT";
    // Another file may have made the payment: before this one, or since then and through any gateway.
    if (own && !(isRejected && (await isMade(gateway, institution, uetr))))
      return singleReport(own.report, found.payment, { uetr, ...settledAt(own.state) }, xml);
  }
  const told = await ledgerStatus(gateway, institution, uetr, xml, takeRoom);
  return found?.institution === institution ? orUnaccepted(gateway, institution, found.messageId, told) : told;
}

/** Returns whether the ledger made the payment that the institution sent, under whatever message id. */
async function isMade(gateway: Gateway, institution: number, uetr: string): Promise<boolean> {
  const directory = gateway.directory();
  const sent = directory && (await agreedPayment(gateway, directory, institution, uuidToBytes(uetr)));
  return sent?.reason === 0;
}

/** Cuts a report down to one of its payments. With its id, banks would take each of these for a repetition. */
function singleReport(report: StatusReport, payment: number, more: { readonly uetr: string }, xml: boolean) {
  const transactions = report.transactions.slice(payment, payment + 1);
  const id = createHash("sha256").update(`${report.messageId}/${payment}`).digest("hex");
  const single = { ...report, messageId: `P${id.slice(0, 34)}`, status: groupStatus(transactions), transactions };
  return xml ? xmlReport(200, single) : jsonReport(200, single, more);
}

function settledAt(state: Pick<FileState, "parts">): { heights: readonly number[] } {
  return { heights: state.parts.flatMap((part) => (part.kind === "settled" ? [part.height] : [])) };
}

/** Finds pending messages that are in a block already. One validator's word is enough for this intermediate status. */
async function orderedParts(
  { validators }: Gateway,
  record: FileRecord,
  state: FileState,
): Promise<(part: number) => boolean> {
  const ordered = new Set<number>();
  const pending = state.parts.flatMap((part, at) => (part.kind === "pending" ? [at] : [])).slice(0, MAX_ASKED);
  await Promise.all(
    pending.map(async (part) => {
      const messageKey = Buffer.from(record.messages[part]!.key, "hex");
      const answer = await askAny(validators, part, ({ client }) =>
        client.getMessage({ institution: record.institution, messageKey }, { timeoutMs: ASK_TIMEOUT }),
      );
      if (answer?.state === State.ORDERED || answer?.state === State.SETTLED) ordered.add(part);
    }),
  );
  return (part) => ordered.has(part);
}

/** The same whether others have such a payment or nobody has, so that nobody learns of others' payments. */
const NOT_YOURS = "no payment of yours has this UETR; payments to you are found in blocks that validators still keep";

/** Returns the status of a payment without a record here, as agreed by validators with more than the faulty power. */
async function ledgerStatus(
  gateway: Gateway,
  caller: number,
  uetr: string,
  xml: boolean,
  takeRoom: TakeRoom,
): Promise<Answer> {
  const directory = gateway.directory();
  if (directory === undefined) return problem(503, "the gateway does not know the participants yet; try again");
  const bytes = uuidToBytes(uetr);
  const sent = await agreedPayment(gateway, directory, caller, bytes);
  const own = sent && (await reportOnChain(gateway, directory, caller, sent, takeRoom));
  if (own === "full") return UNREAD;
  const at = own?.record.payments.findIndex((payment) => payment.uetr === uetr) ?? -1;
  if (own !== undefined && at >= 0) return singleReport(own.report, at, { uetr, ...settledAt(own) }, xml);
  const answer = sent ?? (await receivedPayment(gateway, directory, caller, bytes));
  if (answer === "not-told") return problem(503, "too few validators can look for a payment to you now");
  if (answer === undefined) return problem(404, NOT_YOURS);
  const status =
    answer.reason === 0
      ? ({ status: "ACSC", reason: undefined } as const)
      : ({ status: "RJCT", reason: reasonOf(answer.reason) } as const);
  if (xml) return xmlReport(200, ledgerReport(uetr, status));
  const body = { uetr, ...status, heights: [answer.height], from: directory.institutions.get(answer.sender)?.bic };
  return { status: 200, type: "application/json", body: `${JSON.stringify(body)}\n` };
}

/** Returns the report on the payment's message, with the sender's references, if validators serve the message. */
async function reportOnChain(
  { validators }: Gateway,
  directory: Directory,
  institution: number,
  { messageKey }: AgreedPayment,
  takeRoom: TakeRoom,
): Promise<(FileOnChain & { readonly report: StatusReport }) | "full" | undefined> {
  const message = await settledMessage(validators, directory, institution, messageKey, ASK_TIMEOUT, takeRoom);
  if (message === "full") return "full";
  if (message === undefined || message === "missing") return undefined;
  const report = await inTurns(reportOn(message.record, message, "now"));
  return { ...message, report: { ...report, time: Date.now() } };
}

/** Makes a report from the ledger alone, which knows only the payment's UETR. */
function ledgerReport(uetr: string, outcome: Pick<TransactionStatus, "status" | "reason">): StatusReport {
  const none = { instructionId: undefined, endToEndId: undefined, transactionId: undefined };
  return {
    messageId: `L${uetr.replaceAll("-", "")}`,
    time: Date.now(),
    version: undefined,
    original: { messageId: undefined, creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined },
    status: outcome.status,
    reasons: [],
    transactions: [{ ...none, uetr, ...outcome }],
  };
}

/** How many blocks a validator, and a gateway that gave a reader its cursor, may be apart. */
const MOST_APART = 1_000;

/** Returns whether a feed's cursor is of a block that the chain will only have later. */
export async function isOfEarlierChain(gateway: Gateway, institution: number, cursor: number): Promise<boolean> {
  const isBeyond = (height: number) => cursor > afterBlock(height + MOST_APART);
  const directory = gateway.directory();
  if (directory === undefined || !isBeyond(gateway.intake.taken)) return false;
  // This gateway itself may be far behind, as after its start.
  const ask = async ({ getAccounts }: Validator["client"]) =>
    isBeyond(Number((await getAccounts({ institution }, { timeoutMs: ASK_TIMEOUT })).height));
  return (await askAlike(gateway.validators, directory, ask, String)) === true;
}

interface AgreedPayment {
  /** Institution that sent the payment. */
  readonly sender: number;
  readonly height: number;
  readonly reason: number;
  /** 64 bytes; empty, and the message key zeros, if validators only remember that the payment settled. */
  readonly record: Uint8Array;
  readonly messageKey: Uint8Array;
}

/** Returns the payment that the institution sent. */
export async function agreedPayment(
  { validators }: Pick<Gateway, "validators">,
  directory: Directory,
  institution: number,
  uetr: Uint8Array,
): Promise<AgreedPayment | undefined> {
  const askFor =
    (length: number) =>
    async ({ getPayment }: Validator["client"]) => {
      const answer = await getPayment({ institution, uetr }, { timeoutMs: ASK_TIMEOUT });
      return settledPayment({ ...answer, sender: institution }, length);
    };
  const kept = await askAlike(validators, directory, askFor(recordLength), identityOf);
  // Validators remember that a payment settled for longer than they keep its block.
  return kept ?? (await askAlike(validators, directory, askFor(0), identityOf));
}

/** Returns the payment to the institution; `not-told` when validators fail, or their release cannot look for it. */
function receivedPayment(
  { validators }: Gateway,
  directory: Directory,
  institution: number,
  uetr: Uint8Array,
): Promise<AgreedPayment | "not-told" | undefined> {
  const ask = async ({ getReceivedPayment }: Validator["client"]) => {
    try {
      return settledPayment(await getReceivedPayment({ institution, uetr }, { timeoutMs: ASK_TIMEOUT }));
    } catch {
      return "not-told";
    }
  };
  return askAlike(validators, directory, ask, (answer) => (answer === "not-told" ? answer : identityOf(answer)));
}

/** `length`: length of the record that is looked for. */
function settledPayment(answer: GetPaymentResponse, length = recordLength): AgreedPayment | undefined {
  const { state, sender, height, reason, record, messageKey } = answer;
  const isSettled = state === State.SETTLED && record.length === length;
  return isSettled ? { sender, height: Number(height), reason, record, messageKey } : undefined;
}

const identityOf = ({ sender, height, reason, record, messageKey }: AgreedPayment): string =>
  [sender, height, reason, ...[record, messageKey].map((bytes) => Buffer.from(bytes).toString("hex"))].join("/");
