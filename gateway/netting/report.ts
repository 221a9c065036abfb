import type { Work } from "../../lib/async/slices.ts";
import { andThen, mapSliced } from "../../lib/async/slices.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { shardOf } from "../chain/participant-directory.ts";
import type { NettedOutcomes } from "../history/views.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { Row } from "../outcomes/status-report-builder.ts";
import {
  groupStatus,
  type Outcome,
  outcomeOfRefusal,
  outcomeOfResolution,
  statusOf,
} from "../outcomes/status-report-builder.ts";
import type { NettedPayment, NettedPayments } from "./writer-api.ts";

export const VOIDED = {
  code: "AB03",
  message: "no cycle settled it before a notice, a change of keys or terms, or a recovery ended it",
};

export function outcomeOf({ state, references, height, time, cycle }: NettedPayment, directory: Directory): Outcome {
  if (state === "open") return { status: "ACSP", reason: undefined };
  if (state === "refused" || state === "void") return outcomeOfRefusal(references.refused ?? VOIDED);
  return { ...outcomeOfResolution(directory, { height, time, code: 0, reasonCode: "" }, references.currency), cycle };
}

export const nettedRowsOf = ({ payments }: NettedPayments, directory: Directory): Work<readonly Row[]> =>
  mapSliced(
    payments.length,
    (position): Row => {
      const payment = payments[position]!;
      return { position, payment: payment.references, outcome: outcomeOf(payment, directory), time: payment.time };
    },
    (rows) => rows,
  );

/** The writer's journal is the source of this report. All others come from the chain. */
export function* buildNettedReport(
  { file }: NettedPayments,
  rows: readonly Row[],
  institution: number,
): Work<StatusReport> {
  const transactions = yield* mapSliced(
    rows.length,
    (at) => statusOf(rows[at]!.payment, rows[at]!.outcome),
    (all) => all,
  );
  const statuses = rows.map(({ payment, outcome }) => payment.uetr + outcome.status);
  return {
    messageId: deriveMessageId("N", `${institution}/${file?.messageId}/${file?.content}/${statuses}`),
    time: rows.reduce((last, { time }) => Math.max(last, time), 0),
    version: file?.version ?? "pacs.008.001.08",
    original: { messageId: file?.messageId, creationTime: file?.creationTime },
    status: groupStatus(transactions),
    isExcerpt: rows.length < (file?.total ?? 0),
    note: file ? undefined : "you received this payment in a netting group",
    reasons: [],
    transactions,
  };
}

/** Returns the writer's answer as a bank's history reads it. */
export const toOutcomes = (
  found: NettedPayments,
  { directory, institution }: Pick<LookupScope, "directory" | "institution">,
): NettedOutcomes => ({
  ...found,
  rows: () => nettedRowsOf(found, directory),
  report: (rows) =>
    andThen(buildNettedReport(found, rows, institution), (report) => ({
      kind: "reported",
      report,
      heights: [...new Set(found.payments.flatMap(({ height }) => height || []))],
      shard: shardOf(directory),
      payments: rows.map(({ payment }) => payment),
    })),
});
