/** The report on a file that no block has executed: for a dry run, or a recall that has found nothing. */

import type { Work } from "../../lib/async/slices.ts";
import { mapSliced } from "../../lib/async/slices.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import type { IdProfile } from "../iso20022/payment-ids.ts";
import { reasonOfFinding } from "../iso20022/reason-codes.ts";
import type { StatusReport, TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import { groupStatus, outcomeOfReceipt, outcomeOfRefusal, statusOf } from "../outcomes/status-report-builder.ts";
import type { JudgedFile } from "./attempt.ts";
import { listPayments } from "./refuse-payments.ts";

/** `time`: ms since the Unix epoch. `codes`: the receipt that the ledger would give each payment; default: it would pay. */
export function* predictReport(
  { client, transfer }: { readonly client: IdProfile; readonly transfer: CreditTransfer },
  file: JudgedFile,
  time: number,
  codes?: Uint8Array,
): Work<StatusReport> {
  const { version, group, content } = transfer;
  const payments = file.kind === "checked" ? yield* listPayments(client, transfer, file) : [];
  function statusAt(at: number): TransactionStatus {
    const payment = payments[at]!;
    const outcome = payment.refused ? outcomeOfRefusal(payment.refused) : outcomeOfReceipt(codes?.[at] ?? 0);
    return statusOf(payment, outcome.reason ? outcome : { ...outcome, status: "ACTC" });
  }
  return yield* mapSliced(payments.length, statusAt, (transactions) => ({
    messageId: deriveMessageId("T", `${group.messageId}/${content}/${time}`),
    time,
    version,
    original: { messageId: group.messageId, creationTime: group.creationTime },
    status: groupStatus(transactions),
    reasons: file.kind === "refused" ? file.findings.map(reasonOfFinding) : [],
    transactions,
  }));
}
