/** Follows a peer's handovers from this member's epoch to a later one, verifying the proof of each. */
import { bytesEqual, createReader, createWriter } from "../../../protocol/codec/binary-reader-writer.ts";
import {
  decodeCheckpointPart,
  encodeFetchCheckpoint,
  type FetchCheckpointReply,
} from "../../../protocol/codec/peer-requests.ts";
import { type EpochConfig, type Height, height as toHeight } from "../../../protocol/consensus/types.ts";
import { type MemberKeys, memberKeys } from "../../../protocol/crypto/bls.ts";
import { signatureChecks } from "../../../protocol/crypto/set-signature-checks.ts";
import { decodeHandover, encodeHandover } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { selectHandoverPath, verifyHandover } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import type { Transfer } from "./minimum-rate-transfer.ts";

/** The handover to an epoch's set, as stored. */
export interface StoredHandover {
  readonly epoch: number;
  readonly bytes: Uint8Array;
}

export type HandoverPath =
  | { readonly kind: "path"; readonly keys: MemberKeys; readonly handovers: readonly StoredHandover[] }
  /** The peer has no handovers that reach so far. */
  | { readonly kind: "none" }
  /** No honest member causes this fault. */
  | { readonly kind: "byzantine"; readonly reason: string };

/** The first byte of a checkpoint part with handovers. The others are in `queries/peer-requests.ts`. */
export const handoversPart = 2;

export function encodeHandovers(handovers: readonly Uint8Array[]): Uint8Array {
  const out = createWriter();
  for (const each of handovers) {
    out.u32(each.length);
    out.bytes(each);
  }
  return out.finish();
}

/** Returns the handovers in a peer's answer, encoded by `encodeHandovers`; undefined if there are none. */
export function extractHandovers(answer: Pick<FetchCheckpointReply, "content"> | undefined): Uint8Array | undefined {
  return answer?.content[0] === handoversPart ? answer.content.subarray(1) : undefined;
}

/** No checkpoint has so many parts, so the answer names the checkpoint and contains none of it. */
const noPart = 65_535;

/**
 * Asks a peer for the epoch of its newest checkpoint, and returns that with a function for `followHandovers`; undefined
 * if it does not answer.
 */
export async function openHandoverSource(transfer: Transfer) {
  const part = async (height: Height, index: number): Promise<FetchCheckpointReply | undefined> => {
    const bytes = await transfer("fetch-checkpoint", encodeFetchCheckpoint({ height, part: index }));
    const decoded = bytes && decodeCheckpointPart(bytes);
    return decoded?.kind === "ok" ? decoded.value : undefined;
  };
  const newest = await part(toHeight(0), noPart);
  if (!newest) return undefined;
  const fetch = async (from: number) => extractHandovers(await part(newest.height, newest.parts + from));
  return { epoch: newest.proof?.block.header.epoch ?? 0, fetch };
}

/** Returns undefined if the bytes are no list of handovers. */
function decodeHandovers(bytes: Uint8Array): readonly Uint8Array[] | undefined {
  const input = createReader(bytes);
  const found: Uint8Array[] = [];
  while (input.remaining > 0 && !input.failed) found.push(input.bytes(input.u32()).slice());
  return input.failed ? undefined : found;
}

/**
 * Follows handovers to the epoch. `fetchHandovers` returns the peer's list from an epoch on; undefined without a reply.
 */
export async function followHandovers(
  epoch: number,
  from: MemberKeys,
  fetchHandovers: (from: number) => Promise<Uint8Array | undefined>,
): Promise<HandoverPath> {
  const handovers: StoredHandover[] = [];
  let trusted: EpochConfig = from.config;
  while (trusted.epoch < epoch) {
    const before = trusted.epoch;
    const answer = await fetchHandovers(before);
    if (!answer) return { kind: "none" };
    const list = decodeHandovers(answer);
    if (!list) return { kind: "byzantine", reason: "handovers that are no list" };
    for (const bytes of list) {
      const handover = decodeHandover(bytes);
      if (!handover || !bytesEqual(encodeHandover(handover), bytes))
        return { kind: "byzantine", reason: "a handover that has an invalid layout" };
      if (handover.header.epoch <= trusted.epoch) continue;
      const result = verifyHandover(signatureChecks, trusted, handover);
      if (result.kind === "refused") {
        // An honest peer may lack the sets between, and not know that they are needed.
        if (!selectHandoverPath(trusted, [], handover)) return { kind: "none" };
        return { kind: "byzantine", reason: `a handover: ${result.reason}` };
      }
      trusted = result.config;
      handovers.push({ epoch: trusted.epoch, bytes });
      if (trusted.epoch >= epoch) break;
    }
    if (trusted.epoch === before) return { kind: "none" };
  }
  return trusted.epoch === epoch ? { kind: "path", keys: memberKeys(trusted), handovers } : { kind: "none" };
}
