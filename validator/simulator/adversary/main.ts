/** `npm run attack`: searches for what faulty members can do to delay payments. Ends with `N passed, N failed`. */
import { availableParallelism } from "node:os";
import { exitWithUsage, parseScriptArguments } from "../../../lib/script-arguments.ts";
import { runInWorkers, serveJobs } from "../workers.ts";
import { type LayoutName, layoutNames } from "./layouts.ts";
import { planSchema } from "./plan.ts";
import { createSearch, type Finding, type Search } from "./search.ts";
import { runTrial, type Trial } from "./trial.ts";
import { noOutcome, type Outcome, severityOf, type Wait } from "./waits.ts";

const help = `npm run attack -- [--minutes M] [--layout NAME]… [--seed S] [--workers N]
npm run attack -- --layout NAME --plan JSON

  --minutes M    search for M minutes, which the layouts share (default 2)
  --layout NAME  attack only these (default: all):
                 ${layoutNames.join(", ")}
  --seed S       with one worker, a seed repeats its search (default: taken from the clock)
  --workers N    processes that run plans (default: one for each core, ${availableParallelism()} here)
  --plan JSON    replay one plan, as a search prints it

A layout fails if a payment waits longer than docs/internals/consensus.md allows.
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

function describe({ layout, plan, outcome }: Finding): string {
  const { final, settled, longest, lostViews, overtakingBlocks, blocks, failure } = outcome;
  const waits = [
    `final after ${describeWait(final)}`,
    `settled after ${describeWait(settled)}`,
    `longest ${describeWait(longest)}`,
    `${lostViews} views of correct leaders lost`,
    `${overtakingBlocks} of ${blocks} blocks passed one payment by`,
  ];
  return `${failure ?? waits.join(", ")}\n    npm run attack -- --layout ${layout} --plan '${JSON.stringify(plan)}'`;
}

/** Takes the most severe outcome of each layout. */
function end(outcomes: readonly Outcome[]): never {
  const failed = outcomes.filter((outcome) => severityOf(outcome) > 1).length;
  console.log(`${outcomes.length - failed} passed, ${failed} failed`);
  process.exit(failed === 0 ? 0 : 1);
}

async function replay(layout: LayoutName, text: string): Promise<never> {
  const plan = await Promise.try(() => planSchema.parse(JSON.parse(text))).catch(() =>
    exitWithUsage("--plan is no plan"),
  );
  const finding = { layout, plan, outcome: await runTrial({ layout, plan }) };
  console.log(describe(finding));
  return end([finding.outcome]);
}

const progressIntervalMs = 60_000;

const mostSevere = ({ worst }: Search): Outcome => worst.get("closest to its bound")?.outcome ?? noOutcome;

async function searchAll(): Promise<never> {
  const searches = chosen.map((layout) => ({ layout, search: createSearch(layout, positive("seed")), spentMs: 0 }));
  const deadline = performance.now() + 60_000 * positive("minutes");
  const begunAt = new WeakMap<Trial, number>();
  console.log(`seed ${values.seed}`);
  setInterval(() => {
    const plans = searches.reduce((sum, { search }) => sum + search.trials, 0);
    const severity = Math.max(...searches.map(({ search }) => severityOf(mostSevere(search))));
    console.log(`${plans} plans so far; the worst wait was ${Math.round(100 * severity)} % of its bound`);
  }, progressIntervalMs).unref();
  await runInWorkers<Trial, Outcome>({
    script: import.meta.filename,
    args: [],
    workers: positive("workers"),
    next() {
      const due = searches.filter(({ search }) => search.trials === 0 || performance.now() < deadline);
      const trial = due.toSorted((a, b) => a.spentMs - b.spentMs)[0]?.search.next();
      if (trial) begunAt.set(trial, performance.now());
      return trial;
    },
    died: (_, failure) => ({ ...noOutcome, failure }),
    onResult(outcome, trial) {
      const entry = searches.find(({ layout }) => layout === trial.layout)!;
      entry.spentMs += performance.now() - begunAt.get(trial)!;
      entry.search.record({ ...trial, outcome });
    },
  });
  for (const { layout, search } of searches) {
    console.log(`${layout}: ${search.trials} plans`);
    for (const [aim, finding] of search.worst) console.log(`  ${aim}: ${describe(finding)}`);
  }
  return end(searches.map(({ search }) => mostSevere(search)));
}

if (values.worker) serveJobs(runTrial);
else if (values.plan === undefined) await searchAll();
else if (chosen.length === 1) await replay(chosen[0]!, values.plan);
else exitWithUsage("--plan needs one --layout");
