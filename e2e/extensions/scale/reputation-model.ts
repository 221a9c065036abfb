/** The ledger's scoring and the draw of leaders over scripted headers, for more views than validators can simulate. */
import { electLeader } from "../../../protocol/consensus/leader-election.ts";
import { testConfig } from "../../../protocol/consensus/testing/cluster.ts";
import { block } from "../../../protocol/consensus/testing/single-member-harness.ts";
import { seatIndex, view } from "../../../protocol/consensus/types.ts";
import {
  applyStandings,
  demotedIn,
  initialReputation,
  isDemotionDue,
  scoreTurn,
} from "../../../protocol/ledger/state/membership/leader-reputation.ts";

const viewMs = 125;

/** The first `faulty` seats are faulty. `isLate`: the report, by whether the leader and the reporter are. */
export function modelReputation(
  members: number,
  faulty: number,
  views: number,
  isLate: (leader: boolean, reporter: boolean) => boolean,
) {
  let config = testConfig({ powers: Array(members).fill(1) });
  let state: Parameters<typeof isDemotionDue>[0] = { set: { ...config, offenders: [] }, reputation: initialReputation };
  const { header } = block(1);
  let [began, led, epochs, learnedAt] = [0, 0, 0, Number.POSITIVE_INFINITY];
  for (let at = 2; at < views; at++) {
    const [parentView, time] = [view(at - 1), 1e12 + at * viewMs];
    const proposer = electLeader(config, view(at));
    if (proposer < faulty) led += 1;
    const turnDelay = isLate(electLeader(config, parentView) < faulty, proposer < faulty) ? 250 : 1;
    const reputation = scoreTurn(state.reputation, config, {
      ...header,
      view: view(at),
      parentView,
      proposer,
      turnDelay,
    });
    state = { ...state, reputation };
    if (!isDemotionDue(state, at - began, time)) continue;
    state = applyStandings(state, time);
    const ids = demotedIn(state.set);
    const demoted = config.members.flatMap(({ id }, seat) => (ids.has(id) ? [seatIndex(seat)] : []));
    [config, began, epochs] = [{ ...config, demoted }, at, epochs + 1];
    if (demoted.filter((seat) => seat < faulty).length === faulty) learnedAt = Math.min(learnedAt, at);
  }
  return { faultyShare: led / views, epochs, learnedAt };
}
