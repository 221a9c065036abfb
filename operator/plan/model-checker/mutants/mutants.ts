/** Ways to break the planner that look like an honest mistake, each with the scenario that reveals it. */
import type { Edit } from "../../../../lib/testing/source-text-patch.ts";

export interface PlannerMutant {
  readonly name: string;
  /** The rule that the mutant drops. */
  readonly breaks: string;
  readonly edits: readonly Edit[];
  readonly scenario: string;
  readonly faults: number;
  readonly changes: number;
  /** Checks safety rules only; otherwise a world that does not converge would be found first. */
  readonly safety?: boolean;
  /** Breaking any of these rules counts as caught. */
  readonly violates: readonly string[];
}

const plan = (file: string, search: string, replace: string): Edit => ({
  file: `operator/plan/${file}`,
  search,
  replace,
});

export const mutants: readonly PlannerMutant[] = [
  {
    name: "budget ignored",
    breaks: "a restart is granted whatever else is down",
    edits: [
      plan(
        "disruption/lock.ts",
        "return left >= chain.quorum ? undefined : atRisk(left, chain.quorum, claim);",
        "return left >= 0 ? undefined : atRisk(left, chain.quorum, claim);",
      ),
    ],
    scenario: "rollout",
    faults: 1,
    changes: 1,
    violates: ["power within the budget"],
  },
  {
    name: "budget checked once",
    breaks: "the lock, once acquired, is used whatever failed since",
    edits: [
      plan(
        "disruption/lock.ts",
        "const wanted = granted !== undefined && obstacle === undefined;",
        "const wanted = granted !== undefined;",
      ),
    ],
    scenario: "rollout",
    faults: 1,
    changes: 1,
    violates: ["power within the budget"],
  },
  {
    name: "cache trusted",
    breaks: "a broken pod is deleted even if it has recovered since it was seen",
    edits: [
      plan("rollout/rolling-update.ts", 'version: voting === "no" ? pod.version : undefined,', "version: undefined,"),
    ],
    scenario: "rollout",
    faults: 1,
    changes: 1,
    violates: ["power within the budget"],
  },
  {
    name: "lock forgotten",
    breaks: "a held lock does not block other claims",
    edits: [
      plan(
        "disruption/lock.ts",
        "  if (lock) return continueDisruption(facts, lock, claims);",
        "  if (lock?.transaction) return continueDisruption(facts, lock, claims);",
      ),
      plan(
        "disruption/lock.ts",
        'return { actions: [{ kind: "acquire-lock", claim, version, reason, message }], waits: [...waits, ...others] };',
        'return { actions: lock ? claims.flatMap((each) => each.steps(lock)) : [{ kind: "acquire-lock", claim, version, reason, message }], waits: [...waits, ...others] };',
      ),
    ],
    scenario: "rollout",
    faults: 0,
    changes: 1,
    safety: true,
    violates: ["power within the budget"],
  },
  {
    name: "lock cleared early",
    breaks: "the lock is released before the seat is seen voting again, and unobserved seats count as voting",
    edits: [
      plan(
        "disruption/lock.ts",
        'if (chain.voting.get(seat) === "yes" || now - lock.acquiredAt >= recoveryTimeoutMs) return undefined;',
        "if (now >= lock.acquiredAt) return undefined;",
      ),
      plan(
        "disruption/lock.ts",
        '(chain.voting.get(id) === "yes" ? sum + power : sum), 0);',
        "(chain.voting.get(id) !== undefined ? sum + power : sum), 0);",
      ),
      plan(
        "rollout/rolling-update.ts",
        'chain.voting.get(member.id) !== "yes",',
        "chain.voting.get(member.id) === undefined,",
      ),
    ],
    scenario: "rollout",
    faults: 0,
    changes: 1,
    violates: ["power within the budget"],
  },
  {
    name: "identity reused",
    breaks: "a lost volume is made again under its old name",
    edits: [
      plan("bootstrap.ts", "  if (!memory.volumeSeen)\n", "  if (identities.length === 0 || !memory.volumeSeen)\n"),
    ],
    scenario: "repair",
    faults: 1,
    changes: 0,
    violates: ["one key per name"],
  },
  {
    name: "memory written late",
    breaks: "a volume is made before its generation stands in the status",
    edits: [plan("bootstrap.ts", "return remember(known + 1, false,", "return remember(known, false,")],
    scenario: "repair",
    faults: 1,
    changes: 0,
    violates: ["one key per name", "no action repeated for ever", "every state converges"],
  },
  {
    name: "end not confirmed",
    breaks: "a pod whose node does not answer is released, and started elsewhere",
    edits: [
      plan(
        "membership/repair.ts",
        'pod !== undefined && (pod.state === "ended" || (pod.state === "unscheduled" && pod.deleting));',
        'pod !== undefined && (pod.state === "ended" || pod.deleting);',
      ),
    ],
    scenario: "rollout",
    faults: 1,
    changes: 1,
    safety: true,
    violates: ["one pod per identity"],
  },
  {
    name: "named identity deleted",
    breaks: "a lost identity is deleted even if a set names it",
    edits: [
      plan(
        "derived-facts.ts",
        "return identity.named || warm || seats.some(",
        "return (identity.named && identity.loss === undefined) || warm || seats.some(",
      ),
    ],
    scenario: "repair",
    faults: 1,
    changes: 0,
    safety: true,
    violates: ["named identities stay", "one pod per identity"],
  },
  {
    name: "pending transaction forgotten",
    breaks: "an identity named only by a pending transaction can be deleted",
    edits: [plan("derived-facts.ts", "...(snapshot.lock?.identities ?? []),", "")],
    scenario: "scale",
    faults: 0,
    changes: 2,
    violates: ["named identities stay"],
  },
  {
    name: "countdown per operator",
    breaks: "the countdown restarts in every reconcile",
    edits: [
      plan(
        "derived-facts.ts",
        "const remembered = memory.lost.find((each) => each.identity === name);",
        "const remembered = memory.lost.find((each) => each.identity === name && each.since === now);",
      ),
    ],
    scenario: "repair",
    faults: 1,
    changes: 0,
    violates: ["every state converges", "no action repeated for ever"],
  },
  {
    name: "learners kept",
    breaks: "learners that are on their way nowhere stay on the chain's list",
    edits: [plan("plan.ts", "  planDismissals,\n", "")],
    scenario: "repair",
    faults: 2,
    changes: 0,
    violates: ["every state converges"],
  },
  {
    name: "evictions beside the lock",
    breaks: "as many may be evicted while the operator takes a seat itself",
    edits: [
      plan("disruption/budgets.ts", "const taken = lock?.power ?? 0;", "const taken = lock === undefined ? 0 : 0;"),
    ],
    scenario: "rollout",
    faults: 1,
    changes: 1,
    violates: ["power within the budget"],
  },
  {
    name: "evictions without the key",
    breaks: "the budget stays open although an evicted validator could not start again",
    edits: [plan("disruption/budgets.ts", "key ? Math.min(down, tolerated) : tolerated;", "tolerated;")],
    scenario: "a lost wrapping key",
    faults: 1,
    changes: 0,
    violates: ["no voter stops without the key"],
  },
  {
    name: "restarts without the key",
    breaks: "a rolling update stops a voter that could not start again",
    edits: [plan("rollout/rolling-update.ts", "  return waitForKey(facts);", "  return undefined;")],
    scenario: "a lost wrapping key",
    faults: 1,
    changes: 1,
    violates: ["no voter stops without the key"],
  },
  {
    name: "budget not awaited",
    breaks: "a voter is restarted although the budget that keeps evictions away was not written",
    edits: [plan("dependence.ts", "return takesPower(action) || admitsLearners", "return admitsLearners")],
    scenario: "rollout",
    faults: 1,
    changes: 1,
    violates: ["power within the budget"],
  },
  {
    name: "refusal ends the round",
    breaks: "an action that is refused holds up all later ones",
    edits: [plan("dependence.ts", "(earlier) => dependsOn(action, earlier)", "() => true")],
    scenario: "refusals",
    faults: 1,
    changes: 1,
    violates: ["every state converges"],
  },
  {
    name: "seat taken before catching up",
    breaks: "the set names an identity that follows nothing yet",
    edits: [plan("membership/repair.ts", "?? waitForCatchUp(chain, successor)", "?? undefined")],
    scenario: "repair",
    faults: 2,
    changes: 0,
    violates: ["every state converges", "power within the budget"],
  },
  {
    name: "coverage ignored",
    breaks: "a required region may be left without a vote",
    edits: [
      plan(
        "disruption/lock.ts",
        "if (of(members) >= minPower && of(rest) < minPower)",
        "if (of(members) >= minPower && of(rest) < minPower - 1_000)",
      ),
      // The scenario's required region is in a residency zone, whose own rule would protect it.
      plan("disruption/lock.ts", "!covers(confirmedPower(left, chain))", "false"),
    ],
    scenario: "settlement kept",
    faults: 1,
    changes: 1,
    violates: ["settlement kept"],
  },
  {
    name: "set moves more than spare",
    breaks: "a change of the set does not count who is down",
    edits: [
      plan(
        "disruption/lock.ts",
        "return left >= quorum ? undefined : atRisk(left, quorum, claim);",
        "return left >= 0 ? undefined : atRisk(left, quorum, claim);",
      ),
    ],
    scenario: "scale",
    faults: 1,
    changes: 1,
    violates: ["power within the budget"],
  },
  {
    name: "no evidence is success",
    breaks: "a canary that was not shown to be worse is promoted",
    edits: [
      plan(
        "rollout/canary.ts",
        "  return { ...updated, outcome: { kind: verdict.kind, message, at: now } };",
        '  const kind = verdict.kind === "Abort" ? "Abort" : "Promote";\n  return { ...updated, outcome: { kind, message, at: now } };',
      ),
    ],
    scenario: "canary without samples",
    faults: 0,
    changes: 1,
    violates: ["trials stay small"],
  },
  {
    name: "canary unbounded",
    breaks: "seats of any power get the overrides on trial",
    edits: [
      plan("rollout/canary.ts", "while (chosen.length < canary.seats) {", "while (chosen.length < seats.length) {"),
      plan("rollout/canary.ts", "    power([...chosen, seat]) <= chain.fault &&\n", ""),
      plan(
        "rollout/canary.ts",
        "  if (seats.length < canary.seats) return undefined;\n  const { trial, terms } = canary;",
        "  const { trial, terms } = canary;",
      ),
    ],
    scenario: "canary",
    faults: 0,
    changes: 1,
    violates: ["trials stay small"],
  },
  {
    name: "verdict forgotten",
    breaks: "overrides that were aborted are tried again and again",
    edits: [
      plan(
        "rollout/canary.ts",
        "  return trial ? advanceTrial(facts, chain, canary, trial) : beginTrial(facts, chain, canary);",
        "  const next = trial ? advanceTrial(facts, chain, canary, trial) : beginTrial(facts, chain, canary);\n  return next?.outcome ? undefined : next;",
      ),
    ],
    scenario: "canary that is worse",
    faults: 0,
    changes: 1,
    violates: ["every state converges", "no action repeated for ever"],
  },
  {
    name: "mismatch ignored",
    breaks: "a green whose state differs goes on",
    edits: [plan("blue-green/green-health.ts", "firstFault(greens, (green) => checkStateRoot(facts, green)) ??", "")],
    scenario: "blue-green that computes another state",
    faults: 0,
    changes: 1,
    violates: ["proven before it votes"],
  },
  {
    name: "checkpoint not awaited",
    breaks: "seats move before the state is saved",
    edits: [
      plan(
        "blue-green/stages.ts",
        "!promotionWindow(facts, rollout) && isSaved(facts, rollout)",
        "!promotionWindow(facts, rollout)",
      ),
    ],
    scenario: "blue-green",
    faults: 0,
    changes: 1,
    violates: ["proven before it votes"],
  },
  {
    name: "steps not analysed",
    breaks: "the next seat moves before anything speaks for the last one",
    edits: [plan("blue-green/plan.ts", "if (!step.passed)", "if (!step)")],
    scenario: "blue-green that is measured to be worse",
    faults: 0,
    changes: 1,
    violates: ["proven before it votes"],
  },
  {
    name: "failure forgotten",
    breaks: "a release that was rolled back is tried again, and again",
    edits: [
      plan(
        "blue-green/stages.ts",
        "    memory.failedRollout?.revision !== wantedRelease(facts)\n",
        "    memory.failedRollout?.revision !== desired.name\n",
      ),
    ],
    scenario: "blue-green that crashes",
    faults: 0,
    changes: 1,
    violates: ["no action repeated for ever"],
  },
];
