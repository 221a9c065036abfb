/** Keeps members' attestations until their batches are final, and assembles zones' certificates from them. */
import { createCache } from "../../../lib/cache.ts";
import { concat } from "../../../protocol/codec/binary-reader-writer.ts";
import { maxIndexedBatches } from "../../../protocol/consensus/state.ts";
import type { Digest, SeatIndex, ZoneCertificate } from "../../../protocol/consensus/types.ts";
import { coversZone, seatsInZone } from "../../../protocol/consensus/voting-power.ts";
import { verifyAttestation } from "../../../protocol/crypto/zone-certificate.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";

export interface AttestationPool {
  /** Adds an unverified signature, which may arrive before its batch. Each member's oldest make room for its newest. */
  add(seat: SeatIndex, batch: Digest, signature: Uint8Array): void;
  signatureOf(seat: SeatIndex, batch: Digest): Uint8Array | undefined;
  /** Returns a verified certificate for this epoch; undefined if too few have attested. Penalizes bad signatures. */
  assemble(batch: Digest, zone: string): ZoneCertificate | undefined;
  delete(batch: Digest): void;
  /** Drops the attestations of former members. */
  epochChanged(): void;
}

const createSignatures = () => createCache<Digest, Uint8Array>(maxIndexedBatches);

export function createAttestationPool({
  membership,
  penalize,
}: Pick<DriverContext, "membership" | "penalize">): AttestationPool {
  const byPeer = new Map<PeerName, ReturnType<typeof createSignatures>>();
  const peerOf = (seat: SeatIndex) => membership().peerOf(seat) ?? "";
  const signatureOf = (seat: SeatIndex, batch: Digest) => byPeer.get(peerOf(seat))?.peek(batch);

  return {
    signatureOf,
    add(seat, batch, signature) {
      const peer = peerOf(seat);
      byPeer.set(peer, (byPeer.get(peer) ?? createSignatures()).set(batch, signature));
    },
    assemble(batch, zone) {
      const { config } = membership();
      const attesting = seatsInZone(config, zone).filter((seat) => signatureOf(seat, batch));
      if (!coversZone(config, zone, attesting)) return undefined;
      const signers: SeatIndex[] = [];
      const signatures: Uint8Array[] = [];
      for (const seat of attesting) {
        const signature = signatureOf(seat, batch);
        if (!signature || !verifyAttestation(config, seat, batch, signature)) {
          byPeer.get(peerOf(seat))?.delete(batch);
          penalize(seat, "an attestation with a bad signature");
          continue;
        }
        signers.push(seat);
        signatures.push(signature);
        if (coversZone(config, zone, signers)) return { signers, signature: concat(...signatures) };
      }
      return undefined;
    },
    delete(batch) {
      for (const signatures of byPeer.values()) signatures.delete(batch);
    },
    epochChanged() {
      for (const peer of byPeer.keys()) if (membership().seatOf(peer) === undefined) byPeer.delete(peer);
    },
  };
}
