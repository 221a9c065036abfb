/** Tracks which members' votes arrived lately, as this validator's view of who is alive. */

import { livenessWindowViews } from "../../../protocol/consensus/parameters.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import type { SeatIndex } from "../../../protocol/consensus/types.ts";
import type { Round } from "../../../protocol/consensus/view-state.ts";

export interface LivenessTracker {
  /** Returns the ids of members whose votes arrived in the last views, this one's included, ascending. */
  liveMembers(state: State): readonly string[];
  /** Carries the last views of this epoch over to the next. */
  epochChanged(previous: State): void;
}

type LivenessState = Pick<State, "config" | "view" | "rounds" | "activity">;

/** `by`: the field that names a member. By `blsKey`, a seat with new keys is not live until these have voted. */
export function createLivenessTracker(by: "id" | "blsKey" = "id"): LivenessTracker {
  /** Number of views since each member's last vote at the end of the previous epoch. */
  let before: ReadonlyMap<string, number> = new Map();

  function ages({ config, view, rounds, activity }: LivenessState): ReadonlyMap<string, number> {
    const found = new Map<string, number>();
    // Views count from 1 in each epoch.
    for (const [id, age] of before) if (age + view - 1 <= livenessWindowViews) found.set(id, age + view - 1);
    for (const round of rounds.values()) {
      const age = Math.max(0, view - round.view);
      if (age > livenessWindowViews) continue;
      for (const seat of votersIn(round, activity)) {
        const id = config.members[seat]?.[by];
        if (id !== undefined) found.set(id, Math.min(age, found.get(id) ?? age));
      }
    }
    return found;
  }

  return {
    liveMembers: (state) => [...ages(state).keys()].sort(),
    epochChanged(previous) {
      before = ages(previous);
    },
  };
}

/** Returns the seats with a vote in the view, in a certificate, or alone if it counted as a sign of life. */
function* votersIn(
  { view, votes, notarization, nullification, finalization }: Round,
  activity: State["activity"],
): Generator<SeatIndex> {
  for (const slot of Object.values(votes)) yield* slot.keys().filter((seat) => (activity.get(seat)?.view ?? 0) >= view);
  for (const certificate of [notarization, nullification, finalization]) yield* certificate?.signers ?? [];
}
