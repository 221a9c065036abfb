/** Checks a file against schemas and rules alone, without a chain. */

import { crc32 } from "node:zlib";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { fitsPrivateContent } from "../chain/signed-message-builder.ts";
import type { Participants } from "../iso20022/agent-routing.ts";
import { normalizeBic } from "../iso20022/field-validation.ts";
import { validateTransfer } from "../iso20022/file-validation.ts";
import type { CreditTransfer, OrderType } from "../iso20022/message-type.ts";
import { parseCreditTransfer } from "../iso20022/reader/parser.ts";
import { horizonAt } from "../iso20022/settlement-times.ts";
import type { JudgedFile } from "./attempt.ts";
import { extractPaymentOrder, isUnreadable } from "./pre-signing-checks.ts";
import { predictReport } from "./predicted-report.ts";
import type { FileResult } from "./submission-results.ts";

/** Admits every institution in every currency: only the chain knows participants, routing and calendars. */
const anyParticipant: Participants = {
  institution: () => 0,
  agent: () => 0,
  clearingSystems: [],
  account: (_, __, name) => (name === undefined ? 0 : crc32(name)),
  fundingAccounts: () => [],
  currencies: () => ["EUR"],
  openDate: horizonAt,
};

/** Here every agent settles through the sender, so routing would pass over each intermediary. */
function withIntermediariesPaid(transfer: CreditTransfer): CreditTransfer {
  const route: OrderType["route"] = (participants, sender, one, currency) => {
    const instructedAgent = one.instructedAgent ?? one.intermediary1;
    // A request to a funder needs no accounts, since its two agents differ.
    const mayBeRequest = transfer.type.recordType === "liquidity-transfer" && one.instructingAgent !== instructedAgent;
    if (mayBeRequest) return { debtor: 0, creditor: 1, currency: currency ?? "" };
    return transfer.type.route(participants, sender, { ...one, instructedAgent }, currency);
  };
  return { ...transfer, type: { ...transfer.type, route } };
}

/** Validates a file as if the institution with this BIC (default: the instructing agent) sent it at `time`, in ms. */
export async function checkOffline(content: Uint8Array, sender: string | undefined, time: number): Promise<FileResult> {
  const parsed = parseCreditTransfer(content);
  if (parsed.kind === "decisions" || parsed.kind === "status-request") {
    const original = { messageId: parsed.messageId };
    const report = {
      messageId: "",
      time,
      version: undefined,
      original,
      status: "ACTC",
      reasons: [],
      transactions: [],
    } as const;
    return { kind: "reported", report };
  }
  const order = extractPaymentOrder({ parsed, digest: "" }, time);
  if (order.kind !== "order") return order;
  const { transfer } = order;
  const { group, transactions } = transfer;
  const named = sender ?? group.instructingAgent ?? transactions[0]?.instructingAgent ?? transactions[0]?.debtorAgent;
  const fits = (each: (typeof transactions)[number]) => fitsPrivateContent(transfer, each);
  const client = { bic: normalizeBic(named ?? "") ?? "", secondReference: "TxId" } as const;
  const judged: JudgedFile = isUnreadable(transfer)
    ? { kind: "refused", findings: transfer.findings }
    : validateTransfer(withIntermediariesPaid(transfer), client.bic, anyParticipant, fits, time);
  return { kind: "reported", report: runToCompletion(predictReport({ client, transfer }, judged, time)) };
}
