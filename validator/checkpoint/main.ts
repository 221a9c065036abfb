/**
 * The checkpoint program: `checkpoint COMMAND --config FILE`. It runs in a pod of its own, so that no validator has the
 * credentials of a store.
 */
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { pino } from "pino";
import { applyKeyExchangePolicy } from "../../lib/net/key-exchange.ts";
import { encodeOutcome, type RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { catchStoreError, runBackup, runPruning, runTrailArchival, runVerification } from "./backup-run.ts";
import { type CheckpointConfig, readConfig } from "./config.ts";
import { openDestination } from "./object-store-factory.ts";
import { type RestoreOptions, restoreChain } from "./restore.ts";
import { type ListedCheckpoint, listCheckpoints } from "./retention.ts";
import { createValidatorSource } from "./validator-checkpoint-reader.ts";

/** Exit code for a configuration that cannot work, so that a restart is pointless. */
const exConfig = 78;

const help = `checkpoint COMMAND --config FILE

take    write a checkpoint, test-restore it, prune old ones
verify  restore the one that \`manifest\` names, and execute the blocks above it
trails  archive new parts of the validators' audit trails; take does that too
prune   remove old checkpoints, never the last verified one
list    one line of JSON per checkpoint, ascending by height
restore give the members of a restored chain the state of the one that \`manifest\` names
`;

const log = pino({ name: "checkpoint", level: process.env["LOG_LEVEL"] ?? "info" }, pino.destination(2));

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
  restore: restoreChain,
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

const { values, positionals } = parseArgs({
  options: {
    config: { type: "string" },
    help: { type: "boolean", short: "h" },
  },
  allowPositionals: true,
});

/** Opens the store and the validator clients. Returns an error message when a credentials file cannot be read. */
function openClients(config: CheckpointConfig, signal: AbortSignal) {
  try {
    const validators = config.validators.map(({ identity, url }) => createValidatorSource(identity, url, config.tls));
    const store = openDestination(config, signal);
    return { store, sources: validators, members: validators, trailSources: validators };
  } catch (error) {
    return `a file that the configuration names: ${error instanceof Error ? error.message : String(error)}`;
  }
}

async function main(): Promise<number> {
  applyKeyExchangePolicy();
  const command = commands[positionals[0] ?? ""];
  if (values.help || !command || values.config === undefined) {
    process.stderr.write(help);
    return values.help ? 0 : exConfig;
  }
  const read = readConfig(values.config);
  if (read.kind === "invalid") {
    log.fatal(read.message);
    return exConfig;
  }
  const { config } = read;
  const stop = new AbortController();
  for (const name of ["SIGTERM", "SIGINT"] as const) process.once(name, () => stop.abort());
  const { signal } = stop;
  const opened = openClients(config, signal);
  if (typeof opened === "string") {
    log.fatal(opened);
    return exConfig;
  }
  const writeOutcome = (outcome: RunOutcome) => {
    if (config.result !== undefined) writeFileSync(config.result, encodeOutcome(outcome));
  };
  let lastLoggedAt = 0;
  const outcome = await catchStoreError(
    command({
      config,
      ...opened,
      now: Date.now,
      onProgress: (progress) => {
        // Progress is logged at most once a second.
        if (Date.now() - lastLoggedAt < 1_000) return;
        lastLoggedAt = Date.now();
        log.info(progress, "progress");
      },
      onProblem: ({ reason, message }) => log.warn({ reason }, message),
      onStep: writeOutcome,
      signal,
    }),
  );
  writeOutcome(outcome);
  log.info(outcome, outcome.failure ? outcome.failure.message : "done");
  return outcome.failure ? 1 : 0;
}

process.exit(await main());
