/** Bounds the storage of each member's batches until a final block has them, however they arrive. */
import { createCache } from "../../../../lib/cache.ts";
import { maxIndexedBatches } from "../../../../protocol/consensus/state.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import type { Membership } from "../../chain/seat-mapping.ts";
import type { Clock, PeerName } from "../../io-interfaces.ts";
import { type Limits, maxBatchesPerMember } from "../../limits.ts";

export interface Quotas {
  /** Returns whether a batch with this many bytes, private payloads included, would be taken now. */
  hasCapacity(member: PeerName, bytes: number): boolean;
  /**
   * Charges a batch to the member, or its remainder to the member already charged for a part. Returns false and changes
   * nothing if the quota is exhausted.
   */
  charge(member: PeerName, digest: Digest, bytes: number): boolean;
  /**
   * Charges a batch that came only because a block names it to an account of that block's leader, given by the name of
   * its seat: until a final block has the batch, but for ten minutes at most.
   */
  chargeLeader(leader: string, digest: Digest, bytes: number): void;
  /** Returns whether this leader's account has capacity, so that its proposals may bring further batches. */
  leaderHasCapacity(leader: string): boolean;
  /** Returns whether a batch of this size would be taken now from the offers of the seat with this name. */
  offersHaveCapacity(seat: string, bytes: number): boolean;
  /**
   * Charges a batch that came only because this seat offered it, like `chargeLeader` but to an account that is as large as
   * a member's. Returns false and changes nothing if that is exhausted.
   */
  chargeOffer(seat: string, digest: Digest, bytes: number): boolean;
  /** Returns the member that was charged when the batch arrived, also after `release`; undefined after a restart. */
  payerOf(digest: Digest): PeerName | undefined;
  /** Releases the quota of batches that are in a final block. */
  release(digests: readonly Digest[]): void;
  /**
   * Charges the batches of an executed block again, each for a time that grows with its wasted part: that cost all
   * members disk space and CPU time, and the author nothing.
   */
  chargeWaste(batches: readonly BatchUsage[]): void;
}

/** Useful and wasted bytes of an executed batch. */
export interface BatchUsage {
  readonly digest: Digest;
  readonly decided: number;
  /** Messages without a valid signature. */
  readonly forged: number;
  /** Messages that an earlier block decided, or that had expired. */
  readonly repeated: number;
}

export interface QuotasOptions {
  readonly clock: Pick<Clock, "now" | "after">;
  readonly membership: () => { readonly seats: readonly Pick<Membership["seats"][number], "peer" | "member">[] };
  readonly limits: Pick<Limits, "pendingBytesPerPeer">;
  /** Returns whether the volume takes only batches that a block needs. */
  readonly isFull?: () => boolean;
}

interface Charge {
  /** Undefined if the batch came for a leader's block, or by an offer. */
  readonly member?: PeerName;
  /** Name of the member's seat, which new keys do not change, or of its account as a leader. */
  readonly account: string;
  readonly bytes: number;
}

/** Maximum number of batches whose payers are remembered: more than await a block or execution. */
const maxPayers = 2 * maxIndexedBatches;
/**
 * How long an entirely wasted batch stays charged after its execution, as does one that a leader proposed and no block
 * ordered. Also the refill time of the allowance for repeats.
 */
const penaltyMs = 600_000;

const leaderAccount = (leader: string) => `leader ${leader}`;
/** A member offers what others have made, so this must not use up the quota for its own batches. */
const offerAccount = (seat: string) => `offers ${seat}`;

/**
 * Counts the bytes that accounts' batches repeat. Clients may send a message to every member at once, so an honest one
 * repeats at most as much as blocks decide, plus what it lets banks waste (`submission/queue.ts`): they may send
 * messages that expire in flight, or several under one id. `maxBytes`: the largest allowance that an account can
 * accrue. Each begins with it, because a restart forgets what was decided before.
 */
function createAllowances(maxBytes: number, clock: Pick<Clock, "now">) {
  /** Bytes of all messages decided since the start. */
  let all = 0;
  const granted = () => all + Math.floor((maxBytes * clock.now().monotonic) / penaltyMs);
  /** Each account's remaining allowance, as of when `at` bytes had been granted to every account. */
  const left = new Map<string, { readonly bytes: number; readonly at: number }>();
  return {
    decided(bytes: number): void {
      all += bytes;
    },
    /** Returns how many of the bytes that a batch repeated are too many. */
    excess(account: string, repeated: number): number {
      const at = granted();
      const before = left.get(account) ?? { bytes: maxBytes, at };
      const allowed = Math.min(before.bytes + at - before.at, maxBytes);
      left.set(account, { bytes: Math.max(0, allowed - repeated), at });
      return Math.max(0, repeated - allowed);
    },
  };
}

