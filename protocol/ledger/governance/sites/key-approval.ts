/**
 * The option that keeps a stolen operator key from taking over its site's seats: in one day the operator may give at
 * most F power to validator keys that the site's owner has not approved (docs/operations/stolen-keys.md).
 */
import type { FaultModel } from "../../../consensus/types.ts";
import { computeThresholds } from "../../../consensus/voting-power.ts";
import { canonicalJson } from "../../canonical-json.ts";
import type { ChainState, ValidatorSet } from "../../state/chain-state.ts";
import type { ActionOf } from "../../state/governance/action.ts";
import { approvalOf, type KeyApproval, type KeyPair, seatsOfSite } from "../../state/membership/site.ts";
import { dayMs } from "../../state/remembered-ids/duplicate-window.ts";
import { type ActionResult, grant, refuse } from "../action-result.ts";
import { updateSite } from "./changes.ts";

type Voter = KeyPair & { readonly power: number };

/** A change that a site's operator asks for. */
interface OperatorChange {
  /** All members before and after it. */
  readonly from: readonly Voter[];
  readonly to: readonly Voter[];
  /** The site's own among `to`. */
  readonly own: readonly Voter[];
  readonly faultModel: FaultModel;
  /** Block time, ms. */
  readonly time: number;
}

export const isApproved = ({ approved }: KeyApproval, { blsKey, peerKey }: KeyPair): boolean =>
  approved[peerKey] === blsKey;

/**
 * Returns the record after an operator's change, or why the change needs the owner. A key gains when its share of all
 * power rises, so lowering the other seats counts like raising it.
 */
export function chargeUnapproved(record: KeyApproval, change: OperatorChange): KeyApproval | string {
  const { from, to, own, faultModel, time } = change;
  const before = computeThresholds(from, faultModel);
  const { total, fault } = computeThresholds(to, faultModel);
  const had = new Map(from.map(({ blsKey, power }) => [blsKey, power]));
  const gainedAt: Record<string, number> = {};
  let isGain = false;
  let recent = 0;
  for (const { blsKey, peerKey, power } of own.filter((seat) => !isApproved(record, seat))) {
    const gains = power * before.total > (had.get(blsKey) ?? 0) * total;
    const at = gains ? time : record.gainedAt[peerKey];
    if (at === undefined) continue;
    gainedAt[peerKey] = at;
    isGain ||= gains;
    if (time < at + dayMs) recent += power;
  }
  if (!isGain || recent <= fault) return { ...record, gainedAt };
  return `keys that the owner has not approved would get ${recent} voting power in a day, more than the ${fault} that the chain can lose`;
}

/** Returns the peer keys of the site's members and learners. */
function peersOf(set: ValidatorSet, site: string): ReadonlySet<string> {
  const learners = set.learners.filter((learner) => learner.site === site);
  return new Set([...seatsOfSite(set, site), ...learners].map(({ peerKey }) => peerKey));
}

/** An approval ends when its key leaves the chain. Otherwise a thief could return seats to keys whose volumes are gone. */
function restrictTo(peers: ReadonlySet<string>, { approved, gainedAt }: KeyApproval): KeyApproval {
  const present = <Value>(byPeer: Record<string, Value>) =>
    Object.fromEntries(Object.entries(byPeer).filter(([peerKey]) => peers.has(peerKey)));
  return { approved: present(approved), gainedAt: present(gainedAt) };
}

function approve(record: KeyApproval, keys: readonly KeyPair[]): KeyApproval {
  return { ...record, approved: { ...record.approved, ...approvalOf(keys).approved } };
}

/** Applies the option to a change of the set. Keys that the owner or governance seats count as approved. */
export function trackKeyApprovals(from: ValidatorSet, to: ChainState, byOperator: boolean, time: number): ActionResult {
  const { members, faultModel } = to.set;
  let result = grant(to);
  for (const { name, keyApproval } of to.governance.sites ?? []) {
    if (!keyApproval || result.kind === "refused") continue;
    const own = seatsOfSite(to.set, name);
    const held = seatsOfSite(from, name);
    // A site that is just being admitted has the approvals on its card.
    const known = held.length > 0 ? restrictTo(peersOf(from, name), keyApproval) : keyApproval;
    const seated = own.filter(({ blsKey }) => held.every((seat) => seat.blsKey !== blsKey));
    const isUntouched = canonicalJson(own) === canonicalJson(held);
    const next =
      byOperator && !isUntouched
        ? chargeUnapproved(known, { from: from.members, to: members, own, faultModel, time })
        : approve(known, seated);
    if (typeof next === "string") return refuse(next);
    result = updateSite(result.state, name, { keyApproval: restrictTo(peersOf(to.set, name), next) });
  }
  return result;
}

/** Approves keys of the site's members and learners. */
export function approveKeys(state: ChainState, { site, keys }: ActionOf<"approve-keys">): ActionResult {
  const { keyApproval } = state.governance.sites?.find(({ name }) => name === site) ?? {};
  if (!keyApproval) return refuse(`${site} is no site whose keys need approval`);
  const peers = peersOf(state.set, site);
  const unknown = keys.find(({ peerKey }) => !peers.has(peerKey));
  if (unknown) return refuse(`${site} has no member or learner with the peer key ${unknown.peerKey}`);
  return updateSite(state, site, { keyApproval: restrictTo(peers, approve(keyApproval, keys)) });
}
