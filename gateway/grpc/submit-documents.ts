/** `SubmitDocuments`: takes documents as the quota allows, and returns their results in batches. */
import { Code, ConnectError } from "@connectrpc/connect";
import { createCondition } from "../../lib/async/condition.ts";
import type { KeyedMutex } from "../../lib/async/keyed-mutex.ts";
import {
  type Document,
  type DocumentResult,
  Outcome,
  type SubmitDocumentsRequest,
} from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { answerDocument, answerFailure, parseDocument, TOO_MANY_FILES } from "../api/documents.ts";
import { Exchange } from "../api/exchange.ts";
import { runAsInstitution, yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, problem } from "../runtime/http-responses.ts";
import { type Call, checkCaller, RESPONSE_BYTES, WASTE_COST } from "./call.ts";

const MAX_ID_LENGTH = 128;
const ID_TOO_LONG = problem(400, `nothing was executed: an id has at most ${MAX_ID_LENGTH} characters`);
/** How long a message's documents wait for quota before they are answered with BUSY, ms. */
const MAX_WAIT_MS = 5_000;
/** Unsent results at which no further message is read. It bounds those that hold no quota. */
const MAX_UNSENT = 256;

const OUTCOMES: Readonly<Record<number, Outcome>> = {
  200: Outcome.REPORTED,
  202: Outcome.ACCEPTED,
  400: Outcome.INVALID,
  404: Outcome.NOT_FOUND,
  410: Outcome.NO_LONGER_KNOWN,
  429: Outcome.BUSY,
};

export class DocumentStream {
  private readonly call: Call;
  private readonly turns: KeyedMutex;
  private readonly changed = createCondition();
  /** Results keep their quota until they are written. */
  private readonly unsent: { readonly result: DocumentResult; readonly exchange: Exchange }[] = [];
  private unanswered = 0;
  private isReading = true;

  /** `turns`: an institution's streams take quota message by message, so that none starves. */
  constructor(call: Call, turns: KeyedMutex) {
    this.call = call;
    this.turns = turns;
    call.intake.signal.addEventListener("abort", this.changed.notify);
    call.closed.addEventListener("abort", () => this.release(this.unsent.length));
  }

  /** Yields a result for every document that was taken, and then throws the reason if the intake ended early. */
  async *respond(requests: AsyncIterable<SubmitDocumentsRequest>): AsyncGenerator<{ results: DocumentResult[] }> {
    void this.read(requests);
    while (this.isReading || this.unanswered > 0 || this.unsent.length > 0) {
      if (this.unsent.length === 0) {
        await this.changed.wait();
        // The results of one bundle arrive together.
        await yieldToEventLoop();
        continue;
      }
      const results = this.nextBatch();
      yield { results };
      this.release(results.length);
      // See `EMPTY_MESSAGE`.
      results.length = 0;
      yield { results };
    }
    this.call.intake.signal.throwIfAborted();
  }

  private nextBatch(): DocumentResult[] {
    const results: DocumentResult[] = [];
    for (let bytes = 0; bytes < RESPONSE_BYTES && results.length < this.unsent.length; ) {
      const { result } = this.unsent[results.length]!;
      results.push(result);
      bytes += result.xml.length + result.id.length + result.detail.length;
    }
    for (const [outcome, { length }] of Map.groupBy(results, (result) => result.outcome))
      this.call.exchange.gateway.metrics.gateway_grpc_documents_total.inc(
        { outcome: Outcome[outcome]!.toLowerCase() },
        length,
      );
    return results;
  }

  private release(count: number): void {
    for (const { exchange } of this.unsent.splice(0, count)) exchange.release();
    this.changed.notify();
  }

