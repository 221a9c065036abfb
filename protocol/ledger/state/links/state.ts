/** The section of chain state that a hub or a shard has, and its place under the state root (docs/internals/links.md). */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { memoizeWeakly } from "../../../../lib/memoize.ts";
import { concat, toHex } from "../../../codec/binary-reader-writer.ts";
import { flatHash } from "../../../codec/flat-hash.ts";
import { buildMerkleTree, hashChunks, type MerkleTree, mixedRoot, treeRoot } from "../../../codec/merkle.ts";
import { digest } from "../../../consensus/types.ts";
import { canonicalJson } from "../../canonical-json.ts";
import { packedShareSchema } from "../share-limits.ts";
import { hubIdSchema, maxOrderingHubs, movedBySchema } from "./homes.ts";
import { homeNameSchema, type Peer, peerSchema, type Shard, shardNameSchema } from "./peer.ts";

/** Bounds of a linked chain. With them a packet fits a batch. */
export const maxLinks = 256;
export const maxLinkedInstitutions = 4_096;
export const maxLinkedAccounts = 8_192;
export const maxLinkedParties = 4_096;
/** Lost banks, and lost accounts, that one packet names. One action adds no more. */
export const maxLostRows = 256;

const count = z.int().nonnegative();
const index = z.string().regex(/^\d{1,7}$/);
export const hashSchema = z.string().regex(/^[0-9a-f]{64}$/);
/** As `encodeTotals` returns them. */
const totals = z.string().max(4 * Math.ceil((8 * maxLinkedAccounts) / 3));
const currency = z.string().regex(/^[A-Z]{3}$/);

/** Banks that have left this chain and have nothing pending here, by index: their `moves` then, the first such height, and their own share. */
const departures = z
  .record(index, z.strictObject({ moves: count, height: count, share: packedShareSchema.optional() }))
  .refine((banks) => Object.keys(banks).length <= maxLinkedInstitutions);
export type Departures = z.output<typeof departures>;

/** The first step of a bank's newest move, which a shard knows and its hub does not: the bank's `moves` after it. */
const lostMove = z
  .strictObject({
    moves: z.int32().refine((moves) => moves % 2 === 1),
    movedBy: movedBySchema,
    home: homeNameSchema,
    from: homeNameSchema,
  })
  .refine(
    ({ moves, movedBy }) =>
      movedBy.at(-1)?.[1] === moves && movedBy.every(([, last], i) => last > (movedBy[i - 1]?.[1] ?? 0)),
  );
export type LostMove = z.output<typeof lostMove>;
/** By the bank's index. */
const lostMoves = z.record(index, lostMove).refine((banks) => Object.keys(banks).length <= maxLinkedInstitutions);
export type LostMoves = z.output<typeof lostMoves>;

export const formerHubsSchema = z.array(hubIdSchema).max(maxOrderingHubs);

export const governorsSchema = z.strictObject({
  threshold: z.int().min(1),
  keys: z.array(hashSchema),
});

/** How many banks and accounts a chain has. */
const rosterSize = z.strictObject({ banks: count, accounts: count });
export type RosterSize = z.output<typeof rosterSize>;
/** The first so many banks or accounts, and the hash of their names. */
const rosterPart = z.strictObject({ count, owners: hashSchema });

/** What a shard of this `size` has and its restored hub lacks, from the indexes `first` on (`links/roster.ts`). */
const lost = z.strictObject({
  size: rosterSize,
  first: rosterSize,
  banks: z.array(z.strictObject({ bic: z.string().regex(/^[A-Z0-9]{11}$/), home: homeNameSchema })).max(maxLostRows),
  /** Each is a BIC, a currency and a name, with spaces between them. */
  accounts: z.array(z.string().regex(/^[A-Z0-9]{11} [A-Z]{3} [A-Za-z0-9-]{0,34}$/)).max(maxLostRows),
});
export type Lost = z.output<typeof lost>;

