/**
 * Decides how many greens run beside the blues. They share nodes and peers with them, so they start in steps, wait
 * while settlement stalls, and are withdrawn before promotion if that lasts.
 */
import type { Facts, Identity, Seat } from "../derived-facts.ts";
import { powerOf } from "../placement.ts";
import { type GreenRollout, greenName, isBeforePromotion, isBlue } from "../rollout-state.ts";
import { type Decision, wait } from "../sub-planner-decision-types.ts";
import { formatTime } from "../time.ts";
import { type Fault, type GreenSeat, greenSeats } from "./green-health.ts";

/** Each step ends an epoch, so their number does not grow with the swarm. */
const maxSteps = 4;
/** A block this late withdraws greens that are still starting at once, ms: they have no evidence to lose. */
export const severeStallMs = 8_000;
/** How long stalls may go on before any greens are withdrawn, ms. One failed leader does not explain so long. */
const lastingStallMs = 30_000;
/** How long they may go on while seats move, ms. Going back is work too, so it is the last resort. */
const promotionStallMs = 300_000;
/** Rest after the first withdrawal, ms. It doubles with each further one, up to `maxDoublings` times. */
const firstBackoffMs = 30_000;
const maxDoublings = 5;

interface Stall {
  /** The seats here that stall. */
  readonly seats: readonly string[];
  /** Whether a block was `severeStallMs` late. */
  readonly isSevere: boolean;
}

/**
 * Whether settlement stalls, or did so a moment ago. Members with up to F power can neither feign nor hide that, unless
 * they are most of this site.
 */
export function findStall(facts: Facts): Stall | undefined {
  const { chain, seats } = facts;
  if (!chain) return undefined;
  const own = seats.filter(({ member }) => member !== undefined);
  const isEnough = (some: readonly Seat[]) => powerOfSeats(some) > Math.min(chain.fault, powerOfSeats(own) / 2);
  const stalled = own.filter((seat) => isStalling(facts, seat));
  if (!isEnough(stalled)) return undefined;
  const isSevere = isEnough(own.filter((seat) => stallMsOf(voterOf(facts, seat)) >= severeStallMs));
  return { seats: stalled.map(({ id }) => id), isSevere };
}

/**
 * Whether a green that falls behind may only be short of processor time: settlement stalls, or its own blue, which runs
 * in the same region, does not keep up either. That says nothing about its release.
 */
export function starvesWithBlues(facts: Facts, green: string): boolean {
  const seat = facts.seats.find(({ identities }) => identities.some(({ name }) => name === green));
  const isBlueSlow = seat && (isStalling(facts, seat) || facts.chain?.voting.get(seat.id) === "no");
  return isBlueSlow || findStall(facts) !== undefined;
}

/** Without any report only the set of genesis is known, whose holders may be long gone. */
const voterOf = ({ memory }: Facts, { holder, identities }: Seat) =>
  holder ?? identities.find((each) => isBlue(memory, each));

const stallMsOf = (voter: Identity | undefined) => voter?.report?.stallMs ?? 0;

function isStalling(facts: Facts, seat: Seat): boolean {
  const voter = voterOf(facts, seat);
  return stallMsOf(voter) > 0 || isUnresponsive(voter);
}

const powerOfSeats = (seats: readonly Seat[]) => powerOf(seats.flatMap(({ member }) => member ?? []));

/** A starved validator cannot say that it stalls. A new operator has no reports either, so the kubelet must agree. */
const isUnresponsive = (voter: Identity | undefined): boolean =>
  voter?.pod?.state === "running" && voter.pod.started && !voter.pod.ready && voter.report === undefined;

/**
 * Withdraws all greens if settlement stalls too badly. That needs no quorum's reports, which are what a starved swarm
 * lacks: before promotion no green has a seat, or was asked to take one. Volumes and admissions stay.
 */
export function withdrawIfStalled(facts: Facts, rollout: GreenRollout): GreenRollout {
  const { now } = facts;
  const areRunning = isBeforePromotion(rollout) && rollout.seats.some(({ deferred }) => !deferred);
  const stall = areRunning || rollout.stage === "Promoting" ? findStall(facts) : undefined;
  const { stalledSince = now, ...rest } = rollout;
  if (!stall) return rest;
  const isUrgent = stall.isSevere && rollout.stage === "Starting";
  const isLasting = areRunning && now - stalledSince >= lastingStallMs;
  if (!isUrgent && !isLasting) return { ...rest, stalledSince };
  return {
    ...rest,
    stage: "Starting",
    since: now,
    seats: rollout.seats.map((pair) => ({ ...pair, deferred: true })),
    caughtUp: [],
    unhealthy: [],
    evidence: undefined,
    firstEvidence: undefined,
    withdrawn: { at: now, times: (rollout.withdrawn?.times ?? 0) + 1 },
  };
}

/** The fault of a promotion during which stalls do not end. */
export function stallFault({ now }: Facts, { stage, stalledSince = now }: GreenRollout): Fault | undefined {
  if (stage !== "Promoting" || now - stalledSince < promotionStallMs) return undefined;
  const message = `Settlement kept stalling for ${promotionStallMs / 1_000} s while seats moved.`;
  return { reason: "SettlementStalled", message, retryable: false };
}

/** When greens may start again, ms since the Unix epoch. */
function retryAt({ withdrawn }: GreenRollout): number {
  if (!withdrawn) return 0;
  return withdrawn.at + firstBackoffMs * 2 ** Math.min(withdrawn.times - 1, maxDoublings);
}

/** Starts the next greens, once those before have caught up and settlement has not suffered from them. */
export function withNextStep(facts: Facts, rollout: GreenRollout): GreenRollout {
  const pairs = acrossRegions(greenSeats(facts, rollout)).map(({ pair }) => pair);
  const isSettled = pairs.every((pair) => pair.deferred || rollout.caughtUp.includes(greenName(pair)));
  if (!isSettled || waitForSettlement(facts, rollout)) return rollout;
  const next = pairs.filter(({ deferred }) => deferred).slice(0, Math.ceil(pairs.length / maxSteps));
  const seats = rollout.seats.map((pair) => {
    const { deferred: _, ...started } = pair;
    return next.includes(pair) ? started : pair;
  });
  return { ...rollout, seats };
}

/** The first seat of every region, then the second, and so on. A start costs most, and a region's seats share nodes. */
function acrossRegions(seats: readonly GreenSeat[]): readonly GreenSeat[] {
  const regions = Map.groupBy(seats, ({ seat }) => seat.plan?.region);
  const rankOf = (each: GreenSeat) => regions.get(each.seat.plan?.region)!.indexOf(each);
  return seats.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** Says why the rollout may not add to the swarm's work now; undefined when it may. */
export function waitForSettlement(facts: Facts, rollout: GreenRollout): Decision | undefined {
  const stall = findStall(facts);
  const until = retryAt(rollout);
  if (isBeforePromotion(rollout) && facts.now < until) {
    const message = `The green (new) validators were stopped, because payments stalled while they ran. They start again at ${formatTime(until)}. If that repeats, give the nodes more processor time.`;
    return wait("BlueGreen", "SettlementSuffers", message);
  }
  if (!stall) return undefined;
  const [first, ...others] = stall.seats;
  const where = others.length === 0 ? first : `${stall.seats.length} seats, among them ${first}`;
  return wait(
    "BlueGreen",
    "SettlementSuffers",
    `Blocks are late at ${where}. The rollout waits until they are in time. If that lasts, check the nodes' CPU.`,
  );
}
