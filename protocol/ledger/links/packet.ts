/** A packet is a link's outbox under a settled header. Anyone may carry it, and a newer one makes older ones useless. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { createReader, createWriter, viewOf } from "../../codec/binary-reader-writer.ts";
import { flatHash } from "../../codec/flat-hash.ts";
import { merklePath, verifyMerklePath } from "../../codec/merkle.ts";
import { defaultParameters } from "../../consensus/parameters.ts";
import { type EpochConfig, power } from "../../consensus/types.ts";
import { parseCanonicalJson } from "../canonical-json.ts";
import { decodeRangeProof, encodeRangeProof, type RangeProof } from "../proofs/block-range-codec.ts";
import { verifySettledHeader } from "../proofs/settlement-proof.ts";
import { decodeHandover, type Handover, writeSized } from "../proofs/settlement-proof-codec.ts";
import { refuse, type SignatureChecks, trustedSetOf } from "../proofs/validator-set-handover.ts";
import { type Peer, peerOf } from "../state/links/peer.ts";
import {
  encodeJson,
  type Links,
  linkLeaf,
  linksTree,
  type Outbox,
  outboxSchema,
  privateHash,
} from "../state/links/state.ts";
import { accountsHeadLength, coverageLeaf, provesComponent } from "../trees/state-root.ts";
import { type CopyProgress, type Directory, decodePage, pagesDue } from "./directory.ts";

const parts = ["outbox", "rest", "place", "path", "accounts", "accountsPath", "index"] as const;

/** `place`: the link's leaf and the number of leaves, u32 each. `index`: the directory's; empty from a shard. */
export interface OutboxProof extends Readonly<Record<(typeof parts)[number], Uint8Array>> {
  readonly pages: readonly Uint8Array[];
}

/**
 * Returns the proof of the link at this position. `component`: the accounts' component that commits to the links.
 * `copy`: the receiver's.
 */
export function proveOutbox(
  links: Links,
  position: number,
  component: Pick<OutboxProof, "accounts" | "accountsPath">,
  directory: Directory | undefined,
  copy: CopyProgress,
): OutboxProof {
  const link = links.all[position]!;
  const tree = linksTree(links);
  const place = createWriter(8);
  place.u32(position);
  place.u32(tree.count);
  return {
    ...component,
    outbox: encodeJson(link.outbox),
    rest: privateHash(link),
    place: place.finish(),
    path: merklePath(tree, position),
    index: directory ? encodeJson(directory.index) : new Uint8Array(0),
    pages: directory ? pagesDue(directory.index, copy).due.map((hash) => directory.pages.get(hash)!) : [],
  };
}

/** `handovers`: encoded, from the set that the receiver trusts towards the header's. */
export function encodePacket(given: OutboxProof, proof: RangeProof, handovers: readonly Uint8Array[]): Uint8Array {
  const out = createWriter(32_768);
  for (const part of parts) writeSized(out, given[part]);
  writeSized(out, encodeRangeProof(proof));
  for (const list of [handovers, given.pages]) {
    out.u32(list.length);
    for (const item of list) writeSized(out, item);
  }
  return out.finish();
}

function splitPacket(bytes: Uint8Array) {
  const input = createReader(bytes);
  const sized = () => input.bytes(input.u32());
  const list = () => {
    const items: Uint8Array[] = [];
    for (let left = input.u32(); left > 0 && !input.failed; left--) items.push(sized());
    return items;
  };
  const given = Object.fromEntries(parts.map((part) => [part, sized()])) as Omit<OutboxProof, "pages">;
  const split = { ...given, proof: sized(), handovers: list(), pages: list() };
  return input.failed || input.remaining > 0 ? undefined : split;
}

/** Returns the accounts that a packet which the ledger took has opened or changed, each with its index. */
export const accountsIn = (packet: Uint8Array) =>
  (splitPacket(packet)?.pages ?? [])
    .map(decodePage)
    .flatMap((page) => (page?.kind === "accounts" ? page.rows.map((row, i) => [page.first + i, row] as const) : []));

export interface Packet {
  readonly kind: "packet";
  readonly outbox: Outbox;
  readonly index: Uint8Array;
  readonly pages: readonly Uint8Array[];
  readonly proof: RangeProof;
  readonly handovers: readonly Uint8Array[];
}

/** Reads a packet, and checks that its outbox is under its header's root. That header is not verified yet. */
export function readPacket(bytes: Uint8Array) {
  const given = splitPacket(bytes);
  const proof = given && decodeRangeProof(given.proof);
  const outbox = given && outboxSchema.safeParse(parseCanonicalJson(given.outbox)).data;
  if (!proof || !outbox || given.place.length !== 8 || given.rest.length !== 32) return refuse("it is malformed");
  const root = hexToBytes(proof.header.root);
  const place = viewOf(given.place);
  const leaf = linkLeaf(flatHash(given.outbox), given.rest);
  const isProven =
    given.accounts.length > accountsHeadLength &&
    provesComponent(root, "coverage", coverageLeaf(proof), proof.coveragePath) &&
    provesComponent(root, "accounts", flatHash(given.accounts), given.accountsPath) &&
    verifyMerklePath(
      given.accounts.subarray(-32),
      place.getUint32(4, true),
      leaf,
      place.getUint32(0, true),
      given.path,
    );
  if (!isProven) return refuse("its outbox is not under its header's root");
  const { index, pages, handovers } = given;
  return { kind: "packet", outbox, index, pages, proof, handovers } satisfies Packet;
}

/** Keeps a set's keys parsed for as long as it is trusted. */
const configs = new WeakMap<Peer["members"], EpochConfig>();

function configOf({ chainId, epoch, faultModel, members: keys, time }: Peer): EpochConfig {
  if (configs.has(keys)) return configs.get(keys)!;
  const members = keys.map((each, seat) => ({
    ...each,
    power: power(each.power),
    id: `${seat}`,
    region: "",
    zones: [],
  }));
  const unused = { possession: [], requiredRegions: {}, offenders: [], learners: [], siteOf: {} };
  const set = { ...unused, members, faultModel, epoch, parameters: defaultParameters };
  return configs.set(keys, trustedSetOf(set, { chainId, height: 0, time }).config).get(keys)!;
}

/** Verifies that the peer settled the packet's header, and returns the trust that follows. `now`: block time, ms. */
export function verifyPacket({ proof, handovers }: Packet, peer: Peer, checks: SignatureChecks, now: number) {
  const decoded = handovers.map(decodeHandover);
  if (!decoded.every((each): each is Handover => each !== undefined)) return refuse("it is malformed");
  const trusted = verifySettledHeader(proof, decoded, { ...checks, config: configOf(peer), time: peer.time }, { now });
  if (trusted.kind === "refused") return trusted;
  const time = Math.max(peer.time, trusted.time);
  return { kind: "trusted", peer: { ...(trusted.config.epoch > peer.epoch ? peerOf(trusted) : peer), time } } as const;
}
