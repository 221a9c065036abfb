/** What three banks do in a day, at random. */
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import {
  newId,
  type Original,
  writeConfirmation,
  writeFundingRequest,
  writeInstitutionTransfer,
  writeLiquidityTransfer,
  writeRecall,
  writeRecallAnswer,
  writeReorder,
  writeReturn,
} from "../../gateway/testing/follow-up-documents.ts";
import { writeDecision, writeStatusRequest } from "../../gateway/testing/instant-fixtures.ts";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import type { Bank } from "../bank/bank.ts";
import type { BankResponse } from "../bank/connection.ts";
import { euros, OwnBooks } from "../bank/own-books.ts";
import { createSeededRandom } from "../random.ts";
import { stockholm } from "./manifests.ts";
import { banks } from "./three-banks.ts";

export interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly cents: number;
  readonly uetr: string;
  readonly transactionId: string;
  readonly version?: string;
}

let source = createSeededRandom(Number(process.env["SEED"] ?? 1));
export const random = (below: number): number => source(below);
/** Replaces the seed that SEED gives. */
export function seedOperations(seed: number): void {
  source = createSeededRandom(seed);
}

export const pick = <Item>(items: readonly Item[]): Item => items[random(items.length)]!;

export function newTransfer(from: string, cents: number): Transfer {
  const to = pick(banks.filter((bic) => bic !== from));
  return { from, to, cents, uetr: randomUUID(), transactionId: newId() };
}

/** `time`: ms since the Unix epoch. */
export function writeTransfers(transfers: readonly Transfer[], time: number, date: string, isNetted = false): string {
  const payments = transfers.map(({ from, to, cents, ...ids }) => ({
    ...ids,
    debtorAgent: from,
    creditorAgent: to,
    amount: euros(cents),
    date,
  }));
  const creationTime = new Date(time).toISOString();
  const file = writeFile({ messageId: newId(), creationTime, instructingAgent: transfers[0]!.from, payments });
  return isNetted ? file.replace("</SttlmMtd>", "$&<ClrSys><Prtry>NG/retail</Prtry></ClrSys>") : file;
}

export function quoteOf({ uetr, transactionId, version }: Transfer): Original {
  return { ...(version && { messageId: "NOTPROVIDED", version }), ...(random(3) > 0 ? { uetr } : { transactionId }) };
}

/** A document's answer that asks for no retry. */
export interface Answered extends BankResponse {
  readonly from: string;
  readonly document: string;
}

/** What `next` chooses from. A kind that is listed twice is twice as likely. */
export const operationKinds = [
  ...(["payment", "payment", "file", "scheduled payment", "instant payment", "netted file"] as const),
  ...(["urgent payment", "reorder", "bank's own payment", "liquidity transfer", "reservation", "funding"] as const),
  ...(["return", "return", "return", "recall", "recall after a return", "answer to a recall"] as const),
  ...(["racing answers", "confirmation", "status request", "racing withdrawal", "withdrawal", "resend"] as const),
];
export type OperationKind = (typeof operationKinds)[number];

/** Where the banks work. */
interface Desk {
  readonly swarm: { bank(bic: string): Bank; gateways(): readonly unknown[] };
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** How many of the newest transfers a follow-up can be about. */
const followUpReach = 2_000;

export class Operations {
  readonly books: ReadonlyMap<string, OwnBooks>;
  readonly transfers: Transfer[] = [];
  readonly answers: Answered[] = [];
  /** The open business day, and the next, YYYY-MM-DD. */
  days: readonly [string, string] = ["", ""];
  /** It only recalls. */
  suspended: string | undefined;
  /** Its account `reserve` funds the others. Undefined: there is no funder. */
  funder: string | undefined;
  /** False if the banks are in no netting group. */
  isNetting = true;
  readonly #desk: Desk;
  readonly #documents: { readonly from: string; readonly document: string }[] = [];

  constructor(desk: Desk, booksOf: (bic: string) => OwnBooks = () => new OwnBooks()) {
    this.#desk = desk;
    this.books = new Map(banks.map((bic) => [bic, booksOf(bic)]));
  }

