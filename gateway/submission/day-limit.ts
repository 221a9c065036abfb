/** Refuses the ordinary payments of a netting member that exceed its day limit together with its netted ones. */
import { currencyByNumber } from "../../protocol/ledger/accounts/currencies.ts";
import { openingOf } from "../../protocol/ledger/payments/open-days.ts";
import type { Payment } from "../iso20022/pacs008/validation.ts";
import { DAY_LIMIT_UNDECIDED, orUnknown } from "../netting/writer-api.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { wasSettled } from "./idempotency.ts";
import {
  applyCheck,
  lookupScopeOf,
  type PreparedFile,
  type SubmissionAttempt,
  UNDECIDED,
} from "./pre-signing-checks.ts";
import { type FileResult, unavailable } from "./submission-results.ts";

const finding = {
  code: "AM21",
  element: "",
  message: "the amount is above what your netted and ordinary payments have left of your account's day limit",
} as const;

/** Returns the file with those payments refused, or its result. Rejects with a `StorageError` like `claimKeys`. */
export async function applyDayLimit(
  attempt: SubmissionAttempt,
  prepared: PreparedFile,
  isDryRun: boolean,
): Promise<PreparedFile | FileResult> {
  const { options, institution, messageId, transfer } = attempt;
  const writer = options.netting.ofMember(institution);
  const { checked, record } = prepared;
  if (!writer) return prepared;
  // The refusals of an attempt without an answer stand, since its record reports them.
  if (record) return refuse(attempt, prepared, (index) => record.payments[index]?.refused !== undefined);
  const due = await runCooperatively(listDue(attempt, checked.payments));
  if (due.length === 0) return prepared;
  const ask = async (counted: readonly Payment[]) => {
    const debits = counted.map(({ index, debtorAccount, amount }) => ({
      index,
      account: debtorAccount,
      amount: Number(amount),
    }));
    const answer = writer.checkDayLimit({ messageId, debits, isDryRun });
    // A writer that is down must not stop the bank's returns and treasury payments.
    return transfer.type.kind === "pacs.008" ? answer : ((await orUnknown(answer)) ?? []);
  };
  let verdict = await ask(due);
  if (verdict === "wait" || verdict.length > 0) {
    // A payment that is sent again has been counted before.
    const questions = due.map(({ uetr, reference }) => ({ uetr, reference, since: options.now() }));
    const known = await wasSettled({ ...lookupScopeOf(attempt), awaitsPending: true }, questions);
    if (!known) return UNDECIDED;
    verdict = await ask(due.filter((_, at) => known[at] !== "settled" && known[at] !== "pending"));
  }
  if (verdict === "wait") return unavailable(DAY_LIMIT_UNDECIDED);
  const above = new Set(verdict);
  return refuse(attempt, prepared, (index) => above.has(index));
}

const refuse = (attempt: SubmissionAttempt, prepared: PreparedFile, isAbove: (index: number) => boolean) =>
  applyCheck(attempt, prepared, (payment) => (isAbove(payment.index) ? finding : payment));

/** Returns the payments that the ledger counts on arrival. */
function* listDue({ directory, options }: SubmissionAttempt, payments: readonly Payment[]) {
  const calendars = Object.fromEntries(
    directory.calendars.entries().map(([numeric, days]) => [currencyByNumber(numeric)?.code, days]),
  );
  const due: Payment[] = [];
  for (const payment of payments) {
    if (payment.type !== "notice" && !payment.review && openingOf(calendars, payment) <= options.now())
      due.push(payment);
    yield;
  }
  return due;
}
