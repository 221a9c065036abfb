/** Checks a file against schemas and rules alone, without a chain. */

import { atOnce } from "../../lib/async/cooperative-scheduler.ts";
import { fitsPrivateContent } from "../chain/messages.ts";
import { normalizeBic } from "../iso20022/fields.ts";
import { parseCreditTransfer } from "../iso20022/parse.ts";
import { type Participants, validate } from "../iso20022/validate.ts";
import { answerOf, type FileAnswer, refuse, refusePayments } from "./responses.ts";
import { reportOn } from "./status.ts";
import { orderIn, recordOf } from "./validate.ts";

/** Admits every institution in every currency: only the chain knows the participants and who is paid through whom. */
const everybody: Participants = { institution: () => 0, agent: () => 0, account: () => 0 };

/** Answers a file as if the institution with this BIC (default: the instructing agent) sent it at `time`, in ms. */
export async function checkForm(content: Uint8Array, sender: string | undefined, time: number): Promise<FileAnswer> {
  const order = orderIn(parseCreditTransfer(content), time);
  if (order.kind !== "order") return order;
  const { transfer } = order;
  const { group, transactions, version } = transfer;
  const named = sender ?? group.instructingAgent ?? transactions[0]?.instructingAgent ?? transactions[0]?.debtorAgent;
  const messageId = group.messageId ?? "";
  const fits = (each: (typeof transactions)[number]) => fitsPrivateContent(version, messageId, group.paymentType, each);
  const checked = validate(transfer, normalizeBic(named ?? "") ?? "", everybody, fits, time);
  if (checked.kind === "refused") return refuse(time, group, version, checked.findings);
  if (checked.payments.length === 0) return refusePayments(time, transfer, checked.refused);
  const file = { options: { now: () => time }, institution: 0, messageId, transfer, file: { digest: "" } };
  const record = atOnce(recordOf(file, { checked, expiry: 0 }, []));
  return answerOf(messageId, atOnce(reportOn(record, { parts: [] }, "foreseen")));
}
