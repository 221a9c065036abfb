/**
 * Answers "was this sent before?" from the ledger's remembered ids. The gateway compares no payments itself: it submits
 * every valid one, and the ledger rejects duplicates. But a bank that reads "late", "unfunded" or "unknown" pays by
 * another route, so each refusal is checked here before it is signed, and each "not found" before it is given.
 */

import { setTimeout as delay } from "node:timers/promises";
import { archiveScope, type LookupScope } from "../chain/message-lookup.ts";
import { type LedgerHorizon, PENDING_HEIGHT, readExecutedHeights } from "../chain/payment-lookup.ts";
import { MAX_ARCHIVE_LOOKUPS } from "../chain/pending-lookup.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import { PENDING_COPY } from "./status-report-builder.ts";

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

export const isLive = (verdict: Verdict) => verdict === "settled" || verdict === "pending";

/** The reasons that replace any other reason for a rejection. */
export const OVERRIDING_REASONS = {
  settled: { code: "DU03", message: "a payment with this UETR or reference has settled" },
  pending: PENDING_COPY.reason,
} as const;

export interface IdempotencyScope extends LookupScope {
  /** A validator that is behind this height is not heard: it may lack a payment that the gateway has reported. */
  readonly recent: { readonly height: number };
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

const askAll = (scopes: readonly (IdempotencyScope | undefined)[], questions: readonly Question[]) =>
  scopes.length === 0
    ? Promise.resolve(questions.map((): Verdict => "not-settled"))
    : strongestVerdicts(scopes.map((scope) => scope && wasSettled(scope, questions)));

/** Joins the verdicts of several sources on the same payments; undefined if one of them has none. */
export async function strongestVerdicts(sources: readonly (Promise<readonly Verdict[] | undefined> | undefined)[]) {
  const answers = await Promise.all(sources);
  if (answers.includes(undefined)) return undefined;
  return answers[0]!.map(
    (_, at): Verdict => STRONGEST_FIRST.find((verdict) => answers.some((one) => one![at] === verdict)) ?? "not-settled",
  );
}

async function askLedger(
  scope: IdempotencyScope,
  questions: readonly Question[],
): Promise<readonly Verdict[] | undefined> {
  const knownHeight = scope.recent.height;
  let forgottenUntil = 0;
  const judge = (question: Question, height: number, ledger: LedgerHorizon) => {
    forgottenUntil = Math.max(forgottenUntil, ledger.forgottenUntil);
    const verdict = decide(question, height, ledger);
    return verdict === "wait" || ledger.settledHeight < knownHeight ? undefined : verdict;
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
