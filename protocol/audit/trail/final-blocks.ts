/**
 * Reads the chain from audit trails: proposals with signed headers, and finalizations. A final header anchors its
 * proposer's trail at that time: rewriting the trail later cannot change the header.
 */
import { hash } from "node:crypto";
import { fromBinary } from "@bufbuild/protobuf";
import { createCache } from "../../../lib/cache.ts";
import { decodeHeader } from "../../codec/block.ts";
import { decodeCertificate, voteKindCode } from "../../codec/certificate.ts";
import type { EpochConfig, Header, TrailHead } from "../../consensus/types.ts";
import { decodeHandover } from "../../ledger/proofs/settlement-proof-codec.ts";
import { finalizes, type TrustAnchor, verifyHandover } from "../../ledger/proofs/validator-set-handover.ts";
import { BroadcastSchema } from "../../proto/validator/v1/peer_pb.js";
import { type AuditAction, type AuditRecord, isProposal, parseAction } from "./record.ts";

/** The head of a trail, as named in a final header. */
export interface AnchoredHead extends TrailHead {
  readonly seat: string;
  /** ed25519 key of the trail's validator, hexadecimal. */
  readonly peerKey: string;
  readonly height: number;
  /** Time of the block, ms since the Unix epoch. */
  readonly time: number;
}

/** A block proven final from genesis on. */
export interface FinalBlock {
  readonly hash: string;
  readonly header: Header;
  /** Validator set of the block's epoch. */
  readonly set: EpochConfig;
}

export interface CertifiedBlock extends FinalBlock {
  /** The set whose certificate, of this block or of a descendant, proves it final. */
  readonly signedBy: EpochConfig;
}

export interface ChainReader {
  addRecord(record: AuditRecord): void;
  /** Proves the newest blocks. Call this after the last record. */
  end(): void;
  /** Number of headers in memory. */
  readonly held: number;
}

/** Returns each head once, from the first final header that names it. */
export function collectAnchoredHeads(blocks: readonly FinalBlock[]): readonly AnchoredHead[] {
  const heads = new Map<string, AnchoredHead>();
  for (const { header, set } of blocks) {
    const { trail: head, proposer, height, time } = header;
    const member = set.members[proposer];
    if (!head || !member) continue;
    const { id: seat, peerKey } = member;
    const key = `${peerKey} ${head.trail} ${head.size} ${head.root}`;
    if (!heads.has(key)) heads.set(key, { ...head, seat, peerKey, height, time });
  }
  return [...heads.values()];
}

interface ObservedHeader {
  readonly hash: string;
  readonly header: Header;
  /** Finalization of an ancestor that came with the proposal. */
  readonly finalization: Uint8Array;
  /** Present once the block is proven final. */
  signedBy?: EpochConfig;
  /** Whether `onFinal` got the block. */
  isReported: boolean;
}

/** Number of headers after which blocks are proven. Twice as many are in memory at most, however long the chain is. */
export const maxHeaders = 2_048;

/**
 * Calls `onFinal` with blocks that are proven from genesis on, in order. If two trails show a block at very different
 * times, it may come twice.
 */
export function createChainReader(
  anchor: TrustAnchor,
  onFinal: (blocks: readonly CertifiedBlock[]) => void,
): ChainReader {
  const headers = createCache<string, ObservedHeader>(2 * maxHeaders);
  let added = 0;
  /** Validator sets that can be trusted from genesis on, by epoch. */
  const sets = new Map<number, EpochConfig>([[anchor.config.epoch, anchor.config]]);
  /**
   * The last finalization from each member that came by itself: the newest blocks have no later proposal that brings
   * theirs. While a swarm stands still, a member that is behind repeats an older one.
   */
  const last = new Map<string, Uint8Array>();

  function addProposal(content: Uint8Array): void {
    const proposal = tryDecodeProposal(content);
    const bytes = proposal?.block?.header;
    if (!proposal || !bytes) return;
    const name = hash("sha256", bytes);
    if (headers.peek(name)) return;
    const header = decodeHeader(bytes);
    if (header.kind === "refused") return;
    // Copied, since a slice would keep the whole record in memory.
    const finalization = Uint8Array.from(proposal.finalization);
    const observed = { hash: name, header: header.value, finalization, isReported: false };
    headers.set(name, observed);
    if (++added % maxHeaders === 0) emitFinalBlocks();
  }

  /** One certificate proves a block and all its ancestors in memory. */
  function finalizeFrom(block: ObservedHeader | undefined, set: EpochConfig): void {
    for (let at = block; at && !at.signedBy; at = headers.peek(at.header.parent)) at.signedBy = set;
  }

  function applyFinalization(finalization: Uint8Array): void {
    const certificate = decodeCertificate(finalization);
    const block = certificate.kind === "ok" ? headers.peek(certificate.value.block) : undefined;
    const set = block && sets.get(block.header.epoch);
    if (certificate.kind === "refused" || !block || block.signedBy || !set) return;
    const { value } = certificate;
    if (finalizes(block.header, value) && anchor.verifyCertificate(value, set)) finalizeFrom(block, set);
  }

  function emitFinalBlocks(): void {
    const newestFirst = [...headers.values()].reverse().sort((a, b) => order(b.header, a.header));
    for (const finalization of last.values()) applyFinalization(finalization);
    for (const { header, finalization, signedBy } of newestFirst) {
      // The parent may have come later than the certificate.
      if (signedBy) finalizeFrom(headers.peek(header.parent), signedBy);
      applyFinalization(finalization);
    }
    const proven = newestFirst.reverse().flatMap((observed) => {
      const set = sets.get(observed.header.epoch);
      if (!set || !observed.signedBy || observed.isReported) return [];
      observed.isReported = true;
      return [{ hash: observed.hash, header: observed.header, set, signedBy: observed.signedBy }];
    });
    if (proven.length > 0) onFinal(proven);
  }

  return {
    addRecord(record) {
      if (isProposal(record)) return addProposal(record.content);
      if (isFinalization(record)) last.set(record.party, record.content.subarray(certificateAt));
      const act = record.kind === "action" && record.party === "" ? parseAction(record) : undefined;
      if (act?.act === "handover") addSet(sets, anchor, act);
    },
    end: emitFinalBlocks,
    get held() {
      return headers.size;
    },
  };
}

/** Adds the validator set to which a handover leads from those that are trusted. */
function addSet(sets: Map<number, EpochConfig>, anchor: TrustAnchor, { epoch, proof }: AuditAction): void {
  const to = Number(epoch);
  if (sets.has(to)) return;
  const [trusted] = [...sets.values()].filter((set) => set.epoch < to).sort((a, b) => b.epoch - a.epoch);
  const handover = decodeHandover(Buffer.from(String(proof), "hex"));
  const next = trusted && handover && verifyHandover(anchor, trusted, handover);
  if (next?.kind === "trusted") sets.set(next.config.epoch, next.config);
}

/** Where the certificate begins in a message, after a tag and its length in two bytes. */
const certificateAt = 3;

/** Looks at the first bytes only: most messages are votes and certificates. */
const isFinalization = ({ kind, content }: AuditRecord): boolean =>
  kind === "message" && content[0] === 0x1a && content[certificateAt] === voteKindCode("finalize");

const order = (a: Header, b: Header) => a.epoch - b.epoch || a.view - b.view;

function tryDecodeProposal(content: Uint8Array) {
  try {
    const message = fromBinary(BroadcastSchema, content, { readUnknownFields: false }).content;
    return message.case === "proposal" ? message.value : undefined;
  } catch {
    // The library throws for every malformed input.
    return undefined;
  }
}
