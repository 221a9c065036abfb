/** Rules that judge a change of members or learners by its result, so that no kind of action can bypass them. */
import type { ChainState, LedgerSet } from "../state/chain-state.ts";
import type { Action } from "../state/governance/action.ts";
import { inheritStandings } from "../state/membership/leader-reputation.ts";
import { checkPeerProof, type ProvenPeerKey, type VerifyEd25519 } from "../state/membership/peer-proof.ts";
import { type KeyPair, soleSite } from "../state/membership/site.ts";
import type { ActionContext } from "./action-result.ts";
import { type ActionResult, grant, refuse } from "./action-result.ts";
import { trackLiabilities } from "./membership/accountability.ts";
import { isApproved, trackKeyApprovals } from "./sites/key-approval.ts";

/** `from`, `to`: the states before and after the granted action. */
export function completeSetChange(
  from: ChainState,
  to: ChainState,
  action: Action,
  verify: VerifyEd25519,
  { chainName, time, authority, role }: ActionContext,
): ActionResult {
  if (to.set === from.set) return grant(to);
  const unproven = checkNewPeerKeys(from.set, to.set, offeredKeys(action), chainName, verify);
  if (unproven !== "") return refuse(unproven);
  const sole = soleSite(from.governance.sites, from.set);
  const isShared = sole === undefined;
  const bySite = authority === "site";
  // A thief of the operator's key could otherwise borrow one seat after another, and get each convicted.
  const isVouchedFor = (keys: KeyPair) => !sole?.keyApproval || isApproved(sole.keyApproval, keys);
  const keepsHolder = action.kind === "rotate-seat" && action.keepAs !== undefined;
  const set = trackLiabilities(from.set, to, { time, isShared, bySite, keepsHolder, isVouchedFor });
  if (typeof set === "string") return refuse(set);
  const reputation = inheritStandings(to.reputation, from.set, set, isShared);
  return trackKeyApprovals(from.set, { ...to, set, reputation }, role === "operator", time);
}

function offeredKeys(action: Action): readonly { readonly [Field in keyof ProvenPeerKey]?: string | undefined }[] {
  switch (action.kind) {
    case "rotate-seat":
      return [action];
    case "set-members":
    case "set-seats":
      return action.members;
    case "change-learners":
      return action.admit;
    case "set-learners":
      return action.learners;
    case "admit-site":
      return action.card.content.seats;
    default:
      return [];
  }
}

/** A key proves itself once: not again as a member, nor for the seat whose learner or predecessor it is. */
function checkNewPeerKeys(
  from: LedgerSet,
  to: LedgerSet,
  offered: ReturnType<typeof offeredKeys>,
  chainName: string,
  verify: VerifyEd25519,
): string {
  const seated = new Map(from.members.map(({ peerKey, blsKey }) => [peerKey, blsKey]));
  const known = new Set([
    ...from.members.map(({ id, peerKey }) => `${id} ${peerKey}`),
    ...from.learners.map(({ seat = "", peerKey }) => `${seat} ${peerKey}`),
    ...Object.entries(from.predecessors).map(([seat, { peerKey }]) => `${seat} ${peerKey}`),
  ]);
  const newMembers = to.members
    .filter(({ peerKey, blsKey }) => seated.get(peerKey) !== blsKey)
    .map(({ id, peerKey }) => ({ id, peerKey, seat: id, site: to.siteOf[id] }));
  for (const { id, peerKey, seat, site } of [...newMembers, ...to.learners]) {
    if (known.has(`${seat ?? ""} ${peerKey}`)) continue;
    const { peerProof } = offered.find((each) => each.peerKey === peerKey) ?? {};
    const fault = checkPeerProof({ peerKey, peerProof }, { chainName, site, seat: seat ?? id }, verify);
    if (fault !== "") return fault;
  }
  return "";
}
