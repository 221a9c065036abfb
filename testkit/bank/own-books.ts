/** A bank's books, kept from the documents that it sent and those in its feeds. It asks the swarm nothing else. */
import assert from "node:assert/strict";
import type { FeedEntry } from "./connection.ts";

export const euros = (cents: number): string => (cents / 100).toFixed(2);
export const centsOf = (amount: string): number => Math.round(100 * Number(amount));

export interface Entry {
  /** `` or `reserve`. */
  readonly account: string;
  /** Business date, YYYY-MM-DD. */
  readonly date: string;
  /** Negative for a debit. */
  readonly cents: number;
  /** The UETR, followed by the reason if it is a return; or a netting cycle. */
  readonly identity: string;
}

export const textIn = (xml: string, name: string): string | undefined =>
  new RegExp(`<${name}(?: [^>]*)?>(.*?)</${name}>`, "s").exec(xml)?.[1];
export const elementsIn = (xml: string, name: string): readonly string[] =>
  xml.match(new RegExp(`<${name}>.*?</${name}>`, "gs")) ?? [];
const words = (...parts: readonly (string | undefined)[]) => parts.filter(Boolean).join(" ");

/** Returns the transfers and returns in a document. */
function movementsIn(xml: string) {
  const transactions = [
    ...elementsIn(xml, "CdtTrfTxInf"),
    ...(xml.includes("<PmtRtr>") ? elementsIn(xml, "TxInf") : []),
  ];
  return transactions.map((one) => ({
    id: textIn(one, "RtrId") ?? textIn(one, "TxId"),
    cents: centsOf(textIn(one, "RtrdIntrBkSttlmAmt") ?? textIn(one, "IntrBkSttlmAmt")!),
    date: (textIn(one, "IntrBkSttlmDt") ?? textIn(xml, "IntrBkSttlmDt"))!,
    uetr: textIn(one, "OrgnlUETR") ?? textIn(one, "UETR"),
    reason: textIn(textIn(one, "RtrRsnInf") ?? "", "Cd"),
  }));
}

/** Returns a statement's entries. */
export const entriesIn = (xml: string, account: string): Entry[] =>
  elementsIn(xml, "Ntry").map((one) => ({
    account,
    date: textIn(textIn(one, "BookgDt")!, "Dt")!,
    cents: centsOf(textIn(one, "Amt")!) * (textIn(one, "CdtDbtInd") === "DBIT" ? -1 : 1),
    identity: textIn(one, "ClrSysRef") ?? words(textIn(one, "UETR"), textIn(textIn(one, "RtrInf") ?? "", "Cd")),
  }));

/** Returns sorted lines to compare. The ledger books only the sum of a netting cycle. */
export function linesOf(entries: readonly Entry[]): string[] {
  const groups = Map.groupBy(entries, (one, at) => (one.identity.includes("/") ? `${one.date} ${one.identity}` : at));
  const summed = Array.from(groups.values(), (all) => ({ ...all[0]!, cents: sumOf(all) }));
  return summed
    .filter(({ cents }) => cents !== 0)
    .map(({ account, date, cents, identity }) => words(date, account, `${cents}`, identity))
    .sort();
}

export const sumOf = (entries: readonly Entry[]): number => entries.reduce((sum, { cents }) => sum + cents, 0);

/** Returns the MsgId of a document, or the id of its assignment. */
export const idOf = (document: string): string => (textIn(document, "MsgId") ?? textIn(document, "Id"))!;

/** Texts by key: a `Map`, or a table that outlasts the process. */
export interface Texts {
  get(key: string): string | undefined;
  set(key: string, text: string): unknown;
}

interface BooksOptions {
  /** Needed if the bank names itself in its camt.050, as a desk does. */
  readonly bic?: string;
  /** Documents by MsgId. */
  readonly sent?: Texts;
  /** UETRs by RtrId: a return need not quote the UETR of the payment that the bank has booked. */
  readonly returned?: Texts;
}

export class OwnBooks {
  readonly #bic: string | undefined;
  readonly #sent: Texts;
  readonly #returned: Texts;

  constructor({ bic, sent = new Map(), returned = new Map() }: BooksOptions = {}) {
    this.#bic = bic;
    this.#sent = sent;
    this.#returned = returned;
  }

  sending(document: string): void {
    this.#sent.set(idOf(document), document);
  }

