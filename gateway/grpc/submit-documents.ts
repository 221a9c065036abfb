/** `SubmitDocuments` and `WithdrawDocuments`: takes documents as the quota allows, and returns their results in batches. */

import type { ServerHttp2Stream } from "node:http2";
import { Code, ConnectError } from "@connectrpc/connect";
import { createCondition } from "../../lib/async/condition.ts";
import type { KeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { parseTraceparent } from "../../lib/tracing/traceparent.ts";
import {
  type Document,
  DocumentResultSchema,
  Outcome,
  type SubmitDocumentsRequest,
  SubmitDocumentsRequestSchema,
  SubmitDocumentsResponseSchema,
} from "../../protocol/proto/gateway/v1/gateway_pb.js";
import {
  answerDocument,
  answerFailure,
  createLargeDocumentReader,
  type DocumentOptions,
  mayBeDecision,
  type ParsedDocument,
  parseSmallDocument,
  TOO_MANY_FILES,
} from "../api/documents.ts";
import { Exchange } from "../api/exchange.ts";
import { SMALL_BYTES } from "../api/quotas.ts";
import { isUnavailable } from "../chain/chains.ts";
import { runAsInstitution, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, problem } from "../runtime/http-responses.ts";
import { runTasks, type Task, wait } from "../runtime/tasks.ts";
import { type Call, checkCaller, WASTE_COST } from "./call.ts";
import { readRequests } from "./request-reader.ts";
import { ResponseWriter } from "./response-writer.ts";

const MAX_ID_LENGTH = 128;
const ID_TOO_LONG = problem(400, `nothing was executed: an id has at most ${MAX_ID_LENGTH} characters`);
const NO_DRY_RUN = problem(400, "nothing was executed: a withdrawal has no dry run");

/** How long a message's documents wait for quota before they are answered with BUSY, ms. */
const MAX_WAIT_MS = 5_000;
/** Unsent results at which no further message is read. It bounds those that hold no quota. */
const MAX_UNSENT = 256;

const OUTCOMES: Readonly<Record<number, Outcome>> = {
  400: Outcome.INVALID,
  403: Outcome.INVALID,
  404: Outcome.NOT_FOUND,
  410: Outcome.NO_LONGER_KNOWN,
  429: Outcome.BUSY,
};

/** A document that holds its quota. It does so until its result is written. */
interface Taken extends DocumentOptions {
  readonly id: string;
  readonly exchange: Exchange;
}

type Unparsed = { readonly taken: Taken; readonly xml: Uint8Array };

export class DocumentStream {
  private readonly call: Call;
  private readonly turns: KeyedMutex;
  private readonly isWithdrawal: boolean;
  private readonly changed = createCondition();
  private readonly unsent: { readonly taken: Taken; readonly answer: HttpResponse }[] = [];
  private unanswered = 0;
  private isReading = true;

  /** `turns`: an institution's streams take quota message by message, so that none starves. */
  constructor(call: Call, turns: KeyedMutex, isWithdrawal: boolean) {
    this.isWithdrawal = isWithdrawal;
    this.call = call;
    this.turns = turns;
    call.intake.signal.addEventListener("abort", this.changed.notify);
    call.closed.addEventListener("abort", () => this.release(this.unsent.length));
  }

  /** Sends a result for every document that was taken, and then throws the reason if the intake ended early. */
  async serve(stream: ServerHttp2Stream): Promise<void> {
    void this.read(stream);
    while (this.isReading || this.unanswered > 0 || this.unsent.length > 0) {
      if (this.unsent.length > 0) await this.sendResults();
      else {
        await this.changed.wait();
        await new Promise<void>((resolve) => this.whenComplete(resolve));
      }
    }
    this.call.intake.signal.throwIfAborted();
  }

  /** The results of one bundle arrive in consecutive iterations of the event loop, and go into one response. */
  private whenComplete(resume: () => void): void {
    const before = this.unsent.length;
    setImmediate(() => {
      const isGrowing = this.unsent.length > before && this.unsent.length < MAX_UNSENT && this.unanswered > 0;
      if (isGrowing) this.whenComplete(resume);
      else resume();
    });
  }

  private async sendResults(): Promise<void> {
    const out = new ResponseWriter(this.unsent.length);
    const outcomes: Outcome[] = [];
    while (!out.isFull && outcomes.length < this.unsent.length) {
      const { taken, answer } = this.unsent[outcomes.length]!;
      outcomes.push(outcomeOf(answer, taken.isDryRun));
      writeResult(out, taken.id, outcomes.at(-1)!, answer);
    }
    const { gateway_grpc_documents_total: documents } = this.call.exchange.gateway.metrics;
    for (const [outcome, { length }] of Map.groupBy(outcomes, (each) => each))
      documents.inc({ outcome: Outcome[outcome]!.toLowerCase() }, length);
    await this.call.send(out);
    this.release(outcomes.length);
  }

  private release(count: number): void {
    for (const { taken } of this.unsent.splice(0, count)) taken.exchange.release();
    this.changed.notify();
  }

  private async read(stream: ServerHttp2Stream): Promise<void> {
    const { intake, exchange, pacer } = this.call;
    const take = async ({ documents }: SubmitDocumentsRequest) => {
      if (documents.length === 0) return pacer.charge(WASTE_COST);
      const deadline = performance.now() + MAX_WAIT_MS;
      // The bank's turn may be held by orders that wait for quota.
      const { decisions, others } = Object.groupBy(documents, ({ xml }) =>
        mayBeDecision(xml) ? "decisions" : "others",
      );
      if (decisions) await this.admit(decisions, deadline, true);
      if (others) await this.turns(exchange.caller.index, () => this.admit(others, deadline));
      while (this.unsent.length >= MAX_UNSENT && !intake.signal.aborted) await this.changed.wait();
    };
    const readPause = () => {
      const home = exchange.gateway.chains.homeOf(exchange.caller.index);
      return isUnavailable(home) ? undefined : home.files.readPause();
    };
    try {
      await readRequests(stream, SubmitDocumentsRequestSchema, this.call, take, readPause);
    } catch (error) {
      intake.abort(ConnectError.from(error, Code.Internal));
    }
    this.isReading = false;
    this.changed.notify();
  }

  /** Documents that get their quota without a wait between them start as one batch. */
  private async admit(documents: readonly Document[], deadline: number, areDecisions = false): Promise<void> {
    const { intake, pacer } = this.call;
    const { gateway, quotas, caller, visit } = this.call.exchange;
    const { signal } = intake;
    const { isWithdrawal } = this;
    const batch: Unparsed[] = [];
    const start = () => runAsInstitution(caller.institution.bic, () => this.start(batch.splice(0)));
    let timer: NodeJS.Timeout | undefined;
    let isLate = false;
    const giveUp = () => {
      isLate = true;
      quotas.released.notify();
    };
    checkCaller(this.call);
    for (const { id, xml, dryRun, atomic, traceparent } of documents) {
      if (!pacer.tryTake(1)) await start().then(() => pacer.take(1));
      const exchange = new Exchange(gateway, quotas, caller, visit);
      const size = Math.min(xml.length, gateway.config.limits.maxFileBytes);
      let refusal = id.length > MAX_ID_LENGTH ? ID_TOO_LONG : dryRun && isWithdrawal ? NO_DRY_RUN : undefined;
      const takeQuota = () =>
        exchange.takeFile(xml.length) ? exchange.takeBytes(size) : areDecisions && exchange.takeSpareSlot();
      while (!refusal && !signal.aborted && !takeQuota()) {
        timer ??= setTimeout(giveUp, Math.max(0, deadline - performance.now()));
        if (isLate) refusal = TOO_MANY_FILES;
        else await (batch.length > 0 ? start() : quotas.released.wait());
      }
      if (signal.aborted) {
        exchange.release();
        break;
      }
      this.unanswered += 1;
      // A copy, because a slice would keep all of a long id in memory.
      const shortId = refusal === ID_TOO_LONG ? structuredClone(id.slice(0, MAX_ID_LENGTH)) : id;
      const traceContext = gateway.tracing && (parseTraceparent(traceparent) ?? this.call.traceContext);
      const mode = { isDryRun: dryRun, atomic: atomic && !isWithdrawal, isWithdrawal };
      const taken = { id: shortId, exchange, ...mode, xml: true, traceContext };
      if (refusal) this.complete(taken, refusal);
      else if (xml.length <= SMALL_BYTES) batch.push({ taken, xml });
      else runAsInstitution(caller.institution.bic, () => this.startLarge(taken, xml));
    }
    clearTimeout(timer);
    await start();
  }

  /** Resolves once the documents are parsed, so that their message can be dropped. */
  private async start(batch: readonly Unparsed[]): Promise<void> {
    if (batch.length > 0) runTasks(await runCooperatively(this.parseAll(batch)));
  }

  private *parseAll(batch: readonly Unparsed[]): Generator<void, readonly Task<void>[]> {
    const tasks: Task<void>[] = [];
    for (const { taken, xml } of batch) {
      try {
        tasks.push(this.answer(taken, yield* parseSmallDocument(taken.exchange, xml)));
      } catch (error) {
        this.complete(taken, answerFailure(this.call.log, error));
      }
      yield;
    }
    return tasks;
  }

  private startLarge(taken: Taken, xml: Uint8Array): void {
    // The document is read at its bank's pace, and must not keep the rest of its message in memory meanwhile.
    const own = xml.length > 0.9 * xml.buffer.byteLength ? xml : Buffer.from(xml);
    const reader = createLargeDocumentReader(taken.exchange);
    runTasks([this.answer(taken, reader.push(own).then(reader.end))]);
  }

  private *answer(taken: Taken, parsed: ParsedDocument | Promise<ParsedDocument>): Task<void> {
    try {
      const document = parsed instanceof Promise ? yield* wait(parsed) : parsed;
      this.complete(taken, yield* answerDocument(taken.exchange, document, taken));
    } catch (error) {
      this.complete(taken, answerFailure(this.call.log, error));
    }
  }

  private complete(taken: Taken, answer: HttpResponse): void {
    this.unanswered -= 1;
    // The log has an accepted document already, by its id.
    if (answer.messageId === undefined) taken.exchange.visit.answered(answer.status, answer.detail);
    if (answer.status === 400 || answer.status === 403 || (answer.status === 422 && taken.isDryRun))
      this.call.pacer.charge(WASTE_COST);
    if (this.call.closed.aborted) taken.exchange.release();
    else this.unsent.push({ taken, answer });
    this.changed.notify();
  }
}

function outcomeOf({ status, isDeclined, messageId }: HttpResponse, isDryRun: boolean): Outcome {
  if (status === 200) return messageId === undefined ? Outcome.REPORTED : Outcome.ACCEPTED;
  if (status === 400 && isDeclined) return Outcome.DECLINED;
  if (status !== 422) return OUTCOMES[status] ?? Outcome.UNAVAILABLE;
  // REJECTED is final, and a dry run uses up nothing.
  return isDryRun ? Outcome.REPORTED : Outcome.REJECTED;
}

function writeResult(out: ResponseWriter, id: string, outcome: Outcome, answer: HttpResponse): void {
  const { status, body, detail, repeated, retryAfterMs = status >= 500 ? 1_000 : 0 } = answer;
  const { field } = DocumentResultSchema;
  const start = out.open(SubmitDocumentsResponseSchema.field.results);
  out.text(field.id, id);
  out.number(field.outcome, outcome);
  out.text(detail === undefined ? field.xml : field.detail, detail ?? body);
  if (repeated) out.number(field.repeated, 1);
  if (retryAfterMs > 0) out.number(field.retryAfterMs, Math.min(Math.ceil(retryAfterMs), 60_000));
  out.close(start);
}
