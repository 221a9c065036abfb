/** Keeps dialling allowed peers that are not connected, each with its own backoff. */
import type { DialFailure } from "../../../lib/net/dial-failures.ts";
import type { DialError, PeerAddress, PeerName } from "../../driver/io-interfaces.ts";
import type { NetworkLimits } from "../limits.ts";

export interface Dialer {
  /** Replaces the peers that are dialled, and their addresses. */
  setPeers(peers: readonly PeerAddress[]): void;
  /** Called when a ready connection ended. The peer is dialled at once, then less and less often. */
  lost(peer: PeerName): void;
  /** Returns the last failure at each address of a peer that is not connected. */
  errors(peer: PeerName): readonly DialError[];
  stop(): void;
}

export interface DialResult {
  readonly answered: boolean;
  /** Absent if a connection was made. Finding the reason may take a probe, for which the next dial does not wait. */
  readonly failure?: Promise<DialFailure> | undefined;
}

export interface DialerOptions {
  readonly self: PeerName;
  readonly limits: NetworkLimits;
  /** "ready": nothing to do. "connecting": a connection is up, but both sides have not agreed on it yet. */
  readonly state: (peer: PeerName) => "none" | "connecting" | "ready";
  /** Returns whether the peer is banned from being dialled now. */
  readonly banned: (peer: PeerName) => boolean;
  /** Returns the factor by which this process is late. */
  readonly slowdown: () => number;
  /** Makes one attempt at an address. Resolves when it is over, however it ended. */
  readonly dial: (peer: PeerName, address: string) => Promise<DialResult>;
}

interface Target {
  peer: PeerAddress;
  delay: number;
  timer: NodeJS.Timeout | undefined;
  dialling: boolean;
  /** Monotonic time of the last dial, or from which one is due, ms. */
  triedAt: number;
  /** By address, since the last connection or change of addresses. */
  failures: Map<string, DialFailure>;
}

/** Returns the wait after this one, ms. `answered`: the peer answered, but no lasting connection followed. */
export function nextDelay(
  delay: number,
  answered: boolean,
  { redialMaxMs, refusedMaxMs }: Pick<NetworkLimits, "redialMaxMs" | "refusedMaxMs">,
): number {
  return Math.min(delay * 2, answered ? refusedMaxMs : redialMaxMs);
}

/**
 * Returns the time over which the first dials of so many new peers are spread, ms. Handshakes that begin together share
 * the CPU, and in a large swarm would all miss their deadline. No vote waits for a learner.
 */
const firstDialSpreadMs = (peers: number, { learner }: PeerAddress): number =>
  Math.min(10_000, 1_000 * Math.max(0, peers - (learner ? 1 : 8)));

/** Gaps for which a late process waits for its last handshake to end. */
const handshakeGaps = 4;
/** Gaps for which it leaves a dial to the peer with the smaller id, which may have others to make first. */
const graceGaps = 8;

/** Returns whether a late process still waits after its `last` dial, so that it keeps most of its time for voting. */
function isTooEarly({ self, state, slowdown }: DialerOptions, target: Target, last: Target | undefined): boolean {
  const gapMs = 1_000 * Math.max(0, slowdown() - 2);
  const hasWaited = ({ triedAt }: Target, gaps: number) => performance.now() - triedAt >= gaps * gapMs;
  if (self > target.peer.peer && !hasWaited(target, graceGaps)) return true;
  if (!last) return false;
  const isUnderWay = last.dialling || state(last.peer.peer) === "connecting";
  return !hasWaited(last, isUnderWay ? handshakeGaps : 1);
}

/** Returns a wait with jitter, ms. A slow handshake suggests overload, which prompt retries would sustain. */
const redialWaitMs = (delay: number, handshakeMs: number): number =>
  delay + Math.random() * (delay / 2 + 2 * handshakeMs);

/**
 * Tries one address after the other until one connects. Each has its own time, or one that swallows everything would
 * use up that of the next. Returns whether the peer answered at any.
 */
async function dialEach(
  { state, dial }: DialerOptions,
  { peer: { peer, addresses }, failures }: Target,
): Promise<boolean> {
  let answered = false;
  for (const address of addresses) {
    if (state(peer) !== "none") break;
    const result = await dial(peer, address);
    answered ||= result.answered;
    // A peer that does not list this one closes the connection after the handshake.
    if (!result.failure) failures.set(address, "Rejected");
    void result.failure?.then((failure) => failures.set(address, failure));
  }
  return answered;
}

export function createDialer(options: DialerOptions): Dialer {
  const { self, limits } = options;
  const targets = new Map<PeerName, Target>();
  let lastDialled: Target | undefined;

  function schedule(target: Target, delay: number): void {
    clearTimeout(target.timer);
    target.timer = setTimeout(() => void attempt(target), delay);
  }

  /** Returns the head start of the peer with the smaller id, ms, so that two peers do not dial each other at once. */
  function grace(target: Target): number {
    return self < target.peer.peer ? 0 : limits.dialGraceMs;
  }

  async function attempt(target: Target): Promise<void> {
    if (target.dialling) return;
    const state = options.state(target.peer.peer);
    if (state === "ready") return;
    const began = performance.now();
    let answered = false;
    if (state === "none" && !options.banned(target.peer.peer)) {
      // The jitter gives each peer the same chance, also beside peers that are down.
      if (isTooEarly(options, target, lastDialled)) return schedule(target, limits.redialMaxMs * (0.5 + Math.random()));
      lastDialled = target;
      target.triedAt = began;
      target.dialling = true;
      answered = await dialEach(options, target);
      target.dialling = false;
    }
    // A dial follows even after success, because the other side may still refuse, and each refusal adds to the wait.
    if (targets.get(target.peer.peer) !== target) return;
    schedule(target, redialWaitMs(target.delay, answered ? performance.now() - began : 0));
    target.delay = nextDelay(target.delay, answered, limits);
  }

  function startDialling(target: Target, spreadMs = 0): void {
    target.delay = limits.redialMs;
    target.failures = new Map();
    target.triedAt = performance.now();
    schedule(target, grace(target) + Math.random() * spreadMs);
  }

  return {
    setPeers(peers) {
      const wanted = new Map(peers.filter((peer) => peer.addresses.length > 0).map((peer) => [peer.peer, peer]));
      for (const [name, target] of targets) {
        if (wanted.has(name)) continue;
        clearTimeout(target.timer);
        targets.delete(name);
      }
      const added = wanted.size - targets.size;
      for (const peer of wanted.values()) {
        const known = targets.get(peer.peer);
        const isSame = known?.peer.addresses.join() === peer.addresses.join() && known.peer.learner === peer.learner;
        const target = known ?? { peer, delay: 0, timer: undefined, dialling: false, triedAt: 0, failures: new Map() };
        targets.set(peer.peer, Object.assign(target, { peer }));
        if (!isSame) startDialling(target, firstDialSpreadMs(added, peer));
      }
    },
    lost(peer) {
      const target = targets.get(peer);
      if (target) startDialling(target);
    },
    errors(peer) {
      const failures = options.state(peer) === "ready" ? [] : (targets.get(peer)?.failures ?? []);
      return Array.from(failures, ([address, reason]) => ({ address, reason }));
    },
    stop() {
      for (const target of targets.values()) clearTimeout(target.timer);
      targets.clear();
    },
  };
}
