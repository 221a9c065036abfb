/** Generates payment files, and the ways in which banks send them again. */
import { randomUUID } from "node:crypto";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";

/** `large` leaves too little to pay it again. `unfunded` and `late` can never settle. */
export type Kind = "plain" | "instant" | "large" | "unfunded" | "late";

/** What a customer wants paid once, however often the bank sends it. */
export interface Payment {
  /** EndToEndId, unique in the run. The swarm does not use it as an id. */
  readonly id: string;
  readonly transactionId: string;
  readonly kind: Kind;
  readonly from: string;
  readonly to: string;
  readonly cents: number;
  /** When it was first sent, ms since the Unix epoch. */
  readonly created: number;
}

export interface PaymentFile {
  readonly from: string;
  readonly messageId: string;
  /** The time of its dates and time stamps, ms since the Unix epoch. */
  readonly dated: number;
  readonly entries: readonly { readonly payment: Payment; readonly uetr: string | undefined }[];
}

const counters = new Map<string, number>();

/** Each bank counts from 1, so different banks' payments and files share their identifiers. */
function nextId(bank: string, prefix: string): string {
  const count = (counters.get(bank + prefix) ?? 0) + 1;
  counters.set(bank + prefix, count);
  return `${prefix}-${count}`;
}

export function createFile(order: Omit<Payment, "id" | "transactionId">, count = 1, hasUetr = true): PaymentFile {
  const { from, created, kind } = order;
  const entries = Array.from({ length: count }, () => {
    const transactionId = nextId(from, "TX");
    return {
      payment: { ...order, transactionId, id: `${from}-${transactionId}` },
      uetr: hasUetr ? randomUUID() : undefined,
    };
  });
  return { from, messageId: nextId(from, "MSG"), dated: kind === "late" ? created - 60_000 : created, entries };
}

const renamed = (file: PaymentFile): PaymentFile => ({ ...file, messageId: nextId(file.from, "MSG") });
const withUetrs = (file: PaymentFile, change: (uetr: string | undefined) => string | undefined): PaymentFile => ({
  ...file,
  entries: file.entries.map(({ payment, uetr }) => ({ payment, uetr: change(uetr) })),
});
const toggleUetr = (uetr: string | undefined) => (uetr === undefined ? randomUUID() : undefined);

export const RESENDS = {
  "same bytes": (file) => file,
  "new MsgId": renamed,
  "new MsgId and UETR": (file) => withUetrs(renamed(file), () => randomUUID()),
  "new MsgId, UETR added or dropped": (file) => withUetrs(renamed(file), toggleUetr),
  "same MsgId, UETR added or dropped": (file) => withUetrs(file, toggleUetr),
} satisfies Record<string, (file: PaymentFile) => PaymentFile>;

export function toXml({ from, messageId, dated, entries }: PaymentFile): string {
  const creationTime = new Date(dated).toISOString();
  const payments = entries.map(({ payment: { id, transactionId, to, cents }, uetr }) => ({
    uetr,
    transactionId,
    endToEndId: id,
    amount: (cents / 100).toFixed(2),
    date: creationTime.slice(0, 10),
    debtorAgent: from,
    creditorAgent: to,
  }));
  const xml = writeFile({ messageId, creationTime, instructingAgent: from, payments });
  if (!entries.some(({ payment }) => payment.kind === "instant" || payment.kind === "late")) return xml;
  return xml
    .replace("</PmtId>", "$&<PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>")
    .replace("<ChrgBr>SHAR", `<AccptncDtTm>${creationTime}</AccptncDtTm><ChrgBr>SLEV`);
}

/** Writes a pacs.028 that names a payment by its TxId alone. */
export function statusRequestXml({ from, transactionId }: Payment, now: number): string {
  return `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.028.001.03"><FIToFIPmtStsReq>
<GrpHdr><MsgId>${nextId(from, "ASK")}</MsgId><CreDtTm>${new Date(now).toISOString()}</CreDtTm></GrpHdr>
<TxInf><OrgnlTxId>${transactionId}</OrgnlTxId></TxInf></FIToFIPmtStsReq></Document>`;
}
