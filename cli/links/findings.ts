/** What follows from the states of a hub and its shards. Pure. Amounts are minor units, and times ms. */
import { type DirectionStatus, staleSeconds } from "../../client/relay-status.ts";
import type { ValidatorSwarmSpec } from "../../operator/api/spec/spec.ts";
import { servedInstitutions } from "../../operator/objects/gateway-placement.ts";
import { listLostMoves } from "../../protocol/ledger/links/recovery.ts";
import { isUnused } from "../../protocol/ledger/links/retirement.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import type { RestorePoint } from "../../protocol/ledger/state/genesis.ts";
import { firstHomeOf, type Home, homeOf, isMoving } from "../../protocol/ledger/state/links/homes.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { findLink, type Link, type Links, openLinks, unknownChainOf } from "../../protocol/ledger/state/links/state.ts";
import { decodeTotals, unwrapTotal } from "../../protocol/ledger/state/links/totals.ts";
import type { Flow } from "./json-output-schemas.ts";

export interface Bank extends Home {
  readonly bic: string;
  readonly moves: number;
}

export interface ChainView {
  readonly kind: "chain";
  /** `hub`, or the shard's name. */
  readonly name: string;
  readonly swarm: string;
  readonly chainId: string;
  readonly links: Links | undefined;
  /** Both by index. */
  readonly banks: readonly Bank[];
  readonly accounts: readonly { readonly bic: string; readonly currency: string; readonly name?: string | undefined }[];
  /** The restores that led to this chain, newest first, as far as their genesis documents are kept. */
  readonly restores: readonly RestorePoint[];
}

export interface Family {
  readonly kind: "family";
  readonly hub: ChainView;
  readonly shards: readonly ChainView[];
  /** Shards that cannot be read. */
  readonly unknown: readonly { readonly name: string; readonly reason: string }[];
}

/** Returns the receiver's end of the link between two chains. */
export const endAt = (receiver: ChainView, sender: ChainView): Link | undefined =>
  findLink(receiver.links, receiver.name === hubName ? sender.name : receiver.name);

export const continues = (chain: ChainView, chainId: string): boolean =>
  chain.chainId === chainId || chain.restores.some((restore) => restore.chainId === chainId);

/** Returns why one end needs `set-link`; "" if it does not. */
export function renewalOf(receiver: ChainView, sender: ChainView, now: number): string {
  const link = endAt(receiver, sender);
  if (!link || link.retired) return "the link is not open";
  if (link.peer.chainId !== sender.chainId) return `it trusts another chain than that of swarm ${sender.swarm}`;
  return checkExpiry(link.peer, { now })?.reason ?? "";
}

/** Returns whether the hub has a link of that name which has never carried money, or led to a bank's home. */
export function isUnusedAt({ links, banks }: ChainView, name: string): boolean {
  const link = findLink(links, name);
  // A restored hub may have lost the link's use.
  return link !== undefined && !link.unheard && !link.retired && isUnused(link, banks);
}

/** Returns why the two chains must not be linked; "" if they may. */
export function checkLineage(hub: ChainView, shard: ChainView): string {
  if (shard.links?.shard !== shard.name)
    return `The chain of swarm ${shard.swarm} was not founded as the shard ${shard.name}.`;
  for (const [receiver, sender] of bothWays(hub, shard)) {
    // A new chain may take the place of one that was lost while nothing had crossed.
    if (receiver === hub && isUnusedAt(hub, shard.name)) continue;
    const linked = endAt(receiver, sender)?.peer.chainId;
    if (linked !== undefined && linked !== unknownChainOf(shard.name) && !continues(sender, linked))
      return (
        `${receiver.name} is linked to chain ${linked}. Swarm ${sender.swarm} runs neither that chain nor a restore of it, ` +
        "so money would be credited twice. Restore that chain from a checkpoint."
      );
  }
  return "";
}

/** Returns the hubs whose lost moves this one awaits only because it was restored into an earlier wait. */
export const awaitedAgain = ({ links }: ChainView): readonly string[] =>
  links?.awaitsShards ? (links.formerHubs ?? []).slice(0, -1) : [];

/**
 * Returns why the shard must not be linked yet; "" if it may. An earlier wait may have ended without some shards, whose
 * banks have then resent their payments in others. The hub has lost that, but the shards that it let pay remember it.
 * A hub credits a shard's first packet, so all that it waits for have to agree before any of them is linked.
 */
