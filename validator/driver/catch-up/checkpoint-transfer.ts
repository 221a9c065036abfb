/** Fetches a peer's checkpoint in parts. Nothing of it is used before `checkpoint-verification.ts` has verified it. */
import {
  decodeBlocks,
  decodeCheckpointPart,
  encodeFetchBlocks,
  encodeFetchCheckpoint,
} from "../../../protocol/codec/peer-requests.ts";
import type { Block, Certificate, Height, Verified } from "../../../protocol/consensus/types.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { verifyFinalization } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { saveEra } from "../execution/receipt-history-store.ts";
import type { Network, PeerName } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";
import type { DriverContext } from "../options.ts";
import { keysPart, statePart } from "../queries/peer-requests.ts";
import { isChain } from "./block-sync.ts";
import {
  byzantine,
  type CheckpointCheck,
  type CheckpointPart,
  type CheckpointTrust,
  none,
  type VerifiedCheckpoint,
  verifyCheckpointClaim,
} from "./checkpoint-verification.ts";
import { extractHandovers } from "./handover-transfer.ts";
import { beginTransfer } from "./minimum-rate-transfer.ts";

export interface FetchedCheckpoint extends VerifiedCheckpoint {
  /**
   * The checkpoint's own block and those after it, ascending; `finalization` makes the last one final. Empty if the
   * checkpoint ends an epoch other than this member's.
   */
  readonly blocks: readonly Block[];
  readonly finalization: Verified<Certificate>;
}

export type CheckpointFetch =
  | ({ readonly kind: "fetched" } & FetchedCheckpoint)
  | Exclude<CheckpointCheck, { kind: "verified" }>;

export interface TransferOptions extends Pick<DriverContext, "clock" | "keys" | "chain" | "store" | "joinAnchor"> {
  readonly network: Pick<Network, "request">;
  readonly limits: Pick<Limits, "requestTimeoutMs" | "replyBlocks">;
}

/**
 * Limits of a transfer. Only the complete state can be verified, so a peer could send endlessly. A limit doubles
 * whenever it ends a transfer, because the state may be large.
 */
export interface TransferBudget {
  /** Time after which the transfer is given up, however fast it is, ms. */
  maxDurationMs: number;
  /** Bytes of state, which are kept in memory. */
  stateBytes: number;
}

interface TransferTerms extends Pick<CheckpointTrust, "staged"> {
  readonly allowance: TransferBudget;
}

/**
 * Fetches a member's newest checkpoint above the height. Its executed keys are then verified, but only staged. Rejects
 * with `StorageFaultError` when the disk fails.
 */
export async function fetchCheckpoint(
  options: TransferOptions & TransferTerms,
  peer: PeerName,
  above: Height,
): Promise<CheckpointFetch> {
  const { network, keys, chain, store, staged, allowance, limits, joinAnchor: anchor } = options;
  const transfer = beginTransfer(options, peer, allowance.maxDurationMs);

  async function fetchPart(height: Height, index: number) {
    const bytes = await transfer("fetch-checkpoint", encodeFetchCheckpoint({ height, part: index }));
    return bytes && decodeCheckpointPart(bytes);
  }

  const first = await fetchPart(toHeight(0), 0);
  if (!first) return none("no answer");
  if (first.kind === "refused") return byzantine("malformed", first.error.reason);
  const { height, parts, proof } = first.value;
  if (height <= above || !proof) return none("it has no newer checkpoint that is proven");
  if (proof.block.header.epoch < keys().config.epoch) return none("its checkpoint is of an earlier epoch");

  async function* streamParts(): AsyncGenerator<CheckpointPart> {
    let stateBytes = 0;
    for (let i = 0; i < parts; i++) {
      const fetched = i === 0 ? first : await fetchPart(height, i);
      if (!fetched) return yield { kind: "missing", reason: "it stopped answering, or is too slow" };
      if (fetched.kind === "refused") return yield { kind: "malformed", reason: fetched.error.reason };
      if (fetched.value.height !== height) return yield { kind: "missing", reason: "it has dropped the checkpoint" };
      const kind = partKinds.get(fetched.value.content[0] ?? -1);
      if (kind === undefined) return yield { kind: "malformed", reason: "a checkpoint's part that is none" };
      // The certified state does not include the number of keys, so a peer could send them endlessly.
      if (await staged.isFull()) return yield { kind: "missing", reason: "its executed keys leave too little space" };
      if (kind === "state") stateBytes += fetched.value.content.length;
      if (stateBytes > allowance.stateBytes) {
        allowance.stateBytes *= 2;
        return yield { kind: "missing", reason: "its state is larger than is taken at first" };
      }
      yield { kind, content: fetched.value.content.subarray(1) };
    }
  }

  const claim = {
    height,
    proof,
    handovers: async (from: number) => {
      const answer = await fetchPart(height, parts + from);
      return answer?.kind === "ok" ? extractHandovers(answer.value) : undefined;
    },
    parts: streamParts(),
  };
  const closed = (era: number, leaves: Uint8Array) => saveEra(store, era, leaves);
  const verified = await verifyCheckpointClaim({ chain, keys: keys(), anchor, store, staged, closed }, claim);
  if (verified.kind !== "verified") return verified;
  const { checkpoint, ledger, handovers, certificate } = verified;
  const found = { kind: "fetched", checkpoint, ledger, keys: verified.keys, handovers } as const;
  // The checkpoint ends an epoch whose set is not known here. The state names its last block, and that is enough.
  if (handovers.length > 0 && ledger.epochConfig.anchor.height === height)
    return { ...found, blocks: [], finalization: certificate };

  const from = { tip: undefined, above: toHeight(height - 1), settled: false };
  const request = encodeFetchBlocks({ ...from, limit: limits.replyBlocks });
  const reply = await network.request(peer, "fetch-blocks", request, limits.requestTimeoutMs);
  const chainFrom = reply.kind === "ok" ? decodeBlocks(reply.bytes) : undefined;
  if (chainFrom?.kind !== "ok") return none("it does not give the checkpoint's block");
  const { blocks, finalization } = chainFrom.value;
  if (blocks[0]?.header.height !== height || finalization?.epoch !== verified.keys.config.epoch)
    return none("it does not give the checkpoint's block");
  const certified = verifyFinalization(verified.keys, blocks.at(-1), finalization);
  if (!certified || !isChain(blocks))
    return byzantine("no-chain", "blocks that are no chain, or that no finalization makes final");
  return { ...found, blocks, finalization: certified };
}

/** Kind of a part by its first byte. */
const partKinds: ReadonlyMap<number, "state" | "keys"> = new Map([
  [statePart, "state"],
  [keysPart, "keys"],
]);
