/**
 * Tries overrides on a few seats before any other seat gets them. The planner's memory holds the trial: the chosen
 * seats are written before a pod is restarted, and measurements are kept there too, so that the trial survives a
 * restart of the operator. Only evidence promotes the overrides; any other end sends the seats back to the spec.
 */

import { evaluateAnalysis, type Tally, type Verdict, withWindow } from "../../analysis/promote-or-abort-verdict.ts";
import { tolerableLoss } from "../../api/wording.ts";
import { type Chain, isNodeReachable } from "../chain-state.ts";
import type { Facts, Identity, Seat } from "../derived-facts.ts";
import type { DesiredCanary } from "../desired-state.ts";
import { describeWindowWait } from "../disruption/maintenance-windows.ts";
import type { CanaryOutcome, CanaryTrial } from "../observed-state-types.ts";
import { regionPower } from "../placement.ts";
import { trialOf } from "../revision-for-pod.ts";
import type { ApiStatus, Planned } from "../status-form.ts";
import { type Decision, wait } from "../sub-planner-decision-types.ts";
import { formatTime } from "../time.ts";

/** How long one seat may take to vote with the overrides, at first and after an interruption, ms. */
const startTimeoutMs = 300_000;
/** Part of the duration, at most a minute, that is not compared because a process is slower right after its start. */
const warmUpMs = ({ duration }: DesiredCanary) => Math.min(60_000, Math.ceil(duration / 6));
/** Maximum windows in one trial, so that the status does not become a time series. */
const maxWindows = 30;
const minWindowMs = 2_000;

/** Measurements that the planner asks for. */
export interface SamplingRequest {
  /** Length of a window, ms. */
  readonly every: number;
}

/** Says why a pod has to run another revision. */
export function describeRevisionChange(
  facts: Facts,
  { name, seat }: Pick<Identity, "name" | "seat">,
): RevisionChangeReason {
  const trial = trialOf(facts);
  const { kind, message = "" } = trial?.outcome ?? {};
  if (kind === "Promote")
    return { reason: "CanaryPromoted", message: `${name} lacks the overrides that the canary proved` };
  if (!trial?.seats.includes(seat))
    return {
      reason: "RevisionOutdated",
      message: `${name} runs another release or other settings than the spec asks for`,
    };
  return kind === undefined
    ? { reason: "CanaryStarting", message: `${name} does not run the revision of its trial yet` }
    : { reason: outcomeReason[kind], message: `${name} goes back to the spec's revision (${message.slice(0, 600)})` };
}

interface RevisionChangeReason {
  readonly reason: string;
  /** A sentence without its full stop. */
  readonly message: string;
}

export const outcomeReason = {
  Promote: "CanaryPromoted",
  Abort: "CanaryAborted",
  Inconclusive: "CanaryInconclusive",
} as const;

/** Asks for samples while seats have the overrides, and after every analysed step of a promotion. */
export function samplingRequestOf(facts: Facts): SamplingRequest | undefined {
  const { canary } = facts.desired;
  if (facts.memory.rollout?.step) return { every: minWindowMs };
  const trial = trialOf(facts);
  return canary && trial && !trial.outcome ? { every: Math.max(minWindowMs, canary.duration / maxWindows) } : undefined;
}

/** Says what the trial waits for. The condition reports a trial that has ended. */
export function planCanary(facts: Facts): readonly Decision[] {
  const { canary } = facts.desired;
  const { chain } = facts;
  if (!canary || !chain || changesNothing(facts)) return [];
  const trial = trialOf(facts);
  if (trial?.outcome) return [];
  if (trial?.since !== undefined && trial.idleSince === undefined)
    return [wait("Canary", "CanaryAnalyzing", describeProgress(facts, canary, trial, trial.since))];
  if (trial) {
    const open = trial.seats.filter((id) => !runsTrial(facts, chain, canary, id)).join(", ");
    const begins = trial.since === undefined ? "begins" : "goes on";
    return [wait("Canary", "CanaryStarting", `The canary ${begins} when ${open} votes with the overrides.`)];
  }
  const unready = findStartBlocker(facts, chain);
  if (unready) return [wait("Canary", "CanaryPending", unready)];
  const chosen = chooseSeats(facts, chain, canary);
  if (chosen.length === canary.seats) return [];
  const message = `${chosen.length} of ${canary.seats} canary seats can be chosen. Their voting power may not exceed ${tolerableLoss(chain.fault)}, and each required region needs enough without them. Lower canary.seats, give regions more seats, or set disruption.allowSettlementPause.`;
  return [wait("Canary", "CanaryInsufficientSeats", message)];
}

