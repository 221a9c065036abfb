/** Returns the result that submitting a file would have, including the ledger's current verdict on each payment. */

import { parseMessage } from "../../protocol/codec/payment-message.ts";
import { createDryRun } from "../../protocol/ledger/payments/dry-run.ts";
import { dayOf } from "../../protocol/ledger/payments/open-days.ts";
import { currencyByNumber, currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { mapAmounts, mapFlags, mapLimits } from "../../protocol/ledger/state/accounts/settings.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { readBankMoney } from "../chain/bank-money.ts";
import { unavailable } from "../chain/chains.ts";
import { isAway } from "../chain/participant-directory.ts";
import type { UnsignedMessage } from "../chain/signed-message-builder.ts";
import { encodeUnsigned } from "../chain/signed-message-builder.ts";
import { UNDECIDED } from "../history/answers.ts";
import type { Verdict } from "../outcomes/idempotency.ts";
import { runCooperatively, yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import type { JudgedFile, SubmissionAttempt } from "./attempt.ts";
import { signingKeysOf } from "./attempt.ts";
import { predictReport } from "./predicted-report.ts";
import { listPayments } from "./refuse-payments.ts";
import type { FileResult } from "./submission-results.ts";
import { NO_KEY } from "./submission-results.ts";
import { buildUnsignedMessages, expiryOf, NOT_ATOMIC } from "./unsigned-messages.ts";

export async function predictFile(attempt: SubmissionAttempt, file: JudgedFile): Promise<FileResult> {
  const { options, client, transfer, history } = attempt;
  const time = options.now();
  const predicted = async (judged: JudgedFile, codes?: Uint8Array): Promise<FileResult> => ({
    kind: "reported",
    report: await runCooperatively(predictReport(attempt, judged, time, codes)),
  });
  if (file.kind === "refused" || file.payments.length === 0) return predicted(file);
  // Its payment has just been found, which the prediction below does not know.
  if (file.payments[0]!.decision) return predicted(file);
  const [key] = signingKeysOf(attempt);
  if (key === undefined) return NO_KEY;
  const messages = await runCooperatively(
    buildUnsignedMessages(attempt, file, key, { expiry: expiryOf(attempt, file) }),
  );
  if (attempt.file.atomic && messages.length > 1) return predicted(NOT_ATOMIC);

  const payments = await runCooperatively(listPayments(client, transfer, file));
  const verdicts = await history.wasSettled(payments.map(({ uetr, reference }) => ({ uetr, reference, since: time })));
  if (verdicts === undefined) return UNDECIDED;
  const codes = await predictReceipts(attempt, messages, verdicts);
  return codes
    ? predicted(file, Buffer.concat(codes))
    : unavailable("too few validators agree on the balance of your accounts");
}

/** Returns the ledger's receipt code for each payment, message by message; undefined while balances are not known. */
async function predictReceipts(
  attempt: SubmissionAttempt,
  messages: readonly UnsignedMessage[],
  verdicts: readonly Verdict[],
): Promise<readonly Uint8Array[] | undefined> {
  const { options, directory } = attempt;
  const money = await readBankMoney(options, attempt.institution);
  if (money === undefined) return undefined;
  const states = money.atHome;
  // The file would wait for money in transit. A request for funding is judged at the hub, where none of it arrives.
  const isAtHome = !isAway(directory, attempt.institution);
  const own = new Map(
    money.accounts.map(({ account, inTransit = 0n }) => {
      const coming = isAtHome && inTransit > 0n ? inTransit : 0n;
      return [account.index, { ...account, balance: account.balance + coming }];
    }),
  );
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
      urgent: Number(state?.urgentRemaining ?? 0),
      instant: Number(state?.instantRemaining ?? 0),
    };
  });
  const suspended = new Uint8Array(Math.max(-1, ...directory.institutions.keys()) + 1);
  const nextDay = new Uint8Array(suspended.length);
  for (const { index, suspended: isSuspended, policy } of directory.institutions.values()) {
    suspended[index] = Number(isSuspended);
    nextDay[index] = Number(policy?.controls.latePayments === "next-day");
  }
  const calendars = directory.calendars.entries().map(([numeric, days]) => [currencyByNumber(numeric)?.code, days]);
  const ledger = createDryRun(accounts, suspended, options.now(), undefined, Object.fromEntries(calendars), nextDay);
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
