/**
 * The checkpoint program: `checkpoint COMMAND --config FILE`. It runs in a pod of its own, so that no validator has the
 * credentials of a store.
 */
import { writeFileSync } from "node:fs";
import { fromConfigFile, type Invocation } from "../../lib/service/arguments.ts";
import { ExitError, exitCodes, UsageError } from "../../lib/service/exit.ts";
import { runService, type Service } from "../../lib/service/run.ts";
import { describeReached, encodeOutcome, type RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { openDestination } from "../stores/destination.ts";
import { tryStore } from "../stores/trial.ts";
import {
  catchStoreError,
  createRunDeadline,
  runBackup,
  runPruning,
  runTrailArchival,
  runVerification,
} from "./backup-run.ts";
import { type CheckpointConfig, checkpointProgram } from "./config.ts";
import { checkGenesis } from "./genesis-check.ts";
import { findRestorePoint } from "./replay.ts";
import { type RestoreOptions, restoreChain } from "./restore.ts";
import { type ListedCheckpoint, listCheckpoints } from "./retention.ts";
import { createValidatorSource } from "./validator-checkpoint-reader.ts";

type Command = (options: RestoreOptions) => Promise<RunOutcome>;

const noManifestOutcome: RunOutcome = {
  failure: { reason: "NotFound", message: "the configuration names no manifest: `list` prints those in the store" },
};

const commands: Readonly<Record<string, Command>> = {
  take: runBackup,
  verify: async (options) => {
    const { manifest, manifestDigest } = options.config;
    return manifest === undefined ? noManifestOutcome : runVerification(options, manifest, manifestDigest);
  },
  prune: runPruning,
  trails: runTrailArchival,
  replay: async (options) => {
    const outcome = await findRestorePoint(options);
    const { reached } = outcome;
    if (reached) process.stdout.write(`${JSON.stringify({ ...reached, message: describeReached(reached) })}\n`);
    return outcome;
  },
  restore: restoreChain,
  check: checkGenesis,
  try: async (options) => {
    await tryStore(options.config, createRunDeadline(options));
    return {};
  },
  list: async ({ config, store }) => {
    for await (const each of listCheckpoints(store, config.chainId)) process.stdout.write(`${formatListEntry(each)}\n`);
    return {};
  },
};

function formatListEntry(each: ListedCheckpoint): string {
  if (each.kind === "unreadable") return JSON.stringify({ manifest: each.key, failure: each.failure });
  const { chainId, height, epoch, stateRoot, time } = each.manifest;
  const { key: manifest, digest: manifestDigest, verification } = each;
  return JSON.stringify({ manifest, manifestDigest, chainId, height, epoch, stateRoot, time, verification });
}

/** Opens the store and the validator clients. Throws a `UsageError` when a credentials file cannot be read. */
function openClients(config: CheckpointConfig, signal: AbortSignal) {
  try {
    const validators = config.validators.map(({ identity, url }) => createValidatorSource(identity, url, config.tls));
    const store = openDestination(config, signal);
    const archives = config.archives.map((destination) => openDestination({ destination }, signal));
    return { store, archives, validators };
  } catch (error) {
    throw new UsageError(`a file that the configuration names: ${(error as Error).message}`);
  }
}

async function run({ command, config }: Invocation<CheckpointConfig>, { log, signal }: Service): Promise<void> {
  const { store, archives, validators } = openClients(config, signal);
  const writeOutcome = (outcome: RunOutcome) => {
    if (config.result !== undefined) writeFileSync(config.result, encodeOutcome(outcome));
  };
  let lastLoggedAt = 0;
  /** Logs at most once a second. */
  function logProgress(progress: object): void {
    if (Date.now() - lastLoggedAt < 1_000) return;
    lastLoggedAt = Date.now();
    log.info(progress, "progress");
  }
  const outcome = await catchStoreError(
    commands[command]!({
      config,
      store,
      archives,
      sources: validators,
      members: validators,
      trailSources: validators,
      now: Date.now,
      onProgress: logProgress,
      onHeight: (height, last) => logProgress({ step: "replaying", height, last }),
      onProblem: ({ reason, message }) => log.warn({ reason, problem: message }, "problem"),
      onStep: writeOutcome,
      signal,
    }),
  );
  writeOutcome(outcome);
  log.info(outcome, outcome.failure ? "failed" : "done");
  if (outcome.failure) throw new ExitError(exitCodes.crashed, outcome.failure.message);
}

await runService({
  configure: fromConfigFile(checkpointProgram),
  // Standard output is for what `list` and `replay` print.
  log: () => ({ fields: { name: "checkpoint" }, destination: process.stderr.fd }),
  run,
});
