/** `npm run simulate -- --adversary`: searches for what faulty members can do to delay payments, or replays one plan. */
import { exitWithUsage } from "../../../lib/script-arguments.ts";
import { runInWorkers, type Work } from "../workers.ts";
import { type LayoutName, layoutNames } from "./layouts.ts";
import { planSchema } from "./plan.ts";
import { createSearch, type Finding, type Search } from "./search.ts";
import { runTrial, type Trial } from "./trial.ts";
import { noOutcome, type Outcome, severityOf, type Wait } from "./waits.ts";

/** Returns the layouts with these names, or all without any. */
export function parseLayouts(names: readonly string[] = layoutNames): readonly LayoutName[] {
  return names.map(
    (name) => layoutNames.find((known) => known === name) ?? exitWithUsage(`there is no layout ${name}`),
  );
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
  return `${failure ?? waits.join(", ")}\n    npm run simulate -- --adversary --layout ${layout} --plan '${JSON.stringify(plan)}'`;
}

/** Prints the verdict and exits, with 1 if a wait exceeded its bound. `outcomes`: the most severe of each layout. */
function end(outcomes: readonly Outcome[]): never {
  const failed = outcomes.filter((outcome) => severityOf(outcome) > 1).length;
  console.log(`${outcomes.length - failed} passed, ${failed} failed`);
  process.exit(failed === 0 ? 0 : 1);
}

export async function replayPlan([layout, other]: readonly LayoutName[], text: string): Promise<never> {
  if (!layout || other) return exitWithUsage("--plan needs one --layout");
  const plan = await Promise.try(() => planSchema.parse(JSON.parse(text))).catch(() =>
    exitWithUsage("--plan is no plan"),
  );
  const finding = { layout, plan, outcome: await runTrial({ layout, plan }) };
  console.log(describe(finding));
  return end([finding.outcome]);
}

const progressIntervalMs = 60_000;

const mostSevere = ({ worst }: Search): Outcome => worst.get("closest to its bound")?.outcome ?? noOutcome;

interface SearchOptions extends Pick<Work<Trial, Outcome>, "script" | "args" | "workers"> {
  readonly layouts: readonly LayoutName[];
  readonly seed: number;
  /** Time after which no further plan is tried, ms. The layouts share it equally, and each gets at least one plan. */
  readonly limitMs: number;
}

export async function searchPlans({ layouts, seed, limitMs, ...processes }: SearchOptions): Promise<never> {
  const searches = layouts.map((layout) => ({ layout, search: createSearch(layout, seed), spentMs: 0 }));
  const deadline = performance.now() + limitMs;
  const begunAt = new WeakMap<Trial, number>();
  console.log(`seed ${seed}`);
  setInterval(() => {
    const plans = searches.reduce((sum, { search }) => sum + search.trials, 0);
    const severity = Math.max(...searches.map(({ search }) => severityOf(mostSevere(search))));
    console.log(`${plans} plans so far; the worst wait was ${Math.round(100 * severity)} % of its bound`);
  }, progressIntervalMs).unref();
  await runInWorkers<Trial, Outcome>({
    ...processes,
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
