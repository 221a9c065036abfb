/**
 * Seals gossip with a key of its sender: key id 8 ‖ counter 8 ‖ ciphertext ‖ tag 16. A process draws its key at boot
 * and sends it to allowed peers over their authenticated streams; see `docs/decisions/network.md`.
 */
import { createSealer, keyLength, open, type Sealer, sealOverheadBytes } from "../../../protocol/crypto/aead.ts";
import { randomBytes, sha256 } from "../../../protocol/crypto/hash.ts";
import type { PeerName } from "../../driver/io-interfaces.ts";

const keyIdLength = 8;
/** Bytes that sealing adds to a message. */
export const sealOverhead = keyIdLength + sealOverheadBytes;
/** Number of keys kept for each sender: the current one and the one before. */
const keysPerSender = 2;
/** Maximum frames of one sender that wait for their key. */
const maxParkedFrames = 64;
const maxParkedBytes = 512 * 1024;
/** Number of positions by which messages of one sender may arrive out of order. */
const replayWindow = 4_096;

export type OpenResult =
  | { readonly kind: "ok"; readonly bytes: Uint8Array }
  /** The message was seen before, or is older than the replay window. */
  | { readonly kind: "replayed" }
  /** The key is not known yet, and the frame waits for it. `needsKeyRequest`: request it from the sender, once for each key. */
  | { readonly kind: "parked"; readonly needsKeyRequest: boolean }
  /** Like `parked`, but there was no room for the frame. */
  | { readonly kind: "dropped"; readonly needsKeyRequest: boolean }
  /** The sender signed bytes that were not sealed with its own key. */
  | { readonly kind: "forged" };

export interface GossipCipher {
  seal(bytes: Uint8Array): Uint8Array;
  /** Says at once, without any cryptography, whether a frame may be opened. "unreadable": its key is not known. */
  classify(from: PeerName, frame: Uint8Array): "new" | "replayed" | "unreadable";
  open(from: PeerName, frame: Uint8Array): OpenResult;
  /** The current key, as sent to peers. */
  readonly ownKey: Uint8Array;
  /** Draws the next key. Peers that had the last one can still read earlier messages. */
  rotate(): void;
  /** Takes a sender's key and returns the frames that waited for it. Undefined if the bytes are no key. */
  addSenderKey(from: PeerName, key: Uint8Array): readonly Uint8Array[] | undefined;
  /** Forgets a sender that is no longer allowed. */
  forget(from: PeerName): void;
}

interface SenderKey {
  readonly id: string;
  readonly key: Uint8Array;
  highest: number;
  /** Bit (counter mod window) is set once that counter was seen. */
  readonly seen: Uint32Array;
}

interface Sender {
  readonly context: Uint8Array;
  keys: SenderKey[];
  parked: Uint8Array[];
  parkedBytes: number;
  /** The unknown key that was requested. */
  asked: string | undefined;
}

