/**
 * Answers "was this sent before?" from the ledger's remembered ids. The gateway compares no payments itself: it submits
 * every valid one, and the ledger rejects duplicates. But a bank that reads "late", "unfunded" or "unknown" pays by
 * another route, so each rejection and each "not found" is checked here before the bank gets it.
 */

import { createHash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { archiveScope, type LookupScope } from "../chain/message-lookup.ts";
import { type LedgerHorizon, PENDING_HEIGHT, readExecutedHeights } from "../chain/payment-lookup.ts";
import { MAX_ARCHIVE_LOOKUPS } from "../chain/pending-lookup.ts";
import { DATE_SPAN_MS } from "../iso20022/field-validation.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { FileRecord } from "../store/file-record.ts";
import { groupStatus, type Outcome, PENDING_COPY } from "./status-report-builder.ts";

/** A payment in question. Times are in ms since the Unix epoch. */
export interface Question extends PaymentIds {
  /** The earliest time at which it may have settled; 0 if there is no bound. */
  readonly since: number;
  /** For a late payment: the time until which an earlier attempt can settle. */
  readonly deadline?: number | undefined;
}

/** `pending`: an attempt is held, queued or scheduled. */
export type Verdict = "settled" | "pending" | "not-settled" | "no-longer-known";

/** The decision table; the first matching row applies. `height`: the block that used one of its ids, 0 if none. */
export function decide({ since, deadline = 0 }: Question, height: number, ledger: LedgerHorizon): Verdict | "wait" {
  if (height > ledger.settledHeight) return "wait";
  if (height > 0) return "settled";
  if (height === PENDING_HEIGHT) return "pending";
  if (ledger.time < deadline) return "wait";
  if (ledger.forgottenUntil > 0 && since <= ledger.forgottenUntil) return "no-longer-known";
  return "not-settled";
}

/** The reasons that replace any other reason for a rejection. */
export const OVERRIDING_REASONS = {
  settled: { code: "DU03", message: "a payment with this UETR or reference has settled" },
  "no-longer-known": {
    code: "NARR",
    message: "whether the payment has settled is no longer known: check the audit trail before you send it again",
  },
  pending: PENDING_COPY.reason,
  "not-settled": undefined,
} as const;

const COPY_OF_UNPAID = { code: "DUPL", message: "it repeated a pending payment, which has since ended unpaid" };

/** Returns what replaces a rejection under this verdict; undefined if the rejection stands. */
export function overridingOutcome(verdict: Verdict): Outcome | undefined {
  const reason = OVERRIDING_REASONS[verdict];
  return verdict === "pending" ? PENDING_COPY : reason && { status: "RJCT", reason };
}

/** Text of the 503 response while there is no verdict. */
export const NO_VERDICT = "whether it has settled is not known yet; try again";

export interface IdempotencyScope extends LookupScope {
  /** A validator that is behind this store is not heard: it may lack a payment that the gateway has reported. */
  readonly store: { readonly appliedHeight: number };
  /** Gives no verdict while an attempt with one of the ids waits for a block. It costs validators a scan. */
  readonly awaitsPending?: boolean;
  /** Those of the bank's payments that the ledger does not know. Undefined to ask the ledger alone. */
  readonly books: IdChecker | undefined;
  /** For a bank that has moved: its present and its recent home, except this chain. Undefined: one cannot be asked. */
  readonly otherHomes?: readonly (IdempotencyScope | undefined)[] | undefined;
}

export interface IdChecker {
  /** Returns whether the books have a payment with each one's ids; undefined while they cannot answer. */
  checkIds(payments: readonly PaymentIds[]): Promise<readonly Verdict[] | undefined>;
}

/** Delays between rounds, ms: validators may be a block apart, and an idle chain passes a deadline a second late. */
const RETRY_DELAYS_MS = [25, 200, 400, 600];

/** Repeats a quorum read while it resolves with undefined, for about a second. */
export async function withRetries<Answer>(read: () => Promise<Answer | undefined>): Promise<Answer | undefined> {
  for (let round = 0; ; round++) {
    const answer = await read();
    if (answer !== undefined || round === RETRY_DELAYS_MS.length) return answer;
    await delay(RETRY_DELAYS_MS[round]);
  }
}

/** Returns a verdict for each payment, by quorum read; undefined without a quorum, or while one may yet settle. */
export async function wasSettled(
  scope: IdempotencyScope,
  questions: readonly Question[],
): Promise<readonly Verdict[] | undefined> {
  if (scope.otherHomes?.length && questions.length > 0)
    return askAll([{ ...scope, otherHomes: [] }, ...scope.otherHomes], questions);
  if (!scope.books) return askLedger(scope, questions);
  const [verdicts, booked] = await Promise.all([askLedger(scope, questions), scope.books.checkIds(questions)]);
  return booked && verdicts?.map((verdict, at) => (booked[at] === "not-settled" ? verdict : booked[at]!));
}

/** Like `wasSettled`, without the scope's own chain. */
export const askOtherHomes = ({ otherHomes = [] }: IdempotencyScope, questions: readonly Question[]) =>
  askAll(otherHomes, questions);

const STRONGEST_FIRST = ["settled", "pending", "no-longer-known"] as const;

async function askAll(scopes: readonly (IdempotencyScope | undefined)[], questions: readonly Question[]) {
  const answers = await Promise.all(scopes.map((scope) => scope && wasSettled(scope, questions)));
  if (answers.includes(undefined)) return undefined;
  return questions.map(
    (_, at): Verdict => STRONGEST_FIRST.find((verdict) => answers.some((one) => one![at] === verdict)) ?? "not-settled",
  );
}

async function askLedger(
  scope: IdempotencyScope,
  questions: readonly Question[],
): Promise<readonly Verdict[] | undefined> {
  const { appliedHeight } = scope.store;
  let forgottenUntil = 0;
  const judge = (question: Question, height: number, ledger: LedgerHorizon) => {
    forgottenUntil = Math.max(forgottenUntil, ledger.forgottenUntil);
    const verdict = decide(question, height, ledger);
    return verdict === "wait" || ledger.settledHeight < appliedHeight ? undefined : verdict;
  };
  const verdicts = await withRetries(() => readExecutedHeights(scope, questions, judge, scope.awaitsPending));
  return verdicts && askArchive(scope, questions, verdicts, forgottenUntil);
}

/** Resolves what validators have forgotten, up to that time; undefined if the archive is unreachable or damaged. */
async function askArchive(
  scope: IdempotencyScope,
  questions: readonly Question[],
  verdicts: readonly Verdict[],
  forgottenUntil: number,
) {
  const archive = archiveScope(scope);
  if (archive === undefined) return verdicts;
  const open = [
    ...verdicts
      .keys()
      .filter((at) => verdicts[at] === "no-longer-known")
      .take(MAX_ARCHIVE_LOOKUPS),
  ];
  const ids = open.flatMap((at): Question[] => {
    const { uetr, reference, since } = questions[at]!;
    return [
      { uetr, since },
      { reference, since },
    ];
  });
  const found = await readExecutedHeights(archive, ids, (id, height, covered) =>
    decide({ ...id, deadline: forgottenUntil }, height, covered),
  );
  if (found === undefined) return undefined;
  const resolved = [...verdicts];
  // The archive has only the ledger's payments.
  const isComplete = !scope.books;
  for (const [i, at] of open.entries()) {
    const [byUetr, byReference] = found.slice(2 * i);
    // A second reference may be used again after the duplicate window, so a match of it alone decides nothing.
    if (byUetr === "settled" || (isComplete && byUetr === "not-settled" && byReference === byUetr))
      resolved[at] = byUetr;
  }
  return resolved;
}

/**
 * Returns the report with overriding reasons for its rejected payments, since another attempt may have settled before
 * or after this one; undefined without a verdict. `file.payments` are those of the report, in its order.
 */
export async function reviewReport(
  scope: IdempotencyScope,
  file: Pick<FileRecord, "payments" | "received">,
  report: StatusReport,
): Promise<StatusReport | undefined> {
  const questions = await runCooperatively(questionsAbout(file, report));
  const verdicts = await wasSettled(scope, questions);
  if (verdicts === undefined) return undefined;
  return verdicts.every((one, i) => one === "not-settled" && report.transactions[questions[i]!.at]!.status === "RJCT")
    ? report
    : runCooperatively(revise(report, questions, verdicts));
}

type ReportQuestion = Question & { readonly at: number };

function* questionsAbout(
  { payments, received }: Pick<FileRecord, "payments" | "received">,
  { transactions }: StatusReport,
): Generator<void, readonly ReportQuestion[]> {
  const questions: ReportQuestion[] = [];
  for (const [at, { status, reason, pendingId }] of transactions.entries()) {
    if ((status !== "RJCT" && reason !== PENDING_COPY.reason) || reason?.code === "DU01" || reason?.code === "DU03")
      continue;
    // Earlier attempts were ruled out when the payment was rejected, unless it expired without being executed.
    // One that was pending held its ids until a resolution that the ledger still knows.
    const since = pendingId ? Number.POSITIVE_INFINITY : reason?.code === "AB03" ? received - DATE_SPAN_MS : received;
    questions.push({ at, uetr: payments[at]?.uetr, reference: payments[at]?.reference, since });
    yield;
  }
  return questions;
}

function* revise(
  report: StatusReport,
  questions: readonly ReportQuestion[],
  verdicts: readonly Verdict[],
): Generator<void, StatusReport> {
  const transactions = [...report.transactions];
  // Banks discard a report whose id they have seen.
  const id = createHash("sha256").update(report.messageId);
  for (const [i, { at }] of questions.entries()) {
    const before = transactions[at]!;
    const unpaid = { status: "RJCT", reason: before.status === "RJCT" ? before.reason : COPY_OF_UNPAID } as const;
    transactions[at] = { ...before, ...(overridingOutcome(verdicts[i]!) ?? unpaid) };
    id.update(verdicts[i]!);
    yield;
  }
  // The status of a report with a note also covers payments that it does not list.
  const status = report.note && report.status !== "RJCT" ? report.status : groupStatus(transactions);
  return { ...report, messageId: `V${id.digest("hex").slice(0, 34)}`, status, transactions };
}
