/**
 * Brings the rows of a report up to date. A message's receipts never change, but later blocks end its pending payments,
 * and those that it has repeated.
 */

import type { Work } from "../../lib/async/slices.ts";
import { isPending } from "../../protocol/ledger/state/receipt-codes.ts";
import { isRemembered } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { readBlockTime } from "../chain/block-history.ts";
import { isAway } from "../chain/participant-directory.ts";
import { readExecutedHeights, readPayment } from "../chain/payment-lookup.ts";
import { readPendingStates } from "../chain/pending-lookup.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import { OVERRIDING_REASONS } from "../outcomes/idempotency.ts";
import type { ReportedPayment } from "../outcomes/message-content.ts";
import type { Outcome, Row } from "../outcomes/status-report-builder.ts";
import { outcomeOfPending, outcomeOfRefusal, PENDING_COPY, resolveRow } from "../outcomes/status-report-builder.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { idsOfAttempts, wasAnyAttemptSettled } from "./hidden-duplicates.ts";
import type { View } from "./views.ts";

const ENDED_UNPAID: Outcome = {
  status: "RJCT",
  reason: { code: "NARR", message: "it was cancelled or rejected while it waited, and the reason is no longer known" },
};
const COPY_OF_UNPAID: Outcome = {
  status: "RJCT",
  reason: { code: "DUPL", message: "it repeated a pending payment, which has since ended unpaid" },
};

export interface CurrentRows {
  readonly rows: readonly Row[];
  /** How those that were pending have ended, by position. */
  readonly ends: ReadonlyMap<number, Resolved>;
}

/** `forgotten`: how one of them ended is no longer known. Undefined: a source does not answer. */
export async function bringUpToDate(
  view: View,
  before: readonly Row[],
): Promise<CurrentRows | "forgotten" | undefined> {
  const rows = await followCopies(view, before);
  if (typeof rows !== "object") return rows;
  const places = [...rows.keys().filter((at) => rows[at]!.outcome.pendingId)];
  const states = await readPendingStates(
    view,
    places.map((at) => rows[at]!.outcome.pendingId!),
  );
  if (states.includes(undefined)) return undefined;

  const unknown = places.filter((_, i) => states[i]?.kind === "unknown").map((at) => rows[at]!.payment);
  const areUnpaid = unknown.length === 0 || (await areKnownUnpaid(view, unknown));
  if (areUnpaid !== true) return areUnpaid === false ? "forgotten" : undefined;

  // A report is dated by its newest block.
  const newest = states.reduce<Resolved | undefined>(
    (last, one) => (one?.kind === "resolved" && one.height > (last?.height ?? 0) ? one : last),
    undefined,
  );
  const time = newest && (newest.time ?? (await readBlockTime(view, view.recent, newest.height)));
  if (newest && time === undefined) return undefined;

  const current = [...rows];
  const ends = new Map<number, Resolved>();
  function* update(): Work<void> {
    for (const [i, at] of places.entries()) {
      const [row, state] = [current[at]!, states[i]!];
      if (state.kind === "resolved") {
        const end = state.height === newest?.height && typeof time === "number" ? { ...state, time } : state;
        ends.set(row.position, end);
        current[at] = resolveRow(row, end, view.directory);
      } else if (state.kind === "unknown") current[at] = { ...row, outcome: ENDED_UNPAID };
      else if (state.payment) current[at] = { ...row, outcome: outcomeOfPending(state.payment, state.waitState) };
      yield;
    }
  }
  await runCooperatively(update());
  return { rows: current, ends };
}

/**
 * True if none of these payments has settled. The ledger may have forgotten how a pending payment ended while it still
 * remembers the settled ids of its date, and then their absence shows that it ended unpaid.
 */
async function areKnownUnpaid(view: View, payments: readonly ReportedPayment[]): Promise<boolean | undefined> {
  const known = view.recent.height;
  const verdicts = await readExecutedHeights(view, payments, ({ valueDate = 0 }, height, ledger) => {
    if (ledger.settledHeight < known) return undefined;
    return height === 0 && isRemembered(valueDate, ledger.forgottenUntil) ? "unpaid" : "unknown";
  });
  return verdicts && !verdicts.includes("unknown");
}

/** The copy of a pending payment has no end of its own, so it follows the payments with its ids. */
export async function followCopies(view: View, rows: readonly Row[]) {
  const copies = rows.filter(({ outcome }) => outcome === PENDING_COPY);
  if (copies.length === 0) return rows;
  const questions = copies.map(({ payment, time }) => ({ ...payment, since: time }));
  const verdicts = await wasAnyAttemptSettled(view, questions);
  if (verdicts === undefined) return undefined;
  if (verdicts.includes("no-longer-known")) return "forgotten";
  const outcomes = await lookUpAll([...copies.keys()], async (at) => {
    if (verdicts[at] === "settled") return outcomeOfRefusal(OVERRIDING_REASONS.settled);
    const hasEnded = verdicts[at] !== "pending" || (await waitsSinceLater(view, copies[at]!));
    if (hasEnded === undefined) return undefined;
    return hasEnded ? COPY_OF_UNPAID : PENDING_COPY;
  });
  const outcomeOf = outcomes && new Map<Row, Outcome>(copies.map((row, at) => [row, outcomes[at]!]));
  return outcomeOf && rows.map((row) => (outcomeOf.has(row) ? { ...row, outcome: outcomeOf.get(row)! } : row));
}

/** True if the pending payment is a newer attempt than the copy, which has then been rejected and must stay so. */
async function waitsSinceLater(view: View, { payment, time }: Row): Promise<boolean | undefined> {
  // A bank leaves a home only when nothing of it waits there. Its requests for funding wait at the hub, wherever it pays.
  if (isAway(view.directory, view.institution) && payment.kind !== "camt.050") return true;
  let isLater = false;
  for (const id of idsOfAttempts(view, payment)) {
    const found = await readPayment({ ...view, archives: [] }, "sent", id, view.recent.height);
    if (found === "no-quorum") return undefined;
    if (!found?.pending || !isPending(found.reason)) continue;
    if (found.pending.time <= time) return false;
    isLater = true;
  }
  return isLater;
}
