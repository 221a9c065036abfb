/**
 * Spreads overdue batches. A faulty creator may have given its batch to one member alone, and a correct one that has
 * restarted does not push again. Such a batch would wait until its holder leads. So the holder offers it to all, and
 * those that lack it fetch it.
 */
import { encodeGossip, maxOffered } from "../../../../protocol/codec/gossip.ts";
import { isOrderable } from "../../../../protocol/consensus/batch-index.ts";
import { interleaveRoundRobin } from "../../../../protocol/consensus/fair-interleaving.ts";
import { overdueAfterMs, type PayloadEntry } from "../../../../protocol/consensus/state.ts";
import type { Digest, SeatIndex } from "../../../../protocol/consensus/types.ts";
import { powerOf } from "../../../../protocol/consensus/voting-power.ts";
import type { DriverContext } from "../../options.ts";
import { type BatchFetcherOptions, handleReply, inReplies, requestFrom } from "./fetcher.ts";
import { isTaken } from "./receiver.ts";
import type { Quotas } from "./storage-quotas.ts";

/** Longest time between two offers of a batch, ms. */
const maxRepeatMs = 60_000;

/** Returns the check for overdue batches. Call it at least every `overdueAfterMs`. */
export function createOfferer({
  clock,
  network,
  state,
}: Pick<DriverContext, "clock" | "network" | "state">): () => void {
  /** Monotonic time at which each batch that was offered is offered again. */
  let repeatAt = new Map<Digest, number>();
  let isScheduled = false;
  const orderable = () => [...state().payload.values()].filter((entry) => isOrderable(state(), entry));
  const offerAt = ({ batch, dueAt }: PayloadEntry) => repeatAt.get(batch.digest) ?? dueAt + overdueAfterMs;

  function offer(): void {
    isScheduled = false;
    const now = clock.now().monotonic;
    // A system's timer may fire a millisecond early.
    const due = orderable().filter((entry) => offerAt(entry) <= now + 1);
    const newFirst = due.toSorted(
      (a, b) => Number(repeatAt.has(a.batch.digest)) - Number(repeatAt.has(b.batch.digest)),
    );
    const offered = interleaveRoundRobin(newFirst, ({ maker }) => maker).slice(0, maxOffered);
    repeatAt = new Map([...repeatAt].filter(([digest]) => state().payload.has(digest)));
    // While the chain stands still every member has overdue batches, so the time between offers doubles.
    for (const { batch, dueAt } of offered) repeatAt.set(batch.digest, now + Math.min(now - dueAt, maxRepeatMs));
    const digests = offered.map(({ batch }) => batch.digest);
    if (digests.length > 0) network.broadcast(encodeGossip({ kind: "offer", digests }));
    schedule(minOfferIntervalMs);
  }

  function schedule(atLeastMs: number): void {
    if (isScheduled || state().self === undefined) return;
    const waitMs = Math.min(...orderable().map(offerAt)) - clock.now().monotonic;
    if (waitMs > overdueAfterMs) return;
    isScheduled = true;
    clock.after(Math.max(atLeastMs, waitMs), offer);
  }

  return () => schedule(0);
}

/** Shortest time between two offers of a member, ms. */
const minOfferIntervalMs = 250;
/** An offered batch that its creator has pushed to all may still arrive within this time, ms. */
const firstRequestMs = 100;
/** All members that offer one batch are asked within this further time, ms. Each waits half as long as the one before. */
const lastRequestMs = 250;
/** Offers of one member that are being fetched. Further ones are dropped, and repeated by a correct member. */
const maxOpenOffers = 4;

interface OfferTakerOptions
  extends Pick<DriverContext, "clock" | "membership" | "state" | "penalizePeer" | "onFatal">,
    Pick<BatchFetcherOptions, "network" | "limits" | "batches" | "batchReceiver"> {
  readonly quotas: Pick<Quotas, "offersHaveCapacity">;
}

/**
 * Returns the handler of other members' offers. It asks the member that offers, whoever else is being asked, so that no
 * faulty member's offer or announcement can take the place of a correct one's.
 */
export function createOfferTaker(options: OfferTakerOptions): (by: SeatIndex, digests: readonly Digest[]) => void {
  const { clock, membership, state, batchReceiver, quotas, limits } = options;
  const open = new Set<{ readonly by: SeatIndex; readonly digests: ReadonlySet<Digest> }>();
  /** A batch that is arriving for a block will only be borrowed. */
  const isArriving = (digest: Digest) => batchReceiver.isProcessing(digest) && !state().fetchingBatches.has(digest);
  const isMissing = (digest: Digest) =>
    !isTaken(options, digest) && !isArriving(digest) && !state().finalBatches.has(digest);
  const offerersOf = (digest: Digest) =>
    new Set([...open].filter(({ digests }) => digests.has(digest)).map(({ by }) => by));

  async function take(by: SeatIndex, offered: readonly Digest[]): Promise<void> {
    const { config, totals, seats } = membership();
    const sender = seats[by];
    if (!sender || [...open].filter((offer) => offer.by === by).length >= maxOpenOffers) return;
    // Among members with more than F power one is correct, so asking more would only fetch copies.
    const digests = offered.filter(
      (digest) => isMissing(digest) && powerOf(config, offerersOf(digest)) <= totals.fault,
    );
    if (digests.length === 0 || !quotas.offersHaveCapacity(sender.member.id, 0)) return;
    const earlier = Math.min(...digests.map((digest) => offerersOf(digest).size));
    const offer = { by, digests: new Set(digests) };
    open.add(offer);
    await new Promise<void>((resolve) => clock.after(firstRequestMs + lastRequestMs * (1 - 2 ** -earlier), resolve));
    const cause = { kind: "offered", payer: sender.peer, leader: sender.member.id } as const;
    const fetch = async (some: readonly Digest[]) =>
      handleReply(options, sender.peer, some, await requestFrom(options, sender.peer, some), () => cause);
    await Promise.all(inReplies(digests.filter(isMissing), limits).map(fetch)).finally(() => open.delete(offer));
  }

  return (by, digests) => void take(by, digests).catch(options.onFatal);
}