/** What the other end reads. It is state, not a log: the newest replaces all others. */
export const outboxSchema = z.strictObject({
  name: shardNameSchema,
  /** The receiver's chain id. */
  to: hashSchema,
  /** Money ever sent, minus debts. */
  totals,
  /** From the hub: the hash of its directory's index. */
  directory: hashSchema.optional(),
  /** From the hub. */
  size: rosterSize.optional(),
  /** From a shard: its banks and accounts, as far as it knows the hub to have them, and then the others. */
  banks: rosterPart.optional(),
  accounts: rosterPart.optional(),
  lost: lost.optional(),
  departures: departures.optional(),
  /** From a shard that has the whole directory of this hub. */
  ahead: lostMoves.optional(),
  /** From the hub: its directory has every bank's newest home, and its totals what the receiver's restore undid. */
  heard: z.literal(true).optional(),
  /** From a restored hub that awaits its shards: its totals may lack money and debts that they will send again. */
  unsure: z.literal(true).optional(),
  /** From a restored hub. */
  formerHubs: formerHubsSchema.optional(),
});
export type Outbox = z.output<typeof outboxSchema>;

const linkSchema = z.strictObject({
  /** The shard's name, at both ends. */
  name: shardNameSchema,
  peer: peerSchema,
  /** Height of the peer's state in the newest packet taken, and that packet's time in ms; 0 before the first. */
  height: count,
  time: count,
  /** What this chain has booked of the peer's totals. */
  received: totals,
  /** At the hub, by currency: money sent minus money credited, and how far that may fall below zero. */
  given: z.record(currency, z.int()),
  credit: z.record(currency, count),
  /** At the hub, by account: the largest debit cap in that shard, and debts that were sent there and not made up since. */
  caps: z.record(index, count).optional(),
  debts: z.record(index, count).optional(),
  /** At the hub, by account: how much of those two the shard has reported as owed, in the present move or recovery. */
  charged: z.record(index, count).optional(),
  /** At the hub: accounts for which the shard reports a larger debt than that, each with its bank's index. */
  disputed: z.record(index, count).optional(),
  /** At the hub: present from a `set-link` that names another chain until its first packet, whose totals may fall. */
  undoes: z.literal(true).optional(),
  /** Present while a shard lacks the hub's whole directory, or the hub may lack moves that the shard knows. */
  recovering: z.literal(true).optional(),
  /** Those moves. The hub has them from the shard's report, and only while the link recovers. */
  ahead: lostMoves.optional(),
  /** Present if the newest packet asked for more than was booked. */
  withheld: z.literal(true).optional(),
  /** As of the newest packet. */
  departures: departures.optional(),
  /** At a restored hub: present until the shard's first packet, and then `lost` for as long as its packets have that. */
  unheard: z.literal(true).optional(),
  lost: lost.optional(),
  /** Present after `retire-link`. `paidUntil`: the hub's block time at which the last bank had left the shard, ms. */
  retired: z.strictObject({ paidUntil: count }).optional(),
  outbox: outboxSchema,
});
export type Link = z.output<typeof linkSchema>;

/** How far a shard has copied the hub's directory, which it reads in passes (`links/directory.ts`). */
const copySchema = z.strictObject({
  /** The hashes of the pages that it has adopted. */
  pages: z.array(hashSchema),
  /** Of the newest index that it has seen. */
  revision: count,
  /** The rows that the present pass has read; 0 between passes. */
  rowsRead: count,
  /** The hub's block time in the first packet of the newest pass, ms. */
  begunAt: count,
});
export type DirectoryCopy = z.output<typeof copySchema>;

export const linksSchema = z.strictObject({
  /** This chain's name; absent at the hub. */
  shard: shardNameSchema.optional(),
  /** A shard has one. */
  all: z.array(linkSchema).min(1).max(maxLinks),
  /** Money credited minus money sent, over all links. A balance without it is what this chain's payments have made. */
  swept: totals,
  /** Block time of the last sweep, ms. */
  sweptAt: count,
  /** Present if a block since then may have left something to sweep. */
  unswept: z.literal(true).optional(),
  departures,
  /** Height of the newest block that began a move or added a departure. The move waits for a checkpoint with it. */
  movedAt: count.optional(),
  /** At a shard, from the first packet of its present hub on. */
  copy: copySchema.optional(),
  /** At a shard whose restored hub lacks some of its banks or accounts: how many both have. */
  shared: rosterSize.optional(),
  /** The hub's new governors, who take over when the epoch closes. */
  governors: governorsSchema.optional(),
  /** At a shard: the hub's block time, in ms, up to which it has every change of the directory. */
  directoryAt: count.optional(),
  /** At a shard: the banks that its own governors have suspended, by index, and whether the hub has too. */
  suspensions: z.record(index, z.strictObject({ byHub: z.boolean() })).optional(),
  /** Present after a restore, until the hub has said which banks still pay here. */
  awaitsHub: z.literal(true).optional(),
  /** Present after a restore of the hub, until no link recovers. */
  awaitsShards: z.literal(true).optional(),
  /**
   * The hub that the restored one continues, and those before it for whose lost moves that one still waited. Their moves
   * can be repeated until the wait ends. A shard has those of the hub that last let it pay.
   */
  formerHubs: formerHubsSchema.optional(),
});
export type Links = z.output<typeof linksSchema>;

