/**
 * Proofs of possession for peer keys. A key is public before a block admits it, and no two processes may share one, so
 * without a proof another site could register it first.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { concat } from "../../../codec/binary-reader-writer.ts";
import { domain } from "../../../codec/certificate.ts";

/** Where a peer key agrees to be used. It names no chain id, because founders sign before there is one. */
export interface PeerPlace {
  readonly chainName: string;
  /** Absent for a validator that is run by hand. */
  readonly site?: string | undefined;
  /** The seat that it holds or may take over. A learner without a seat gives its own name. */
  readonly seat: string;
}

/** An ed25519 public key and its signature, hexadecimal. */
export interface ProvenPeerKey {
  readonly peerKey: string;
  readonly peerProof?: string | undefined;
}

export type VerifyEd25519 = (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

const signedBytes = ({ chainName, site = "", seat }: PeerPlace) =>
  sha256(concat(domain("peer-possession"), utf8ToBytes(`${chainName} ${site} ${seat}`)));

/** Returns the proof: 64 bytes, hexadecimal. */
export function provePeerKey(peer: { sign(bytes: Uint8Array): Uint8Array }, place: PeerPlace): string {
  return bytesToHex(peer.sign(signedBytes(place)));
}

/** Returns why the key may not be registered in this place; "" if it may. */
export function checkPeerProof(
  { peerKey, peerProof = "" }: ProvenPeerKey,
  place: PeerPlace,
  verify: VerifyEd25519,
): string {
  if (verify(hexToBytes(peerKey), signedBytes(place), hexToBytes(peerProof))) return "";
  const site = place.site === undefined ? "no site" : `site ${place.site}`;
  return `${place.seat} needs a peerProof that its peer key signed for this seat, ${site} and chain ${place.chainName}`;
}
