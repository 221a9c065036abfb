/**
 * `npm start`: reads the arguments, and runs `main.ts` from the kept bundles. What this file imports is loaded from
 * sources at every start, so it imports little.
 */
import { enableCompileCache } from "node:module";
import { join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { Command, InvalidArgumentError, Option } from "commander";
import { stopSignal } from "../cli/client/stop-signal.ts";
import { bold, dim } from "../cli/output/terminal-formatting.ts";
import { waitForAbort } from "../operator/kube/clock.ts";
import { bundledPrograms, type Programs, programCache } from "./bundled-programs.ts";
import type { StartOptions } from "./main.ts";
import { compileCacheOf } from "./program-cache/compiled-code.ts";
import { banks as sampleBanks } from "./sites/manifests.ts";
import { exit, progress, reportFailure, usageError } from "./start-output.ts";
import { systemErrorMessage } from "./system-errors.ts";

const quickstart = join(import.meta.dirname, "../manifests/quickstart.yaml");
const hub = join(import.meta.dirname, "../manifests/shards/hub.yaml");
const defaultPortBase = 7_400;
/** Number of ports after the base: 3 for each process and one for each pair of validators, for several swarms. */
const portRange = 8_192;

const command = new Command("npm start --")
  .description("Starts a swarm of validators and a gateway on this machine and settles the sample payments.")
  .addOption(
    new Option("--file <manifest>", "the ValidatorSwarm to start, with any exports and netting agents").default(
      quickstart,
      "manifests/quickstart.yaml",
    ),
  )
  .option("--port-base <port>", "first port; the others follow", parsePort, defaultPortBase)
  .option("--once", "end after the sample is settled on every validator", false)
  .option("--no-sample", "do not send the sample payments")
  .addOption(
    new Option("--demo", "keep payments flowing while a region goes down and returns").default(false).conflicts("once"),
  )
  .addOption(
    new Option("--banks <number>", "start a consortium: each bank has its own cluster, and pays every other")
      .argParser(parseBanks)
      .conflicts(["file", "demo"]),
  )
  .addOption(
    new Option("--shards <number>", "start a hub with shards: pay across them, and move a bank")
      .argParser(parseShards)
      .conflicts(["file", "demo", "banks"]),
  )
  .addHelpText(
    "after",
    `
Exit codes:
  0  stopped on request, or with --once: the sample settled on every validator with equal state roots
  1  the swarm did not start, or the sample did not settle; the reason is printed, with where the logs are
  2  wrong arguments or manifest

State is kept in SWARM_DIR (default .swarm): a second start continues the same chain. Remove it to start a new one.`,
  );
command.exitOverride((error) => process.exit(error.exitCode === 0 ? exit.ok : exit.usage));
command.parse();
const given = command.opts<StartOptions>();
process.exitCode = await start(given.shards ? { ...given, file: hub } : given);

async function start(options: StartOptions): Promise<number> {
  if (options.portBase > 65_535 - portRange)
    return usageError(`--port-base ${options.portBase} is too high. Use at most ${65_535 - portRange}.`);
  const stopping = stopSignal();
  const { banks, file } = options;
  const subject = banks === undefined ? relative(process.cwd(), file) : `a consortium of ${banks} banks`;
  console.log(`\n  ${bold("Validator Swarm")}  ${dim(subject)}\n`);

  const programs = await Promise.race([preparePrograms().catch((error: Error) => error), waitForAbort(stopping)]);
  // The bundler may still be at work.
  if (!programs) return process.exit(exit.ok);
  if (programs instanceof Error) return stopping.aborted ? exit.ok : reportBundlingFailure(programs);
  enableCompileCache(compileCacheOf(programs.devnet));
  const { runDevnet }: typeof import("./main.ts") = await import(pathToFileURL(programs.devnet).href);
  return stopping.aborted ? exit.ok : runDevnet(options, programs, stopping);
}

async function preparePrograms(): Promise<Programs> {
  let isBuilt = false;
  const programs = await bundledPrograms(() => {
    isBuilt = true;
    progress(`bundling the programs ${dim("(only after the sources have changed)")}`);
  });
  if (!isBuilt) return programs;
  // Otherwise esbuild's process keeps its memory.
  await (await import("esbuild")).stop();
  progress(`the programs are kept in ${relative(process.cwd(), programCache)}`);
  return programs;
}

function reportBundlingFailure(error: Error): number {
  if (systemErrorMessage(error) === undefined) return reportFailure("The programs cannot be bundled.", error.message);
  const advice = `${programCache} must be writable, with 100 MB free.`;
  return reportFailure("The programs cannot be kept.", `${error.message}\n${advice}`);
}

function parseBanks(text: string): number {
  if (!/^\d$/.test(text) || Number(text) < 4 || Number(text) > sampleBanks.length)
    throw new InvalidArgumentError(`Use 4 to ${sampleBanks.length}: fewer banks tolerate no faulty one.`);
  return Number(text);
}

function parseShards(text: string): number {
  if (!/^[2-4]$/.test(text)) throw new InvalidArgumentError("Use 2 to 4: each has four validators on this machine.");
  return Number(text);
}

function parsePort(text: string): number {
  const port = Number(text);
  if (!Number.isInteger(port) || port < 1_024 || port > 65_535)
    throw new InvalidArgumentError("Use a port from 1024 to 65535.");
  return port;
}
