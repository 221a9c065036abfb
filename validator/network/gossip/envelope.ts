/**
 * The signed envelope of a gossip message: author 38 ‖ signature 64 ‖ relay flag 1 ‖ sealed frame. It replaces
 * gossipsub's own signatures, which are verified even where TLS has authenticated the author; see
 * `docs/decisions/network.md`.
 */
import { type Ed25519Signer, verifyEd25519 } from "../../../lib/keys/ed25519.ts";

/** What precedes an ed25519 public key in the multihash of its peer id. */
const peerIdPrefix = Buffer.from("002408011220", "hex");
const signatureOffset = peerIdPrefix.length + 32;
const flagOffset = signatureOffset + 64;
const frameOffset = flagOffset + 1;

export interface Envelope {
  /** The multihash of the claimed author's peer id. */
  readonly author: Uint8Array;
  readonly signature: Uint8Array;
  /** Not 0 if the author lacks a link. Its list of connections says so too, but may arrive after the message. */
  readonly relayFlag: number;
  readonly frame: Uint8Array;
}

export function signEnvelope(signer: Ed25519Signer, topic: string, frame: Uint8Array, relayFlag = 0): Uint8Array {
  const signature = signer.sign(encodeSignedBytes(topic, relayFlag, frame));
  return Buffer.concat([peerIdPrefix, signer.publicKey, signature, Uint8Array.of(relayFlag), frame]);
}

/** Splits a message without checking it. The fields of a truncated message are short or empty. */
export function splitEnvelope(data: Uint8Array): Envelope {
  return {
    author: data.subarray(0, signatureOffset),
    signature: data.subarray(signatureOffset, flagOffset),
    relayFlag: data[flagOffset] ?? 0,
    frame: data.subarray(frameOffset),
  };
}

export function verifyEnvelope({ author, signature, relayFlag, frame }: Envelope, topic: string): boolean {
  return verifyEd25519(author.subarray(peerIdPrefix.length), encodeSignedBytes(topic, relayFlag, frame), signature);
}

/** The prefix separates these signatures from everything else that a peer key signs. */
function encodeSignedBytes(topic: string, relayFlag: number, frame: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from(`validator-swarm/v1/gossip ${topic}\n`), Uint8Array.of(relayFlag), frame]);
}
