/**
 * The roles in which a single key may end an epoch: a seat's owner, a seat's delegate, an operator. Each role has its own
 * replay protection and rate limit, so that no key can use up another's. They change only with an epoch's last block,
 * which lets every member judge a proposal by them.
 */
import type { ChainState, Requester, ValidatorSet } from "./chain-state.ts";
import { type ActionDocument, type Governance, ownerKey, type ParsedTransaction } from "./governance-transaction.ts";
import { nextRequestTime } from "./request-rate-limit.ts";

export interface RoleState {
  readonly governance: Pick<Governance, "operators">;
  readonly set: Pick<ValidatorSet, "owners" | "requesters">;
}

/** Returns the seats whose owners or delegates may ask for the action; undefined if they may not. */
export function seatsOf(action: ActionDocument): readonly string[] | undefined {
  switch (action.kind) {
    case "rotate-seat":
    case "delegate-seat":
      return [action.seat];
    case "change-learners": {
      const seats = [...action.admit, ...action.dismiss].map(({ seat }) => seat);
      return seats.length === 0 ? undefined : [...new Set(seats)];
    }
    default:
      return undefined;
  }
}

/** Returns the roles that the transaction claims, as keys of `ValidatorSet.requesters`. */
function rolesOf({ governance, set }: RoleState, { authority, action, signatures }: ParsedTransaction): string[] {
  const position = signatures[0]?.key ?? 0;
  if (authority === "operator") return [`operator ${governance.operators?.[position]}`];
  if (authority !== "seat") return [];
  return (seatsOf(action) ?? []).map((id) => {
    // The position is not signed, so a key with both roles could have its request replayed in the other.
    const isOwner = position === ownerKey || set.owners[id]?.delegate === set.owners[id]?.owner;
    return `${isOwner ? "owner" : "delegate"} ${id}`;
  });
}

function keysByRole({ governance: { operators = [] }, set }: RoleState): ReadonlyMap<string, string> {
  const keys = new Map(operators.map((key) => [`operator ${key}`, key]));
  for (const [id, { owner, delegate }] of Object.entries(set.owners)) {
    keys.set(`owner ${id}`, owner);
    if (delegate !== undefined) keys.set(`delegate ${id}`, delegate);
  }
  return keys;
}

/** Returns the strictest limits of the transaction's roles; zeros if it claims none. */
export function limitsOf(now: RoleState, transaction: ParsedTransaction): Pick<Requester, "minEpoch" | "notBefore"> {
  const known = rolesOf(now, transaction).flatMap((role) => now.set.requesters?.[role] ?? []);
  return {
    minEpoch: Math.max(0, ...known.map(({ minEpoch }) => minEpoch)),
    notBefore: Math.max(0, ...known.map(({ notBefore }) => notBefore)),
  };
}

/**
 * Returns the state after an authorized transaction that ends the epoch, granted or not: its roles have had their
 * turn, and keys that lost a role lose what they had set up in it. `time`: the block's, ms.
 */
export function updateRoles(
  before: ChainState,
  after: ChainState,
  transaction: ParsedTransaction,
  time: number,
): ChainState {
  const [had, has] = [keysByRole(before), keysByRole(after)];
  const isReplaced = (role: string) => had.has(role) && had.get(role) !== has.get(role);
  const { requesters: known = {}, epoch } = before.set;
  const orphans = Object.entries(known).flatMap(([role, { admitted }]) => (isReplaced(role) ? admitted : []));
  const learners = after.set.learners.filter(
    ({ peerKey, seat }) => !orphans.includes(peerKey) && !(seat !== undefined && isReplaced(`owner ${seat}`)),
  );
  const following = learners.map(({ peerKey }) => peerKey);
  const peers = new Set([...before.set.members, ...before.set.learners].map(({ peerKey }) => peerKey));
  const acting = rolesOf(before, transaction);
  const isSeat = transaction.authority === "seat";

  const requesters: Record<string, Requester> = {};
  for (const [role, key] of has) {
    const last = known[role];
    const admitted = last?.admitted.filter((peerKey) => following.includes(peerKey)) ?? [];
    if (had.get(role) !== key) {
      // An owner gains no turns by naming new delegates.
      requesters[role] = { minEpoch: epoch + 1, notBefore: isSeat ? (last?.notBefore ?? 0) : 0, admitted: [] };
    } else if (acting.includes(role)) {
      const added = learners.filter(
        ({ peerKey, seat }) => !peers.has(peerKey) && (!isSeat || role.endsWith(` ${seat}`)),
      );
      requesters[role] = {
        minEpoch: epoch + 1,
        notBefore: nextRequestTime(isSeat ? "seat" : "operator", time, last?.notBefore),
        admitted: [...admitted, ...added.map(({ peerKey }) => peerKey)],
      };
    } else if (last) requesters[role] = { ...last, admitted };
  }
  const isEmpty = Object.keys(requesters).length === 0;
  return { ...after, set: { ...after.set, learners, requesters: isEmpty ? undefined : requesters } };
}
