/**
 * Who answers for a key that equivocated (docs/internals/consensus.md, Convictions). A site answers for the power that
 * each of its keys held during the trusting period, wherever it has moved that power since.
 */
import type { Member } from "../../../consensus/types.ts";
import { defaultTrustingPeriod } from "../../proofs/trusting-period.ts";
import type { ChainState, LedgerSet, Liability } from "../../state/chain-state.ts";
import { defaultMaxSeats, powerIn, type Site, seatsOfSite, soleSite } from "../../state/membership/site.ts";
import { successorOf } from "../../state/membership/succession.ts";

type Membership = Pick<ChainState, "set" | "governance">;

/** Enough to replace every seat of one of several sites each day. */
const maxLiabilities = (site: Site | undefined) => 16 * Math.max(defaultMaxSeats, site?.maxSeats ?? 0);

const isConvicted = ({ offenders }: LedgerSet, { id, power }: Member) => power === 0 || offenders.includes(id);

const holderOf = ({ members }: LedgerSet, key: string) => members.find(({ blsKey }) => blsKey === key);

function withLiabilities(set: LedgerSet, liabilities: readonly Liability[]): LedgerSet {
  return { ...set, liabilities: liabilities.length > 0 ? liabilities : undefined };
}

/** Forgets what has expired at this block time, ms. Only an epoch's last block may: blocks are judged by the list. */
export function dropExpiredLiabilities(set: LedgerSet, time: number): LedgerSet {
  return withLiabilities(set, set.liabilities?.filter(({ until }) => time < until) ?? []);
}

interface SetChange {
  /** Block time, ms. */
  readonly time: number;
  /** False if one site held every seat. */
  readonly isShared: boolean;
  /** False if the governance set asked. */
  readonly bySite: boolean;
  /** True if a replaced key goes on as a learner, and so is not revoked. */
  readonly keepsHolder: boolean;
  /** Whether other keys may be convicted in place of this member's. */
  readonly isVouchedFor: (seat: Member) => boolean;
}

/** Returns the changed set with the keys that lost power on record, or why the change is refused. */
export function trackLiabilities(
  from: LedgerSet,
  { set, governance }: Membership,
  change: SetChange,
): LedgerSet | string {
  if (from.members === set.members) return set;
  const { time, isShared, bySite, keepsHolder, isVouchedFor } = change;
  let { liabilities = [] } = dropExpiredLiabilities(set, time);
  const successors = new Map<string, string>();
  for (const seat of from.members) {
    const holder = holderOf(set, seat.blsKey);
    // The only site may end a conviction itself, as governance does on other chains.
    const isRevoked = !holder && (bySite ? !isShared && isConvicted(from, seat) : !keepsHolder);
    const hasLostPower = (holder?.power ?? 0) < seat.power;
    if (isRevoked) liabilities = liabilities.filter((each) => !isRevokedWith(seat, from, each));
    else if (hasLostPower && (bySite || keepsHolder) && !isConvicted(from, seat) && isVouchedFor(seat))
      liabilities = record(liabilities, seat, from.siteOf[seat.id], time);
    const successor = set.members.some(({ id }) => id === seat.id) ? undefined : successorOf(seat, from, set);
    if (successor) successors.set(seat.id, successor.id);
  }
  const kept: Liability[] = [];
  for (const [name, own] of Map.groupBy(liabilities, ({ site }) => site)) {
    const site = governance.sites?.find((each) => each.name === name);
    if (name !== undefined && !site) continue;
    const most = maxLiabilities(site);
    // Forgetting the oldest would let one of several sites push out the key that it has misused.
    if (own.length > most && isShared && bySite && own.some((each) => !from.liabilities?.includes(each)))
      return `${name} already answers for ${most} former keys; until some expire, only the governance set moves its power`;
    kept.push(...own.slice(-most).map((each) => ({ ...each, id: successors.get(each.id) ?? each.id })));
  }
  return withLiabilities({ ...set, offenders: offendersAfter(from, set, change) }, kept);
}

/** A revocation covers the seat's earlier keys, and those of its site that have no seat left through which to revoke them. */
function isRevokedWith(seat: Member, { members, siteOf }: LedgerSet, { id, blsKey, site }: Liability): boolean {
  const isSeatless = site === siteOf[seat.id] && members.every((member) => member.id !== id);
  return id === seat.id || blsKey === seat.blsKey || isSeatless;
}

function record(known: readonly Liability[], seat: Member, site: string | undefined, time: number): Liability[] {
  const { id, blsKey, peerKey } = seat;
  const earlier = known.find((each) => each.blsKey === blsKey);
  const power = Math.max(seat.power, earlier?.power ?? 0);
  const until = time + defaultTrustingPeriod;
  return [...known.filter((each) => each !== earlier), { id, site, blsKey, peerKey, power, until }];
}

/** A conviction stays with the key if its seat gets another name, and with the seat if the key is rotated out. */
function offendersAfter(from: LedgerSet, to: LedgerSet, { isVouchedFor }: SetChange): readonly string[] {
  const seats = from.offenders.flatMap((id) => {
    const seat = from.members.find((member) => member.id === id);
    if (!seat) return [];
    return holderOf(to, seat.blsKey)?.id ?? (to.offenders.includes(id) && isVouchedFor(seat) ? id : []);
  });
  return [...new Set(seats)];
}

/**
 * Returns the seats that evidence against this BLS key would convict; none if it was proven before, or nobody answers
 * for the key. The only site could grant itself any weight again, so there one key convicts one seat.
 */
export function seatsLiableFor(key: string, { set, governance }: Membership): readonly Member[] {
  const liability = set.liabilities?.find(({ blsKey }) => blsKey === key);
  const heir = set.members.find(({ id }) => id === liability?.id && set.siteOf[id] === liability.site);
  const first = holderOf(set, key) ?? heir;
  const liable = first && !isConvicted(set, first) ? [first] : [];
  if (liability?.site === undefined || soleSite(governance.sites, set)) return liable;
  const others = seatsOfSite(set, liability.site)
    .filter((seat) => seat !== first && !isConvicted(set, seat))
    .sort((a, b) => a.power - b.power);
  while (powerIn(liable) < liability.power && others.length > 0) {
    const missing = liability.power - powerIn(liable);
    // The smallest seat that covers the rest, or else the largest, at -1.
    const next = others.findIndex(({ power }) => power >= missing);
    liable.push(...others.splice(next, 1));
  }
  return liable;
}

/**
 * Returns why evidence against a key of `accountableKeys` comes too late for a block of this time (ms); "" if it does
 * not. That block may still carry it, since its leader may have executed less. It ends the epoch, which drops the key.
 */
export function checkStillAccountable(key: string, set: LedgerSet, time: number): string {
  const counts =
    holderOf(set, key) ?? dropExpiredLiabilities(set, time).liabilities?.find(({ blsKey }) => blsKey === key);
  return counts ? "" : "its site no longer answers for the key";
}

/** Returns the set after valid evidence against the key in a block of this time (ms), or why it convicts nobody. */
export function convict(key: string, { set: known, governance }: Membership, time: number): LedgerSet | string {
  const set = dropExpiredLiabilities(known, time);
  const liable = seatsLiableFor(key, { set, governance });
  if (liable.length === 0) return checkStillAccountable(key, set, time) || "it was proven before";
  const offenders = [...set.offenders, ...liable.map(({ id }) => id)];
  return withLiabilities({ ...set, offenders }, set.liabilities?.filter(({ blsKey }) => blsKey !== key) ?? []);
}
