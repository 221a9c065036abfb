/** Converts members' ed25519 keys to libp2p peer ids, which contain the key. */
import { publicKeyFromRaw } from "@libp2p/crypto/keys";
import { peerIdFromPublicKey } from "@libp2p/peer-id";
import { hexToBytes } from "@noble/hashes/utils.js";
import type { PeerName } from "../driver/io-interfaces.ts";

/** Returns the peer id, in text form, for a member's `peerKey` (32 bytes, hexadecimal). */
export function peerName(peerKey: string): PeerName {
  return peerIdFromPublicKey(publicKeyFromRaw(hexToBytes(peerKey))).toString();
}
