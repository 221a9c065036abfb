/** Fetches a peer's checkpoint in parts. Nothing of it is used before `checkpoint-verification.ts` has verified it. */
import {
  decodeBlocks,
  decodeCheckpointPart,
  encodeFetchBlocks,
  encodeFetchCheckpoint,
} from "../../../protocol/codec/peer-requests.ts";
import {
  type Block,
  type Certificate,
  type Height,
  height as toHeight,
  type Verified,
} from "../../../protocol/consensus/types.ts";
import { verifyFinalization } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { baseHeight } from "../chain/open-ledger.ts";
import type { Network, PeerName } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";
import type { DriverContext } from "../options.ts";
import { isChain } from "./block-sync.ts";
import {
  byzantine,
  type CheckpointCheck,
  type CheckpointPart,
  none,
  type VerifiedCheckpoint,
  verifyCheckpointState,
} from "./checkpoint-verification.ts";
import { extractHandovers } from "./handover-transfer.ts";
import { beginTransfer, type Transfer } from "./minimum-rate-transfer.ts";
import { type IdTransferOptions, transferIds } from "./remembered-ids/transfer.ts";

/** The first byte of a checkpoint's numbered part says what follows: ledger state, or handovers (`handoversPart`). */
export const statePart = 0;

export interface FetchedCheckpoint extends VerifiedCheckpoint {
  /**
   * The checkpoint's own block and those after it, ascending; `finalization` makes the last one final. Empty if the
   * checkpoint ends an epoch other than this member's.
   */
  readonly blocks: readonly Block[];
  readonly finalization: Verified<Certificate>;
}

export type CheckpointFetch =
  ({ readonly kind: "fetched" } & FetchedCheckpoint) | Exclude<CheckpointCheck, { kind: "verified" }>;

export interface TransferOptions
  extends Pick<DriverContext, "clock" | "keys" | "chain" | "store" | "joinAnchor" | "ledger" | "observe">,
    Pick<IdTransferOptions, "peers" | "penalizePeer" | "onFatal"> {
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

interface TransferTerms extends Pick<IdTransferOptions, "staged" | "onProgress"> {
  readonly allowance: TransferBudget;
}

/**
 * Fetches a member's newest checkpoint above the height. Its remembered ids come from all members, and are then
 * verified, but only staged. Rejects with `StorageFaultError` when the disk fails.
 */
export async function fetchCheckpoint(
  options: TransferOptions & TransferTerms,
  peer: PeerName,
  above: Height,
): Promise<CheckpointFetch> {
  const { allowance } = options;
  const transfer = beginTransfer(options, peer, allowance.maxDurationMs);
  // The peer soon drops the state and its blocks. The ids take longest, but stay for the whole duplicate window.
  const fetched = await fetchState(options, transfer, peer, above);
  if (fetched.kind !== "fetched") return fetched;
  const { history: executed } = options.ledger();
  if (fetched.checkpoint.height <= executed.count) return none("this validator has executed as many blocks by now");
  return (
    (await transferIds(
      { ...options, executed, transfer, maxSoleSourceMs: options.allowance.maxDurationMs },
      fetched.ledger,
    )) ?? fetched
  );
}

/** Fetches and verifies a checkpoint's state and blocks. */
async function fetchState(
  options: TransferOptions & TransferTerms,
  transfer: Transfer,
  peer: PeerName,
  above: Height,
): Promise<CheckpointFetch> {
  const { network, keys, chain, store, allowance, limits, joinAnchor: anchor } = options;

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
      if (fetched.value.content[0] !== statePart)
        return yield { kind: "malformed", reason: "a checkpoint's part that is none" };
      stateBytes += fetched.value.content.length;
      if (stateBytes > allowance.stateBytes) {
        allowance.stateBytes *= 2;
        return yield { kind: "missing", reason: "its state is larger than is taken at first" };
      }
      yield { kind: "state", content: fetched.value.content.subarray(1) };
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
  const verified = await verifyCheckpointState({ chain, keys: keys(), anchor, store }, claim);
  if (verified.kind !== "verified") return verified;
  const { checkpoint, ledger, handovers, certificate } = verified;
  const found = { kind: "fetched", checkpoint, ledger, keys: verified.keys, handovers } as const;
  // The checkpoint ends an epoch whose set is not known here. The state names its last block, and that is enough.
  // The same holds for the first state of a restored chain.
  if ((handovers.length > 0 || height === baseHeight(chain)) && ledger.epochConfig.anchor.height === height)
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
