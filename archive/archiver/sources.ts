/** Fetches ranges and private payloads from validators. Any of them may lie, lag or be down. */

import { ConnectError } from "@connectrpc/connect";
import { hexToBytes } from "@noble/hashes/utils.js";
import {
  type AdminClient,
  type ConnectOptions,
  connectValidator,
  type SettlementClient,
} from "../../client/connect.ts";
import { fetchRange } from "../../client/range-follower.ts";
import { sanitizeText } from "../../client/sanitize-text.ts";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageHash } from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, hasPrivatePayload, matchesMessage } from "../../protocol/codec/private-payload.ts";
import { type FollowedChain, timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import { type ProvenRange, verifyRange } from "../../protocol/ledger/proofs/block-range.ts";
import { maxRangeBytes, type RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { decodeDirectory, type ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import { type TrustAnchor, verifySettledHeader } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { decodeHandover, type Handover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import {
  genesisAnchor,
  parseHandoverSet,
  passTrust,
  type TrustedSet,
  trustedSetOf,
} from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { provesComponent } from "../../protocol/ledger/trees/state-root.ts";
import type { GetBlockRangeResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
import { type TrailSource, trailReaderOf } from "../trails/trail-source.ts";
import { decidedPayments } from "./block-contents.ts";
import { areBlocksOfRange } from "./final-blocks.ts";
import { ownedItems, type PrivateWriter } from "./personal-data.ts";
import type { MessageUse } from "./remote-payloads.ts";
import { hasAlteredSignature } from "./second-signatures.ts";
import type { ArchiveSnapshot } from "./snapshot.ts";

export interface ArchiveSource extends TrailSource {
  readonly settlement: Pick<SettlementClient, "getBlockRange" | "getSeal">;
  readonly admin: Pick<AdminClient, "readPrivatePayloads" | "reportArchive">;
}

/** No validator gave what the archive needs next. */
export class NoSourceError extends Error {
  /** The lowest later height that a validator keeps, if all of them have pruned the wanted one. */
  readonly keptFrom: number | undefined;
  constructor(message: string, keptFrom?: number) {
    super(message);
    this.keptFrom = keptFrom;
  }
}

/** Time for one call, ms: enough for the largest block between continents. */
const timeoutMs = 120_000;

export function connectSource(
  name: string,
  url: string,
  tls?: ConnectOptions["tls"],
  pinnedTo?: ConnectOptions["pinnedTo"],
) {
  const { admin, settlement, close } = connectValidator(url, { tls, pinnedTo, maxBytes: maxRangeBytes });
  return { name, admin, settlement, readTrail: trailReaderOf(admin), close };
}

/** What the archive knows after its newest range. */
export interface FollowerState {
  readonly height: number;
  readonly trusted: TrustedSet;
  /** From genesis up to and including `trusted`. */
  readonly handovers: readonly Handover[];
  readonly directory: ProvenDirectory | undefined;
}

export interface FetchedRange extends FollowerState, Omit<ProvenRange, "kind"> {
  readonly directory: ProvenDirectory;
  readonly response: Pick<GetBlockRangeResponse, "range" | "directory" | "directoryPath" | "finalBlocks">;
  /** True if a replay needs its final blocks, and those are not certified. */
  readonly isUnproven?: boolean;
}

/** Returns the verified range, or the reason to refuse it. */
function checkResponse(
  response: GetBlockRangeResponse,
  state: FollowerState,
  anchor: TrustAnchor,
): FetchedRange | string {
  const offered = response.handovers.flatMap((bytes) => decodeHandover(bytes) ?? []);
  if (offered.length < response.handovers.length) return "a handover has an invalid layout";
  const { trusted, followed, refusal } = passTrust(anchor, state.trusted, offered);
  // Handovers are served to readers, so each must verify even if the anchor is newer.
  if (followed.length < offered.length) return refusal?.reason ?? "a handover does not follow from the trusted set";
  const handovers = [...state.handovers, ...followed];
  const proven = verifyRange(response.range, [], { ...anchor, ...trusted }, timelessClock);
  if (proven.kind === "refused") return proven.reason;
  const { first, last, proof } = proven.range;
  if (first !== state.height + 1) return `its range begins at ${first}`;
  if (proof.header.epoch < trusted.config.epoch) return "its header is of an earlier epoch";
  if (proof.header.epoch > trusted.config.epoch) handovers.push(proof);
  const anchored = verifySettledHeader(proof, handovers, anchor, timelessClock);
  if (anchored.kind === "refused") return anchored.reason;
  const directory = response.directory.length > 0 ? decodeDirectory(response.directory) : state.directory;
  if (
    !directory ||
    !provesComponent(hexToBytes(proof.header.root), "institutions", directory.leaf, response.directoryPath)
  )
    return "its directory is not under the header's root";
  return { ...proven, height: last, handovers, directory, response };
}

/** Returns the next range; undefined if there is none yet. Rejects with `NoSourceError`. */
export async function fetchNextRange(
  sources: Iterable<ArchiveSource>,
  state: FollowerState,
  anchor: TrustAnchor,
  patienceMs = timeoutMs,
  hasFinalBlocks?: (fetched: FetchedRange) => boolean,
): Promise<FetchedRange | undefined> {
  // An archiver without validators only serves.
  if ([...sources].length === 0) return undefined;
  const first = state.height + 1;
  const request = {
    fromHeight: BigInt(first),
    fromEpoch: BigInt(state.trusted.config.epoch),
    knownDirectory: state.directory?.leaf ?? new Uint8Array(0),
    withFinalBlocks: hasFinalBlocks !== undefined,
  };
  const result = await fetchRange(sources, {
    requests: [request],
    timeoutMs: patienceMs,
    async verify(response) {
      const checked = checkResponse(response, state, anchor);
      if (typeof checked === "string") return checked;
      if (await hasAlteredSignature(checked.range.blocks)) return "a second signature is invalid";
      return hasFinalBlocks?.(checked) === false ? "its final blocks are not certified" : checked;
    },
  });
  if (result.kind === "proven") return result.range;
  if (result.kind === "not-yet") return undefined;
  throw new NoSourceError(`no validator serves block ${first} (${result.detail})`, result.keptFrom);
}

/**
 * Like `fetchNextRange`, with the range's final blocks. If no validator can prove those, it returns the range as
 * unproven, because payments would stop without it. A replay checks them for itself.
 */
export async function fetchRangeToArchive(
  sources: Iterable<ArchiveSource>,
  state: FollowerState,
  chain: FollowedChain,
): Promise<FetchedRange | undefined> {
  let unproven: FetchedRange | undefined;
  function hasFinalBlocks(fetched: FetchedRange): boolean {
    if (areBlocksOfRange(fetched.response.finalBlocks, fetched.range, fetched.handovers, chain)) return true;
    unproven ??= fetched;
    return false;
  }
  return fetchNextRange(sources, state, chain.anchor, timeoutMs, hasFinalBlocks).catch((error: unknown) => {
    if (!unproven || !(error instanceof NoSourceError)) throw error;
    return { ...unproven, isUnproven: true };
  });
}

/** Returns what an archive knows at a height. Without a snapshot, it trusts the set of the genesis. */
export function followerStateOf(
  { genesis, chainId }: FollowedChain,
  height: number,
  snapshot: ArchiveSnapshot | undefined,
): FollowerState {
  const set = snapshot && parseHandoverSet(snapshot.newest);
  const trusted = set ? trustedSetOf(set, snapshot.newest.header) : genesisAnchor(genesis, chainId, signatureChecks);
  return { height, trusted, handovers: snapshot?.handovers ?? [], directory: snapshot?.directory };
}

/** Returns the messages that have a private payload. `zones`: the chain's residency zones. */
export const messagesWithPayload = (blocks: readonly RangeBlock[], zones: readonly string[]): MessageUse[] =>
  blocks.flatMap((block) =>
    [...Map.groupBy(decidedPayments(block), ({ message }) => message.signed)]
      .filter(([signed]) => hasPrivatePayload(signed))
      .map(([{ header }, payments]) => ({ block, payments, zone: ["", ...zones][header.zone] ?? "?" })),
  );

const signedOf = ({ payments }: MessageUse) => payments[0]!.message.signed;

/** Stores private payloads from the site's own validators. Returns the rest, and the reason for each that failed. */
export async function fetchFromOwnSite(
  sources: Iterable<ArchiveSource>,
  all: readonly MessageUse[],
  directory: ProvenDirectory,
  writer: PrivateWriter,
  patienceMs = timeoutMs,
): Promise<{ readonly missing: readonly MessageUse[]; readonly failed: ReadonlyMap<string, string> }> {
  // A bundle may be executed twice, and decide other entries each time.
  const wanted = Map.groupBy(all, (use) => toHex(messageHash(signedOf(use).bytes, sha256)));
  const failed = new Map<string, string>();
  for (const { name, admin } of sources) {
    if (wanted.size === 0) break;
    const messages = [...wanted].map(([hash, [use]]) => ({
      height: BigInt(use!.block.height),
      message: hexToBytes(hash),
    }));
    try {
      for await (const { message, content } of admin.readPrivatePayloads({ messages }, { timeoutMs: patienceMs })) {
        const uses = wanted.get(toHex(message));
        const items = decodePrivatePayload(content);
        if (
          !uses ||
          items.kind === "refused" ||
          !runToCompletion(matchesMessage(signedOf(uses[0]!), items.value, sha256))
        )
          continue;
        for (const { block, payments } of uses)
          await writer.add(ownedItems(block, payments, directory, ({ offset }) => items.value[offset]!));
        wanted.delete(toHex(message));
      }
    } catch (error) {
      if (!(error instanceof ConnectError)) throw error;
      failed.set(name, error.rawMessage);
    }
  }
  return { missing: [...wanted.values()].flat(), failed };
}

export const describeFailures = (failed: ReadonlyMap<string, string>): string =>
  Array.from(failed, ([name, reason]) => `${name}: ${sanitizeText(reason)}`).join("; ");
