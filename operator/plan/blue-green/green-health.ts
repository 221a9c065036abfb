/** Evaluates the green identities: which faults implicate their release, and for how long. */

import { tolerableLoss } from "../../api/wording.ts";
import type { Chain } from "../chain-state.ts";
import { hasCrashed } from "../crashes.ts";
import { type Facts, type Identity, isGivenUp, type Seat } from "../derived-facts.ts";
import { lossInWords } from "../loss-in-words.ts";
import { heightOf } from "../membership/governed-changes.ts";
import type { LossReason } from "../observed-state-types.ts";
import { hasSettings, settingsIdOf } from "../revision-name.ts";
import { type BlueGreenPair, blueName, type GreenRollout, greenName, type UnhealthyGreen } from "../rollout-state.ts";
import { referenceOfBlues, shadowOf } from "./evidence.ts";

/** A seat of the rollout with its two identities, as far as they exist. */
export interface GreenSeat {
  readonly pair: BlueGreenPair;
  readonly seat: Seat;
  readonly green: Identity | undefined;
  readonly blue: Identity | undefined;
  /** Whether the green identity holds the seat. */
  readonly moved: boolean;
  readonly power: number;
}

/** The rollout's seats that the spec still asks for. */
export function greenSeats({ seats }: Facts, rollout: GreenRollout): readonly GreenSeat[] {
  return rollout.seats.flatMap((pair) => {
    const seat = seats.find(({ id }) => id === pair.seat);
    if (!seat?.plan || !seat.member) return [];
    const named = (name: string) => seat.identities.find((each) => each.name === name);
    const green = named(greenName(pair));
    const moved = seat.holder !== undefined && seat.holder === green;
    return [{ pair, seat, green, blue: named(blueName(pair)), moved, power: seat.member.power }];
  });
}

/** The greens of those seats; undefined where one does not exist yet. */
export const greensOf = (facts: Facts, rollout: GreenRollout) => greenSeats(facts, rollout).map(({ green }) => green);

/** Losses that are not blamed on the release. */
const infrastructureLosses: readonly LossReason[] = [
  "volume-gone",
  "node-unreachable",
  "unscheduled",
  "replaced",
  "corrupt",
];

/** Whether a green is down for a reason other than its release: its node, its volume, a setting or a user's command. */
const isExcused = (facts: Facts, green: Identity | undefined): boolean =>
  green === undefined ||
  facts.desired.replaced.includes(green.name) ||
  mayFailBySetting(facts, green) ||
  (green.loss
    ? infrastructureLosses.includes(green.loss.reason)
    : green.pod?.state !== "running" || !green.pod.started || green.pod.deleting);

/**
 * Whether a setting, and not the release, may be why the green fails: no seat votes with its new settings, or it ran
 * out of memory after a change of resources.
 */
function mayFailBySetting({ seats, chain, desired, memory: { rollout } }: Facts, { pod }: Identity): boolean {
  if (!pod || !rollout) return false;
  const isResized = rollout.stage === "Promoted" && rollout.resources !== desired.resources;
  if (isResized && pod.lastEnd?.reason === "OOMKilled") return true;
  if (hasSettings(pod, rollout.settings ?? "")) return false;
  const settings = settingsIdOf(pod.revision);
  return !seats.some(({ id, holder }) => hasSettings(holder?.pod, settings) && chain?.voting.get(id) === "yes");
}

/** Leaves out greens that are excused, once the release is promoted: they come back, or others take their seats. */
const stayingSeats = (facts: Facts, rollout: GreenRollout): readonly GreenSeat[] =>
  greenSeats(facts, rollout).filter(({ green }) => rollout.stage !== "Promoted" || !isExcused(facts, green));

/** Why a rollout is rolled back. `retryable`: the release is not at fault, so it is retried. */
export interface Fault {
  readonly reason: string;
  readonly message: string;
  readonly retryable: boolean;
}
const fault = (reason: string, message: string, retryable = false): Fault => ({ reason, message, retryable });

/**
 * How long a green member may be silent, ms. A quorum's reports prove the silence at once; only a restart excuses it.
 */
const silentTimeoutMs = 3_000;
/**
 * Added to the identity timeout when a green is silent after the promotion or a hibernation, or its pod is not running:
 * it may restart on another node, or start late.
 */
