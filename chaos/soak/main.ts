/** `npm run soak`: runs banks and random faults against real processes for a given time, and gives a verdict. */
import { randomInt } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Command, InvalidArgumentError } from "commander";
import { stringify } from "yaml";
import { parseDuration } from "../../cli/chaos/experiment/duration.ts";
import { stopSignal } from "../../cli/client/stop-signal.ts";
import { isClusterSelected } from "../../cli/cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../../cli/output/exit-codes.ts";
import { acquireLock } from "../../devnet/lock-file.ts";
import { paceHeapGrowth } from "../../lib/service/heap-growth.ts";
import { hostSpeed } from "../../lib/testing/cpu-speed.ts";
import { messageOf } from "../../operator/kube/api-client.ts";
import { operationNames } from "./banks/load.ts";
import { faultKinds, rolloutKinds } from "./faults/disturb.ts";
import { writePage } from "./page/page.ts";
import { openDatabase } from "./record/database.ts";
import { RunRecord } from "./record/run-record.ts";
import { runStretch } from "./stretch.ts";
import { soakManifest } from "./target/manifest.ts";
import type { Access } from "./target/target.ts";
import { formatSpan, type Plan } from "./verdict/summary.ts";
import { judge } from "./verdict/verdict.ts";

/** Durations in ms. What belongs to the plan and is absent stays as it was in the last stretch. */
interface Options extends Access {
  readonly for?: number;
  readonly directory: string;
  readonly seed?: number;
  readonly faults?: readonly string[];
  readonly rate: number;
  readonly pause?: number;
  readonly maxStall?: number;
  readonly growthWindow?: number;
  readonly image?: string;
  readonly printManifest?: boolean;
}

function duration(text: string): number {
  const ms = parseDuration(text) ?? 0;
  if (ms < 1_000 || ms > 500 * 3_600_000)
    throw new InvalidArgumentError("Use a time from 1s to 500h, such as 90s or 1h30m.");
  return ms;
}

const integerUpTo = (max: number) => (text: string) => {
  if (!/^[1-9]\d*$/.test(text) || Number(text) > max)
    throw new InvalidArgumentError(`Use a whole number from 1 to ${max}.`);
  return Number(text);
};

function kinds(text: string): readonly string[] {
  const named = [...new Set(text.split(","))];
  if (!named.every((kind) => faultKinds.includes(kind)))
    throw new InvalidArgumentError(`Choose from ${faultKinds.join(", ")}.`);
  return named;
}

const command = new Command("npm run soak --")
  .description(
    "Runs banks and random, overlapping faults against real processes for a given time, and gives a verdict.",
  )
  .option("--for <time>", "length of the run, all its stretches together, such as 6h (default: 1h)", duration)
  .option("--directory <folder>", "holds the chain, the books and the page; a run that is there goes on", ".soak")
  .option("--seed <number>", "selects the faults and operations (default: a random one)", integerUpTo(2 ** 31))
  .option("--faults <kinds>", `some of ${faultKinds.join(", ")}, with commas (default: all)`, kinds)
  .option("--rate <count>", "random operations in a second", integerUpTo(200), 4)
  .option("--pause <time>", "mean pause after a fault, in each of three lanes (default: 45s)", duration)
  .option(
    "--max-stall <time>",
    "longest time without a settled payment, or with books that differ (default: 2m)",
    duration,
  )
  .option("--growth-window <time>", "how long a process must live before its growth is judged (default: 30m)", duration)
  .option("--kubeconfig <file>", "run against the swarm `soak` of a cluster with Chaos Mesh")
  .option("--context <name>", "the same, by a context of your kubeconfig")
  .option("-n, --namespace <name>", "its namespace")
  .option("--image <image>", "the other release for rollouts in a cluster")
  .option("--print-manifest", "print the swarm that a cluster needs, and exit")
  .addHelpText(
    "after",
    `
After Ctrl-C or a kill, the same command goes on with the same chain and books. A larger --for extends a finished run.
Exit codes: 0 passed, 1 failed, 2 wrong arguments, 7 unknown, as after a short run. See docs/operations/soak.md.`,
  )
  .exitOverride((error) => process.exit(error.exitCode === 0 ? exitCodes.ok : exitCodes.usage));

