/** What camt.056 and camt.029 share: notices about payments, from an assigner to an assignee. */
import { accountMask } from "../../protocol/codec/record-types.ts";
import { routePayment } from "./agent-routing.ts";
import { assignmentXml } from "./envelope.ts";
import {
  agent,
  type FieldMapping,
  group,
  type Mappings,
  ORIGINAL_PAYMENT,
  originalMessage,
  reason,
  within,
} from "./field-mapping.ts";
import type { OrderType } from "./message-type.ts";
import { checkOriginalIsNamed, withOriginalUetr } from "./original-payment.ts";
import { idByReference } from "./payment-ids.ts";
import type { Finding } from "./reason-codes.ts";
import type { Delivery } from "./writers/delivery.ts";

const party = (field: FieldMapping) =>
  within({ Agt: agent(field), Pty: within({ Id: within({ OrgId: within({ AnyBIC: field }) }) }) });

export const ASSIGNMENT = within({
  Id: group("messageId"),
  Assgnr: party(group("instructingAgent")),
  Assgne: party(group("instructedAgent")),
  CreDtTm: group("creationTime"),
});

/** Maps the transaction of a notice, which is delivered whole. */
export const noticeTransaction = (children: Mappings): FieldMapping => ({
  role: "transaction",
  partOf: () => "parties",
  children: { ...ORIGINAL_PAYMENT, ...children },
});

/** Maps a list of such transactions. `shared` names their original message, with reasons in `reasons`. */
export const noticeList = (shared: string, reasons: string, children: Mappings): FieldMapping => ({
  role: "list",
  children: {
    [shared]: { role: "list-details", children: { ...originalMessage(group), [reasons]: reason(group) } },
    ...children,
  },
});

export const NO_ASSIGNEE: Finding = {
  code: "CNOR",
  element: "Assgnmt/Assgne",
  message: "neither the assignee nor the original's other agent can be reached",
};
/** Stands for the accounts of a notice whose receiver only its original can name. */
export const UNROUTED = accountMask;

/** Each may take a lookup, and a decision of the ledger. */
const MAX_NOTICES = 100;

/** `names`: the elements from the root down to the transaction's identifier. */
export function noticeType(
  kind: string,
  names: readonly [root: string, list: string, transaction: string, identifier: string],
): Omit<OrderType, "versions" | "usualVersion" | "mapping"> {
  const [root, list, item, identifier] = names;
  return {
    kind,
    maxTransactions: MAX_NOTICES,
    recordType: "notice",
    answer: "camt.025",
    paths: { messageId: "Assgnmt/Id", transaction: `${list}/${item}`, identifier, date: "Assgnmt/CreDtTm" },
    complete(transaction, group) {
      const { creationTime, status, listDetails = "" } = group;
      // With a date of the document's own, an old copy is refused before the ledger forgets its id.
      transaction.settlementDate = creationTime?.slice(0, 10);
      transaction.status ??= status;
      transaction.terms = listDetails;
      transaction.originalMessageId ??= group.originalMessageId;
      transaction.originalVersion ??= group.originalVersion;
      transaction.originalCreationTime ??= group.originalCreationTime;
      transaction.reasonCode ??= group.reasonCode;
    },
    check: checkOriginalIsNamed,
    // A case may keep its identifier from "pending" to its final answer.
    ids(bank, transaction, place) {
      const type = transaction.status === undefined ? kind : `${kind} ${transaction.status}`;
      return { uetr: idByReference(type, bank, transaction, place) };
    },
    route(...args) {
      const route = routePayment(...args);
      if (!("code" in route)) return route;
      return /^(InstgAgt|DbtrAgt)/.test(route.element)
        ? { code: "AGNT", element: "Assgnmt/Assgnr", message: "the assigner is not the institution that sent the file" }
        : NO_ASSIGNEE;
    },
    write({ messageId, time, payments }: Delivery) {
      const { instructingAgent, instructedAgent, fields } = payments[0]!;
      const itemXml = ({ fields, originalUetr }: Delivery["payments"][number]) =>
        `<${item}>${withOriginalUetr(fields?.parties ?? "", kind === "camt.056" ? originalUetr : undefined)}</${item}>`;
      const lists = Array.from(
        Map.groupBy(payments, ({ fields }) => fields?.terms ?? ""),
        ([shared, some]) => `<${list}>${shared}${some.map(itemXml).join("")}</${list}>`,
      );
      const assignment = assignmentXml(messageId, time, instructingAgent, instructedAgent);
      return [`<${root}>${assignment}${fields?.groupDetails ?? ""}`, ...lists, `</${root}>`];
    },
  };
}
