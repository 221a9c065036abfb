/** Measures how late this process and each peer are, as factors for the network's times (`lib/async/slowdown.ts`). */
import { slowdownAt, stretchTimers } from "../../lib/async/slowdown.ts";
import { setTimeoutAfterIo } from "../../lib/async/timeout-after-io.ts";
import type { PeerName } from "../driver/io-interfaces.ts";

export interface Lateness {
  /** Records by how many ms a periodic timer ran late. */
  recordTick(lateMs: number): void;
  recordRoundTrip(peer: PeerName, milliseconds: number): void;
  forget(peer: PeerName): void;
  /** Returns this process's slowdown. */
  own(): number;
  /** Returns the slowdown that the peer's last answer showed. */
  seenIn(peer: PeerName): number;
  /** Returns the larger of the two. A peer can feign it, and then only delays its own disconnection. */
  of(peer: PeerName): number;
}

/** Part of the slowdown that is left after a punctual tick. Work comes in bursts, so one proves little. */
const decay = 7 / 8;

export function createLateness(): Lateness {
  const peers = new Map<PeerName, number>();
  const seenIn = (peer: PeerName) => peers.get(peer) ?? 1;
  let own = 1;
  let lastLateMs = 0;
  return {
    recordTick(lateMs) {
      // One late tick is a pause, such as a replay. A round trip waits for two event loops.
      own = Math.max(own * decay, slowdownAt(2 * Math.min(lateMs, lastLateMs)));
      lastLateMs = lateMs;
    },
    recordRoundTrip: (peer, milliseconds) => void peers.set(peer, slowdownAt(milliseconds)),
    forget: (peer) => void peers.delete(peer),
    own: () => own,
    seenIn,
    of: (peer) => Math.max(own, seenIn(peer)),
  };
}

/** Runs the work with a signal that aborts after the timeout times `slowdown`. */
export async function withStretchedDeadline<Result>(
  timeoutMs: number,
  slowdown: () => number,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  const abort = () => controller.abort(new DOMException("The operation timed out", "TimeoutError"));
  const cancel = stretchTimers(setTimeoutAfterIo, slowdown)(timeoutMs, abort);
  return await work(controller.signal).finally(cancel);
}