const given = command.parse().opts<Options>();
if (given.printManifest) process.stdout.write(stringify(soakManifest()));
// Requests that the banks were still repeating would keep the process alive.
else process.exit(await run(given));

function planOf(options: Options, former: Plan | undefined, isOwnDevnet: boolean): Plan {
  return {
    seed: options.seed ?? former?.seed ?? randomInt(1, 1_000_000),
    wantedMs: options.for ?? former?.wantedMs ?? 3_600_000,
    maxStallMs: options.maxStall ?? former?.maxStallMs ?? 120_000,
    growthWindowMs: options.growthWindow ?? former?.growthWindowMs ?? 1_800_000,
    faults: options.faults ?? former?.faults ?? faultKinds.filter((kind) => isOwnDevnet || kind !== "kill-netting"),
    operations: operationNames(isOwnDevnet),
    programs: [
      "validator",
      "gateway",
      "archiver",
      "runner",
      ...(isOwnDevnet ? ["netting-writer", "netting-agent"] : []),
    ],
  };
}

function refuse(reason: string): ExitCode {
  console.error(reason);
  return exitCodes.usage;
}

async function run(options: Options): Promise<ExitCode> {
  const { kubeconfig, context, namespace, image, rate } = options;
  const access = kubeconfig || context ? ({ kubeconfig, context, namespace } as Access) : undefined;
  if (!access && (namespace || image || isClusterSelected(false)))
    return refuse(
      "For a cluster, add --context or --kubeconfig. For this machine, unset KUBECONFIG, and drop --namespace and --image.",
    );
  const directory = resolve(options.directory);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const lock = acquireLock(join(directory, "soak.lock"));
  if (lock.kind === "held") return refuse(`Process ${lock.pid} runs the soak in ${directory} already.`);
  using _ = { [Symbol.dispose]: lock.release };
  using database = openDatabase(join(directory, "soak.sqlite"));
  const onProgress = (line: string) => console.log(`${formatSpan(record.now()).padStart(6)}  ${line}`);
  const record: RunRecord = new RunRecord(database, onProgress);
  const place = access ? "a cluster" : "this machine";
  if (place !== (record.get("place") ?? place)) return refuse(`The run in ${directory} was on ${record.get("place")}.`);
  const plan = planOf(options, record.get("plan"), !access);
  if (access && !image && !record.get("releases") && plan.faults.some((kind) => rolloutKinds.includes(kind)))
    return refuse(
      "Rollouts in a cluster need a second release. Name it with --image, or leave them out with --faults.",
    );
  if (access && plan.faults.includes("kill-netting")) return refuse("The swarm of a cluster has no netting to kill.");
  record.set("place", place);
  record.set("plan", plan);

  const page = join(directory, "index.html");
  function report() {
    const summary = record.summary();
    const verdict = judge(summary);
    writeFileSync(page, writePage(summary, verdict));
    return verdict;
  }
  let isBroken = false;
  if (record.now() < plan.wantedMs || !record.get("audit")?.isFinal) {
    // The banks' patience is scaled by it, so it is measured before a swarm starts.
    hostSpeed();
    paceHeapGrowth();
    const signal = stopSignal();
    const stretch = { directory, database, record, access, image, rate, pauseMs: options.pause ?? 45_000 };
    await runStretch({ ...stretch, onProgress, onReport: report, signal }).catch((error) => {
      isBroken = !signal.aborted;
      if (isBroken) console.error(`The soak cannot go on: ${messageOf(error)}`);
    });
  }
  const { state, checks } = report();
  console.log();
  for (const check of checks)
    for (const line of check.lines.slice(0, check.state === "failed" ? 10 : 1))
      console.log(`${check.state.padEnd(8)} ${check.name.padEnd(11)} ${line.slice(0, 400)}`);
  console.log(`\nVerdict: ${state}. Page: ${page}`);
  return isBroken
    ? exitCodes.failed
    : { passed: exitCodes.ok, failed: exitCodes.failed, unknown: exitCodes.inconclusive }[state];
}
