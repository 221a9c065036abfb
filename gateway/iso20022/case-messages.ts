/** What camt.056 and camt.029 share: a notice about one payment, from an assigner to an assignee. */
import { routePayment } from "./agent-routing.ts";
import { agentXml } from "./envelope.ts";
import { xmlText } from "./escape.ts";
import { agent, type FieldMapping, group, type Mappings, ORIGINAL_PAYMENT, text, within } from "./field-mapping.ts";
import { formatTime } from "./field-validation.ts";
import type { OrderType } from "./message-type.ts";
import { checkOriginalIsNamed } from "./original-payment.ts";
import { keyByIdentifier } from "./payment-keys.ts";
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
  children: { ...ORIGINAL_PAYMENT, OrgnlIntrBkSttlmAmt: text("originalAmount"), ...children },
});

export const assignmentXml = (id: string, time: number, assigner: string, assignee: string): string =>
  `<Assgnmt><Id>${xmlText(id, 35)}</Id><Assgnr>${agentXml("Agt", assigner)}</Assgnr><Assgne>${agentXml("Agt", assignee)}</Assgne><CreDtTm>${formatTime(time)}</CreDtTm></Assgnmt>`;

/** `names`: the elements from the root down to the transaction's identifier. */
export function noticeType(
  kind: string,
  names: readonly [root: string, list: string, transaction: string, identifier: string],
): Omit<OrderType, "versions" | "usualVersion" | "mapping"> {
  const [root, list, item, identifier] = names;
  return {
    kind,
    maxTransactions: 1,
    recordType: "notice",
    answer: "camt.025",
    paths: { messageId: "Assgnmt/Id", transaction: `${list}/${item}`, identifier, date: "Assgnmt/CreDtTm" },
    complete(transaction, { creationTime, status }) {
      // With a date of the document's own, an old copy is refused before the ledger forgets its key.
      transaction.settlementDate = creationTime?.slice(0, 10);
      transaction.status ??= status;
    },
    check: checkOriginalIsNamed,
    // A case may keep its identifier from "pending" to its final answer.
    keys(bank, transaction, place) {
      const type = transaction.status === undefined ? kind : `${kind} ${transaction.status}`;
      return { uetr: keyByIdentifier(type, bank, transaction, place) };
    },
    route(...args) {
      const route = routePayment(...args);
      if (!("code" in route)) return route;
      return /^(InstgAgt|DbtrAgt)/.test(route.element)
        ? { code: "AGNT", element: "Assgnmt/Assgnr", message: "the assigner is not the institution that sent the file" }
        : {
            code: "AGNT",
            element: "Assgnmt/Assgne",
            message: "neither the assignee nor the original's other agent can be reached",
          };
    },
    write: ({ messageId, time, payments }: Delivery) =>
      payments.map(
        ({ instructingAgent, instructedAgent, fields }) =>
          `<${root}>${assignmentXml(messageId, time, instructingAgent, instructedAgent)}${fields?.groupDetails ?? ""}<${list}><${item}>${fields?.parties ?? ""}</${item}></${list}></${root}>`,
      ),
  };
}