export function checkEarlierWait({ hub, shards, unknown }: Family, shard: ChainView): string {
  const earlier = awaitedAgain(hub);
  if (earlier.length === 0 || endAt(shard, hub)?.peer.chainId === hub.chainId) return "";
  const isAwaited = ({ name }: { readonly name: string }) => findLink(hub.links, name)?.recovering === true;
  const lastEnded = ({ links }: ChainView) => earlier.findLastIndex((id) => links?.formerHubs?.includes(id));
  const awaited = shards.filter(isAwaited).toSorted((a, b) => lastEnded(a) - lastEnded(b));
  const [behind = shard, ahead = shard] = [awaited[0], awaited.at(-1)];
  // The wait cannot end without a shard whose link the hub has lost, if a lost move leads into it or out of it.
  const isForgotten = !openLinks(hub.links).some(({ name }) => name === shard.name);
  const joinsWait = isForgotten && lastEnded(shard) === lastEnded(ahead);
  if (!isAwaited(shard) && !joinsWait) return `Renew it once ${hub.swarm} no longer waits for its other shards.`;
  const giveUp = (name: string) => `swarm link renew ${hub.swarm} ${name} --assume-nothing-lost`;
  const silent = unknown.find(isAwaited)?.name;
  if (silent) return `Only ${silent} may know which shards were given up. Bring it back, or run: ${giveUp(silent)}`;
  if (lastEnded(behind) === lastEnded(ahead)) return "";
  return (
    `${ahead.name} shows that a former hub has gone on, and ${behind.name} has not heard of it. ` +
    `Banks may have resent what they paid in ${behind.name}, so give it up: ${giveUp(behind.name)}`
  );
}

/** Returns receiver and sender: first towards the hub, then from it. */
export const bothWays = (hub: ChainView, shard: ChainView) =>
  [
    [hub, shard],
    [shard, hub],
  ] as const;

export function directionOf(receiver: ChainView, sender: ChainView, now: number): DirectionStatus {
  const { time = 0, height = 0, withheld } = endAt(receiver, sender) ?? {};
  const age = time === 0 ? {} : { ageSeconds: Math.max(0, Math.floor((now - time) / 1_000)) };
  const stale = (message: string) => ({ state: "Stale", message, ...age }) as const;
  const renewal = renewalOf(receiver, sender, now);
  if (renewal) return stale(renewal);
  if (height === 0) return stale("no packet has arrived yet");
  if (now - time >= 1_000 * staleSeconds) return stale("no packet of the last minute has arrived");
  if (withheld) return { state: "Withheld", message: "the receiver has not credited all that was sent", ...age };
  return { state: "Current", message: "", ...age };
}

/** Returns a sentence for each direction that is not current. */
export const linkProblems = (hub: ChainView, shard: ChainView, now: number): string[] =>
  bothWays(hub, shard).flatMap(([receiver, sender]) => {
    const { message } = directionOf(receiver, sender, now);
    return message ? `From ${sender.name} to ${receiver.name}: ${message}.` : [];
  });

/**
 * Returns whether more packets would advance a link that both ends trust. Withheld money and lost moves, also those of
 * banks that the hub has lost, wait for governors instead.
 */
export function awaitsPackets(hub: ChainView, shard: ChainView, now: number): boolean {
  const { recovering, ahead } = endAt(hub, shard) ?? {};
  if (hub.links?.all.some((link) => listLostMoves(link, hub.banks).length > 0)) return Boolean(recovering && !ahead);
  const isStale = bothWays(hub, shard).some(([to, from]) => directionOf(to, from, now).state === "Stale");
  return Boolean(recovering || shard.links?.awaitsHub) || isStale;
}

/** Returns a sentence for each bank that the shard's own governors have suspended. `bics`: only these. */
export const ownSuspensions = ({ name, swarm, links, banks }: ChainView, bics?: readonly string[]): string[] =>
  banks.flatMap(({ bic }, index) =>
    links?.suspensions?.[index] && (bics?.includes(bic) ?? true)
      ? `${bic} is suspended in ${name} itself. Once the hub has dealt with the cause, propose resume-institution to swarm ${swarm}.`
      : [],
  );

/** Returns the accounts whose totals differ at the two ends. The sender must have been read after the receiver. */
function flowsBetween(receiver: ChainView, sender: ChainView): Flow[] {
  const link = endAt(receiver, sender);
  const count = Math.max(receiver.accounts.length, sender.accounts.length);
  const received = decodeTotals(link?.received ?? "", count);
  const sent = decodeTotals(endAt(sender, receiver)?.outbox.totals ?? "", count);
  return Array.from({ length: count }, (_, account): Flow[] => {
    const due = unwrapTotal(sent[account]! - received[account]!);
    if (due === 0n) return [];
    const owners = due < 0n ? receiver.accounts : sender.accounts;
    const { bic, currency } = owners[account] ?? receiver.accounts[account] ?? sender.accounts[account]!;
    const state = due < 0n ? "owed" : link?.withheld ? "withheld" : "in-transit";
    return [{ from: sender.name, to: receiver.name, bic, currency, state, amount: Math.abs(Number(due)) }];
  }).flat();
}

/**
 * Compares what was credited in the first reading with what was sent in a later one, so that money which moves meanwhile
 * is never taken for a debt.
 */
