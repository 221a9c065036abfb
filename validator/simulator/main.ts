/** `npm run simulate`: runs seeds of hostile worlds. Ends with `N passed, N failed`. */
import { availableParallelism } from "node:os";
import { exitWithUsage, parseScriptArguments } from "../../lib/script-arguments.ts";
import { parseSlice } from "../../lib/testing/slice.ts";
import { parseLayouts, replayPlan, searchPlans } from "./adversary/command.ts";
import { layoutNames } from "./adversary/layouts.ts";
import { runTrial } from "./adversary/trial.ts";
import { createAttackTally } from "./attack-tally.ts";
import { featureNames, features } from "./features/all.ts";
import { runMutants, selectMutants } from "./mutants/run.ts";
import { createPairTally, minMeetings, minSeeds } from "./pair-tally.ts";
import { type RunOptions, runSeed, type SeedResult } from "./run-seed.ts";
import { probabilityOf } from "./scenario-generator.ts";
import { allStrategies } from "./strategies/all.ts";
import { runInWorkers, serveJobs } from "./workers.ts";

const help = `npm run simulate -- [--seeds N] [--from K] [--workers N] [--strategy NAME]…
npm run simulate -- --minutes M [--from K] [--workers N] [--strategy NAME]…
npm run simulate -- --seed S [--everything] [--strategy NAME]…
npm run simulate -- --adversary [--minutes M] [--from K] [--workers N] [--layout NAME]… [--plan JSON]
npm run simulate -- --mutants [--only TEXT]… [--slice K/N] [--workers N]

  --seeds N        how many seeds (default 100)
  --minutes M      start seeds for M minutes; the last lines name the seed to continue from
  --from K         the first one (default 1; with --minutes a new one for each search, taken from the clock)
  --workers N      processes that run seeds (default: one for each core, ${availableParallelism()} here)
  --seed S         replay one run and print its log: who was faulty and how, what went wrong, which rule was broken
  --everything     with --seed: the log has every message and every block
  --strategy NAME  faulty members play these, in this order, instead of what the seed draws:
                   ${allStrategies.map(({ name }) => name).join(", ")}
  --with A,B       with these features, besides those that the seed draws:
                   ${featureNames.join(", ")}
  --without A,B    without these; "all" leaves only those of --with
  --members N      with this many members, instead of 4, 5, 7 or 17 as the seed draws
  --large          with 17 to 50 members, among them lying and silent aggregators
  --adversary      search for what faulty members can do to delay payments, for two minutes by default. A layout fails
                   if a payment waits longer than docs/internals/consensus.md allows
  --layout NAME    with --adversary: only these, instead of all:
                   ${layoutNames.join(", ")}
  --plan JSON      with --adversary and one layout: replay this plan, as a search prints it
  --mutants        break the protocol on purpose in copies of the source: each mutant has to be caught
  --only TEXT      with --mutants: those whose name, scenario or test file contains TEXT
  --slice K/N      with --mutants: the Kth of N slices, which together hold all of them

A search of ${minSeeds} seeds or more fails if two features took effect together in fewer than ${minMeetings}.
A failing seed prints the command that replays it. Exit code: 0 all passed, 1 some failed, 2 wrong arguments.
`;

const { values } = parseScriptArguments(help, {
  options: {
    seeds: { type: "string" },
    minutes: { type: "string" },
    from: { type: "string" },
    seed: { type: "string" },
    workers: { type: "string", default: String(availableParallelism()) },
    strategy: { type: "string", multiple: true },
    with: { type: "string" },
    without: { type: "string" },
    members: { type: "string" },
    large: { type: "boolean", default: false },
    adversary: { type: "boolean", default: false },
    layout: { type: "string", multiple: true },
    plan: { type: "string" },
    mutants: { type: "boolean", default: false },
    only: { type: "string", multiple: true, default: [] },
    slice: { type: "string", default: "1/1" },
    everything: { type: "boolean", default: false },
    worker: { type: "boolean", default: false },
  },
});

function parseInteger(name: string, text: string, min: number): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < min) exitWithUsage(`--${name} is a whole number, at least ${min}`);
  return value;
}

function parseFeatures(list: string | undefined): readonly string[] {
  const names = list === "all" ? featureNames : (list?.split(",") ?? []);
  for (const name of names) if (!featureNames.includes(name)) exitWithUsage(`there is no feature ${name}`);
  return names;
}

for (const name of values.strategy ?? [])
  if (!allStrategies.some((known) => known.name === name)) exitWithUsage(`there is no strategy ${name}`);
const options: RunOptions = {
  ...(values.strategy ? { strategies: values.strategy } : {}),
  ...(values.members === undefined ? {} : { members: parseInteger("members", values.members, 4) }),
  with: parseFeatures(values.with),
  without: parseFeatures(values.without),
  large: values.large,
  everything: values.everything,
};

/** Returns the command that runs this world again. */
function replayCommand(seed: number): string {
  const chosen = (values.strategy ?? []).map((name) => ` --strategy ${name}`).join("");
  const fixed = (["members", "with", "without"] as const).map((name) =>
    values[name] ? ` --${name} ${values[name]}` : "",
  );
  return `npm run simulate -- --seed ${seed}${chosen}${fixed.join("")}${values.large ? " --large" : ""}`;
}