export function newLink(name: string, peer: Peer): Link {
  const outbox = { name, to: peer.chainId, totals: "" };
  return { name, peer, height: 0, time: 0, received: "", given: {}, credit: {}, recovering: true, outbox };
}

export const noLinks: Links = { all: [], swept: "", sweptAt: 0, departures: {} };

export const linksOfShard = ({ name, hub }: Shard): Links => ({
  ...noLinks,
  shard: name,
  all: [newLink(name, hub)],
});

/** Returns the id that a restored hub has for a shard of which it knows only the name. No chain has it. */
export const unknownChainOf = (name: string): Peer["chainId"] => digest(toHex(flatHash(encodeJson({ unknown: name }))));

/**
 * Returns a hub's links with an open one for each of these shards, which it may have opened after its checkpoint.
 * `own`: the hub itself. Its keys stand in until `set-link` names the shard's, and they sign nothing for that chain id.
 */
export function withShards(links: Links, names: readonly string[], own: Pick<Peer, "faultModel" | "members">): Links {
  const members = own.members.map(({ blsKey, peerKey, power }) => ({ blsKey, peerKey, power }));
  return names.reduce((next, name) => {
    const peer = { chainId: unknownChainOf(name), epoch: 0, faultModel: own.faultModel, members, time: 0 };
    return withLink(next, { ...(findLink(next, name) ?? newLink(name, peer)), retired: undefined });
  }, links);
}

/**
 * A restored shard reads the whole directory again, because a correction may have changed its copy. A restored hub has
 * to hear from each shard what it has lost. `former`: `hubIdOf` the chain that is restored.
 */
export function restoredLinks(links: Links, former: string): Links {
  const awaited = links.awaitsShards ? (links.formerHubs ?? []) : [];
  const formerHubs = links.shard ? undefined : [...awaited, former].slice(-maxOrderingHubs);
  const all = links.all.map((link): Link => {
    if (link.retired) return link;
    const outbox = {
      ...link.outbox,
      ahead: undefined,
      heard: undefined,
      unsure: links.shard ? undefined : (true as const),
      formerHubs,
    };
    const atHub = !links.shard && ({ unheard: true, lost: undefined, ahead: undefined } as const);
    return { ...link, ...atHub, recovering: true, outbox };
  });
  return links.shard
    ? { ...links, all, awaitsHub: true, copy: undefined, governors: undefined }
    : { ...links, all, formerHubs, awaitsShards: openLinks(links).length > 0 || undefined };
}

/** Returns the links that are not retired. */
export const openLinks = (links: Links | undefined): Link[] => links?.all.filter(({ retired }) => !retired) ?? [];

export const findLink = (links: Links | undefined, name: string): Link | undefined =>
  links?.all.find((link) => link.name === name);

/** Replaces the link of that name, or adds it. */
export function withLink(links: Links, link: Link): Links {
  const at = links.all.findIndex(({ name }) => name === link.name);
  return { ...links, all: at < 0 ? [...links.all, link] : links.all.with(at, link) };
}

export const encodeJson = (value: unknown): Uint8Array => utf8ToBytes(canonicalJson(value));

export const outboxHash = memoizeWeakly((outbox: Outbox) => flatHash(encodeJson(outbox)));

/** A packet discloses no more than this hash of the link's other fields. */
export const privateHash = memoizeWeakly((link: Link) => flatHash(encodeJson({ ...link, outbox: undefined })));

export const linkLeaf = (outbox: Uint8Array, rest: Uint8Array): Uint8Array => hashChunks(concat(outbox, rest));

const leafOf = memoizeWeakly((link: Link) => linkLeaf(outboxHash(link.outbox), privateHash(link)));

/** Returns the tree with a leaf for each link, and a last one for the section's other fields. */
export const linksTree: (links: Links) => MerkleTree = memoizeWeakly((links: Links) =>
  buildMerkleTree(concat(...links.all.map(leafOf), flatHash(encodeJson({ ...links, all: undefined })))),
);

export const linksRoot = (links: Links): Uint8Array => mixedRoot(treeRoot(linksTree(links)), links.all.length + 1);
