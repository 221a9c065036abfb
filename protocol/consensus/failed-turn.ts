/**
 * A nullified view ends a turn of several, so that a failed leader costs one timeout however many views it has
 * (internals/leader-reputation.md, Region roles). All members have to learn of it. One that alone had nullified the
 * turn's other views could sign none of their blocks, and its region would be degraded.
 */
import { firstViewOfTurn, turnsBetween } from "./leader-election.ts";
import type { State } from "./state.ts";
import { view as toView, type View } from "./types.ts";

/** Returns whether a view of the current turn, before the current one, is nullified. */
export function hasTurnFailed({ config, view, rounds }: State): boolean {
  for (let earlier = firstViewOfTurn(config, view); earlier < view; earlier++)
    if (rounds.get(toView(earlier))?.nullification) return true;
  return false;
}

/** Returns whether a nullification of this view would end the current turn early. Later blocks may be final already. */
export function wouldEndTurn(state: State, view: View): boolean {
  const { config } = state;
  const hasLaterViews = turnsBetween(config, view, view + 1) === 0;
  return hasLaterViews && turnsBetween(config, view, state.view) === 0 && !hasTurnFailed(state);
}
