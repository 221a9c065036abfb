/**
 * Rate-limits gossip per author, whichever peer relays it. The excess is dropped before the signature check, which
 * takes most of the time.
 */
import { performance } from "node:perf_hooks";
import { peerIdFromString } from "@libp2p/peer-id";
import type { PeerName } from "../../driver/io-interfaces.ts";
import type { GossipCipher } from "./encryption.ts";

/** Limits per author. An honest one stays below them by pacing its messages. */
const maxMessagesPerSecond = 512;
const maxBytesPerSecond = 4 * 1024 * 1024;

/** `used`: fraction of the quota. `until`: end of the window, ms. */
interface RateWindow {
  used: number;
  readonly until: number;
}

export interface GossipRateLimiter {
  /** Returns the member or learner whose peer id has this multihash; undefined if it is not listed. */
  nameOf(id: Uint8Array): PeerName | undefined;
  /** Returns whether the signature of a message deserves a check. `id`: its author, as the message names it. */
  admits(id: Uint8Array, frame: Uint8Array): boolean;
  /** Counts a message whose author is authenticated. */
  count(id: Uint8Array, frame: Uint8Array): void;
}

/** `admission`: the members and learners, by name. `now` in ms. */
export function createGossipRateLimiter(
  sealing: Pick<GossipCipher, "classify">,
  admission: { readonly allowed: ReadonlyMap<PeerName, unknown> },
  now = () => performance.now(),
): GossipRateLimiter {
  const windows = new Map<string, RateWindow>();
  let allowed: ReadonlyMap<PeerName, unknown> | undefined;
  let names: ReadonlyMap<string, PeerName> = new Map();

  function nameOf(id: Uint8Array): PeerName | undefined {
    if (allowed !== admission.allowed) {
      allowed = admission.allowed;
      names = new Map([...allowed.keys()].map((name) => [text(peerIdFromString(name).toMultihash().bytes), name]));
      windows.clear();
    }
    return names.get(text(id));
  }

  /** Returns undefined for an author that is not listed, and for a frame that came before. */
  function windowOf(id: Uint8Array, frame: Uint8Array): RateWindow | undefined {
    const name = nameOf(id);
    const frameClass = name === undefined ? "replayed" : sealing.classify(name, frame);
    if (frameClass === "replayed") return undefined;
    // Frames under an unknown key have a separate quota, because any peer can replay an author's old ones.
    const key = `${frameClass} ${name}`;
    const last = windows.get(key);
    if (last && now() < last.until) return last;
    const next = { used: 0, until: now() + 1_000 };
    windows.set(key, next);
    return next;
  }

  return {
    nameOf,
    admits: (id, frame) => (windowOf(id, frame)?.used ?? 1) < 1,
    count(id, frame) {
      const current = windowOf(id, frame);
      if (current) current.used += quotaFraction(frame.length);
    },
  };
}

/** Sustained rate and burst of a publisher, as fractions of the quota. Together they fit into any one-second window. */
const pacedRate = 0.75;
const pacedBurst = 0.2;
const maxBacklogMs = 2_000;

/**
 * Keeps this process within the limit that its peers enforce (a token bucket), so that a fast chain slows down instead
 * of losing messages. The returned function reserves quota for a frame and returns how long the frame has to wait, ms;
 * undefined if the backlog is full.
 */
export function createGossipPacer(now = () => performance.now()): (frameBytes: number) => number | undefined {
  const refillMs = (fraction: number) => (1_000 * fraction) / pacedRate;
  let refilledAt = 0;
  return (frameBytes) => {
    const time = now();
    const next = Math.max(refilledAt, time) + refillMs(quotaFraction(frameBytes));
    const delayMs = Math.max(0, next - time - refillMs(pacedBurst));
    if (delayMs > maxBacklogMs) return undefined;
    refilledAt = next;
    return delayMs;
  };
}

function quotaFraction(frameBytes: number): number {
  return 1 / maxMessagesPerSecond + frameBytes / maxBytesPerSecond;
}

function text(id: Uint8Array): string {
  return Buffer.from(id).toString("latin1");
}