/** `scope` separates chains. `self` is bound into every seal, so that no other sender can claim the frame. */
export function createGossipCipher(scope: string, self: PeerName): GossipCipher {
  const senders = new Map<PeerName, Sender>();
  const ownContext = contextOf(scope, self);
  let ownKey = randomBytes(keyLength);
  let ownId = keyId(ownKey);
  let sealer: Sealer = createSealer(ownKey);

  function senderOf(name: PeerName): Sender {
    const known = senders.get(name);
    if (known) return known;
    const sender = { context: contextOf(scope, name), keys: [], parked: [], parkedBytes: 0, asked: undefined };
    senders.set(name, sender);
    return sender;
  }

  function park(sender: Sender, id: string, frame: Uint8Array): OpenResult {
    const needsKeyRequest = sender.asked !== id;
    sender.asked = id;
    if (sender.parked.length >= maxParkedFrames || sender.parkedBytes + frame.length > maxParkedBytes)
      return { kind: "dropped", needsKeyRequest };
    sender.parked.push(frame);
    sender.parkedBytes += frame.length;
    return { kind: "parked", needsKeyRequest };
  }

  return {
    seal(bytes) {
      const sealed = sealer.seal(bytes, ownContext);
      const frame = Buffer.allocUnsafe(keyIdLength + sealed.length);
      frame.set(ownId);
      frame.set(sealed, keyIdLength);
      return frame;
    },
    classify: (from, frame) => classifyFrame(senderOf(from).keys, frame),
    open(from, frame) {
      if (frame.length < sealOverhead) return { kind: "forged" };
      const sender = senderOf(from);
      const id = text(frame.subarray(0, keyIdLength));
      const key = sender.keys.find((known) => known.id === id);
      if (!key) return park(sender, id, frame);
      const counter = counterOf(frame);
      if (!Number.isSafeInteger(counter)) return { kind: "forged" };
      if (isReplay(key, counter)) return { kind: "replayed" };
      const bytes = open(key.key, frame.subarray(keyIdLength), sender.context);
      if (!bytes) return { kind: "forged" };
      markSeen(key, counter);
      return { kind: "ok", bytes };
    },
    get ownKey() {
      return ownKey;
    },
    rotate() {
      ownKey = randomBytes(keyLength);
      ownId = keyId(ownKey);
      sealer = createSealer(ownKey);
    },
    addSenderKey(from, key) {
      if (key.length !== keyLength) return undefined;
      const sender = senderOf(from);
      const id = text(keyId(key));
      // A repeated key keeps its counters. Without them its messages could be replayed.
      if (!sender.keys.some((known) => known.id === id)) {
        const fresh = { id, key: key.slice(), highest: -1, seen: new Uint32Array(replayWindow / 32) };
        sender.keys = [fresh, ...sender.keys].slice(0, keysPerSender);
      }
      if (sender.asked === id) sender.asked = undefined;
      const waiting = sender.parked;
      sender.parked = [];
      sender.parkedBytes = 0;
      return waiting.filter((frame) => text(frame.subarray(0, keyIdLength)) === id);
    },
    forget(from) {
      senders.delete(from);
    },
  };
}

function classifyFrame(keys: readonly SenderKey[], frame: Uint8Array): ReturnType<GossipCipher["classify"]> {
  const id = text(frame.subarray(0, keyIdLength));
  const key = keys.find((known) => known.id === id);
  if (!key) return "unreadable";
  return isReplay(key, counterOf(frame)) ? "replayed" : "new";
}

/** Returns the counter, which its sender chose. No honest one comes to 2^53, from where on adding 1 changes nothing. */
function counterOf(frame: Uint8Array): number {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
  return view.getUint32(keyIdLength) * 0x1_0000_0000 + view.getUint32(keyIdLength + 4);
}

/** Returns whether the counter was seen before or is older than the window (RFC 6479). */
function isReplay(key: SenderKey, counter: number): boolean {
  if (counter > key.highest) return false;
  if (counter <= key.highest - replayWindow) return true;
  const bit = counter % replayWindow;
  return ((key.seen[bit >>> 5] ?? 0) & (1 << (bit & 31))) !== 0;
}

function markSeen(key: SenderKey, counter: number): void {
  if (counter > key.highest) {
    if (counter - key.highest >= replayWindow) key.seen.fill(0);
    else for (let next = key.highest + 1; next < counter; next += 1) setBit(key.seen, next % replayWindow, false);
    key.highest = counter;
  }
  setBit(key.seen, counter % replayWindow, true);
}

function setBit(words: Uint32Array, bit: number, on: boolean): void {
  const word = words[bit >>> 5] ?? 0;
  words[bit >>> 5] = on ? word | (1 << (bit & 31)) : word & ~(1 << (bit & 31));
}

/** Returns a name for the key that does not reveal it. */
function keyId(key: Uint8Array): Uint8Array {
  return sha256(Buffer.from("validator-swarm/v1/sender-key"), key).subarray(0, keyIdLength);
}

function contextOf(scope: string, sender: PeerName): Uint8Array {
  return Buffer.from(`${scope} ${sender}`);
}

function text(id: Uint8Array): string {
  return Buffer.from(id.buffer, id.byteOffset, id.byteLength).toString("latin1");
}