const restartGraceMs = 60_000;
/** How long a learner that had caught up may stand still, ms: its machine may be busy. */
const stalledTimeoutMs = 30_000;
/** Blocks that a green may be behind: a lost message explains one or two, and a quiet chain takes long to make many. */
const maxLagBlocks = 8;
const timeoutsMs = { silent: silentTimeoutMs, behind: stalledTimeoutMs };

/** Greens that are silent, behind or unreported, each with the time when that was first seen. */
export function findUnhealthyGreens(facts: Facts, chain: Chain, rollout: GreenRollout): readonly UnhealthyGreen[] {
  return stayingSeats(facts, rollout).flatMap(({ green, seat, moved }): readonly UnhealthyGreen[] => {
    const reason = green && whyUnhealthy(chain, rollout, green, seat, moved);
    if (!green || !reason) return [];
    const before = rollout.unhealthy.find(({ identity }) => identity === green.name);
    // A learner that still advances will catch up, however slow its machine is, so each new height resets its deadline.
    const height = reason === "behind" ? heightOf(green.report) : undefined;
    const since = before?.reason === reason && before.height === height ? before.since : facts.now;
    return [{ identity: green.name, reason, since, ...(height === undefined ? {} : { height }) }];
  });
}

function whyUnhealthy(
  chain: Chain,
  { caughtUp }: GreenRollout,
  green: Identity,
  seat: Seat,
  moved: boolean,
): UnhealthyGreen["reason"] | undefined {
  // A new leader among the operators has not received every report yet, but the pod's state stands in the API.
  const unheard = green.pod?.state === "running" ? undefined : "unreported";
  if (moved) {
    const voting = chain.voting.get(seat.id);
    return voting === "yes" ? undefined : voting === "no" ? "silent" : unheard;
  }
  if (!caughtUp.includes(green.name)) return undefined;
  const height = heightOf(green.report);
  if (height < 0) return unheard;
  return height < chain.height - maxLagBlocks ? "behind" : undefined;
}

/** The first fault that speaks against the release, or against going on with it. */
export function findReleaseFault(facts: Facts, chain: Chain, rollout: GreenRollout): Fault | undefined {
  const greens = greenSeats(facts, rollout).flatMap(({ green }) => green ?? []);
  const staying = stayingSeats(facts, rollout);
  return (
    firstFault(greens, (green) => checkStateRoot(facts, green)) ??
    firstFault(greens, (green) => checkReference(facts, green)) ??
    firstFault(greens, (green) => (mayFailBySetting(facts, green) ? undefined : checkCrashed(green))) ??
    firstFault(staying, ({ green }) => green && checkLost(green)) ??
    firstFault(staying, checkVanished) ??
    firstFault(rollout.unhealthy, (each) => checkUnhealthyTimeout(facts, chain, rollout, each)) ??
    checkDeadline(facts, rollout)
  );
}

function firstFault<T>(all: readonly T[], check: (each: T) => Fault | undefined): Fault | undefined {
  for (const each of all) {
    const found = check(each);
    if (found) return found;
  }
  return undefined;
}

/** How long to wait for a quarantined green's next chain report, which shows both state roots, ms. */
const evidenceTimeoutMs = 5_000;

function checkStateRoot({ now }: Facts, { name, report, loss }: Identity): Fault | undefined {
  const mismatch = shadowOf(report)?.mismatch ?? report?.replay?.mismatch;
  if (mismatch)
    return fault(
      "StateRootMismatch",
      `${name} computed another ledger than the other validators agreed on, so its release is not safe: height ${mismatch.height}, expected ${mismatch.expected}, computed ${mismatch.computed}.`,
    );
  if (report?.replay?.failure)
    return fault(
      "ReplayFailed",
      `${name} could not execute a block that the chain has executed, so its release is not safe: ${report.replay.failure}`,
    );
  if (loss?.reason === "quarantined" && now - loss.since >= evidenceTimeoutMs)
    return fault(
      "GreenQuarantined",
      `${name} stopped itself, because its ledger differs from the one that the other validators agreed on. See its log.`,
    );
  return undefined;
}

function checkReference(facts: Facts, { name, report }: Identity): Fault | undefined {
  const own = report?.reference;
  const known = own && referenceOfBlues(facts);
  if (!own || own.input !== known?.input || own.root === known.root) return undefined;
  return fault(
    "ReferenceMismatch",
    `${name} computed another ledger from the reference payments than the blue (old) validators, so its release is not safe: expected ${known.root}, computed ${own.root}.`,
  );
}

