/**
 * The full timeout: as long as a correct leader needs while faulty members hinder it (internals/consensus.md, Pacemaker).
 * It caps a view's timeout, because a leader can hold its block for all of that. While something is overdue, it is the
 * timeout. It rises with what members with more than F power show, and after many failed turns in a row.
 */
import { turnsBetween } from "./leader-election.ts";
import { type Draft, roundOf, type State, updateRound } from "./state.ts";
import { highestCorroborated, powerOf } from "./voting-power.ts";

/** The full timeout where messages take no time, ms. */
export const minFullTimeoutMs = 1_000;
const roundTripsPerTimeout = 4;
/** The proposal and the way to it are not timed, and take less than twice as long as the votes. */
const votingTimesPerTimeout = 3;
/**
 * Turns that may fail with the full timeout, since the last final block, before it doubles with each further one. In a
 * large set, leaders with more than F power would take too long to fail.
 */
const toleratedFailures = 6;
/**
 * How far views that end with a block can raise the full timeout, ms. Faulty members can delay some of those, whereas
 * they cannot make a correct leader fail while all are patient.
 */
const maxFromVotingMs = 3_000;

const floorMs = ({ config }: State): number => Math.max(minFullTimeoutMs, 2 * config.parameters.minTimeout);

const byNetworkMs = (state: State): number =>
  floorMs(state) + roundTripsPerTimeout * (state.pacemaker.roundTrip + state.pacemaker.writeDelay);

/** Returns the full timeout, ms. */
export function fullTimeout(state: State): number {
  const { config, totals, needs, fullFailures, finalized, view } = state;
  const reports = [...needs].map(([seat, value]) => ({ value, power: powerOf(config, [seat]) }));
  const timeout = Math.max(byNetworkMs(state), highestCorroborated(reports, totals.fault) ?? 0);
  const failedTurns = Math.min(fullFailures, turnsBetween(config, finalized.view, view));
  return Math.min(config.parameters.maxTimeout, timeout * 2 ** Math.max(0, failedTurns - toleratedFailures));
}

/** Returns whether slow or failed views have raised the full timeout. */
export const hasGrown = (state: State): boolean => fullTimeout(state) > byNetworkMs(state);

/** Returns the timeout, or the full one if that is shorter. In ms. */
export const capTimeout = (state: State, timeout: number): number =>
  timeout <= floorMs(state) ? timeout : Math.min(timeout, fullTimeout(state));

function recordNeed({ state }: Draft, milliseconds: number): void {
  state.needs = new Map(state.needs).set(roundOf(state, state.view).leader, milliseconds);
}

/** Takes the time from the current view's proposal to its notarization, ms. */
export function recordVotingTime(draft: Draft, milliseconds: number): void {
  const known = draft.state.needs.get(roundOf(draft.state, draft.state.view).leader) ?? 0;
  recordNeed(draft, Math.min(votingTimesPerTimeout * milliseconds, Math.max(known, maxFromVotingMs)));
}

/**
 * Notes that the current view has timed out after `timeout` ms. Unless all members were patient, that shows nothing about
 * what its leader needs: the leader may have idled, or faulty members may have made others give up early.
 */
export function recordTimeout(draft: Draft, timeout: number, wereAllPatient: boolean): void {
  const full = fullTimeout(draft.state);
  if (timeout < full) return;
  draft.state.fullFailures += 1;
  updateRound(draft, draft.state.view, { hadFullTimeout: true });
  if (wereAllPatient) recordNeed(draft, 2 * full);
}