export function createQuotas({ clock, membership, limits, isFull }: QuotasOptions): Quotas {
  const charged = new Map<Digest, Charge>();
  const payers = createCache<Digest, Charge>(maxPayers);
  const used = new Map<string, { readonly count: number; readonly bytes: number }>();
  const usedBy = (account: string) => used.get(account) ?? { count: 0, bytes: 0 };
  const accountOf = (member: PeerName): string =>
    membership().seats.find(({ peer }) => peer === member)?.member.id ?? member;
  const allowances = createAllowances(limits.pendingBytesPerPeer, clock);

  function accountHasCapacity(account: string, more: number): boolean {
    const { count, bytes } = usedBy(account);
    return count < maxBatchesPerMember(membership().seats.length) && bytes + more <= limits.pendingBytesPerPeer;
  }

  function addCharge(digest: Digest, charge: Charge): void {
    const { count, bytes } = usedBy(charge.account);
    charged.set(digest, charge);
    payers.set(digest, charge);
    used.set(charge.account, { count: count + 1, bytes: bytes + charge.bytes });
  }

  function addTimedCharge(milliseconds: number, digest: Digest, { ...charge }: Charge): void {
    addCharge(digest, charge);
    clock.after(milliseconds, () => charged.get(digest) === charge && removeCharge(digest, charge));
  }

  function removeCharge(digest: Digest, { account, bytes }: Charge): void {
    const before = usedBy(account);
    charged.delete(digest);
    if (before.count > 1) used.set(account, { count: before.count - 1, bytes: before.bytes - bytes });
    else used.delete(account);
  }

  function chargeWithoutAuthor(account: string, digest: Digest, bytes: number): void {
    const before = charged.get(digest);
    if (before && (before.member !== undefined || before.bytes >= bytes)) return;
    if (before) removeCharge(digest, before);
    addTimedCharge(penaltyMs, digest, { account, bytes });
  }

  const offersHaveCapacity = (seat: string, bytes: number) =>
    !isFull?.() && accountHasCapacity(offerAccount(seat), bytes);

  function release(digests: readonly Digest[]): void {
    for (const digest of digests) {
      const charge = charged.get(digest);
      if (charge) removeCharge(digest, charge);
    }
  }

  return {
    hasCapacity: (member, bytes) => !isFull?.() && accountHasCapacity(accountOf(member), bytes),
    chargeLeader: (leader, digest, bytes) => chargeWithoutAuthor(leaderAccount(leader), digest, bytes),
    offersHaveCapacity,
    chargeOffer(seat, digest, bytes) {
      const fits = offersHaveCapacity(seat, bytes);
      if (!fits) return false;
      // A batch that came for a block is now the offer's to pay for.
      if (charged.get(digest)?.member === undefined) release([digest]);
      chargeWithoutAuthor(offerAccount(seat), digest, bytes);
      return true;
    },
    leaderHasCapacity(leader) {
      // Byzantine members can make an honest leader propose what they push or offer to it alone, but not what their blocks
      // bring. If they still use this up, the leader falls back to its own batches (`withinQuota`).
      const { count, bytes } = usedBy(leaderAccount(leader));
      return count < maxIndexedBatches && bytes < limits.pendingBytesPerPeer * membership().seats.length;
    },
    payerOf: (digest) => payers.peek(digest)?.member,
    release,
    chargeWaste(batches) {
      for (const usage of batches) allowances.decided(usage.decided);
      for (const { digest, ...usage } of batches) {
        const charge = payers.peek(digest);
        const useless = charge ? usage.forged + allowances.excess(charge.account, usage.repeated) : 0;
        if (!charge || useless === 0) continue;
        release([digest]);
        addTimedCharge((penaltyMs * useless) / (usage.decided + usage.forged + usage.repeated), digest, charge);
      }
    },
    charge(member, digest, bytes) {
      const before = charged.get(digest);
      const isPaid = before?.member !== undefined;
      if (isPaid && before.bytes >= bytes) return true;
      // The batch came without its private payloads at first, or for a block.
      if (before) removeCharge(digest, before);
      const payer = isPaid ? before : { member, account: accountOf(member) };
      const fits = accountHasCapacity(payer.account, bytes);
      if (fits) addCharge(digest, { ...payer, bytes });
      else if (before) addCharge(digest, before);
      return fits;
    },
  };
}