/** Whether the spec already says the same as the overrides. */
const changesNothing = ({ desired }: Pick<Facts, "desired">) =>
  desired.canary?.promotedRevision === desired.podRevision;

function describeProgress(facts: Facts, canary: DesiredCanary, { seats, tallies }: CanaryTrial, since: number): string {
  const verdict = evaluateAnalysis(canary.analysis, tallies);
  return `${seats.join(", ")} run with the overrides until ${formatTime(since + canary.duration)}. So far ${verdictSummary[verdict.kind]}: ${verdict.message}${problemOf(facts)}`;
}
const problemOf = ({ snapshot }: Facts) => (snapshot.analysis?.problem ? ` ${snapshot.analysis.problem}` : "");
const verdictSummary = {
  Promote: "they are not worse",
  Abort: "they are worse",
  Inconclusive: "nothing is proven",
} as const;

/** The memory of the trial that follows from this snapshot. */
export function nextTrial(facts: Facts): CanaryTrial | undefined {
  const { desired, snapshot, chain, layout, now } = facts;
  const { canary } = desired;
  if (!canary) return undefined;
  const trial = trialOf(facts);
  if (trial?.outcome || snapshot.swarm.deleting) return trial;
  const idle = trial && { ...trial, idleSince: trial.idleSince ?? now, chosenAt: 0 };
  if (desired.paused) return idle;
  // Seats on trial stop with the others, which says nothing about them. The trial begins anew when the swarm wakes.
  if (desired.hibernate) return undefined;
  if (trial && isInterrupted(facts, trial)) return idle;
  if (!chain?.trusted || layout.kind === "refused") return trial;
  return trial ? advanceTrial(facts, chain, canary, trial) : beginTrial(facts, chain, canary);
}

/**
 * Whether a seat is silent because its pod was disrupted: its node is drained or lost, or a user restarts it. That says
 * nothing about the overrides.
 */
function isInterrupted(facts: Facts, { seats }: CanaryTrial): boolean {
  return seats.some((id) => {
    const pod = podOf(facts, id);
    const isAway =
      !pod || pod.deleting || pod.state === "unscheduled" || pod.nodeLost || !isNodeReachable(pod, facts.snapshot);
    const isMember = facts.seats.some((seat) => seat.id === id && seat.member);
    return isAway && isMember && facts.chain?.voting.get(id) !== "yes";
  });
}

/** Leaves out the time of an interruption, and what was measured meanwhile. */
function resumeTrial(trial: CanaryTrial, canary: DesiredCanary, now: number): CanaryTrial {
  const { since, idleSince } = trial;
  if (idleSince === undefined) return trial;
  const going = { ...trial, idleSince: undefined, chosenAt: trial.chosenAt || now };
  return since === undefined
    ? going
    : { ...going, since: since + now - idleSince, countedUntil: now + warmUpMs(canary) };
}

function beginTrial(facts: Facts, chain: Chain, canary: DesiredCanary): CanaryTrial | undefined {
  if (changesNothing(facts) || findStartBlocker(facts, chain)) return undefined;
  const seats = chooseSeats(facts, chain, canary).map(({ id }) => id);
  if (seats.length < canary.seats) return undefined;
  const { trial, terms } = canary;
  const fresh = { since: undefined, countedUntil: 0, tallies: [], outcome: undefined };
  return { trial, terms, seats, chosenAt: facts.now, ...fresh };
}

