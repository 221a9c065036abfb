/** The first payments of a swarm: the files of `manifests/samples/`, sent through the gateway like any bank's. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import {
  awaitSettlement,
  type FilePayment,
  type FileStatus,
  readCreditTransfer,
  submitFile,
  withTodaysDate,
} from "../../cli/client/gateway-client.ts";
import type { LiveStats } from "../../cli/live/live-stats.ts";
import type { SwarmView } from "../live-swarm-state.ts";

/** Outcome of one file. */
export interface SampleResult {
  readonly file: string;
  readonly institution: string;
  readonly messageId: string;
  readonly payments: readonly FilePayment[];
  readonly status: FileStatus;
  /** True if an earlier start has sent the file, so that no money moved now. */
  readonly repeated: boolean;
  /** Time from sending until a validator reported the last block as settled, ms; `undefined` for a repeated file. */
  readonly finalityMs: number | undefined;
}

export type SampleOutcome =
  | { readonly kind: "settled"; readonly results: readonly SampleResult[] }
  /** `reason` also names the failed file. */
  | { readonly kind: "failed"; readonly reason: string };

const samples = join(import.meta.dirname, "../../manifests/samples");
const settleTimeoutMs = 30_000;

/** Returns the files that `npm start` submits, the plain one first. `first-payment.xml` is left for the user. */
export function sampleFiles(): readonly string[] {
  return readdirSync(samples)
    .filter((name) => name.startsWith("pacs.008"))
    .sort((a, b) => a.length - b.length || a.localeCompare(b))
    .map((name) => join(samples, name));
}

/** Sends the files one after the other, and waits until each is final or queued. `done` is called for each. */
export async function sendSamples(
  swarmView: SwarmView,
  live: LiveStats,
  done: (result: SampleResult) => void,
): Promise<SampleOutcome> {
  const results: SampleResult[] = [];
  for (const file of sampleFiles()) {
    const sent = await sendSample(swarmView, file, live);
    if (typeof sent === "string") return { kind: "failed", reason: `${basename(file)}: ${sent}` };
    results.push(sent);
    done(sent);
  }
  return { kind: "settled", results };
}

/** Returns the result, or an error message. */
async function sendSample({ gatewayOf }: SwarmView, file: string, live: LiveStats): Promise<SampleResult | string> {
  const content = withTodaysDate(readFileSync(file));
  const read = readCreditTransfer(content);
  if (read.kind === "unreadable") return read.reason;
  const { institution, payments } = read;
  const gateway = gatewayOf(institution);
  const started = performance.now();
  const submission = await submitFile(gateway, institution, content, { timeoutMs: settleTimeoutMs });
  const result = (messageId: string, status: FileStatus): SampleResult => ({
    file: basename(file),
    institution,
    messageId,
    payments,
    status,
    repeated: submission.kind === "accepted" && submission.repeated,
    finalityMs: measureFinalityMs(status.heights, started, live),
  });
  switch (submission.kind) {
    case "accepted": {
      const settled = await awaitSettlement(gateway, institution, submission, settleTimeoutMs);
      if (settled.kind !== "late") return result(submission.messageId, settled.status);
      return `not settled after ${settleTimeoutMs / 1000} s (${settled.status.status})`;
    }
    case "rejected":
      return result(read.messageId, submission.status);
    default:
      return submission.reason;
  }
}

function measureFinalityMs(heights: readonly number[], started: number, live: LiveStats): number | undefined {
  const settled = heights.map((height) => live.settledAt(height) ?? 0);
  const last = Math.max(...settled);
  return settled.length > 0 && last > started ? last - started : undefined;
}

export type Agreement =
  | { readonly kind: "agreed"; readonly height: number }
  | { readonly kind: "differs"; readonly height: number }
  | { readonly kind: "late"; readonly reason: string };

/**
 * Waits until every validator has settled up to the highest block of the samples and all report one state root at or
 * above it.
 */
export async function awaitAgreement(
  swarmView: SwarmView,
  results: readonly SampleResult[],
  timeoutMs: number,
): Promise<Agreement> {
  const target = Math.max(0, ...results.flatMap(({ status }) => status.heights));
  const { state } = swarmView;
  const agreed = state.waitUntil(
    () =>
      state.divergedAt() !== undefined ||
      (state.agreedHeight() >= target &&
        state.seats().every(({ status }) => status !== undefined && status.settledHeight >= target)),
  );
  const timeout = Promise.withResolvers<"late">();
  const timer = setTimeout(() => timeout.resolve("late"), timeoutMs);
  const outcome = await Promise.race([agreed, timeout.promise]);
  clearTimeout(timer);
  const diverged = state.divergedAt();
  if (diverged !== undefined) return { kind: "differs", height: diverged };
  if (outcome !== "late") return { kind: "agreed", height: state.agreedHeight() };
  const behind = state
    .seats()
    .filter(({ status }) => (status?.settledHeight ?? 0) < target)
    .map(
      ({ seat, status, problem }) =>
        `${seat.name} settled ${status?.settledHeight ?? 0}${problem === "" ? "" : ` (${problem})`}`,
    );
  return {
    kind: "late",
    reason: `block ${target} is not settled everywhere after ${timeoutMs / 1000} s: ${behind.join(", ") || "no root reported by all"}`,
  };
}
