/** Banks that send documents of one payment, and check the answer, the final report and the delivery of each. */
import { randomUUID } from "node:crypto";
import { BANKS, benchmarkFile } from "../../gateway/file-processing.bench.ts";
import type { Endpoint, Feed, Listener, Transport } from "./transport.ts";

/** A bank at its gateway. `cursors` advance, so that the next connection continues where this one ends. */
export interface BankState extends Endpoint {
  /** The currency that it pays in. */
  readonly currency: string;
  readonly cursors: Record<Feed, string>;
}

export interface Banks {
  readonly count: number;
  /** Calls `done` once the document is accepted, its sender has read ACSC, and its creditor has read the pacs.008. */
  readonly send: (bank: number, done: () => void) => void;
  readonly inFlight: () => number;
  /** Number of times that a document was refused for lack of room, and sent again. */
  readonly throttled: () => number;
  /** Aborted by the first wrong, repeated or misdirected answer. */
  readonly failure: AbortSignal;
  readonly close: () => void;
}

interface Payment {
  readonly xml: string;
  readonly done: () => void;
  /** For each event, the bank that still waits for it. `outcome`: the final report to the bank that decided. */
  readonly awaited: Record<Feed | "answer" | "outcome", string | undefined>;
}

const retryAfterMs = 1_000;

/** Returns a function that writes documents of 1.8 kB, each with references and remittance information of its own. */
function createTemplate(isHeld: boolean) {
  const pieces = Buffer.from(benchmarkFile(1, "|id|"))
    .toString()
    .replace(/<(InstrId|EndToEndId|TxId)>[^<]*/g, "<$1>|id|")
    .replace(/<UETR>[^<]*/, "<UETR>|uetr|")
    .replace(/<Ustrd>[^<]*/, "<Ustrd>Invoice |uetr|")
    .replaceAll(BANKS[0], "|from|")
    .replaceAll(BANKS[2], "|to|")
    .replaceAll('"EUR">123.45', '"|currency|">1.23')
    .replace("</SvcLvl>", isHeld ? "</SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm>" : "$&")
    .replace(/<CreDtTm>[^<]*/, "<CreDtTm>|now|")
    .split("|");
  return (values: Readonly<Record<string, string>>) =>
    pieces.reduce((text, piece, at) => text + (at % 2 === 1 ? values[piece] : piece), "");
}

const acceptanceOf = (messageId: string, uetr: string) =>
  '<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.002.001.10"><FIToFIPmtStsRpt>' +
  `<GrpHdr><MsgId>${uetr.slice(3)}</MsgId><CreDtTm>${new Date().toISOString()}</CreDtTm></GrpHdr>` +
  `<OrgnlGrpInfAndSts><OrgnlMsgId>${messageId}</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInfAndSts>` +
  `<TxInfAndSts><OrgnlUETR>${uetr}</OrgnlUETR><TxSts>ACCP</TxSts></TxInfAndSts></FIToFIPmtStsRpt></Document>`;

/** `isHeld`: the payments are instant ones, which their creditors' banks accept at once. */
export function connectBanks(banks: readonly BankState[], transport: Transport, isHeld = false): Banks {
  const documentOf = createTemplate(isHeld);
  const payments = new Map<string, Payment>();
  const failure = new AbortController();
  const failed = (reason: string) => failure.abort(new Error(reason.slice(0, 2_000)));
  let sent = 0;
  let throttled = 0;

  function record(bic: string, seen: Feed | "answer", uetr: string): void {
    const payment = payments.get(uetr);
    const event = seen === "reports" && payment?.awaited.outcome === bic ? "outcome" : seen;
    if (payment?.awaited[event] !== bic) return void failed(`${bic} did not expect ${uetr} in its ${event}`);
    const { awaited, done } = payment;
    awaited[event] = undefined;
    if (awaited.answer ?? awaited.reports ?? awaited.deliveries ?? awaited.outcome) return;
    payments.delete(uetr);
    done();
  }

  const listenerOf = ({ bic, cursors }: BankState, at: number): Listener => ({
    failed,
    accepted: (uetr) => record(bic, "answer", uetr),
    request: isHeld
      ? (messageId, uetr) => connections[at]?.answer?.(messageId, acceptanceOf(messageId, uetr))
      : undefined,
    throttled(uetr) {
      if (!payments.has(uetr)) return failed(`the answer to ${uetr} was throttled`);
      throttled += 1;
      const resend = () => failure.signal.aborted || connections[at]?.submit(uetr, payments.get(uetr)?.xml ?? "");
      setTimeout(resend, retryAfterMs);
    },
    entry(feed, cursor, uetrs, text) {
      cursors[feed] = cursor;
      for (const uetr of uetrs) {
        const expected = feed === "reports" ? `${uetr}</OrgnlUETR><TxSts>ACSC` : `Invoice ${uetr}`;
        if (text.includes(expected)) record(bic, feed, uetr);
        else failed(`an entry of ${bic} lacks ${expected}: ${text}`);
      }
    },
  });
  const connections = banks.map((bank, at) => transport(bank, bank.cursors, listenerOf(bank, at)));
  const creditors = banks.map((from) => banks.filter((to) => to !== from && to.currency === from.currency));

  return {
    count: banks.length,
    send(at, done) {
      const { bic: from, currency } = banks[at]!;
      const to = creditors[at]![sent++ % creditors[at]!.length]!.bic;
      const uetr = randomUUID();
      const xml = documentOf({ id: uetr.slice(4), uetr, from, to, currency, now: new Date().toISOString() });
      payments.set(uetr, {
        xml,
        done,
        awaited: { answer: from, reports: from, deliveries: to, outcome: isHeld ? to : undefined },
      });
      connections[at]!.submit(uetr, xml);
    },
    inFlight: () => payments.size,
    throttled: () => throttled,
    failure: failure.signal,
    close() {
      failed("closed");
      for (const connection of connections) connection.close();
    },
  };
}
