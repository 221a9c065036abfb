/** `npm run attack`: searches for what faulty members can do to delay payments. Ends with `N passed, N failed`. */
import { availableParallelism } from "node:os";
import { exitWithUsage, parseScriptArguments } from "../../../lib/script-arguments.ts";
import { runInWorkers, serveJobs } from "../workers.ts";
import { type LayoutName, layoutNames } from "./layouts.ts";
import { planSchema } from "./plan.ts";
import { createSearch, type Finding } from "./search.ts";
import { type Outcome, runTrial, severityOf, type Trial, type Wait } from "./trial.ts";

const help = `npm run attack -- [--minutes M] [--layout NAME]… [--seed S] [--workers N]
npm run attack -- --layout NAME --plan JSON

  --minutes M    search for M minutes, which the layouts share (default 2)
  --layout NAME  attack only these (default: all):
                 ${layoutNames.join(", ")}
  --seed S       with one worker, a seed repeats its search (default: taken from the clock)
  --workers N    processes that run plans (default: one for each core, ${availableParallelism()} here)
  --plan JSON    replay one plan, as a search prints it

A layout fails if a payment waits longer than docs/internals/consensus.md allows. Its search ends there.
Exit code: 0 all passed, 1 some failed, 2 wrong arguments.
`;

const { values } = parseScriptArguments(help, {
  options: {
    minutes: { type: "string", default: "2" },
    layout: { type: "string", multiple: true, default: [...layoutNames] },
    seed: { type: "string", default: String(Date.now() % 2 ** 32) },
    workers: { type: "string", default: String(availableParallelism()) },
    plan: { type: "string" },
    worker: { type: "boolean", default: false },
  },
});

const chosen = values.layout.map(
  (name): LayoutName => layoutNames.find((known) => known === name) ?? exitWithUsage(`there is no layout ${name}`),
);

function positive(name: "minutes" | "seed" | "workers"): number {
  const value = Number(values[name]);
  return value > 0 ? value : exitWithUsage(`--${name} is a number above 0`);
}

const seconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`;
const describeWait = ({ ms, boundMs }: Wait) => `${seconds(ms)} (bound ${seconds(boundMs)})`;
const breaksBound = (finding: Finding | undefined) => finding !== undefined && severityOf(finding.outcome) > 1;

function describe({ layout, plan, outcome: { final, settled, blocks, failure } }: Finding): string {
  const waits = `final after ${describeWait(final)}, settled after ${describeWait(settled)}, ${blocks} blocks`;
  return `  ${failure ?? waits}\n  replay: npm run attack -- --layout ${layout} --plan '${JSON.stringify(plan)}'`;
}

function end(worst: readonly (Finding | undefined)[]): never {
  const failed = worst.filter((finding) => finding === undefined || breaksBound(finding)).length;
  console.log(`${worst.length - failed} passed, ${failed} failed`);
  process.exit(failed === 0 ? 0 : 1);
}

async function replay(layout: LayoutName, text: string): Promise<never> {
  const plan = await Promise.try(() => planSchema.parse(JSON.parse(text))).catch(() =>
    exitWithUsage("--plan is no plan"),
  );
  const finding = { layout, plan, outcome: await runTrial({ layout, plan }) };
  console.log(describe(finding));
  return end([finding]);
}

const progressIntervalMs = 60_000;

async function searchAll(): Promise<never> {
  const searches = chosen.map((layout) => ({ layout, search: createSearch(layout, positive("seed")), spentMs: 0 }));
  const deadline = performance.now() + 60_000 * positive("minutes");
  const begunAt = new WeakMap<Trial, number>();
  console.log(`seed ${values.seed}`);
  const progress = () =>
    searches.map(({ search }) => `${search.trials} plans, ${seconds(search.longestMs)}`).join("; ");
  setInterval(() => console.log(`longest waits so far: ${progress()}`), progressIntervalMs).unref();
  const noWait = { ms: 0, boundMs: 1 };
  await runInWorkers<Trial, Outcome>({
    script: import.meta.filename,
    args: [],
    workers: positive("workers"),
    next() {
      const open = searches.filter(({ search }) => !breaksBound(search.worst));
      const due = open.filter(({ search }) => search.trials === 0 || performance.now() < deadline);
      const trial = due.toSorted((a, b) => a.spentMs - b.spentMs)[0]?.search.next();
      if (trial) begunAt.set(trial, performance.now());
      return trial;
    },
    died: (_, failure) => ({ final: noWait, settled: noWait, longestMs: 0, blocks: 0, failure }),
    onResult(outcome, trial) {
      const entry = searches.find(({ layout }) => layout === trial.layout)!;
      entry.spentMs += performance.now() - begunAt.get(trial)!;
      entry.search.record({ ...trial, outcome });
    },
  });
  for (const { layout, search } of searches) {
    console.log(
      `${layout}: ${search.trials} plans, longest wait for finality ${seconds(search.longestMs)}. Closest to its bound:`,
    );
    if (search.worst) console.log(describe(search.worst));
  }
  return end(searches.map(({ search }) => search.worst));
}

if (values.worker) serveJobs(runTrial);
else if (values.plan === undefined) await searchAll();
else if (chosen.length === 1) await replay(chosen[0]!, values.plan);
else exitWithUsage("--plan needs one --layout");
