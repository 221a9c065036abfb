/** Reads a camt.052 or camt.053 as it arrives, and keeps only its sums and one page of its entries. */
import { SaxesParser } from "saxes";
import { decimalOf, unitsOf } from "../actions/vocabulary.ts";

/** Amounts are decimals, negative for a debit or a debt. */
export interface Entry {
  /** `NtryRef`. */
  readonly number: string;
  readonly time: string | undefined;
  readonly amount: string;
  /** After this entry. */
  readonly balance: string;
  readonly uetr: string | undefined;
  /** `AcctSvcrRef`, by which a search finds it. */
  readonly booking: string | undefined;
  readonly reference: string | undefined;
  /** The other bank, and its customer. */
  readonly bank: string | undefined;
  readonly party: string | undefined;
  readonly remark: string | undefined;
}

/** The first and the last of a chain's entry numbers. */
export type Series = ReadonlyMap<string, { readonly first: number; readonly last: number }>;

export interface Statement {
  /** `ElctrncSeqNb`. */
  readonly number: number;
  readonly date: string;
  readonly until: string;
  readonly opening: string;
  readonly credits: string;
  readonly debits: string;
  readonly closing: string;
  readonly count: number;
  /** By the prefix of their numbers, which is empty except on shards. */
  readonly series: Series;
  /** The first entry whose number does not follow the one before it. */
  readonly gap: string | undefined;
  readonly entries: readonly Entry[];
}

/** The first text of each element, by its path. */
type Fields = Map<string, string>;

const signed = (fields: Fields) => `${fields.get("CdtDbtInd") === "DBIT" ? "-" : ""}${fields.get("Amt") ?? "0"}`;

function entryOf(fields: Fields, balance: string): Entry {
  const detail = (path: string) => fields.get(`NtryDtls/TxDtls/${path}`);
  const isDebit = fields.get("CdtDbtInd") === "DBIT";
  const returnReason = detail("RtrInf/Rsn/Cd");
  return {
    number: fields.get("NtryRef") ?? "",
    time: detail("RltdDts/TxDtTm"),
    amount: signed(fields),
    balance,
    uetr: detail("Refs/UETR"),
    booking: fields.get("AcctSvcrRef"),
    reference: detail("Refs/EndToEndId") ?? detail("Refs/TxId"),
    bank: detail(`RltdAgts/${isDebit ? "InstdAgt" : "InstgAgt"}/FinInstnId/BICFI`),
    party: detail(`RltdPties/${isDebit ? "Cdtr" : "Dbtr"}/Pty/Nm`),
    remark: returnReason ? `Return, ${returnReason}` : (detail("RmtInf/Ustrd") ?? fields.get("AddtlNtryInf")),
  };
}

/** Calls `take` with each balance and entry, and resolves with the other fields. Rejects unless the XML is whole. */
async function readParts(chunks: AsyncIterable<string>, take: (name: string, fields: Fields) => void): Promise<Fields> {
  const parser = new SaxesParser();
  // The path begins with `Document`, the message, and its statement or report.
  const path: string[] = [];
  const head: Fields = new Map();
  let part: Fields = new Map();
  const isInPart = () => path[3] === "Ntry" || path[3] === "Bal";
  parser.on("opentag", ({ name }) => void path.push(name));
  parser.on("text", (text) => {
    const [fields, depth] = isInPart() ? [part, 4] : [head, 3];
    const name = path.slice(depth).join("/");
    if (!fields.has(name)) fields.set(name, text);
  });
  parser.on("closetag", ({ name }) => {
    if (path.length === 4 && isInPart()) {
      take(name, part);
      part = new Map();
    }
    path.pop();
  });
  for await (const chunk of chunks) parser.write(chunk);
  parser.close();
  return head;
}

/** Keeps `limit` entries after the first `offset`. Rejects if the document is cut off, or lacks a balance. */
export async function readStatement(chunks: AsyncIterable<string>, offset: number, limit: number): Promise<Statement> {
  const balances: Fields[] = [];
  const entries: Entry[] = [];
  const series = new Map<string, { first: number; last: number }>();
  let [credits, debits, count] = [0n, 0n, 0];
  let gap: string | undefined;

  const head = await readParts(chunks, (name, fields) => {
    if (name === "Bal") return void balances.push(fields);
    const units = unitsOf(signed(fields));
    if (units < 0n) debits -= units;
    else credits += units;
    const reference = fields.get("NtryRef") ?? "";
    const prefix = reference.slice(0, reference.lastIndexOf("-") + 1);
    const number = Number(reference.slice(prefix.length) || Number.NaN);
    const before = series.get(prefix) ?? { first: number, last: number - 1 };
    if (number !== before.last + 1) gap ??= reference;
    series.set(prefix, { first: before.first, last: number });
    if (count++ < offset || entries.length >= limit) return;
    const opening = signed(balances[0] ?? new Map());
    entries.push(entryOf(fields, decimalOf(unitsOf(opening) + credits - debits, opening)));
  });

  const [first, last] = balances;
  if (!first || !last) throw new Error("it lacks a balance");
  const opening = signed(first);
  return {
    number: Number(head.get("ElctrncSeqNb")),
    date: first.get("Dt/Dt") ?? "",
    until: head.get("FrToDt/ToDtTm") ?? "",
    opening,
    credits: decimalOf(credits, opening),
    debits: decimalOf(debits, opening),
    closing: signed(last),
    count,
    series,
    gap,
    entries,
  };
}
