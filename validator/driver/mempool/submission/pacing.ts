/**
 * Holds back a sender that keeps submitting faster than blocks execute. The queue's size alone would let it keep many
 * seconds of work ahead of every other bank's payment, and of its own suspension.
 */

/** Time from arrival to execution above which a sender is paced, ms. */
const targetMs = 1_500;
/**
 * Payments that a sender may always have queued at all members together, so that slow blocks do not hold back ordinary
 * traffic. Every member executes them all, so each grants only its share.
 */
const minSwarmWindow = 16_000;
/** A smaller set executes no faster. */
const minShares = 4;

export interface Pacer {
  /** Returns whether the sender must wait until more of its payments are executed. */
  isHeldBack(sender: string): boolean;
  /** Counts a queued message. Returns the function to call with its waiting time, ms, when it leaves the queue. */
  enter(sender: string, payments: number): (waitedMs: number) => void;
}

/** Only an executed message changes a window, so the whole queue stays available while no block is made. */
export function createPacer(members: () => number): Pacer {
  const minWindow = () => minSwarmWindow / Math.max(minShares, members());
  const senders = new Map<string, { queued: number; window: number | undefined }>();
  return {
    isHeldBack(sender) {
      const own = senders.get(sender);
      return own?.window !== undefined && own.queued >= own.window;
    },
    enter(sender, payments) {
      const own = senders.get(sender) ?? { queued: 0, window: undefined };
      senders.set(sender, own);
      own.queued += payments;
      const ahead = own.queued;
      return (waitedMs) => {
        own.queued -= payments;
        // A paced sender waits about as long as the target, so it is released only well below that.
        const isPaced = waitedMs > (own.window === undefined ? targetMs : targetMs / 4);
        // The window is what executes within the target, at the rate that this message met.
        own.window = isPaced ? Math.max(minWindow(), (ahead * targetMs) / waitedMs) : undefined;
        if (own.queued === 0 && waitedMs <= targetMs) senders.delete(sender);
      };
    },
  };
}
