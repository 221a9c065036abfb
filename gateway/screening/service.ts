/** One institution's screening service. Every failure becomes the verdict `outage`; no method rejects. */

import type { Logger } from "pino";
import type { Permit } from "../chain/permit.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";
import { createBatcher } from "../runtime/batcher.ts";
import type { ScreeningConfig } from "../runtime/config.ts";
import { createLinger } from "../runtime/linger.ts";
import { type Metrics, metricTable } from "../runtime/metrics.ts";
import { connectService, TIMED_OUT } from "./connection.ts";
import { MAX_SUBJECTS, readAnswer, type ScreeningRequest, type Subject } from "./schema.ts";

const OUTAGE: ScreeningResult = { verdict: "outage" };
/** Characters of details in one request, unless a single payment has more. */
const MAX_DETAILS = 512 * 1024;
/** Larger documents get requests of their own, so that no single payment waits behind a file. */
const MAX_SHARED = 16;

const sizeOf = (subject: Subject) => ("details" in subject ? subject.details.length : 0);

/** A complete run over the chain's participants. `time`: ms since the Unix epoch. */
interface DirectoryRun {
  readonly time: number;
  readonly hits: readonly (ScreeningResult & { readonly bic: string; readonly lei: string | undefined })[];
}

export class ScreeningService {
  readonly bic: string;
  readonly config: ScreeningConfig;
  directoryRun: DirectoryRun | undefined;
  private readonly permit: () => Permit;
  private readonly metrics: Metrics;
  private readonly log: Logger;
  private readonly connection: ReturnType<typeof connectService>;
  private failure: string | undefined;
  /** Documents that wait for verdicts. */
  private waiting = 0;
  /** Both in ms of `performance.now()`. The service is silent once it has answered nothing for a whole deadline. */
  private answeredAt = 0;
  private silentUntil = 0;
  private readonly shared = createBatcher<{ readonly subject: Subject; readonly since: number }, ScreeningResult>({
    maxItems: MAX_SUBJECTS,
    maxBytes: MAX_DETAILS,
    sizeOf: ({ subject }) => sizeOf(subject),
    // A request costs more CPU than a payment in it, so a saturated gateway sends fewer.
    linger: createLinger(50),
    send: async (items) => {
      // A backlog must not wait for a silent service once for each of its batches.
      const isOverdue = this.failure && performance.now() - items.at(-1)!.since > this.config.deadlineMs;
      const subjects = items.map(({ subject }) => subject);
      return this.count(isOverdue ? items.map(() => OUTAGE) : await this.request("submission", subjects));
    },
  });

  constructor(bic: string, config: ScreeningConfig, permit: () => Permit, metrics: Metrics, log: Logger) {
    this.bic = bic;
    this.config = config;
    this.permit = permit;
    this.metrics = metrics;
    this.log = log;
    const server = { kind: "screening-server", party: bic, name: "url" } as const;
    this.connection = connectService(config, (socket) => metrics.sightings.noteServer(server, socket, Date.now()));
    for (const result of metricTable.gateway_screened_payments_total.labels.result)
      metrics.gateway_screened_payments_total.inc({ bic, result }, 0);
    metrics.gateway_screening_directory_timestamp_seconds.set({ bic }, 0);
  }

  /** Screens the payments of one document. Concurrent small documents share a request. */
  async screen(subjects: readonly Subject[]): Promise<readonly ScreeningResult[]> {
    const since = performance.now();
    // Circuit breaker: one document at a time probes a silent service. More would use up the institution's quota, which
    // its SCT Inst payments, its answers to other banks and its desk need too.
    if (since < this.silentUntil && this.waiting > 0) return this.count(subjects.map(() => OUTAGE));
    this.waiting++;
    try {
      if (subjects.length === 1) return [await this.shared.add({ subject: subjects[0]!, since })];
      if (subjects.length > MAX_SHARED) return this.count(await this.ask("submission", subjects));
      return await Promise.all(subjects.map((subject) => this.shared.add({ subject, since })));
    } finally {
      this.waiting--;
    }
  }

  /** Returns a result for each subject, from one request after another. The first outage stands for the rest. */
  async ask(purpose: ScreeningRequest["purpose"], subjects: readonly Subject[]): Promise<readonly ScreeningResult[]> {
    const results: ScreeningResult[] = [];
    while (results.length < subjects.length && results.at(-1) !== OUTAGE) {
      let size = 0;
      const next = subjects.slice(results.length, results.length + MAX_SUBJECTS).filter((subject, at) => {
        size += sizeOf(subject);
        return at === 0 || size <= MAX_DETAILS;
      });
      results.push(...(await this.request(purpose, next)));
    }
    return subjects.map((_, at) => results[at] ?? OUTAGE);
  }

  close(): void {
    this.connection.close();
  }

  private async request(
    purpose: ScreeningRequest["purpose"],
    subjects: Subject[],
  ): Promise<readonly ScreeningResult[]> {
    if (this.permit().signingRefusal !== undefined) return subjects.map(() => OUTAGE);
    const { bic } = this;
    const started = performance.now();
    const reply = await this.connection.post(
      JSON.stringify({ institution: bic, purpose, subjects } satisfies ScreeningRequest),
    );
    this.metrics.gateway_screening_seconds.observe({ bic }, (performance.now() - started) / 1_000);
    const results = "body" in reply ? readAnswer(reply.body, subjects) : undefined;
    const reason = "failure" in reply ? reply.failure : "the answer does not fit the schema or the request";
    if (!results && reason !== this.failure) this.log.warn({ bic, reason }, "the screening service gives no verdicts");
    if (results && this.failure) this.log.info({ bic }, "the screening service answers again");
    this.failure = results ? undefined : reason;
    if (results) [this.answeredAt, this.silentUntil] = [performance.now(), 0];
    else if (reason === TIMED_OUT && purpose === "submission" && this.answeredAt < started)
      this.silentUntil = performance.now() + 2 * this.config.deadlineMs;
    return results ?? subjects.map(() => OUTAGE);
  }

  private count(results: readonly ScreeningResult[]): readonly ScreeningResult[] {
    for (const [result, { length }] of Map.groupBy(results, ({ verdict }) => verdict))
      this.metrics.gateway_screened_payments_total.inc({ bic: this.bic, result }, length);
    return results;
  }
}