export function findFlows(first: Family, later: Family): Flow[] {
  return later.shards.flatMap((shard) => {
    const before = first.shards.find(({ name }) => name === shard.name);
    return before ? [...flowsBetween(first.hub, shard), ...flowsBetween(before, later.hub)] : [];
  });
}

export const placeOf = (bank: Bank): string => (isMoving(bank) ? `moving to ${homeOf(bank)}` : homeOf(bank));

/** Returns the banks that a shard places elsewhere than the hub does. */
export const findDisagreements = ({ hub, shards }: Family) =>
  shards.flatMap(({ name, banks }) =>
    banks.flatMap((bank) => {
      const known = hub.banks.find(({ bic }) => bic === bank.bic);
      if (known?.moves === bank.moves && homeOf(known) === homeOf(bank)) return [];
      return { bic: bank.bic, shard: name, atShard: placeOf(bank), atHub: known ? placeOf(known) : "unknown" };
    }),
  );

/** Returns the newest move of each bank that shards have reported to the hub, and that it has yet to repeat. */
export function findLostMoves({ links, banks }: ChainView) {
  const reported = (links?.all ?? []).flatMap((link) => listLostMoves(link, banks));
  const newest = new Map(reported.sort(([, a], [, b]) => a.moves - b.moves));
  return [...newest].flatMap(([index, { home }]) => (banks[index] ? { bic: banks[index].bic, home } : []));
}

/** Returns a sentence for each thing that a restored hub waits for. */
export function describeRecovery(hub: ChainView): string[] {
  const { awaitsShards, all = [] } = hub.links ?? {};
  const names = all.flatMap(({ name, recovering }) => (recovering ? name : [])).join(", ");
  return [
    ...(awaitsShards
      ? [`The restored hub waits for ${names}. Until then its banks and restored shards cannot pay.`]
      : []),
    ...findLostMoves(hub).map(
      ({ bic, home }) =>
        `A shard reports a move that the hub has lost. If it took place, repeat it: swarm link move ${hub.swarm} ${bic} --to ${home}`,
    ),
  ];
}

/** Returns the shards' accounts that the hub does not have at the same index, in order. */
export const findLostAccounts = ({ hub, shards }: Family) =>
  shards.flatMap(({ name: shard, accounts }) =>
    accounts.flatMap(({ bic, currency, name }, index) => {
      const known = hub.accounts[index];
      const isKnown = known?.bic === bic && known.currency === currency && known.name === name;
      return isKnown ? [] : { shard, index, bic, currency, ...(name && { name }) };
    }),
  );

/** Returns the shards' banks that the hub does not have at the same index, in order. */
export const findLostBanks = ({ hub, shards }: Family) =>
  shards.flatMap(({ name: shard, banks }) =>
    banks.flatMap((bank, index) =>
      hub.banks[index]?.bic === bank.bic ? [] : { shard, index, bic: bank.bic, home: firstHomeOf(bank) },
    ),
  );

/** Returns a sentence for each of the banks whose residency zone has no region in the new home, where it could not pay. */
export const findMissingZones = (hub: ValidatorSwarmSpec, home: ValidatorSwarmSpec, bics: readonly string[]) =>
  servedInstitutions(hub).flatMap(({ bic, zone }) =>
    bics.includes(bic) && zone && !home.regions.some(({ zones }) => zones.includes(zone))
      ? `${bic} keeps its data in the residency zone ${zone}, where its new home has no region.`
      : [],
  );

/** Returns what forbids the first step of a move to `home`, as far as the links show it. */
export function findObstacles(first: Family, later: Family, bics: readonly string[], home: string, now: number) {
  const lost = findLostMoves(later.hub);
  // Only repeating a move that a restored hub has lost ends the disagreement, and the wait that it causes.
  const fresh = bics.filter((bic) => !lost.some((move) => move.bic === bic && move.home === home));
  if (fresh.length === 0) return [];
  const homes = later.hub.banks.filter(({ bic }) => bics.includes(bic)).map(homeOf);
  const isInvolved = ({ name }: { readonly name: string }) => name === home || homes.includes(name);
  return [
    ...[...first.unknown, ...later.unknown]
      .filter(isInvolved)
      .map(({ name, reason }) => `What ${name} has credited is unknown. ${reason}`),
    ...later.shards.filter(isInvolved).flatMap((shard) => linkProblems(later.hub, shard, now)),
    ...later.shards.flatMap((shard) => ownSuspensions(shard, bics)),
    ...(later.hub.links?.awaitsShards ? describeRecovery(later.hub) : []),
    ...findDisagreements(later)
      .filter(({ bic }) => fresh.includes(bic))
      .map(({ bic, shard }) => `${shard} and the hub disagree on the home of ${bic}. See swarm link audit.`),
  ];
}
