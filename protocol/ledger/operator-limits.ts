/** What an operator's key may not ask for. It is online and signs alone, so it must leave the chain governable. */
import { operatorRanges } from "../consensus/parameters.ts";
import type { Member, Parameters } from "../consensus/types.ts";
import { computeThresholds } from "../consensus/voting-power.ts";
import { memberOf, type ValidatorSet } from "./chain-state.ts";
import { canonicalJson } from "./genesis.ts";
import type { Action } from "./governance-transaction.ts";
import { seatsOf } from "./requester-roles.ts";

export type OwnedSet = Pick<ValidatorSet, "members" | "owners"> &
  Partial<Pick<ValidatorSet, "learners" | "faultModel">>;

/** Returns why the operator with this public key may not ask for the action; "" if it may. */
export function checkOperatorLimits(set: OwnedSet, operator: string | undefined, action: Action): string {
  const isForeign = (id: string) => {
    const seat = set.owners[id];
    return seat && seat.owner !== operator && seat.delegate !== operator;
  };
  const foreign = changedSeats(set, action).find(isForeign);
  if (foreign !== undefined) return `${foreign} is another's seat`;
  if (action.kind === "set-parameters") return checkParameters(action.parameters);
  if (action.kind !== "set-members") return "";
  // Otherwise it could add seats or power of its own, F at a time, until the others are no quorum.
  const others = set.members.reduce((sum, { id, power }) => (isForeign(id) ? sum + power : sum), 0);
  if (others >= computeThresholds(set.members, set.faultModel ?? "Byzantine").quorum)
    return "others own a quorum, so only the governance set changes the members";
  // An owner of the operator's choice would outlast the operator's revocation.
  if (action.members.some(({ owner, delegate }) => owner ?? delegate)) return "only the governance set names owners";
  const zonesOf = (members: readonly Member[]) => members.flatMap(({ zones, power }) => (power > 0 ? zones : []));
  const emptied = zonesOf(set.members).find((zone) => !zonesOf(action.members).includes(zone));
  return emptied === undefined ? "" : `only the governance set takes the last seat from zone ${emptied}`;
}

function checkParameters(parameters: Readonly<Record<string, unknown>>): string {
  for (const [name, value] of Object.entries(parameters)) {
    const range = operatorRanges[name as keyof Parameters];
    if (!range) return `only the governance set changes ${name}`;
    const [min, max] = range;
    if (typeof value !== "number" || value < min || value > max)
      return `an operator may set ${name} from ${min} to ${max}; other values need the governance set`;
  }
  return "";
}

/** Returns the seats that the action removes, or whose keys, power, place, owner or learners it changes. */
function changedSeats({ members, learners = [] }: OwnedSet, action: Action): readonly string[] {
  if (action.kind === "set-learners")
    return [...missingFrom(learners, action.learners), ...missingFrom(action.learners, learners)].flatMap(
      ({ seat }) => seat ?? [],
    );
  if (action.kind !== "set-members") return seatsOf(action) ?? [];
  const next = action.members.filter(({ owner }) => owner === undefined).map(memberOf);
  return missingFrom(next, members).map(({ id }) => id);
}

function missingFrom<Entry>(list: readonly Entry[], entries: readonly Entry[]): readonly Entry[] {
  const present = new Set(list.map(canonicalJson));
  return entries.filter((entry) => !present.has(canonicalJson(entry)));
}