/**
 * Says why a trial cannot begin yet. A trial needs the other seats as the spec has them, for comparison, and nothing
 * else under way.
 */
function findStartBlocker({ seats, desired, snapshot, memory, now }: Facts, chain: Chain): string | undefined {
  // Other sites' seats are not measured, so such a trial could only end inconclusive.
  if (desired.canary && desired.canary.seats >= desired.replicas)
    return "The canary needs a seat in this cluster to compare with. Raise replicas above canary.seats.";
  if (memory.rollout) return "The canary begins when the rollout has ended.";
  if (snapshot.lock || chain.pending)
    return "The canary begins when the current restart or change of validators has ended.";
  const window = describeWindowWait(desired, now);
  if (window !== undefined) return window;
  const open = seats.filter(
    ({ id, plan, holder, member }) =>
      plan && (holder?.pod?.revision !== desired.podRevision || !member?.power || chain.voting.get(id) !== "yes"),
  );
  return open.length === 0
    ? undefined
    : `The canary begins when every seat votes with the spec's revision: ${open.map(({ id }) => id).join(", ")} does not yet.`;
}

/**
 * Chooses the canary seats: over as many regions as possible, the lightest seats first, ties by name; together never
 * more than F power.
 */
function chooseSeats({ seats, desired }: Facts, chain: Chain, canary: DesiredCanary): readonly Seat[] {
  const chosen: Seat[] = [];
  const power = (of: readonly Seat[]) => of.reduce((sum, { member }) => sum + (member?.power ?? 0), 0);
  const inRegion = (region: string | undefined) => chosen.filter(({ plan }) => plan?.region === region);
  const covered = (seat: Seat) => {
    const region = seat.plan?.region ?? "";
    const minPower = chain.current.requiredRegions[region] ?? 0;
    const held = regionPower(chain.current.members, region);
    return desired.allowSettlementPause || held - power([...inRegion(region), seat]) >= minPower;
  };
  const fits = (seat: Seat) =>
    seat.plan !== undefined &&
    seat.member !== undefined &&
    !chosen.includes(seat) &&
    power([...chosen, seat]) <= chain.fault &&
    covered(seat);
  const cost = (seat: Seat) => [inRegion(seat.plan?.region).length, seat.member?.power ?? 0] as const;
  while (chosen.length < canary.seats) {
    const [next] = seats
      .filter(fits)
      .toSorted((a, b) => cost(a)[0] - cost(b)[0] || cost(a)[1] - cost(b)[1] || (a.id < b.id ? -1 : 1));
    if (!next) break;
    chosen.push(next);
  }
  return chosen;
}

const podOf = ({ seats }: Facts, id: string) => seats.find((seat) => seat.id === id)?.holder?.pod;

const runsTrial = (facts: Facts, chain: Chain, { revision }: DesiredCanary, id: string) =>
  podOf(facts, id)?.revision === revision && chain.voting.get(id) === "yes";