  /** Removes and returns the answers so far, and forgets older payments and documents, so a long run stays small. */
  takeAnswers(): Answered[] {
    for (const list of [this.transfers, this.#documents]) list.splice(0, list.length - followUpReach);
    return this.answers.splice(0);
  }

  /** Begins at a random gateway, and ends with an answer. */
  async #send(from: string, document: string, path = "/iso20022"): Promise<void> {
    this.books.get(from)!.sending(document);
    this.#documents.push({ from, document });
    const bank = this.#desk.swarm.bank(from);
    const first = await bank
      .at(random(this.#desk.swarm.gateways().length))
      .request(path, { body: document })
      .catch(() => undefined);
    const answer = first && ![429, 503].includes(first.status) ? first : await bank.send(path, { body: document });
    const { status, body } = answer;
    this.answers.push({ ...answer, from, document });
    // Confirmations come in any order, and none may follow that of the credit.
    const isMalformed = /FF01|CH1[67]|CH21/.test(body) && !body.includes("you have confirmed the credit");
    if (status >= 500 || isMalformed) throw new Error(`${status} ${body} for ${document}`);
  }

  /** Reserves up to 100 euros for each kind of payment, and sets a floor that the scarce bank's balance swings across. */
  async #orderLiquidity(from: string): Promise<void> {
    const reservations = { urgentReservation: euros(random(10_000)), instantReservation: euros(random(10_000)) };
    const body = JSON.stringify({ id: newId(), ...reservations, floor: euros(100_000_00 + random(200_000)) });
    const answer = await this.#desk.swarm.bank(from).send("/accounts/EUR/liquidity", { body });
    // Orders of one bank run side by side, so a newer one may have been executed first.
    if (answer.status !== 200 && !answer.body.includes("SUPERSEDED"))
      throw new Error(`${answer.status} ${answer.body}`);
  }

  /** Stockholm accepts, rejects, or accepts without posting, until it is closed. */
  async decide(): Promise<void> {
    const bank = this.#desk.swarm.bank(stockholm);
    for await (const { messageId, deadline = "" } of bank.follow("requests")) {
      // A bank that starts again reads the requests of hours, which have long timed out.
      if (Date.parse(deadline) < this.#desk.now() - 60_000) continue;
      const [first, ...later] = pick([["ACCP"], ["ACCP"], ["RJCT"], ["ACWP", "ACCC"]]);
      const answer = (status = "") =>
        bank.post(writeDecision({ messageId, reason: status === "RJCT" ? "AC04" : undefined }).replace("ACCP", status));
      void answer(first)
        .then(() => Promise.all(later.map(answer)))
        .catch(() => undefined);
    }
  }

  /** Asks the funder, who then confirms or refuses all that waits, also while another of its desks does. */
  async #askFunder({ from, cents, uetr }: Transfer, time: number, date: string): Promise<void> {
    const { funder } = this;
    if (funder === undefined || funder === from) return;
    const id = newId();
    const terms = { amount: euros(cents), reference: id, uetr };
    await this.#send(from, writeFundingRequest(pick(["fund", "fund", "defund"]), funder, terms, { id, time, date }));
    const desk = this.#desk.swarm.bank(funder);
    for (const request of (await desk.get("/funding-requests")).requests) {
      const path = `/funding-requests/${request.id}/${pick(["confirm", "confirm", "confirm", "refuse"])}`;
      const { status, body } = await desk.send(path, { method: "POST" });
      if (![200, 404, 409].includes(status)) throw new Error(`${status} ${body} for ${path}`);
    }
  }

  /** Does one thing, by default of a random kind. The larger amounts exceed the delegate's limit, so both kinds of signature occur. */
  async next(kind?: OperationKind): Promise<void> {
    const from = pick(banks.filter((bic) => bic !== this.suspended));
    const time = this.#desk.now();
    const [date, tomorrow] = this.days;
    const transfer = newTransfer(from, 1 + random(pick([5_000, 200_000])));
    const terms = { ...transfer, amount: euros(transfer.cents) };
    const envelope = { from, to: transfer.to, time, date };
    const earlier = pick(this.transfers.slice(-pick([20, followUpReach]))) ?? transfer;
    const back = { from: earlier.to, to: earlier.from, time, date };
    const pay = (document: string, ...transfers: Transfer[]) => {
      this.transfers.push(...transfers);
      return this.#send(from, document);
    };
    const file = [transfer, newTransfer(from, 1 + random(5_000)), newTransfer(from, 1 + random(5_000))];
    const single = () => pay(writeTransfers([transfer], time, date), transfer);
    const unlessSuspended = (sender: string, document: string) =>
      sender === this.suspended ? single() : this.#send(sender, document);
    const recall = () =>
      this.#send(earlier.from, writeRecall(quoteOf(earlier), { from: earlier.from, to: earlier.to, time }));
    const answer = () =>
      unlessSuspended(earlier.to, writeRecallAnswer(quoteOf(earlier), back, pick(["RJCR", "PDCR", "CNCL"])));
    const giveBack = (parts = pick([1, 2, 3])) => {
      const returnId = newId();
      this.books.get(earlier.to)!.returning(returnId, earlier.uetr);
      const amount = euros(Math.ceil(earlier.cents / parts));
      const one = { ...quoteOf(earlier), returnId, amount, reason: pick(["AC04", "FOCR", "MS03"]) };
      return unlessSuspended(earlier.to, writeReturn(one, back));
    };
    const instant = "$&<PmtTpInf><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>";
    const priority = `<SttlmPrty>${pick(["HIGH", "URGT"])}</SttlmPrty>$&`;
    const reorder = async () => {
      const { payments } = await this.#desk.swarm.bank(from).get("/pending?queue=EUR");
      const id = pick<{ pendingId: string }>(payments)?.pendingId ?? earlier.transactionId;
      return this.#send(from, writeReorder(id, pick(["NORM", "HIGH", "URGT", "INCR", "DECR"]), envelope));
    };
    const resent = pick(this.#documents);
    const withdraw = (sender: string, document: string) => this.#send(sender, document, "/iso20022/withdrawals");
    const race = (document: string, ...transfers: Transfer[]) =>
      Promise.all([delay(random(40)).then(() => pay(document, ...transfers)), withdraw(from, document)]);
    const operations: Record<OperationKind, () => Promise<unknown>> = {
      payment: single,
      file: () => pay(writeTransfers(file, time, date), ...file),
      "scheduled payment": () => pay(writeTransfers([transfer], time, tomorrow), transfer),
      "instant payment": () => pay(writeTransfers([transfer], time, date).replace("</PmtId>", instant), transfer),
      "netted file": () => pay(writeTransfers(file, time, date, true), ...file),
      "urgent payment": () => pay(writeTransfers([transfer], time, date).replace("<ChrgBr>", priority), transfer),
      reorder,
      "bank's own payment": () =>
        pay(writeInstitutionTransfer(terms, envelope), { ...transfer, version: "pacs.009.001.08" }),
      "liquidity transfer": () => this.#send(from, writeLiquidityTransfer(terms, envelope, random(2) === 0)),
      reservation: () => this.#orderLiquidity(from),
      funding: () => this.#askFunder(transfer, time, date),
      return: giveBack,
      recall,
      // By chance alone, a recall seldom meets a payment that has come back whole.
      "recall after a return": () => giveBack(1).then(recall),
      "answer to a recall": answer,
      "racing answers": () => recall().then(() => Promise.all([answer(), pick([answer, giveBack, recall])()])),
      confirmation: () => this.#send(earlier.to, writeConfirmation(quoteOf(earlier), back, pick(["ACWP", "ACCC"]))),
      "status request": () => this.#send(earlier.from, writeStatusRequest({ uetr: earlier.uetr })),
      "racing withdrawal": () => race(writeTransfers(file, time, date, random(3) === 0 && this.isNetting), ...file),
      withdrawal: () => (resent ? withdraw(resent.from, resent.document) : single()),
      resend: () => (resent ? unlessSuspended(resent.from, resent.document) : single()),
    };
    await operations[kind ?? pick(operationKinds)]();
  }
}
