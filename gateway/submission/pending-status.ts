/** Brings the pending payments of a report up to date. A message's receipts never change: later blocks resolve them. */
import { createHash } from "node:crypto";
import { isRemembered } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { readExecutedHeights } from "../chain/payment-lookup.ts";
import { type PendingState, readPendingStates } from "../chain/pending-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import {
  groupStatus,
  INDETERMINATE,
  type Outcome,
  outcomeOfPending,
  outcomeOfResolution,
} from "../outcomes/status-report-builder.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { FilePayment, FileRecord } from "../store/file-record.ts";

export interface ResolvedReport {
  readonly report: StatusReport;
  /** The ledger's state of each payment that was pending, by pending id. */
  readonly states: ReadonlyMap<string, PendingState>;
}

const ENDED_UNPAID: Outcome = {
  status: "RJCT",
  reason: { code: "NARR", message: "it was cancelled or rejected while it waited, and the reason is no longer known" },
};

/** A payment for a later date outlives its resolution. Returns those whose ids would show it if they had settled. */
async function findUnpaid(scope: LookupScope & { readonly recent: RecentBlocks }, payments: readonly FilePayment[]) {
  if (payments.length === 0) return new Set();
  const { height: known } = scope.recent;
  const verdicts = await readExecutedHeights(scope, payments, ({ valueDate = 0 }, height, ledger) => {
    if (ledger.settledHeight < known) return undefined;
    return height === 0 && isRemembered(valueDate, ledger.forgottenUntil) ? "unpaid" : "unknown";
  });
  return verdicts && new Set(payments.filter((_, at) => verdicts[at] === "unpaid"));
}

/** Returns undefined without a quorum. `file.payments` are those of the report, in its order. */
export async function resolveReport(
  scope: LookupScope & { readonly recent: RecentBlocks },
  { payments }: Pick<FileRecord, "payments">,
  report: StatusReport,
): Promise<ResolvedReport | undefined> {
  const states = new Map<string, PendingState>();
  if (!report.transactions.some(({ pendingId }) => pendingId)) return { report, states };
  const transactions = [...report.transactions];
  const places = [...transactions.keys().filter((at) => transactions[at]!.pendingId)];
  const ids = places.map((at) => transactions[at]!.pendingId!);
  const found = await readPendingStates(scope, ids);
  if (found.includes(undefined)) return undefined;
  const forgotten = places.filter((_, i) => found[i]?.kind === "unknown");
  const unpaid = await findUnpaid(
    scope,
    forgotten.map((at) => payments[at]!),
  );
  if (unpaid === undefined) return undefined;

  function outcomeOf(state: PendingState, at: number): Outcome {
    if (state.kind === "resolved") return outcomeOfResolution(scope.directory, state, payments[at]!.currency);
    if (state.kind === "unknown") return unpaid?.has(payments[at]!) ? ENDED_UNPAID : INDETERMINATE;
    return state.payment ? outcomeOfPending(state.payment) : transactions[at]!;
  }
  // Banks discard a report whose id they have seen.
  const id = createHash("sha256").update(report.messageId);
  let { time } = report;
  function* update(): Generator<void, void> {
    for (const [i, at] of places.entries()) {
      const state = found[i]!;
      states.set(ids[i]!, state);
      transactions[at] = { ...transactions[at]!, pending: undefined, ...outcomeOf(state, at) };
      if (state.kind === "resolved") time = Math.max(time, state.time ?? Date.now());
      yield void id.update(transactions[at].status);
    }
  }
  await runCooperatively(update());
  const messageId = `W${id.digest("hex").slice(0, 34)}`;
  return { states, report: { ...report, messageId, time, status: groupStatus(transactions), transactions } };
}
