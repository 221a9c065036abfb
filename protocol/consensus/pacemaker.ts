/**
 * How long a view may take: three timeout policies over the same samples, doubled with each view since the last
 * finalization (internals/consensus.md, Pacemaker). All durations are milliseconds.
 */

import { slowdownAt } from "../../lib/async/slowdown.ts";
import type { EpochConfig, SeatIndex, TimeoutPolicy } from "./types.ts";
import { computeThresholds, highestCorroborated, powerOf } from "./voting-power.ts";

/**
 * Smoothed value and mean deviation (RFC 6298 §2 with α = 1/8, β = 1/4). The deviation is taken from slower samples
 * alone, which count twice: on average that is the same. Faster ones would keep timeouts long after an outage.
 */
export interface Smoothed {
  readonly mean: number;
  readonly deviation: number;
}

interface RoundTrip extends Smoothed {
  readonly last: number;
  /** The shorter of the last two samples. One alone may span an outage. */
  readonly sustained: number;
}

export interface Pacemaker {
  readonly roundTrips: ReadonlyMap<SeatIndex, RoundTrip>;
  /** Round trip that members with more than F power show, so that faulty ones cannot feign it; 0 until it is known. */
  readonly roundTrip: number;
  /** Factor by which waits are stretched, because members with more than F power answer late; usually 1. */
  readonly slowdown: number;
  /** How long this member's votes wait for its disk; 0 while that is negligible. */
  readonly writeDelay: number;
  /** Time from entering a view with something to propose to its notarization. */
  readonly viewDuration: Smoothed | undefined;
  /** Weights of the quantile regression over `features`. */
  readonly weights: readonly number[];
}

export const initialPacemaker: Pacemaker = {
  roundTrips: new Map(),
  roundTrip: 0,
  slowdown: 1,
  writeDelay: 0,
  viewDuration: undefined,
  weights: [50, 2, 2, 0],
};

export function smooth(previous: Smoothed | undefined, sample: number): Smoothed {
  if (previous === undefined) return { mean: sample, deviation: sample / 2 };
  return {
    deviation: previous.deviation + (2 * Math.max(0, sample - previous.mean) - previous.deviation) / 4,
    mean: previous.mean + (sample - previous.mean) / 8,
  };
}

export function observeRoundTrip(
  pacemaker: Pacemaker,
  config: EpochConfig,
  seat: SeatIndex,
  milliseconds: number,
): Pacemaker {
  const roundTrips = new Map(pacemaker.roundTrips);
  const known = roundTrips.get(seat);
  const sustained = Math.min(known?.last ?? 0, milliseconds);
  roundTrips.set(seat, { ...smooth(known, milliseconds), last: milliseconds, sustained });
  const roundTrip = corroboratedRoundTrip(roundTrips, config) ?? pacemaker.roundTrip;
  return { ...pacemaker, roundTrips, roundTrip, slowdown: slowdownAt(roundTrip) };
}

/** Returns undefined while too few members have answered in this epoch. */
function corroboratedRoundTrip(roundTrips: Pacemaker["roundTrips"], config: EpochConfig): number | undefined {
  const { fault } = computeThresholds(config.members, config.faultModel);
  const delays = [...roundTrips].map(([seat, { sustained, last }]) => ({
    value: sustained || last,
    power: powerOf(config, [seat]),
  }));
  return highestCorroborated(delays, fault);
}

export function observeView(
  pacemaker: Pacemaker,
  config: EpochConfig,
  self: SeatIndex | undefined,
  durationMs: number,
): Pacemaker {
  const x = features(pacemaker, config, self);
  // A leader that proposes just in time, or a lost message, must not make timeouts grow by themselves.
  const maxSampleMs = Math.max(config.parameters.minTimeout, 2 * (pacemaker.viewDuration?.mean ?? durationMs));
  const milliseconds = Math.min(durationMs, maxSampleMs);
  return {
    ...pacemaker,
    viewDuration: smooth(pacemaker.viewDuration, milliseconds),
    weights: updateWeights(pacemaker.weights, x, milliseconds),
  };
}