function checkCrashed({ name, pod }: Identity): Fault | undefined {
  if (!pod || !hasCrashed(pod)) return undefined;
  const { lastEnd } = pod;
  return lastEnd?.reason === "OOMKilled"
    ? fault("GreenOutOfMemory", `${name} used more memory than resources.limits.memory allows and was ended.`)
    : fault("GreenCrashed", `${name} ended by itself with exit code ${lastEnd?.exitCode}. See its log.`);
}

const checkLost = ({ name, loss }: Identity): Fault | undefined =>
  loss?.due ? fault("GreenLost", `${name} is lost: ${lossInWords[loss.reason]}.`, true) : undefined;

/** The fault of a green identity that was made and has neither pod nor volume any more. */
function checkVanished({ pair, seat: { memory }, green }: GreenSeat): Fault | undefined {
  const volumeSeen =
    memory !== undefined && (memory.generation > pair.green || (memory.generation === pair.green && memory.volumeSeen));
  return volumeSeen && !green ? fault("GreenLost", `${greenName(pair)} no longer exists.`, true) : undefined;
}

function checkUnhealthyTimeout(
  facts: Facts,
  chain: Chain,
  { stage, caughtUp }: GreenRollout,
  { identity, reason, since }: UnhealthyGreen,
): Fault | undefined {
  const { now, desired, identities } = facts;
  const isAway = reason === "silent" && (stage === "Promoted" || !caughtUp.includes(identity));
  const limit = reason === "unreported" || isAway ? desired.identityTimeout + restartGraceMs : timeoutsMs[reason];
  if (now - since < limit) return undefined;
  const seconds = `${limit / 1_000} s`;
  const green = identities.find(({ name }) => name === identity);
  const retryable = isExcused(facts, green);
  switch (reason) {
    case "silent":
      return fault(
        "GreenSilent",
        `${identity} holds its seat, but the other validators have received no vote from it for ${seconds}.`,
        retryable,
      );
    case "behind":
      return fault(
        "GreenStalled",
        `${identity} has stood still for ${seconds}, more than ${maxLagBlocks} blocks behind height ${chain.height}.`,
      );
    case "unreported":
      return fault("GreenUnreachable", `The pod of ${identity} has not run for ${seconds}.`, retryable);
  }
}

function checkDeadline(
  { now, desired }: Facts,
  { stage, startedAt, heldSince = now, withdrawn }: GreenRollout,
): Fault | undefined {
  if ((stage !== "Starting" && stage !== "Shadowing") || heldSince - startedAt < desired.rollout.deadline)
    return undefined;
  const times = withdrawn?.times === 1 ? "once" : `${withdrawn?.times} times`;
  const why = withdrawn ? ` They were stopped ${times}, because payments stalled beside them.` : "";
  return fault(
    "DeadlineExceeded",
    `The green (new) validators were not ready for promotion ${desired.rollout.deadline / 1_000} s after the rollout began (rollout.deadlineSeconds).${why}`,
  );
}

/** The fault when greens have crashed and no quorum is left: no seat can be rotated back on chain any more. */
export function findQuorumLossFault(facts: Facts, chain: Chain, rollout: GreenRollout): Fault | undefined {
  if (chain.available >= chain.quorum) return undefined;
  const down = greenSeats(facts, rollout).filter(
    ({ green, moved }) =>
      moved && green?.pod !== undefined && !green.pod.ready && hasCrashed(green.pod) && !mayFailBySetting(facts, green),
  );
  const power = down.reduce((sum, each) => sum + each.power, 0);
  // Counts other members that are down. A member that has only not been heard for a moment may still vote.
  const gone = (id: string) => {
    const seat = facts.seats.find((each) => each.id === id);
    return chain.voting.get(id) === "no" || (seat !== undefined && (!seat.holder || isGivenUp(seat.holder)));
  };
  const others = chain.current.members
    .filter(({ id }) => gone(id) && down.every(({ seat }) => seat.id !== id))
    .reduce((sum, member) => sum + member.power, 0);
  if (power === 0 || power + others <= chain.fault) return undefined;
  const names = down.map(({ green }) => green?.name).join(", ");
  const held =
    others === 0
      ? `They hold ${power} voting power`
      : `With other seats that are down, ${power + others} voting power is offline`;
  return fault(
    "GreenFleetCrashed",
    `${names} crashed. ${held}, more than ${tolerableLoss(chain.fault)}. That stops payments, without losing any, until the operator has started them again with the former release on their own volumes.`,
  );
}
