/** A sealed proof: a settlement proof, the paths from its payment to a sealed root, and the seals that lead there. */
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, createReader, createWriter, type Reader, type Writer } from "../codec/binary-reader-writer.ts";
import { readRecord } from "../codec/payment-message.ts";
import type { ProvenDirectory } from "../ledger/proofs/proven-directory.ts";
import { checkParties, type ProofVerdict, verifyProof } from "../ledger/proofs/settlement-proof.ts";
import {
  decodeProof,
  encodeProof,
  type Proof,
  readHistory,
  readParties,
  writeHistory,
  writeParties,
  writeSized,
} from "../ledger/proofs/settlement-proof-codec.ts";
import type { VerifierClock } from "../ledger/proofs/trust-anchor.ts";
import { refuse, type TrustAnchor } from "../ledger/proofs/validator-set-handover.ts";
import { historyLeaf, historyRootOf } from "../ledger/trees/receipt-history-tree.ts";
import { componentPathLength, provesComponent } from "../ledger/trees/state-root.ts";
import { decodeSeals, encodeSeals, type Seal, verifySeals } from "./seal.ts";

type Paths = Pick<Proof, "history" | "historyPath">;

/** What a prover needs beside the history and the directory. `history`: the path of the last leaf under the root. */
export interface SealedRoot extends Paths {
  readonly directoryPath: Uint8Array;
  /** At least one. The last names the root. */
  readonly seals: readonly Seal[];
}

const magic = utf8ToBytes("VSQ1");

function writePaths(out: Writer, { history, historyPath }: Paths): void {
  writeHistory(out, history);
  out.bytes(historyPath);
}
const readPaths = (input: Reader) => ({ history: readHistory(input), historyPath: input.bytes(componentPathLength) });

export function encodeSealedRoot(root: SealedRoot): Uint8Array {
  const out = createWriter();
  writePaths(out, root);
  out.bytes(root.directoryPath);
  out.bytes(encodeSeals(root.seals));
  return out.finish();
}

/** Returns undefined if the layout is invalid. */
export function decodeSealedRoot(bytes: Uint8Array): SealedRoot | undefined {
  const input = createReader(bytes);
  const paths = { ...readPaths(input), directoryPath: input.bytes(componentPathLength) };
  const seals = input.failed ? undefined : decodeSeals(input.bytes(input.remaining));
  return seals?.length ? { ...paths, seals } : undefined;
}

/** Returns whether the history leaf of this height is under the seal's root. */
export function isUnderSeal(leaf: Uint8Array, height: number, paths: Paths, { header }: Seal): boolean {
  const root = historyRootOf(leaf, height - 1, paths.history);
  return root !== undefined && provesComponent(hexToBytes(header.root), "history", root, paths.historyPath);
}

function coversPayment(proof: Proof, paths: Paths & Pick<Proof, "parties">, seal: Seal): boolean {
  const { parties } = paths;
  return (
    isUnderSeal(historyLeaf(proof.receiptsRoot, proof.idsDigest), proof.height, paths, seal) &&
    checkParties({ ...proof, parties, header: seal.header }) === undefined &&
    bytesEqual(parties.debtor.bic, proof.parties.debtor.bic) &&
    bytesEqual(parties.creditor.bic, proof.parties.creditor.bic)
  );
}

/** A sealed root whose `history` is the path of a chosen block. */
export interface SealedBlock extends SealedRoot {
  readonly directory: Pick<ProvenDirectory, "parties">;
}

/** Returns undefined if the paths do not lead from the payment to the sealed root. */
export function sealProof(
  proof: Proof,
  { history, historyPath, directoryPath, seals, directory }: SealedBlock,
): Uint8Array | undefined {
  const parties = { ...directory.parties(readRecord(proof.record, 0)), path: directoryPath };
  if (!coversPayment(proof, { history, historyPath, parties }, seals.at(-1)!)) return undefined;
  const out = createWriter();
  out.bytes(magic);
  writeSized(out, encodeProof(proof));
  writePaths(out, { history, historyPath });
  writeParties(out, parties);
  out.bytes(encodeSeals(seals));
  return out.finish();
}

export const isSealedProof = (bytes: Uint8Array): boolean => bytesEqual(bytes.subarray(0, magic.length), magic);

/** Returns the settlement proof inside a sealed proof, and other bytes as they are. */
export function withoutSeal(bytes: Uint8Array): Uint8Array {
  const input = createReader(bytes.subarray(magic.length));
  return isSealedProof(bytes) ? input.bytes(input.u32()) : bytes;
}

/** Verifies the settlement proof and its seals, each from the anchor: a forger has to break both. */
export function verifySealedProof(bytes: Uint8Array, anchor: TrustAnchor, clock: VerifierClock): ProofVerdict {
  if (!isSealedProof(bytes)) return refuse("it has no seal");
  const input = createReader(bytes.subarray(magic.length));
  const inner = input.bytes(input.u32());
  const paths = { ...readPaths(input), parties: readParties(input) };
  const seals = input.failed ? undefined : decodeSeals(input.bytes(input.remaining));
  const proof = decodeProof(inner);
  const seal = seals?.at(-1);
  if (!seals || !seal || proof.kind === "refused") return refuse("sealed proof: invalid layout");
  if (!coversPayment(proof.value, paths, seal)) return refuse("the payment is not under the sealed root");
  const verdict = verifyProof(inner, anchor, clock);
  if (verdict.kind === "refused") return verdict;
  const trusted = verifySeals(anchor, seals);
  if (trusted.kind === "refused") return trusted;
  const detail = `block ${seal.header.height} of epoch ${seal.header.epoch}: ${seal.shares.size} ML-DSA-65 signatures`;
  return { ...verdict, steps: [...verdict.steps, { name: "seal", detail }] };
}
