/** One run for a SwarmCheckpoint: writes a checkpoint, restores it as a check, and removes old ones. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { pause } from "../../lib/async/sleep.ts";
import { createPatience } from "../../lib/async/transfer-deadline.ts";
import type { RunOutcome } from "../../protocol/checkpoint/outcome.ts";
import { type Failure, failed, StoreError } from "../../protocol/checkpoint/result.ts";
import { StorageFaultError } from "../storage/types.ts";
import { openManifest } from "./check.ts";
import type { CheckpointConfig } from "./config.ts";
import { prune, recordVerification } from "./keep.ts";
import { inVolume, rehearse } from "./rehearse.ts";
import type { Source, Witness } from "./source.ts";
import type { ObjectStore } from "./store.ts";
import { fileTrails } from "./trails.ts";
import { type Progress, type Written, writeCheckpoint } from "./write.ts";

export interface RunOptions {
  readonly config: CheckpointConfig;
  readonly store: ObjectStore;
  readonly sources: readonly Source[];
  /** Validators whose audit trails are stored too. */
  readonly witnesses: readonly Witness[];
  /** Returns ms since the Unix epoch. */
  readonly now: () => number;
  readonly onProgress: (progress: Progress) => void;
  /** Called with the reason for each retry. */
  readonly onProblem: (failure: Failure) => void;
  /** Called before each further step with the outcome of a run that is killed there: nobody could ask it later. */
  readonly onStep?: (outcome: RunOutcome) => void;
  readonly signal: AbortSignal;
}

/** Delay between two rounds over all validators, ms. */
const retryMs = 1_000;

/** Does everything that the configuration asks for. After a failure the outcome also contains what was done before. */
export async function take(options: RunOptions): Promise<RunOutcome> {
  const { config, now, onStep = () => {} } = options;
  const result = await writeFromAny(options).catch(async (error: unknown) => {
    // The store may be full, and have room for the next run once old checkpoints are gone.
    if (error instanceof StoreError) await orUnavailable(pruned(options));
    throw error;
  });
  if (result.kind === "failed") return { failure: whyOf(result) };
  const { manifest, key, digest, chunks, bytes } = result;
  const { chainId, height, epoch, stateRoot } = manifest;
  const described = { chainId, height, epoch, stateRoot, manifest: key, manifestDigest: digest, chunks, bytes };
  const written = { ...described, completedAt: now() };
  const killed = (work: string) => ({ reason: "RunFailed", message: `The run was killed while it ${work}.` });
  if (config.verify) onStep({ written, failure: killed("restored the checkpoint") });
  const verified = config.verify ? await orUnavailable(verify(options, key, digest)) : {};
  if (verified.failure) return { written, ...verified };
  onStep({ written, ...verified, failure: killed("stored the audit trails") });
  const filed = await orUnavailable(file(options));
  onStep({ written, ...verified, failure: killed("removed old checkpoints"), ...filed });
  const removed = await orUnavailable(pruned(options));
  // A refused audit trail is worth more than what cannot be removed.
  return { written, ...verified, ...removed, ...filed };
}

/** Turns an unavailable store into an outcome, so that finished work is not repeated. */
export function orUnavailable(work: Promise<RunOutcome>): Promise<RunOutcome> {
  return work.catch((error: unknown) => {
    if (!(error instanceof StoreError)) throw error;
    return { failure: { reason: error.reason, message: error.message } };
  });
}

/** Returns a signal that aborts with the run's, or once validators were asked for long enough. */
export const askingTime = ({ config, signal }: Pick<RunOptions, "config" | "signal">): AbortSignal =>
  AbortSignal.any([signal, createPatience(config.timeout).signal]);

/**
 * Asks validators in turn until one gives a valid checkpoint: some may be dishonest, or behind. Each is asked at least
 * once, even if an earlier one took all the time.
 */
async function writeFromAny(options: RunOptions): Promise<Written | Failure> {
  const { config, sources } = options;
  const over = askingTime(options);
  let last: Failure = failed("NoSource", "no validator is configured");
  while (sources.length > 0 && !over.aborted) {
    for (const source of sources) {
      const patience = createPatience(config.timeout);
      const signal = AbortSignal.any([options.signal, patience.signal]);
      const onProgress = (progress: Progress) => {
        patience.extend();
        options.onProgress(progress);
      };
      const attempt = await withVolume(config, "write", (volume) =>
        writeCheckpoint({ ...options, ...config, source, volume, signal, onProgress }),
      );
      if (attempt.kind === "written") return attempt;
      if (attempt.message !== last.message) options.onProblem(attempt);
      last = attempt;
      if (options.signal.aborted) break;
    }
    await pause(retryMs, over);
  }
  return last;
}

/** Stores the parts of the validators' audit trails that the store lacks. */
export async function file(options: RunOptions): Promise<Pick<RunOutcome, "filed">> {
  // The next run goes on where this one ends.
  return { filed: await fileTrails({ ...options, chainId: options.config.chainId, signal: askingTime(options) }) };
}

async function pruned({ config, store, now }: RunOptions): Promise<Pick<RunOutcome, "pruned" | "failure">> {
  if (config.retention === 0 && config.drop.length === 0) return {};
  const done = await prune(store, pruneOptions(config, now()));
  if (done.kind === "failed") return { failure: whyOf(done) };
  const { kind: _, ...counts } = done;
  return { pruned: counts };
}

/** Restores the manifest's checkpoint and records the success. */
export async function verify(
  { config, store, now, onProgress }: RunOptions,
  key: string,
  digest: string | undefined,
): Promise<Pick<RunOutcome, "verification" | "failure">> {
  const opened = await openManifest(store, key, { chainId: config.chainId, height: config.notBelow, digest });
  if (opened.kind === "failed") return { failure: whyOf(opened) };
  const rehearsed = await rehearse({ store, opened, scratch: join(config.scratch, "restore"), onProgress });
  if (rehearsed.kind === "failed") return { failure: whyOf(rehearsed) };
  return { verification: await recordVerification(store, opened.manifest, opened.digest, rehearsed, now()) };
}

export const pruneOptions = ({ chainId, retention, spare, drop }: CheckpointConfig, now: number) => ({
  chainId,
  keep: retention === 0 ? Number.POSITIVE_INFINITY : retention,
  spare,
  drop,
  now,
});

const whyOf = ({ reason, message }: Failure) => ({ reason, message });

/** Runs the work on an empty scratch volume and removes it afterwards. Errors of the disk are part of the outcome. */
export async function withVolume<T>(
  { scratch }: Pick<CheckpointConfig, "scratch">,
  name: string,
  work: Parameters<typeof inVolume<T>>[1],
): Promise<T | Failure> {
  const folder = join(scratch, name);
  await rm(folder, { recursive: true, force: true });
  try {
    return await inVolume(folder, work);
  } catch (error) {
    if (!(error instanceof StorageFaultError)) throw error;
    return failed("ScratchFailed", `the scratch volume: ${error.message}`);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
