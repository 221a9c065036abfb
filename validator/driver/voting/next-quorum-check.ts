/**
 * This validator's part in the rule that a change of the set leaves a live quorum (`live-quorum.ts` in the ledger): it
 * reports who is silent when it proposes, and checks other leaders' reports before it votes.
 */

import { restedUntil } from "../../../protocol/consensus/idling.ts";
import { livenessWindowViews, tickMs, usesAggregators } from "../../../protocol/consensus/parameters.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import {
  type Block,
  type GovernanceTransaction,
  type Header,
  type SeatIndex,
  seatIndex,
} from "../../../protocol/consensus/types.ts";
import { liveKeysOf } from "../../../protocol/ledger/governance/membership/live-quorum.ts";
import type { DriverContext } from "../options.ts";
import { createLivenessTracker } from "./liveness-tracker.ts";

export interface NextQuorumCheck {
  /** Returns the seats that this validator does not see voting, ascending. */
  silentSeats(): readonly SeatIndex[];
  /** Returns why the transaction would leave no quorum that this validator sees voting; "" if it would leave one. */
  checkTransaction(transaction: GovernanceTransaction): string;
  /** Returns whether that quorum needs a member that has not signed since the chain rested, and so may have stopped. */
  awaitsVotes(transaction: GovernanceTransaction): boolean;
  /** Returns why this validator does not vote for a verified block; "" if it may. */
  checkBlock(block: Block): string;
  epochEnds(): void;
}

/** How long a member may be late, ms. On an idle chain the tracker's window of views would be much longer. */
const maxSilenceMs = 2_000;

function hasFallenSilent({ config, gone, activity, enteredAt }: State, seat: SeatIndex): boolean {
  if (gone.has(seat)) return true;
  // Signs of life that come through aggregators are some views old.
  if (usesAggregators(config)) return false;
  return enteredAt - (activity.get(seat)?.at ?? enteredAt) > tickMs(config.parameters) + maxSilenceMs;
}

/** Bounds the allowance for distance, which a member could feign, ms. */
export const maxTransitMs = 1_000;

/** Returns whether the member's next vote may still be on its way. Near members pass many views in that time. */
function isVoteInTransit({ verifiedAt, activity, rounds, pacemaker, enteredAt }: State, seat: SeatIndex): boolean {
  const last = activity.get(seat);
  // Every member begins an epoch as active, also one whose key has never signed.
  if (!last || !verifiedAt.has(seat)) return false;
  const unanswered = [...rounds.values()].flatMap(({ view, proposalAt }) =>
    view > last.view ? (proposalAt ?? []) : [],
  );
  const transitMs = Math.min(maxTransitMs, 2 * (pacemaker.roundTrips.get(seat)?.mean ?? 0));
  return unanswered.length > 0 && enteredAt - Math.min(...unanswered) < transitMs;
}

/** Returns the seats that have not signed since the chain rested, and would have fallen silent by now on a ticking one. */
function unseenSinceRest(state: State, now: number): readonly SeatIndex[] {
  const { config, activity, self } = state;
  const until = restedUntil(state, now);
  const since = now - tickMs(config.parameters) * (usesAggregators(config) ? livenessWindowViews : 1) - maxSilenceMs;
  return [...activity].flatMap(([seat, { at, currentAt }]) =>
    seat !== self && at < until && currentAt < since ? [seat] : [],
  );
}

export function createNextQuorumCheck(context: Pick<DriverContext, "clock" | "ledger" | "state">): NextQuorumCheck {
  const { clock, ledger, state } = context;
  const liveness = createLivenessTracker("blsKey");

  function silentSeats(): readonly SeatIndex[] {
    const now = state();
    const voted = new Set(liveness.liveMembers(now));
    // Before the first block no member has had to vote.
    const hasVoted = (key: string) => ledger().executed.height === 0 || voted.has(key);
    return now.config.members.flatMap(({ blsKey }, at) => {
      const seat = seatIndex(at);
      const isHeard = hasVoted(blsKey) || isVoteInTransit(now, seat);
      return isHeard && !hasFallenSilent(now, seat) ? [] : [seat];
    });
  }

  const check = (transaction: GovernanceTransaction, silent: readonly SeatIndex[] | undefined, block?: Header) =>
    ledger().checkNextQuorum(transaction, liveKeysOf(state().config.members, { silent }), block);

  return {
    silentSeats,
    checkTransaction: (transaction) => (transaction.closesEpoch ? check(transaction, silentSeats()) : ""),
    awaitsVotes(transaction) {
      const unseen = transaction.closesEpoch ? unseenSinceRest(state(), clock.now().monotonic) : [];
      return unseen.length > 0 && check(transaction, [...new Set([...silentSeats(), ...unseen])]) !== "";
    },
    checkBlock({ header, body }) {
      const closing = body.governance.at(-1);
      if (!closing?.closesEpoch) return "";
      // A leader could report live members as silent, to have execution refuse its own expulsion.
      return check(closing, header.silent, header) || check(closing, silentSeats(), header);
    },
    epochEnds: () => liveness.epochChanged(state()),
  };
}
