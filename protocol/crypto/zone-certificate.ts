/**
 * Signs and verifies attestations, and the certificates that a residency zone's batches need to be ordered
 * (docs/internals/consensus.md, Residency zones). An attestation names no epoch: what is on a disk does not depend on one.
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { createCache } from "../../lib/cache.ts";
import { type Ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { bytesEqual, toHex } from "../codec/binary-reader-writer.ts";
import { domain, peerSignatureLength } from "../codec/certificate.ts";
import type { BatchReference, Digest, EpochConfig, SeatIndex } from "../consensus/types.ts";
import { coversZone } from "../consensus/voting-power.ts";
import { sha256 } from "./hash.ts";

const attestationDomain = domain("attestation");
const attestedBytes = (chainId: Digest, batch: Digest) =>
  sha256(attestationDomain, hexToBytes(chainId), hexToBytes(batch));

/** Recent genuine signatures. A validator meets each twice: alone, and soon after in a proposal. */
const genuine = createCache<string, Uint8Array>(4_096);
const nameOf = (chainId: Digest, peerKey: string, batch: Digest) => chainId + peerKey + batch;

/** Returns the signature, 64 bytes, by which a member attests that it holds the batch with its private payloads. */
export function signAttestation(peer: Ed25519Signer, chainId: Digest, batch: Digest): Uint8Array {
  const signature = peer.sign(attestedBytes(chainId, batch));
  genuine.set(nameOf(chainId, toHex(peer.publicKey), batch), Uint8Array.from(signature));
  return signature;
}

/** Returns whether the member on this seat attested the batch. */
export function verifyAttestation(
  { chainId, members }: EpochConfig,
  seat: SeatIndex,
  batch: Digest,
  signature: Uint8Array,
): boolean {
  const key = members[seat]?.peerKey;
  if (key === undefined) return false;
  const name = nameOf(chainId, key, batch);
  const known = genuine.peek(name);
  if (known && bytesEqual(known, signature)) return true;
  if (!verifyEd25519(hexToBytes(key), attestedBytes(chainId, batch), signature)) return false;
  genuine.set(name, Uint8Array.from(signature));
  return true;
}

/** Returns whether the reference has attestations by more than 2/3 of its zone's power, and none from outside it. */
export function verifyZoneCertificate(
  config: EpochConfig,
  { digest, zone, certificate }: Pick<BatchReference, "digest" | "zone" | "certificate">,
): boolean {
  if (!certificate || !coversZone(config, zone, certificate.signers)) return false;
  return certificate.signers.every((seat, i) => {
    const signature = certificate.signature.subarray(i * peerSignatureLength, (i + 1) * peerSignatureLength);
    return config.members[seat]?.zones.includes(zone) && verifyAttestation(config, seat, digest, signature);
  });
}