async function runOne(seed: number): Promise<never> {
  const verdict = await runSeed(seed, options);
  for (const line of verdict.logLines) console.log(line);
  console.log(`\nseed ${seed} ${verdict.kind}; everything that happened has sha256 ${verdict.digest}`);
  if (verdict.kind === "failed") console.log(verdict.reason);
  process.exit(verdict.kind === "passed" ? 0 : 1);
}

interface Search {
  /** The first seed. */
  readonly first: number;
  /** Maximum number of seeds. Infinite when only time limits the search. */
  readonly count: number;
  /** Milliseconds after which no further seed starts. One always runs. */
  readonly limit: number;
  readonly workers: number;
}

/** Advances by 100 a second, faster than seeds run: searches by time do not repeat each other. */
const clockSeed = () => Math.floor(Date.now() / 10) % 2 ** 32;

function parseSearch({ seeds, minutes, from, workers }: typeof values): Search {
  const limit = minutes === undefined ? Number.POSITIVE_INFINITY : Number(minutes) * 60_000;
  if (!(limit > 0)) exitWithUsage("--minutes is a number above 0");
  return {
    first: from === undefined ? (minutes === undefined ? 1 : clockSeed()) : parseInteger("from", from, 0),
    count:
      seeds === undefined ? (minutes === undefined ? 100 : Number.POSITIVE_INFINITY) : parseInteger("seeds", seeds, 1),
    limit,
    workers: parseInteger("workers", workers, 1),
  };
}

const nothingObserved = {
  strategies: [],
  attacked: [],
  features: [],
  happened: [],
  blocks: 0,
  healedIn: 0,
  digest: "",
  logLines: [],
};

async function runMany({ first, count, limit, workers }: Search): Promise<never> {
  const started = performance.now();
  const elapsed = () => performance.now() - started;
  const tally = createAttackTally();
  const pairs = createPairTally(features.filter((each) => probabilityOf(each, options) > 0).map(({ name }) => name));
  const happened: string[] = [];
  const healing: number[] = [];
  const failed: number[] = [];
  let [begun, done, blocks] = [0, 0, 0];
  const every = Math.max(1, Math.min(50, Math.ceil(count / 10)));
  const all = Number.isFinite(count) ? ` of ${count}` : "";
  function recordResult(verdict: SeedResult): void {
    done += 1;
    blocks += verdict.blocks;
    tally.add(verdict);
    pairs.add(verdict.features);
    happened.push(...verdict.happened);
    if (verdict.kind === "passed") healing.push(verdict.healedIn);
    else {
      failed.push(verdict.seed);
      console.log(`seed ${verdict.seed} failed: ${verdict.reason}\n  replay: ${replayCommand(verdict.seed)}`);
    }
    if (done % every === 0 || done === count)
      console.log(`${done}${all} seeds, ${failed.length} failed, ${(elapsed() / 1000).toFixed(0)} s`);
  }
  console.log(`seeds from ${first} on`);
  const next = () => (begun === 0 || (begun < count && elapsed() < limit) ? first + begun++ : undefined);
  await runInWorkers<number, SeedResult>({
    script: import.meta.filename,
    args: process.argv.slice(2),
    workers: Math.min(workers, count),
    next,
    onResult: recordResult,
    died: (seed, reason) => ({ ...nothingObserved, kind: "failed", seed, reason }),
  });
  healing.sort((a, b) => a - b);
  const at = (share: number) => ((healing[Math.floor(share * (healing.length - 1))] ?? 0) / 1000).toFixed(1);
  console.log(`worlds in which two features both took effect:\n${pairs.describe()}`);
  for (const [what, worlds] of Map.groupBy(happened.sort(), (each) => each))
    console.log(`worlds with ${what}: ${worlds.length}`);
  console.log(`worlds in which a strategy attacked/played: ${tally.describe() || "none"}`);
  console.log(`settled blocks ${blocks}; virtual time to heal: p50 ${at(0.5)} s, p99 ${at(0.99)} s, max ${at(1)} s`);
  for (const seed of failed) console.log(`failed: ${replayCommand(seed)}`);
  const gaps = [...tally.idle().map((name) => `the strategy ${name} never attacked`), ...pairs.rare()];
  for (const gap of gaps) console.log(`failed: ${gap}`);
  console.log(`continue with: --from ${first + begun}`);
  console.log(`${done - failed.length} passed, ${failed.length + gaps.length} failed`);
  process.exit(failed.length + gaps.length === 0 ? 0 : 1);
}

async function runAdversary(): Promise<never> {
  const layouts = parseLayouts(values.layout);
  if (values.plan !== undefined) return replayPlan(layouts, values.plan);
  const { first: seed, limit: limitMs, workers } = parseSearch({ minutes: "2", ...values });
  return searchPlans({ layouts, seed, limitMs, workers, script: import.meta.filename, args: ["--adversary"] });
}

if (values.adversary) {
  if (values.worker) serveJobs(runTrial);
  else await runAdversary();
} else if (values.worker) {
  serveJobs(async (seed: number) => ({ ...(await runSeed(seed, options)), logLines: [] }));
} else if (values.mutants) {
  for (const text of values.only) if (selectMutants([text]).length === 0) exitWithUsage(`no mutant matches ${text}`);
  const selected = selectMutants(values.only, parseSlice(values.slice));
  if (selected.length === 0) exitWithUsage(`the slice ${values.slice} has no mutant`);
  process.exit((await runMutants(selected, parseInteger("workers", values.workers, 1))) ? 0 : 1);
} else if (values.seed !== undefined) {
  await runOne(parseInteger("seed", values.seed, 0));
} else {
  await runMany(parseSearch(values));
}
