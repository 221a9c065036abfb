/**
 * Verifies a checkpoint, wherever it comes from, against the validator set of its epoch, to which the handovers lead.
 * Nothing of it is used before that.
 */
import type { Block, Certificate, Height, Verified } from "../../../protocol/consensus/types.ts";
import type { MemberKeys } from "../../../protocol/crypto/bls.ts";
import { verifyFinalization } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { signatureChecks } from "../../../protocol/crypto/set-signature-checks.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { decodeHandover } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import {
  type Refused,
  type TrustedSet,
  verifyFromAnchor,
} from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import type { Checkpoint, Store } from "../../storage/types.ts";
import { type Chain, ledgerFromCheckpoint } from "../chain/open-ledger.ts";
import { followHandovers, type StoredHandover } from "./handover-transfer.ts";
import { receiveIds } from "./remembered-id-receiver.ts";

/**
 * The fault of a checkpoint, in order: its shape, the handovers to its epoch, its certificate, the state, the remembered
 * ids, the blocks above it.
 */
type CheckpointFault = "malformed" | "no-handover-path" | "not-certified" | "wrong-state" | "wrong-ids" | "no-chain";

/** A part of the checkpoint's content, or the reason why there is none. After a reason nothing follows. */
export type CheckpointPart =
  | { readonly kind: "state"; readonly content: Uint8Array }
  | { readonly kind: "ids"; readonly content: Uint8Array }
  | { readonly kind: "missing"; readonly reason: string }
  | { readonly kind: "malformed"; readonly reason: string };

/** Maximum total size of the small state, history and accounts. */
export const maxStateBytes = 1 << 30;

export interface CheckpointClaim {
  readonly height: Height;
  /** The block whose header names the root at this height, and the block's finalization. */
  readonly proof: { readonly block: Block; readonly finalization: Certificate };
  /** Returns the handovers after an epoch's set, encoded by `encodeHandovers`; undefined if there are none. */
  readonly handovers: (from: number) => Promise<Uint8Array | undefined>;
  /** State first, then remembered ids. They are read one after the other. */
  readonly parts: AsyncIterable<CheckpointPart>;
}

export interface VerifiedCheckpoint {
  readonly checkpoint: Checkpoint;
  readonly ledger: SettlementLedger;
  /** Keys of the epoch that begins at the checkpoint, or that it is in. */
  readonly keys: MemberKeys;
  /** Handovers from the trusted epoch to the checkpoint's; empty if they are the same. */
  readonly handovers: readonly StoredHandover[];
}

export type CheckpointCheck =
  /** `certificate`: the proof's finalization. */
  | ({ readonly kind: "verified"; readonly certificate: Verified<Certificate> } & VerifiedCheckpoint)
  | { readonly kind: "none"; readonly reason: string }
  /** No honest member causes this fault. */
  | { readonly kind: "byzantine"; readonly fault: CheckpointFault; readonly reason: string };

export interface CheckpointTrust {
  readonly chain: Chain;
  /** Keys of the epoch trusted so far. */
  readonly keys: MemberKeys;
  /** A recent set from which the checkpoint must follow too, because `keys` may be retired. */
  readonly anchor?: TrustedSet | undefined;
  readonly store: Pick<Store, "ids">;
}

export const none = (reason: string) => ({ kind: "none", reason }) as const;
export const byzantine = (fault: CheckpointFault, reason: string) => ({ kind: "byzantine", fault, reason }) as const;

export const wrongIds = (reason: string) => byzantine("wrong-ids", `a checkpoint's remembered ids: ${reason}`);

/** Checks everything but the remembered ids, which must not be among the parts. */
export async function verifyCheckpointState(trust: CheckpointTrust, claim: CheckpointClaim): Promise<CheckpointCheck> {
  const { chain, store } = trust;
  const { height, proof } = claim;
  const { block, finalization } = proof;
  const path = await followHandovers(block.header.epoch, trust.keys, claim.handovers);
  if (path.kind === "byzantine") return byzantine("no-handover-path", path.reason);
  if (path.kind === "none") return none("it does not show the way to its checkpoint's epoch");
  const certificate = verifyFinalization(path.keys, block, finalization);
  if (!certificate) return byzantine("not-certified", "a checkpoint's block that no finalization makes final");
  if (block.header.rootHeight !== height || block.header.chainId !== chain.chainId)
    return byzantine("not-certified", "a checkpoint's proof that is of another height or chain");

  const state: Uint8Array[] = [];
  let stateBytes = 0;
  for await (const part of claim.parts) {
    if (part.kind === "missing") return none(part.reason);
    if (part.kind === "malformed") return byzantine("malformed", part.reason);
    stateBytes += part.content.length;
    if (part.kind !== "state" || stateBytes > maxStateBytes)
      return byzantine("malformed", "more state than a ledger has, or ids within it");
    state.push(part.content.slice());
  }
  const certified = ledgerFromCheckpoint(chain, store.ids, state);
  if (certified?.executed.height !== height || certified.executed.root !== block.header.root)
    return byzantine("wrong-state", "a checkpoint whose state is not the certified one");
  const untrusted = trust.anchor && checkAgainstAnchor(trust.anchor, { ...path, ledger: certified }, proof);
  if (untrusted) return none(`it does not follow from the trust anchor: ${untrusted.reason}`);
  if (certified.epochConfig.epoch !== block.header.epoch)
    return byzantine("wrong-state", "a checkpoint whose state is of another epoch than its proof");
  const checkpoint: Checkpoint = { height, root: block.header.root, proof, parts: state };
  const { keys, handovers } = path;
  return { kind: "verified", checkpoint, ledger: certified, keys, handovers, certificate };
}

/** Returns the refusal if the checkpoint's header does not follow from the anchor, whose age the caller checks. */
function checkAgainstAnchor(
  anchor: TrustedSet,
  { handovers, ledger }: Pick<VerifiedCheckpoint, "handovers" | "ledger">,
  { block: { header }, finalization }: CheckpointClaim["proof"],
): Refused | undefined {
  const path = handovers.flatMap(({ bytes }) => decodeHandover(bytes) ?? []);
  const result = verifyFromAnchor({ ...anchor, ...signatureChecks }, path, {
    set: ledger.state.set,
    header,
    finalization,
  });
  return result.kind === "refused" ? result : undefined;
}

/** Verifies a checkpoint and, on success, adds its remembered ids to the store's. Rejects with `StorageFaultError`. */
export async function importCheckpoint(
  trust: CheckpointTrust & { readonly store: Pick<Store, "stageIds"> },
  claim: CheckpointClaim,
): Promise<CheckpointCheck> {
  const staged = trust.store.stageIds();
  const parts = claim.parts[Symbol.asyncIterator]();
  const read = async (): Promise<CheckpointPart | undefined> => (await parts.next()).value;
  let part: CheckpointPart | undefined;
  async function* stateParts() {
    for (part = await read(); part && part.kind !== "ids"; part = await read()) yield part;
  }
  try {
    const checked = await verifyCheckpointState(trust, { ...claim, parts: stateParts() });
    if (checked.kind !== "verified") return checked;
    const receiver = await receiveIds(checked.ledger, { staged });
    for (; part; part = await read()) {
      if (part.kind === "missing") return none(part.reason);
      if (part.kind !== "ids") return byzantine("malformed", part.kind === "state" ? "state after ids" : part.reason);
      const fault = await receiver.add(part.content);
      if (fault) return wrongIds(fault);
    }
    const fault = await receiver.finish();
    if (fault) return wrongIds(fault);
    await staged.adopt();
    return checked;
  } finally {
    await parts.return?.();
    await staged.end();
  }
}