  returning(returnId: string, uetr: string): void {
    this.#returned.set(returnId, uetr);
  }

  /** Takes the entries of the feeds `feed`, `reports` and `netting`. */
  entries(feeds: readonly FeedEntry[]): Entry[] {
    return feeds.flatMap((entry) => {
      if (entry.kind === "notification") return this.#funded(entry);
      if (entry.xml.includes("<Rct>")) return this.#transferred(entry);
      if (!entry.xml.includes("<FIToFIPmtStsRpt>")) return credited(entry);
      // The pacs.002 of a creditor's bank books nothing, although its ACWP looks like that of the swarm's report.
      return entry.xml.includes("<OrgnlGrpInfAndSts>") ? this.#debited(entry.xml) : [];
    });
  }

  /** Returns `NAMED on BOOKED` for each payment that the bank has paid on another day than it named. Instant ones may be. */
  paidOnAnotherDay(feeds: readonly FeedEntry[]): string[] {
    return feeds.flatMap(({ xml }) => {
      const document = this.#sent.get(textIn(xml, "OrgnlMsgId") ?? "") ?? "";
      if (!xml.includes("<OrgnlGrpInfAndSts>") || document.includes("<Cd>INST</Cd>")) return [];
      // A netted payment is booked with its cycle, which may come after the close.
      if (document.includes("<ClrSys>")) return [];
      const named = textIn(document, "IntrBkSttlmDt");
      return this.#debited(xml).flatMap(({ date }) => (date === named ? [] : `${named} on ${date}`));
    });
  }

  #debited(report: string): Entry[] {
    const document = this.#sent.get(textIn(report, "OrgnlMsgId")!);
    const movements = movementsIn(document ?? "");
    const settled = elementsIn(report, "TxInfAndSts").filter((one) => /<TxSts>AC(SC|WP)</.test(one));
    return (movements.length > 0 ? settled : []).map((one) => {
      const movement = movements.find(({ id }) => id === textIn(one, "OrgnlTxId"));
      assert(movement, `the report names no transaction of its document: ${report}`);
      const { id, cents, uetr = this.#returned.get(id!), reason } = movement;
      const date = textIn(textIn(one, "FctvIntrBkSttlmDt") ?? "", "Dt")!;
      return { account: "", date, cents: -cents, identity: textIn(one, "ClrSysRef") ?? words(uetr, reason) };
    });
  }

  #namesFunder(transfer: string, side: "Dbtr" | "Cdtr"): boolean {
    const party = textIn(transfer, side);
    return party !== undefined && textIn(party, "BICFI") !== this.#bic;
  }

  /** A bank books what it has asked for, under the reference that is also its MsgId. Its funder pays from `reserve`. */
  #funded({ xml }: FeedEntry): Entry[] {
    const request = this.#sent.get(textIn(xml, "EndToEndId")!);
    if (request === undefined) return xml.includes("<SubFmlyCd>BOOK<") ? entriesIn(xml, "reserve") : entriesIn(xml, "");
    const cents = centsOf(textIn(request, "AmtWthCcy")!) * (this.#namesFunder(request, "Dbtr") ? 1 : -1);
    return [{ account: "", date: entriesIn(xml, "")[0]!.date, cents, identity: textIn(request, "UETR")! }];
  }

  /** A camt.025 has no date. The test dates each liquidity transfer the open day. */
  #transferred({ xml }: FeedEntry): Entry[] {
    const document = this.#sent.get(textIn(textIn(xml, "OrgnlMsgId")!, "MsgId")!) ?? "";
    if (!document.includes("<LqdtyCdtTrf>") || textIn(xml, "StsCd") !== "ACSC") return [];
    // A request to a funder is booked by its notification, which has the date.
    if (this.#namesFunder(document, "Dbtr") || this.#namesFunder(document, "Cdtr")) return [];
    const cents = centsOf(textIn(document, "AmtWthCcy")!) * (document.includes("<DbtrAcct>") ? -1 : 1);
    const both = { date: textIn(document, "SttlmDt")!, identity: textIn(document, "UETR")! };
    return [
      { ...both, account: "", cents: -cents },
      { ...both, account: "reserve", cents },
    ];
  }
}

function credited({ xml, cycle }: FeedEntry): Entry[] {
  return movementsIn(xml).map(({ cents, date, uetr, reason }) => ({
    account: "",
    date,
    cents,
    identity: cycle ?? words(uetr, reason),
  }));
}