function advanceTrial(facts: Facts, chain: Chain, canary: DesiredCanary, known: CanaryTrial): CanaryTrial | undefined {
  const { now, seats } = facts;
  const { terms } = canary;
  // A seat was scaled away. The trial begins anew with others.
  if (!known.seats.every((id) => seats.some((seat) => seat.id === id && seat.plan && seat.member))) return undefined;
  // The interruption lasts until all of its seats vote, or have had their time for that.
  if (known.idleSince !== undefined && known.seats.some((id) => chain.voting.get(id) !== "yes")) {
    if (known.chosenAt === 0) return { ...known, chosenAt: now };
    if (now - known.chosenAt < startTimeoutMs * known.seats.length) return known;
  }
  const before = resumeTrial(known, canary, now);
  // Measurements against another margin say nothing about this one.
  const trial = before.terms === terms ? before : { ...before, terms, tallies: [] };
  const ended = (kind: CanaryOutcome["kind"], message: string): CanaryTrial => ({
    ...trial,
    outcome: { kind, message, at: now },
  });
  if (trial.since === undefined) {
    const open = trial.seats.filter((id) => !runsTrial(facts, chain, canary, id));
    if (open.length === 0) return { ...trial, since: now };
    // A restart in progress ends when its lock is released, at the latest after the same time.
    const isRestarting = open.some((id) => facts.snapshot.lock?.seats.includes(id));
    if (isRestarting || now - trial.chosenAt < startTimeoutMs * trial.seats.length) return trial;
    // A seat that still waits for its restart, because another one is down, says nothing about the overrides.
    const tried = open.filter((id) => podOf(facts, id)?.revision === canary.revision).join(", ");
    return tried === ""
      ? ended("Inconclusive", `${open.join(", ")} could not be restarted with the overrides in time.`)
      : ended("Abort", `${tried} did not vote with the overrides in time.`);
  }
  const over = now - trial.since >= canary.duration;
  const silent = trial.seats.find((id) => chain.voting.get(id) === "no");
  // A single seat cannot show whether the overrides are at fault. While its pod counts as ready, its machine may have
  // died: the cluster notes that after most of a minute.
  if (silent && (over || !podOf(facts, silent)?.ready))
    return ended("Inconclusive", `${silent} stopped voting while it ran with the overrides.`);

  const updated = addNewWindows(facts, canary, trial, trial.since);
  const verdict = evaluateAnalysis(canary.analysis, updated.tallies);
  if (verdict.kind !== "Abort" && !over) return updated;
  const message = `${verdict.message}${verdict.kind === "Inconclusive" ? problemOf(facts) : ""}`;
  return { ...updated, outcome: { kind: verdict.kind, message, at: now } };
}

/** Adds the windows that are not counted yet. */
function addNewWindows({ snapshot }: Facts, canary: DesiredCanary, trial: CanaryTrial, since: number): CanaryTrial {
  const from = Math.max(trial.countedUntil, since + warmUpMs(canary));
  const changed = new Set(trial.seats);
  const fresh = (snapshot.analysis?.windows ?? []).filter((window) => window.from >= from && window.to > window.from);
  let { countedUntil, tallies } = trial;
  for (const window of fresh) {
    tallies = withWindow(tallies, canary.analysis, window, changed);
    countedUntil = window.to;
  }
  return { ...trial, countedUntil, tallies };
}

/** User-facing status of a canary. */
export interface CanaryStatus extends Omit<Planned<ApiStatus["canary"]>, "analysis"> {
  readonly verdict: Verdict;
}

/** Describes the canary; undefined when the spec asks for none. `trial` is the result of `nextTrial`. */
export function describeCanary(
  facts: Facts,
  trial: CanaryTrial | undefined,
  decisions: readonly Decision[],
): CanaryStatus | undefined {
  const { canary } = facts.desired;
  if (!canary) return undefined;
  const tallies: readonly Tally[] = trial?.tallies ?? [];
  const verdict = evaluateAnalysis(canary.analysis, tallies);
  const waiting = decisions.find((each) => each.kind === "wait" && each.topic === "Canary");
  const since = trial?.since;
  return {
    stage: stageOf(trial),
    seats: trial?.seats ?? [],
    revision: canary.revision,
    since,
    until: since === undefined ? undefined : since + canary.duration,
    verdict,
    message: trial?.outcome?.message ?? (changesNothing(facts) ? "The spec says the same as the overrides." : ""),
    waitingFor: waiting?.kind === "wait" && !trial?.outcome ? waiting.message : "",
  };
}

function stageOf(trial: CanaryTrial | undefined): CanaryStatus["stage"] {
  if (!trial) return "Waiting";
  if (trial.outcome)
    return ({ Promote: "Promoted", Abort: "Aborted", Inconclusive: "Inconclusive" } as const)[trial.outcome.kind];
  return trial.since === undefined ? "Starting" : "Watching";
}
