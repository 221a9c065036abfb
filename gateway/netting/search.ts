/** Finds netted payments in the writer's store, and describes them as the ledger's are. */

import { accountMask } from "../../protocol/codec/record-types.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { businessDayAt } from "../../protocol/ledger/state/business-days.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { HELD, REFUSED } from "../chain/message-outcome.ts";
import { readReceivedFields } from "../iso20022/received-fields.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { type BooksQuery, type KnownPayment, NETTED_POSITION } from "../search/known-payment.ts";
import type { Statement } from "./database.ts";
import type { Journal } from "./journal.ts";
import { outcomeOf } from "./report.ts";
import { LISTED, type StoredPayment, toNettedPayment, type WriterTables } from "./tables.ts";
import type { FoundNetted } from "./writer-api.ts";

const REFERENCES = ["transactionId", "endToEndId", "instructionId", "messageId", "deliveryId"];
const CYCLE = /\/\d+$/;
/** SQL for `GROUP/NUMBER`. A journal's name is its group's, a slash and a number. */
const CYCLE_NAME = "(rtrim(journal, '0123456789') || cycle)";
const UUID = /^[0-9a-f-]{36}$/;

/** Returns SQL with its values. An id has an index; other references are compared in every row. */
function conditionsOf(journals: readonly Journal[], query: BooksQuery) {
  const { texts, side, counterparty, amounts, heights, lastPosition } = query;
  // A rejection is final only once its file is closed.
  const conditions: Statement[] = [
    ["state NOT IN ('refused', 'void') OR (SELECT closed FROM files WHERE files.file = payments.file)"],
  ];
  if (texts) {
    const others = texts.every((text) => UUID.test(text))
      ? []
      : ["file", ...REFERENCES.map((name) => `refs ->> '${name}'`)];
    const columns = ["uetr", ...others];
    if (texts.some((text) => CYCLE.test(text))) columns.push(CYCLE_NAME);
    conditions.push([
      columns.map((column) => `${column} IN ${LISTED}`).join(" OR "),
      ...columns.map(() => JSON.stringify(texts)),
    ]);
  }
  if (side) conditions.push([`state ${side === "received" ? "=" : "!="} 'received'`]);
  if (heights) conditions.push(["height BETWEEN ? AND ?", ...heights]);
  if (heights && lastPosition !== undefined)
    conditions.push(["height < ? OR id <= ?", heights[1], lastPosition - NETTED_POSITION]);
  // A refused payment has its amount and its receiver only as its document wrote them, which the caller compares.
  if (amounts)
    conditions.push([
      `(refs ->> 'currency') || '/' || amount IN ${LISTED} OR state = 'refused'`,
      JSON.stringify(amounts.map((each) => each.join("/"))),
    ]);
  if (counterparty) {
    const members = journals.map(
      ({ name, group }) => `${name}/${group.members.findIndex(({ bic }) => bic === counterparty)}`,
    );
    conditions.push([
      `journal || '/' || iif(state = 'received', debtor, creditor) IN ${LISTED} OR state = 'refused'`,
      JSON.stringify(members),
    ]);
  }
  return conditions;
}

/** See `WriterApi.search`. */
export async function searchPayments(tables: WriterTables, journals: readonly Journal[], query: BooksQuery) {
  const conditions = conditionsOf(journals, query);
  const where = conditions.map(([sql]) => `(${sql})`).join(" AND ");
  const rows = await tables.all<StoredPayment>(
    `SELECT * FROM payments WHERE ${where} ORDER BY height DESC, id DESC LIMIT ?`,
    ...conditions.flatMap(([, ...values]) => values),
    query.limit,
  );
  return rows.map((row): FoundNetted => {
    const members = journals.find(({ name }) => name === row.journal)?.group.members;
    const counterparty = members?.[row.state === "received" ? row.debtor : row.creditor]?.bic;
    const content = row.details ? tables.decrypt(row)?.content : undefined;
    const position = NETTED_POSITION + row.id;
    return { ...toNettedPayment(row), position, messageId: row.file, counterparty, amount: row.amount ?? 0, content };
  });
}

export function toKnownPayment({ directory, institution }: LookupScope, payment: FoundNetted): KnownPayment {
  const { state, references, amount, counterparty = "", content, height, position, time, messageId } = payment;
  const { currency = 0, uetr = "", instructionId, endToEndId, transactionId, deliveryId, intended } = references;
  const other = directory.institution(counterparty);
  const [payer, payee] = state === "received" ? [other, institution] : [institution, other];
  const accountOf = (owner = -1) => directory.account(owner, currencyByNumber(currency)?.code ?? "") ?? accountMask;
  const record = {
    uetr: uetr ? uuidToBytes(uetr) : new Uint8Array(16),
    refused: state === "refused" || undefined,
    debtor: accountOf(payer),
    creditor: accountOf(payee),
    amount,
    currency,
    valueDate: businessDayAt(directory.calendars.get(currency), time).date,
    commitment: new Uint8Array(0),
  };
  const known = { version: "pacs.008.001.08", messageId: messageId ?? "", instructionId, endToEndId, transactionId };
  const fields = readReceivedFields(Buffer.from(content ?? "")) ?? {
    ...known,
    intended,
    paymentType: "",
    terms: "",
    parties: "",
  };
  const code = state === "open" ? HELD : height > 0 ? 0 : REFUSED;
  const outcome = outcomeOf(payment, directory);
  return { sender: payer ?? -1, record, code, height, position, time, fields, deliveryId, outcome };
}
