/**
 * The checkpoint program: `checkpoint COMMAND --config FILE`. It runs in a pod of its own, so that no validator has the
 * credentials of a store.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { pino } from "pino";
import { createKeyring } from "../../lib/keys/keyring.ts";
import { openPositioned } from "../../lib/keys/typed.ts";
import { encodeOutcome, type RunOutcome } from "../../protocol/checkpoint/outcome.ts";
import { parseRecovery, signRecovery } from "../../protocol/checkpoint/recovery.ts";
import { openManifest } from "./check.ts";
import { type CheckpointConfig, readConfig } from "./config.ts";
import { openDestination } from "./destination.ts";
import { listCheckpoints, prune } from "./keep.ts";
import { type RestoreOptions, restore } from "./restore.ts";
import { validatorSource } from "./source.ts";
import { file, orUnavailable, pruneOptions, take, verify } from "./take.ts";

/** Exit code for a configuration that cannot work, so that a restart is pointless. */
const exConfig = 78;

const help = `checkpoint COMMAND --config FILE

take    write a checkpoint, restore it, remove what is too old
verify  restore the one that \`manifest\` names, and execute the blocks above it
trails  file what the store lacks of the validators' audit trails; take does that too
prune   remove what is too old, never the last verified one
list    one line of JSON a checkpoint, ascending by height
restore give the members of a restored chain the state of the one that \`manifest\` names
recovery --settled-height N --chain-name NAME --sign POSITION:FILE [--sign …] [--recovery FILE]
        print the statement that allows a chain of that name to go on from \`manifest\`, signed with keys of the
        governance set (docs/operations/hardware-keys.md says what FILE may hold); --recovery adds to the signatures of another
`;

const log = pino({ name: "checkpoint", level: process.env["LOG_LEVEL"] ?? "info" }, pino.destination(2));

type Command = (options: RestoreOptions) => Promise<RunOutcome>;

const unnamed: RunOutcome = {
  failure: { reason: "NotFound", message: "the configuration names no manifest: `list` prints those in the store" },
};

const commands: Readonly<Record<string, Command>> = {
  take,
  verify: (options) => {
    const { manifest, manifestDigest } = options.config;
    return manifest === undefined ? Promise.resolve(unnamed) : verify(options, manifest, manifestDigest);
  },
  prune: async ({ config, store, now }) => {
    const done = await prune(store, pruneOptions(config, now()));
    if (done.kind === "failed") return { failure: { reason: done.reason, message: done.message } };
    const { kind: _, ...pruned } = done;
    return { pruned };
  },
  trails: file,
  restore,
  recovery: async ({ config, store }) => {
    const { manifest, manifestDigest } = config;
    if (manifest === undefined) return unnamed;
    const opened = await openManifest(store, manifest, { chainId: config.chainId, digest: manifestDigest });
    if (opened.kind === "failed") return { failure: { reason: opened.reason, message: opened.message } };
    const settledHeight = Number(values["settled-height"]);
    const chainName = values["chain-name"] ?? "";
    const keyring = createKeyring();
    try {
      const signers = await Promise.all((values.sign ?? []).map((text) => openPositioned(keyring, text)));
      const before = values.recovery === undefined ? undefined : readFileSync(values.recovery, "utf8");
      const text = JSON.stringify(await signRecovery(opened.manifest, { settledHeight, chainName }, signers, before));
      if (!parseRecovery(text)) throw new Error("the options make no statement: see --help");
      process.stdout.write(`${text}\n`);
      return {};
    } catch (error) {
      return { failure: { reason: "Refused", message: error instanceof Error ? error.message : String(error) } };
    } finally {
      keyring.close();
    }
  },
  list: async ({ config, store }) => {
    for await (const each of listCheckpoints(store, config.chainId)) process.stdout.write(`${line(each)}\n`);
    return {};
  },
};

function line(each: Awaited<ReturnType<ReturnType<typeof listCheckpoints>["next"]>>["value"]): string {
  if (each.kind === "unreadable") return JSON.stringify({ manifest: each.key, failure: each.failure });
  const { height, epoch, stateRoot, time } = each.manifest;
  const { key: manifest, digest: manifestDigest, verification } = each;
  return JSON.stringify({ manifest, manifestDigest, height, epoch, stateRoot, time, verification });
}

const { values, positionals } = parseArgs({
  options: {
    config: { type: "string" },
    help: { type: "boolean", short: "h" },
    "settled-height": { type: "string" },
    "chain-name": { type: "string" },
    sign: { type: "string", multiple: true },
    recovery: { type: "string" },
  },
  allowPositionals: true,
});

/** Opens the store and the validators, whose credentials are in files. Returns a sentence when one cannot be read. */
function open(config: CheckpointConfig, signal: AbortSignal) {
  try {
    const validators = config.validators.map(({ identity, url }) => validatorSource(identity, url, config.tls));
    return { store: openDestination(config, signal), sources: validators, members: validators, witnesses: validators };
  } catch (error) {
    return `a file that the configuration names: ${error instanceof Error ? error.message : String(error)}`;
  }
}

async function main(): Promise<number> {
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
  const opened = open(config, signal);
  if (typeof opened === "string") {
    log.fatal(opened);
    return exConfig;
  }
  const leave = (outcome: RunOutcome) => {
    if (config.result !== undefined) writeFileSync(config.result, encodeOutcome(outcome));
  };
  let said = 0;
  const outcome = await orUnavailable(
    command({
      config,
      ...opened,
      now: Date.now,
      onProgress: (progress) => {
        // Progress is logged at most once a second.
        if (Date.now() - said < 1_000) return;
        said = Date.now();
        log.info(progress, "progress");
      },
      onProblem: ({ reason, message }) => log.warn({ reason }, message),
      onStep: leave,
      signal,
    }),
  );
  leave(outcome);
  log.info(outcome, outcome.failure ? outcome.failure.message : "done");
  return outcome.failure ? 1 : 0;
}

process.exit(await main());
