/** Returns the result that submitting a file would have, including the ledger's current verdict on each payment. */

import { parseMessage } from "../../protocol/codec/payment-message.ts";
import { createDryRun, dayOf } from "../../protocol/ledger/payments/dry-run.ts";
import { currencyByNumber, currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { mapAmounts, mapFlags, mapLimits } from "../../protocol/ledger/state/accounts/settings.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { readAccounts } from "../chain/account-lookup.ts";
import { isMessageKnown } from "../chain/message-lookup.ts";
import { encodeUnsigned, type UnsignedMessage } from "../chain/signed-message-builder.ts";
import { type Verdict, wasSettled } from "../outcomes/idempotency.ts";
import { buildStatusReport } from "../outcomes/status-report-builder.ts";
import { runCooperatively, yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import type { MessageState } from "../store/message-state.ts";
import { lookupScopeOf, type PreparedFile, type SubmissionAttempt, signingKeysOf } from "./attempt.ts";
import { buildFileRecord, buildUnsignedMessages, replayExecuted } from "./pre-signing-checks.ts";
import { type FileResult, NO_KEY, rejectAtomicFile, toFileResult, UNDECIDED } from "./submission-results.ts";

export async function predictFile(attempt: SubmissionAttempt, prepared: PreparedFile): Promise<FileResult> {
  const { options, messageId, transfer, file } = attempt;
  const [key] = signingKeysOf(attempt);
  if (key === undefined) return NO_KEY;
  const messages = await runCooperatively(buildUnsignedMessages(attempt, prepared, key));
  if (file.atomic && messages.length > 1) return rejectAtomicFile(options.now(), transfer);

  const isKnown = await isMessageKnown(lookupScopeOf(attempt), messages[0]!.idHash);
  const replayed = isKnown && (await replayExecuted(attempt));
  if (replayed) return replayed;
  const time = options.now();
  const record = await runCooperatively(buildFileRecord(attempt, prepared, messages));
  const questions = record.payments.map(({ uetr, reference }) => ({ uetr, reference, since: time }));
  const verdicts = await wasSettled(lookupScopeOf(attempt), questions);
  if (verdicts === undefined) return UNDECIDED;
  const codes = await predictReceipts(attempt, messages, verdicts);
  if (codes === undefined)
    return { kind: "unavailable", reason: "too few validators agree on the balance of your accounts" };

  const parts = codes.map((reasons): MessageState => ({ kind: "settled", height: 0, time, reasons }));
  return toFileResult(messageId, await runCooperatively(buildStatusReport(record, { parts }, "dry-run")));
}

/** Returns the ledger's receipt code for each payment, message by message; undefined while balances are not known. */
async function predictReceipts(
  attempt: SubmissionAttempt,
  messages: readonly UnsignedMessage[],
  verdicts: readonly Verdict[],
): Promise<readonly Uint8Array[] | undefined> {
  const { options, directory } = attempt;
  const states = await readAccounts(lookupScopeOf(attempt));
  if (states === undefined) return undefined;
  const own = new Map(states.accounts.map((account) => [account.index, account]));
  const accounts = Array.from({ length: Math.max(-1, ...directory.accounts.keys()) + 1 }, (_, index) => {
    const listed = directory.accounts.get(index);
    const { institution: owner = 0, currency = "" } = listed ?? {};
    const state = own.get(index);
    const numeric = currencyOf(currency)?.numeric ?? 0;
    return {
      institution: owner,
      currency: numeric,
      balance: Number(state ? state.balance - state.held : 0),
      ...mapAmounts((name) => Number(state?.[name] ?? 0)),
      ...mapLimits((name) => Number(state?.[name] ?? Number.POSITIVE_INFINITY)),
      ...mapFlags((name) => listed?.[name]),
      day: dayOf(Number(states.time), directory.calendars.get(numeric)),
      dayTotal: Number(state?.paidToday ?? 0),
      dayDelegated: 0,
    };
  });
  const suspended = new Uint8Array(Math.max(-1, ...directory.institutions.keys()) + 1);
  for (const { index, suspended: isSuspended } of directory.institutions.values())
    if (isSuspended) suspended[index] = 1;
  const calendars = directory.calendars.entries().map(([numeric, days]) => [currencyByNumber(numeric)?.code, days]);
  const ledger = createDryRun(accounts, suspended, options.now(), undefined, Object.fromEntries(calendars));
  const codes: Uint8Array[] = [];
  let first = 0;
  for (const message of messages) {
    const parsed = parseMessage(encodeUnsigned(message));
    if (parsed.kind === "refused") throw new Error(parsed.error.reason);
    const from = first;
    const predicted = ledger.execute(
      parsed.value,
      (at) => verdicts[from + at] === "settled" || verdicts[from + at] === "pending",
    );
    codes.push(
      predicted.map((code, at) => (verdicts[from + at] === "pending" ? receiptCode("duplicate-pending") : code)),
    );
    first += message.count;
    await yieldToEventLoop();
  }
  return codes;
}