  private async read(requests: AsyncIterable<SubmitDocumentsRequest>): Promise<void> {
    const { intake, exchange } = this.call;
    try {
      for await (const { documents } of requests) {
        if (documents.length === 0) {
          this.call.pacer.charge(WASTE_COST);
          continue;
        }
        const deadline = performance.now() + MAX_WAIT_MS;
        await this.turns(exchange.caller.index, () => this.admit(documents, deadline));
        while (this.unsent.length >= MAX_UNSENT && !intake.signal.aborted) await this.changed.wait();
      }
    } catch (error) {
      intake.abort(ConnectError.from(error, Code.Internal));
    }
    this.isReading = false;
    this.changed.notify();
  }

  private async admit(documents: readonly Document[], deadline: number): Promise<void> {
    const { intake, pacer } = this.call;
    const { gateway, quotas, caller } = this.call.exchange;
    const { signal } = intake;
    let timer: NodeJS.Timeout | undefined;
    let isLate = false;
    const giveUp = () => {
      isLate = true;
      quotas.released.notify();
    };
    checkCaller(this.call);
    for (const document of documents) {
      if (!pacer.tryTake(1)) await pacer.take(1);
      const exchange = new Exchange(gateway, quotas, caller);
      const size = Math.min(document.xml.length, gateway.config.limits.maxFileBytes);
      let refusal = document.id.length > MAX_ID_LENGTH ? ID_TOO_LONG : undefined;
      while (!refusal && !signal.aborted && !(exchange.takeFile(document.xml.length) && exchange.takeBytes(size))) {
        timer ??= setTimeout(giveUp, Math.max(0, deadline - performance.now()));
        if (isLate) refusal = TOO_MANY_FILES;
        else await quotas.released.wait();
      }
      if (signal.aborted) {
        exchange.release();
        break;
      }
      this.unanswered += 1;
      // A copy, because a slice would keep all of a long id in memory.
      if (refusal) this.complete(exchange, structuredClone(document.id.slice(0, MAX_ID_LENGTH)), refusal);
      else runAsInstitution(caller.institution.bic, () => this.start(exchange, document));
    }
    clearTimeout(timer);
  }

  private start(exchange: Exchange, { id, xml, dryRun, atomic }: Document): void {
    // The document outlives the quota of its message, and must not keep the rest of it in memory.
    const own = xml.length > 0.9 * xml.buffer.byteLength ? xml : Buffer.from(xml);
    parseDocument(exchange, own)
      .then((parsed) => answerDocument(exchange, parsed, { isDryRun: dryRun, atomic, xml: true }))
      .then(
        (answer) => this.complete(exchange, id, answer, dryRun),
        (error: unknown) => this.complete(exchange, id, answerFailure(this.call.log, error)),
      );
  }

  private complete(exchange: Exchange, id: string, answer: HttpResponse, isDryRun = false): void {
    this.unanswered -= 1;
    if (answer.status === 400 || answer.status === 422) this.call.pacer.charge(WASTE_COST);
    if (this.call.closed.aborted) exchange.release();
    else this.unsent.push({ exchange, result: resultOf(id, outcomeOf(answer, isDryRun), answer) });
    this.changed.notify();
  }
}

const NO_XML = new Uint8Array();

function outcomeOf({ status, isDeclined }: HttpResponse, isDryRun: boolean): Outcome {
  if (status !== 422) return OUTCOMES[status] ?? Outcome.UNAVAILABLE;
  if (isDeclined) return Outcome.DECLINED;
  // REJECTED is final, and a dry run uses up nothing.
  return isDryRun ? Outcome.REPORTED : Outcome.REJECTED;
}

function resultOf(
  id: string,
  outcome: Outcome,
  { status, body, detail, repeated, retryAfterMs }: HttpResponse,
): DocumentResult {
  return {
    $typeName: "gateway.v1.DocumentResult",
    id,
    outcome,
    xml: detail !== undefined ? NO_XML : typeof body === "string" ? Buffer.from(body) : Buffer.concat(body),
    detail: detail ?? "",
    repeated: repeated === true,
    retryAfterMs: Math.min(Math.ceil(retryAfterMs ?? (status >= 500 ? 1_000 : 0)), 60_000),
  };
}
