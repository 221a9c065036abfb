/** Background work for each institution with a hook: screens the participants, and measures its desk's backlog. */

import { anySignal } from "../../lib/async/any-signal.ts";
import { sleep } from "../../lib/async/sleep.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { readPendingPage } from "../chain/pending-lookup.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { ScreeningService } from "./service.ts";

/** A day is the longest that may pass; hourly runs follow new lists sooner, and leave time to repair an outage. */
const DIRECTORY_INTERVAL_MS = 3_600_000;
export const DIRECTORY_OVERDUE_MS = 86_400_000;

interface WatchOptions {
  readonly institutions: ReadonlyMap<string, { readonly screening?: ScreeningService | undefined }>;
  /** At the institution's home; undefined while that cannot be asked. */
  readonly scopeOf: (institution: number) => LookupScope | undefined;
  readonly directory: () => Directory | undefined;
  readonly metrics: Metrics;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

export function watchScreening(options: WatchOptions, pollMs = 15_000): Promise<unknown> {
  const { institutions, directory, now, signal } = options;
  async function watch(service: ScreeningService): Promise<void> {
    let screened = "";
    // Hundreds of institutions would exceed the listeners of one signal.
    const own = anySignal(signal);
    for (; !own.aborted; await sleep(directory() ? pollMs : 100, own)) {
      const known = directory();
      if (known === undefined) continue;
      const participants = Array.from(known.institutions.values(), ({ bic, lei }) => ({ bic, lei: lei || undefined }));
      const current = JSON.stringify(participants);
      const isDue = current !== screened || now() >= (service.directoryRun?.time ?? 0) + DIRECTORY_INTERVAL_MS;
      if (isDue && (await screenParticipants(options, service, participants))) screened = current;
      await measureReviews(options, service.bic, known.institution(service.bic));
    }
  }
  return Promise.all(institutions.values().map(({ screening }) => screening && watch(screening)));
}

/** Returns false after an outage, which leaves the last run and its hits in place. */
async function screenParticipants(
  { metrics, now }: WatchOptions,
  service: ScreeningService,
  participants: readonly { readonly bic: string; readonly lei: string | undefined }[],
): Promise<boolean> {
  const subjects = participants.map(
    ({ bic, lei }) => ({ kind: "institution", id: bic + (lei ?? ""), bic, lei }) as const,
  );
  const results = await service.ask("directory", subjects);
  if (results.some(({ verdict }) => verdict === "outage")) return false;
  const hits = results.flatMap((result, at) => (result.verdict === "clear" ? [] : { ...participants[at]!, ...result }));
  service.directoryRun = { time: now(), hits };
  metrics.gateway_screening_directory_hits.set({ bic: service.bic }, hits.length);
  metrics.gateway_screening_directory_timestamp_seconds.set({ bic: service.bic }, now() / 1_000);
  return true;
}

async function measureReviews({ scopeOf, metrics }: WatchOptions, bic: string, institution: number | undefined) {
  const { gateway_payments_under_review: reviews, gateway_review_deadline_timestamp_seconds: reviewDeadline } = metrics;
  const scope = institution !== undefined && scopeOf(institution);
  const page = scope && (await readPendingPage(scope, { institution, underReview: true }));
  if (typeof page !== "object") return reviews.remove({ bic });
  reviews.set({ bic }, page.payments.length);
  reviewDeadline.set({ bic }, Math.min(...page.payments.map(({ deadline }) => Number(deadline) / 1_000)));
}
