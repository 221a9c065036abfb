/**
 * A change of the set has to leave a quorum of keys that vote, because nothing could undo it otherwise. A new key has
 * never voted. For the others, execution reads the closing block's header, whose voters have compared it with what they
 * see (docs/decisions/governance.md).
 */
import type { Header, Member } from "../../../consensus/types.ts";
import { computeThresholds } from "../../../consensus/voting-power.ts";
import type { ValidatorSet } from "../../state/chain-state.ts";
import type { Action } from "../../state/governance/action.ts";
import { powerIn } from "../../state/membership/site.ts";

type Voters = Pick<ValidatorSet, "members" | "faultModel">;

/** Returns the BLS keys that a closing header reports as voting. `members`: of its epoch. */
export const liveKeysOf = (members: readonly Member[], { silent }: Pick<Header, "silent">): readonly string[] =>
  members.filter((_, seat) => !silent?.some((each) => each === seat)).map(({ blsKey }) => blsKey);

export const waivesLiveQuorum = (action: Action): boolean =>
  "withoutLiveQuorum" in action && action.withoutLiveQuorum === true;

const powersOf = ({ members }: Voters) =>
  members
    .flatMap(({ blsKey, power }) => (power > 0 ? `${blsKey} ${power}` : []))
    .sort()
    .join();

const maxNamedSeats = 8;

/** Returns why the set may not change from `before` to `next`; "" if it may. `live`: BLS keys that vote. */
export function checkLiveQuorum(before: Voters, next: Voters, live: readonly string[]): string {
  if (powersOf(before) === powersOf(next)) return "";
  const absent = next.members.filter(({ blsKey, power }) => power > 0 && !live.includes(blsKey));
  const { total, quorum } = computeThresholds(next.members, next.faultModel);
  const voting = total - powerIn(absent);
  if (voting >= quorum) return "";
  const names = absent.slice(0, maxNamedSeats).map(({ id }) => id);
  if (absent.length > maxNamedSeats) names.push("and others");
  return `members that vote now would hold ${voting} power, a quorum would be ${quorum} (silent or new: ${names.join(", ")}); only withoutLiveQuorum overrides this`;
}
