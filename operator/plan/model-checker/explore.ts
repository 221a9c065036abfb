/** Searches every world that a scenario can reach within its bounds, and checks each. */

import type { Plan } from "../plan.ts";
import { type Convergence, converge } from "./convergence-check.ts";
import { type Bounds, type Event, possibleEvents } from "./events.ts";
import { checkEvictionWithoutKey, performPrefix } from "./operator.ts";
import type { Scenario, World } from "./world.ts";
import { createWorldCache, type WorldCache } from "./world-cache.ts";

export interface Violation {
  readonly rule: string;
  readonly detail: string;
  /** Labels of the steps that led there, the first one first. */
  readonly path: readonly string[];
}

export interface Result {
  readonly states: number;
  readonly transitions: number;
  /** Number of states from which only a person could help. */
  readonly lost: number;
  /** False when the limit of states ended the search. */
  readonly complete: boolean;
  readonly finding: Violation | undefined;
  /** Reasons of all decisions seen. */
  readonly reasons: ReadonlySet<string>;
}

export interface ExploreOptions extends Bounds {
  readonly maxStates: number;
  /** Leaves out the check of convergence, so that only safety rules are checked. */
  readonly safetyOnly?: boolean;
  readonly progress?: (states: number, open: number) => void;
}

interface Path {
  readonly label: string;
  readonly before: Path | undefined;
}
interface Open {
  readonly world: World;
  readonly path: Path | undefined;
}

/**
 * Searches depth first, which keeps the stack of open worlds short. Worlds are remembered as hashes of their canonical
 * form.
 */
export function explore(scenario: Scenario, start: World, options: ExploreOptions): Result {
  const view = createWorldCache(scenario);
  const { key } = view;
  const seen = new Set<string>([key(start)]);
  const converged = new Set<string>();
  const reasons = new Set<string>();
  const open: Open[] = [{ world: start, path: undefined }];
  let [states, transitions, lost] = [0, 0, 0];
  const result = (finding: Violation | undefined, complete: boolean): Result => ({
    states,
    transitions,
    lost,
    complete,
    finding,
    reasons,
  });

  for (let entry = open.pop(); entry; entry = open.pop()) {
    if (states >= options.maxStates) return result(undefined, false);
    states += 1;
    if (states % 1_000 === 0) options.progress?.(states, open.length);
    const { world } = entry;
    const fail = (rule: string, detail: string, more: readonly string[]) =>
      result({ rule, detail, path: [...pathLabels(entry.path), ...more] }, false);

    const outcome: Convergence = options.safetyOnly
      ? { kind: "converged", worlds: [] }
      : converge(world, view, converged);
    if ("reason" in outcome) return fail(ruleBrokenBy(outcome), outcome.reason, outcome.path);
    if (outcome.kind === "lost") lost += 1;
    if (outcome.kind === "converged") for (const each of outcome.worlds) converged.add(key(each));

    for (const { label, next, breach } of successors(world, view, options, reasons)) {
      transitions += 1;
      if (breach) return fail(ruleOf(breach), breach, [label]);
      const name = key(next);
      if (seen.has(name)) continue;
      seen.add(name);
      open.push({ world: next, path: { label, before: entry.path } });
    }
  }
  return result(undefined, true);
}

function pathLabels(path: Path | undefined): readonly string[] {
  const line: string[] = [];
  for (let at = path; at; at = at.before) line.unshift(at.label);
  return line;
}

export function ruleBrokenBy({ kind, reason }: Extract<Convergence, { reason: string }>): string {
  if (kind === "breached") return ruleOf(reason);
  return kind === "stuck" ? "every state converges" : "no action repeated for ever";
}

export function ruleOf(breach: string): string {
  if (breach.includes("runs twice") || breach.includes("released the pod")) return "one pod per identity";
  if (breach.includes("wrapping key")) return "no voter stops without the key";
  if (breach.includes("second key")) return "one key per name";
  if (breach.includes("left required region")) return "settlement kept";
  if (breach.includes("overrides")) return "trials stay small";
  if (breach.includes("was given to")) return "proven before it votes";
  if (breach.includes("volume")) return "named identities stay";
  return "power within the budget";
}

type Successor = Omit<Event, "kind">;

/**
 * Yields the operator's plan up to each of its actions, and every event. After each it also yields the earlier plan, as
 * with a stale cache, or an operator that was replaced while it acted.
 */
function* successors(world: World, view: WorldCache, bounds: Bounds, reasons: Set<string>): Generator<Successor> {
  if (world.gone) return;
  const { scenario } = view;
  const plan = view.plan(world);
  for (const each of plan.decisions)
    reasons.add(
      `${each.topic} ${each.kind === "act" ? each.action.reason : each.kind === "remember" ? "remember" : each.reason}`,
    );
  const size = plan.actions.length;
  for (let count = 0; count <= size; count += 1) {
    const act = performPrefix(world, plan, count, scenario, false);
    yield count === size ? { ...act, breach: act.breach ?? checkEvictionWithoutKey(act.next) } : act;
    if (count > 0) yield applyStalePlan(act.next, act.label, plan, scenario, false);
  }
  for (const each of possibleEvents(world, scenario, bounds)) {
    yield each;
    if (size > 0) yield applyStalePlan(each.next, each.label, plan, scenario, isSurprise(each));
  }
}

const isSurprise = ({ kind }: Event) => kind === "fault" || kind === "change";

function applyStalePlan(world: World, after: string, plan: Plan, scenario: Scenario, lenient: boolean): Successor {
  const { label, next, breach } = performPrefix(world, plan, plan.actions.length, scenario, lenient);
  return { label: `${after}; from before it ${label}`, next, breach };
}
