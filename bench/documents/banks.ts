/** Banks that send documents, and check the answer to each, and the final report and the delivery of each payment. */
import { randomUUID } from "node:crypto";
import { createWriters } from "./shapes.ts";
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
  readonly send: (bank: number, done: () => void, payments?: number) => void;
  /** Number of payments that are not done. */
  readonly inFlight: () => number;
  /** Number of times that a document was refused for lack of room, and sent again. */
  readonly throttled: () => number;
  /** For each bank, the payments sent to it minus those that it has sent. */
  readonly netPayments: readonly number[];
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

const acceptanceOf = (messageId: string, uetr: string) =>
  '<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.002.001.10"><FIToFIPmtStsRpt>' +
  `<GrpHdr><MsgId>${uetr.slice(3)}</MsgId><CreDtTm>${new Date().toISOString()}</CreDtTm></GrpHdr>` +
  `<OrgnlGrpInfAndSts><OrgnlMsgId>${messageId}</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInfAndSts>` +
  `<TxInfAndSts><OrgnlUETR>${uetr}</OrgnlUETR><TxSts>ACCP</TxSts></TxInfAndSts></FIToFIPmtStsRpt></Document>`;

/** `isHeld`: the payments are instant ones, which their creditors' banks accept at once. */
export function connectBanks(banks: readonly BankState[], transport: Transport, isHeld = false): Banks {
  const writers = createWriters(isHeld);
  const payments = new Map<string, Payment>();
  const failure = new AbortController();
  const failed = (reason: string) => failure.abort(new Error(reason.slice(0, 2_000)));
  const sent = banks.map(() => 0);
  const netPayments = banks.map(() => 0);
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
      let position = 0;
      for (const uetr of uetrs) {
        const expected = feed === "reports" ? `${uetr}</OrgnlUETR><TxSts>ACSC` : `Invoice ${uetr}`;
        position = text.indexOf(expected, position);
        if (position < 0) return failed(`an entry of ${bic} lacks ${expected}: ${text}`);
        record(bic, feed, uetr);
      }
    },
  });
  const connections = banks.map((bank, at) => transport(bank, bank.cursors, listenerOf(bank, at)));
  const creditors = banks.map((from) => banks.filter((to) => to !== from && to.currency === from.currency));

  return {
    count: banks.length,
    send(at, done, count = 1) {
      const { bic: from, currency } = banks[at]!;
      // Each bank sends every shape to each creditor in turn.
      const turn = sent[at]!++;
      const creditor = creditors[at]![Math.floor(turn / writers.length) % creditors[at]!.length]!;
      const to = creditor.bic;
      netPayments[at]! -= count;
      netPayments[banks.indexOf(creditor)]! += count;
      const uetrs = Array.from({ length: count }, () => randomUUID());
      const xml = writers[turn % writers.length]!({ from, to, currency, uetrs });
      let open = count;
      const paid = () => --open === 0 && done();
      for (const uetr of uetrs) {
        // A document goes by its first UETR.
        const answer = uetr === uetrs[0] ? from : undefined;
        const awaited = { answer, reports: from, deliveries: to, outcome: isHeld ? to : undefined };
        payments.set(uetr, { xml, done: paid, awaited });
      }
      connections[at]!.submit(uetrs[0]!, xml);
    },
    inFlight: () => payments.size,
    throttled: () => throttled,
    netPayments,
    failure: failure.signal,
    close() {
      failed("closed");
      for (const connection of connections) connection.close();
    },
  };
}
