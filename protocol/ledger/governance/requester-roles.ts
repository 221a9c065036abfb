/**
 * The roles in which a single key may end an epoch: a site's owner and its operator. Each role has its own replay
 * protection and rate limit, so that no key can use up another's. They change only with an epoch's last block, which
 * lets every member judge a block by them.
 */
import type { ChainState, Requester, ValidatorSet } from "../state/chain-state.ts";
import { siteRoles } from "../state/governance/action.ts";
import type { ParsedTransaction } from "../state/governance/transaction.ts";
import { soleSite } from "../state/membership/site.ts";
import { nextRequestTime, requestRates } from "./request-rate-limit.ts";

/** Returns the role that the transaction claims, as a key of `ValidatorSet.requesters`; "" if it claims none. */
export const roleOf = (transaction: ParsedTransaction): string =>
  transaction.authority === "site" ? `${transaction.role} ${transaction.site}` : "";

/** Returns the limits of the transaction's role; zeros if it claims none. */
export function limitsOf(
  now: { readonly set: ValidatorSet },
  transaction: ParsedTransaction,
): Omit<Requester, "admitted"> {
  return now.set.requesters?.[roleOf(transaction)] ?? { minEpoch: 0, notBefore: 0 };
}

function keysByRole({ governance: { sites = [] } }: ChainState): ReadonlyMap<string, string | undefined> {
  return new Map(sites.flatMap((site) => siteRoles.map((role) => [`${role} ${site.name}`, site[role]])));
}

/**
 * Returns the state after an authorized transaction that ends the epoch, granted or not: its role has had its turn, and
 * keys that lost a role lose what they had set up in it. `time`: the block's, ms.
 */
export function updateRoles(
  before: ChainState,
  after: ChainState,
  transaction: ParsedTransaction,
  time: number,
): ChainState {
  const had = keysByRole(before);
  const has = keysByRole(after);
  const isReplaced = (role: string) => had.get(role) !== undefined && had.get(role) !== has.get(role);
  const { requesters: known = {}, epoch } = before.set;
  const orphans = Object.entries(known).flatMap(([role, { admitted }]) => (isReplaced(role) ? admitted : []));
  const learners = after.set.learners.filter(
    ({ peerKey, site }) => !orphans.includes(peerKey) && !(site !== undefined && isReplaced(`owner ${site}`)),
  );
  const peers = new Set([...before.set.members, ...before.set.learners].map(({ peerKey }) => peerKey));
  const isSite = transaction.authority === "site";

  const requesters: Record<string, Requester> = {};
  for (const [role, key] of has) {
    const last = known[role];
    const own = learners.filter(({ site = "" }) => role.endsWith(` ${site}`)).map(({ peerKey }) => peerKey);
    const admitted = last?.admitted.filter((peerKey) => own.includes(peerKey)) ?? [];
    if (had.get(role) !== key) {
      // An owner gains no turns by naming new operators.
      requesters[role] = { minEpoch: epoch + 1, notBefore: isSite ? (last?.notBefore ?? 0) : 0, admitted: [] };
    } else if (isSite && role === roleOf(transaction)) {
      const isSoleOperator = transaction.role === "operator" && soleSite(before.governance.sites, before.set);
      requesters[role] = {
        minEpoch: epoch + 1,
        notBefore: nextRequestTime(
          requestRates[isSoleOperator ? "soleOperator" : transaction.role],
          time,
          last?.notBefore,
        ),
        admitted: [...admitted, ...own.filter((peerKey) => !peers.has(peerKey))],
      };
    } else if (last) requesters[role] = { ...last, admitted };
  }
  const isEmpty = Object.keys(requesters).length === 0;
  return { ...after, set: { ...after.set, learners, requesters: isEmpty ? undefined : requesters } };
}
