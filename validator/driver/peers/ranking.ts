/**
 * Ranks peers for requests, with backoff. A useless reply only lowers a peer's rank: an honest peer may lack the data,
 * and is retried when no better one is left.
 */
import type { Clock } from "../io-interfaces.ts";

export interface PeerRanking<Peer> {
  /** Records whether the peer's newest answer was useful. */
  recordReply(peer: Peer, useful: boolean): void;
  /** Sorts the peers by their number of consecutive useless replies, ascending. */
  order(peers: readonly Peer[]): readonly Peer[];
  /** Returns how long to wait before the peer is asked again, in milliseconds. */
  backoffMs(peer: Peer): number;
}

/** Time after which a reply counts as slow, which lowers the peer's rank. */
export const slowReplyMs = 1_000;

/**
 * Resolves to the reply, or to undefined after `slowReplyMs`, so that the caller can hedge with the next peer. A late
 * reply is still used.
 */
export function awaitUnlessSlow<T>({ after }: Pick<Clock, "after">, answer: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const cancel = after(slowReplyMs, () => resolve(undefined));
    answer.then(resolve, reject).finally(cancel);
  });
}

/** Time for a peer to find what it holds, ms. */
const lookupMs = 20;

/**
 * Asks the peers in order until `ask` resolves to true, for answers that are small. Each further peer is waited for half
 * as long, so that silent or slow ones cost two round trips in all, however many they are. Late answers still count.
 */
export async function askInTurn<Peer>(
  { after }: Pick<Clock, "after">,
  peers: readonly Peer[],
  roundTripMs: number,
  ask: (peer: Peer) => Promise<boolean>,
): Promise<void> {
  let isAnswered = false;
  const answered = Promise.withResolvers<void>();
  const attempts: Promise<void>[] = [];
  for (const [turn, peer] of peers.entries()) {
    const attempt = ask(peer).then((isUseful) => {
      isAnswered ||= isUseful;
      if (isUseful) answered.resolve();
    });
    attempts.push(attempt);
    const late = Promise.withResolvers<void>();
    const cancel = after((roundTripMs + lookupMs) / 2 ** turn, late.resolve);
    await Promise.race([answered.promise, attempt, late.promise]).finally(cancel);
    if (isAnswered) return;
  }
  await Promise.race([answered.promise, Promise.all(attempts)]);
}

const initialBackoffMs = 10;
const maxBackoffMs = 2_000;

export function createPeerRanking<Peer>({ now }: Pick<Clock, "now">): PeerRanking<Peer> {
  /** Number of useless answers since the last useful one. */
  const useless = new Map<Peer, { readonly times: number; readonly until: number }>();
  const timesOf = (peer: Peer) => useless.get(peer)?.times ?? 0;
  return {
    recordReply(peer, useful) {
      const times = timesOf(peer) + 1;
      const until = now().monotonic + Math.min(initialBackoffMs * 2 ** times, maxBackoffMs);
      if (useful) useless.delete(peer);
      else useless.set(peer, { times, until });
    },
    order: (peers) => [...peers].sort((a, b) => timesOf(a) - timesOf(b)),
    backoffMs: (peer) => Math.max(0, (useless.get(peer)?.until ?? 0) - now().monotonic),
  };
}