/** Returns the round trip within which members with quorum power answer, this one included. */
export function quorumRoundTrip(
  pacemaker: Pacemaker,
  config: EpochConfig,
  self: SeatIndex | undefined,
  of: (s: Smoothed) => number,
): number {
  const { quorum } = computeThresholds(config.members, config.faultModel);
  const known = [...pacemaker.roundTrips]
    .map(([seat, s]) => ({ seat, value: of(s) }))
    .sort((a, b) => a.value - b.value);
  let power = self === undefined ? 0 : (config.members[self]?.power ?? 0);
  for (const { seat, value } of known) {
    if (power >= quorum) break;
    power += config.members[seat]?.power ?? 0;
    if (power >= quorum) return value;
  }
  return 0;
}

/** Timeout before the first sample, ms: long enough for processes that have just started. */
const initialTimeoutMs = 1_000;

const policies: Readonly<
  Record<TimeoutPolicy, (pacemaker: Pacemaker, config: EpochConfig, self: SeatIndex | undefined) => number>
> = {
  /** Twice the moving average of a view's duration. */
  ema: ({ viewDuration }) => (viewDuration === undefined ? initialTimeoutMs : 2 * viewDuration.mean),
  /**
   * Jacobson's bound on the slowest member that a quorum needs, and on the time that a view takes beyond the network.
   */
  jacobson: (pacemaker, config, self) => {
    if (pacemaker.viewDuration === undefined) return initialTimeoutMs;
    const bound = (s: Smoothed) => s.mean + 4 * s.deviation;
    return quorumRoundTrip(pacemaker, config, self, bound) + bound(pacemaker.viewDuration);
  },
  /** The 99.9th percentile of a view's duration as a linear function of recent measurements. */
  learned: (pacemaker, config, self) => {
    if (pacemaker.viewDuration === undefined) return initialTimeoutMs;
    const x = features(pacemaker, config, self);
    return x.reduce((sum, value, i) => sum + value * (pacemaker.weights[i] ?? 0), 0);
  },
};

/**
 * Returns the timeout of a view `sinceFinal` views after the finalized one. Two of these views are the pipeline's own
 * and don't double it.
 */
export function viewTimeout(
  pacemaker: Pacemaker,
  config: EpochConfig,
  self: SeatIndex | undefined,
  sinceFinal: number,
): number {
  const doublings = Math.min(30, Math.max(0, sinceFinal - 2));
  return Math.min(config.parameters.maxTimeout, baseTimeout(pacemaker, config, self) * 2 ** doublings);
}

/** Cache of timeouts before doubling: every step asks for one, and measurements change it about once a view. */
const baseTimeoutCache = new WeakMap<
  Pacemaker,
  { readonly config: EpochConfig; readonly self: SeatIndex | undefined; readonly base: number }
>();

function baseTimeout(pacemaker: Pacemaker, config: EpochConfig, self: SeatIndex | undefined): number {
  const known = baseTimeoutCache.get(pacemaker);
  if (known?.config === config && known.self === self) return known.base;
  const { minTimeout, maxTimeout, timeoutPolicy } = config.parameters;
  const base = clamp(policies[timeoutPolicy](pacemaker, config, self), minTimeout, maxTimeout);
  baseTimeoutCache.set(pacemaker, { config, self, base });
  return base;
}

const quantile = 0.999;
const learningRate = 0.05;

function features(pacemaker: Pacemaker, config: EpochConfig, self: SeatIndex | undefined): readonly number[] {
  const { viewDuration } = pacemaker;
  return [
    1,
    quorumRoundTrip(pacemaker, config, self, (s) => s.mean),
    viewDuration?.mean ?? 0,
    viewDuration?.deviation ?? 0,
  ];
}

/** One subgradient step of the pinball loss, normalized by the features' length (Koenker & Bassett 1978). */
function updateWeights(weights: readonly number[], x: readonly number[], observed: number): readonly number[] {
  const predicted = x.reduce((sum, value, i) => sum + value * (weights[i] ?? 0), 0);
  const gradient = observed > predicted ? quantile : quantile - 1;
  const norm = x.reduce((sum, value) => sum + value * value, 0);
  // The step grows with the error after an underestimate, so that a slower network is learned in a few views.
  const size = (learningRate * Math.max(1, Math.abs(observed - predicted))) / norm;
  return weights.map((weight, i) => weight + size * gradient * (x[i] ?? 0));
}

function clamp(value: number, low: number, high: number): number {
  return Math.min(high, Math.max(low, value));
}
