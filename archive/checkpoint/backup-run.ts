/** One run for a SwarmCheckpoint: writes a checkpoint, restores it as a check, and removes old ones. */

import { join } from "node:path";
import { anySignal } from "../../lib/async/any-signal.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { createTransferDeadline } from "../../lib/async/transfer-deadline.ts";
import { type Failure, failed, StoreError } from "../../protocol/checkpoint/errors.ts";
import type { RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { withLeastLock } from "../stores/least-lock.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { archiveTrails } from "../trails/trail-archive.ts";
import type { TrailSource } from "../trails/trail-source.ts";
import type { CheckpointConfig } from "./config.ts";
import { rehearseRestore, withScratchVolume } from "./restore-rehearsal.ts";
import { pruneCheckpoints, recordVerification } from "./retention.ts";
import type { Source } from "./validator-checkpoint-reader.ts";
import { openManifest } from "./verify.ts";
import { type Progress, type WrittenCheckpoint, writeCheckpoint } from "./write.ts";

export interface RunOptions {
  readonly config: CheckpointConfig;
  readonly store: ObjectStore;
  readonly sources: readonly Source[];
  /** Validators whose audit trails are stored too. */
  readonly trailSources: readonly TrailSource[];
  /** Returns ms since the Unix epoch. */
  readonly now: () => number;
  readonly onProgress: (progress: Progress) => void;
  /** Called with the reason for each retry. */
  readonly onProblem: (failure: Failure) => void;
  /** Called before each further step with the outcome to report if the run is killed during that step. */
  readonly onStep?: (outcome: RunOutcome) => void;
  readonly signal: AbortSignal;
}

/** Delay between two rounds over all validators, ms. */
const retryMs = 1_000;

/** Does everything that the configuration asks for. After a failure the outcome also contains what was done before. */
export async function runBackup(options: RunOptions): Promise<RunOutcome> {
  const { config, now, onStep = () => {} } = options;
  const result = await writeFromAny(options).catch(async (error: unknown) => {
    // The store may be full; pruning may free space for the next run.
    if (error instanceof StoreError) await catchStoreError(pruneIfConfigured(options));
    throw error;
  });
  if (result.kind === "failed") return toFailedOutcome(result);
  const { manifest, key, digest, chunks, bytes } = result;
  const { chainId, height, epoch, stateRoot } = manifest;
  const described = { chainId, height, epoch, stateRoot, manifest: key, manifestDigest: digest, chunks, bytes };
  const written = { ...described, blockTime: manifest.time, completedAt: now() };
  const killed = (work: string) => ({ reason: "RunFailed", message: `The run was killed while it ${work}.` });
  if (config.verify) onStep({ written, failure: killed("restored the checkpoint") });
  const verified = config.verify ? await catchStoreError(runVerification(options, key, digest)) : {};
  if (verified.failure) return { written, ...verified };
  onStep({ written, ...verified, failure: killed("stored the audit trails") });
  const store = withLeastLock(options.store, () => result.lock);
  const archived = await catchStoreError(runTrailArchival({ ...options, store }));
  onStep({ written, ...verified, failure: killed("removed old checkpoints"), ...archived });
  const removed = await catchStoreError(pruneIfConfigured(options));
  // A rejected audit trail takes precedence over a pruning failure.
  return { written, ...verified, ...removed, ...archived };
}

/** Turns an unavailable store into an outcome, so that finished work is not repeated. */
export function catchStoreError(work: Promise<RunOutcome>): Promise<RunOutcome> {
  return work.catch((error: unknown) => {
    if (!(error instanceof StoreError)) throw error;
    return { failure: { reason: error.reason, message: error.message } };
  });
}

/** Returns a signal that aborts with the run's, or after the configured timeout. */
export const createRunDeadline = ({ config, signal }: Pick<RunOptions, "config" | "signal">): AbortSignal =>
  anySignal(signal, createTransferDeadline(config.timeout).signal);

/**
 * Tries validators round robin until one serves a valid checkpoint: some may be Byzantine, or behind. Each is tried at
 * least once, even after the deadline.
 */
async function writeFromAny(options: RunOptions): Promise<WrittenCheckpoint | Failure> {
  const { config, sources } = options;
  const runDeadline = createRunDeadline(options);
  const { chainId, anchor, height, notBelow, replay } = config;
  let last: Failure = failed("NoSource", "no validator is configured");
  while (sources.length > 0 && !runDeadline.aborted) {
    for (const source of sources) {
      const transferDeadline = createTransferDeadline(config.timeout);
      const signal = anySignal(options.signal, transferDeadline.signal);
      const onProgress = (progress: Progress) => {
        transferDeadline.extend();
        options.onProgress(progress);
      };
      const attempt = await withScratchVolume(join(config.scratch, "write"), (volume) =>
        writeCheckpoint({
          store: options.store,
          chainId,
          anchor,
          height,
          notBelow,
          replay,
          source,
          volume,
          signal,
          onProgress,
        }),
      );
      if (attempt.kind === "written") return attempt;
      if (attempt.message !== last.message) options.onProblem(attempt);
      last = attempt;
      if (options.signal.aborted) break;
    }
    await sleep(retryMs, runDeadline);
  }
  return last;
}

/** Stores the parts of the validators' audit trails that the store lacks. */
export async function runTrailArchival(options: RunOptions): Promise<Pick<RunOutcome, "archived">> {
  // The next run resumes where this one ends.
  const signal = createRunDeadline(options);
  const { config, store, trailSources, onProblem } = options;
  return { archived: await archiveTrails({ store, trailSources, onProblem, chainId: config.chainId, signal }) };
}

async function pruneIfConfigured(options: RunOptions): Promise<RunOutcome> {
  const { retention, drop } = options.config;
  return retention === 0 && drop.length === 0 ? {} : runPruning(options);
}

export async function runPruning({ config, store, now }: RunOptions): Promise<RunOutcome> {
  const { chainId, retention, onDemand, drop } = config;
  const keep = retention === 0 ? Number.POSITIVE_INFINITY : retention;
  const done = await pruneCheckpoints(store, { chainId, keep, onDemand, drop, now: now() });
  if (done.kind === "failed") return toFailedOutcome(done);
  const { kind: _, ...counts } = done;
  return { pruned: counts };
}

/** Restores the manifest's checkpoint and records the success. */
export async function runVerification(
  { config, store, now, onProgress }: RunOptions,
  key: string,
  digest: string | undefined,
): Promise<Pick<RunOutcome, "verification" | "failure">> {
  const opened = await openManifest(store, key, { chainId: config.chainId, height: config.notBelow, digest });
  if (opened.kind === "failed") return toFailedOutcome(opened);
  const rehearsed = await rehearseRestore({ store, opened, scratch: join(config.scratch, "restore"), onProgress });
  if (rehearsed.kind === "failed") return toFailedOutcome(rehearsed);
  return { verification: await recordVerification(store, opened.manifest, opened.digest, rehearsed, now()) };
}

export const toFailedOutcome = ({ reason, message }: Failure) => ({ failure: { reason, message } });
