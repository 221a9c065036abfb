/** Bounds what each member's batches take here until a final block has them, whichever way they come. */
import { maxPayload } from "../../../protocol/consensus/state.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { batchesOfOneMember, type Limits } from "../limits.ts";
import type { Membership } from "../membership.ts";
import type { Clock, PeerName } from "../ports.ts";
import { BoundedMap } from "./bounded-map.ts";

export interface Quotas {
  /** Returns whether a batch with this many bytes, private payloads included, would be taken now. */
  hasRoom(member: PeerName, bytes: number): boolean;
  /**
   * Charges a batch to the member, or the rest of it to who has paid for a part. Returns false if there is no room
   * left: then nothing changes.
   */
  charge(member: PeerName, digest: Digest, bytes: number): boolean;
  /**
   * Charges a batch that came only because a block names it to an account of that block's leader, given by the name of
   * its seat: until a final block has the batch, but for ten minutes at most.
   */
  named(leader: string, digest: Digest, bytes: number): void;
  /** Returns whether this leader's account has room, so that its proposals may bring further batches. */
  mayName(leader: string): boolean;
  /** Returns who paid for a batch when it came, also after `done`; undefined after a restart. */
  payerOf(digest: Digest): PeerName | undefined;
  /** Gives back the room of batches that are in a final block. */
  done(digests: readonly Digest[]): void;
  /**
   * Charges the batches of an executed block again, each for a time that grows with the part that was of no use: it
   * cost all members disk space and CPU time, and the maker nothing.
   */
  executed(batches: readonly Worth[]): void;
}

/** What the messages of an executed batch were worth, in bytes. */
export interface Worth {
  readonly digest: Digest;
  readonly decided: number;
  /** Messages that nobody signed. */
  readonly forged: number;
  /** Messages that an earlier block decided, or that had expired. */
  readonly repeated: number;
}

export interface QuotasOptions {
  readonly clock: Pick<Clock, "now" | "after">;
  readonly membership: () => { readonly seats: readonly Pick<Membership["seats"][number], "peer" | "member">[] };
  readonly limits: Pick<Limits, "pendingBytesPerPeer">;
}

interface Charge {
  /** Undefined if the batch came for a leader's block. */
  readonly member?: PeerName;
  /** Name of the member's seat, which new keys do not change, or of its account as a leader. */
  readonly account: string;
  readonly bytes: number;
}

/** Most batches whose payers are remembered: more than wait for a block or for their execution. */
const mostPayers = 2 * maxPayload;
/**
 * Time for which a batch that was of no use at all is charged after its execution, ms, and one that a leader named and
 * no block ordered. In this time members also get back what they may repeat.
 */
const finedMs = 600_000;

const leaderAccount = (leader: string) => `leader ${leader}`;

/**
 * Counts the bytes that accounts' batches repeat. Clients may send a message to every member at once, so an honest one
 * repeats at most as much as blocks decide, and what it lets banks waste (`submissions.ts`): they may send messages
 * that expire on the way, or several under one id. `most`: largest allowance that an account can save up. Each begins
 * with it, because a restart forgets what was decided before.
 */
function createAllowances(most: number, clock: Pick<Clock, "now">) {
  /** Bytes of all messages decided since the start. */
  let all = 0;
  const granted = () => all + Math.floor((most * clock.now().monotonic) / finedMs);
  /** What each account may still repeat, as of when so many bytes had been granted to everybody. */
  const left = new Map<string, { readonly bytes: number; readonly at: number }>();
  return {
    decided(bytes: number): void {
      all += bytes;
    },
    /** Returns how many of the bytes that a batch repeated are too many. */
    excess(account: string, repeated: number): number {
      const at = granted();
      const before = left.get(account) ?? { bytes: most, at };
      const allowed = Math.min(before.bytes + at - before.at, most);
      left.set(account, { bytes: Math.max(0, allowed - repeated), at });
      return Math.max(0, repeated - allowed);
    },
  };
}

export function createQuotas({ clock, membership, limits }: QuotasOptions): Quotas {
  const charged = new Map<Digest, Charge>();
  const payers = new BoundedMap<Digest, Charge>(mostPayers);
  const used = new Map<string, { readonly count: number; readonly bytes: number }>();
  const usedBy = (account: string) => used.get(account) ?? { count: 0, bytes: 0 };
  const accountOf = (member: PeerName): string =>
    membership().seats.find(({ peer }) => peer === member)?.member.id ?? member;
  const allowances = createAllowances(limits.pendingBytesPerPeer, clock);

  function hasRoom(account: string, more: number): boolean {
    const { count, bytes } = usedBy(account);
    return count < batchesOfOneMember(membership().seats.length) && bytes + more <= limits.pendingBytesPerPeer;
  }

  function take(digest: Digest, charge: Charge): void {
    const { count, bytes } = usedBy(charge.account);
    charged.set(digest, charge);
    payers.set(digest, charge);
    used.set(charge.account, { count: count + 1, bytes: bytes + charge.bytes });
  }

  function takeFor(milliseconds: number, digest: Digest, { ...charge }: Charge): void {
    take(digest, charge);
    clock.after(milliseconds, () => charged.get(digest) === charge && give(digest, charge));
  }

  function give(digest: Digest, { account, bytes }: Charge): void {
    const before = usedBy(account);
    charged.delete(digest);
    if (before.count > 1) used.set(account, { count: before.count - 1, bytes: before.bytes - bytes });
    else used.delete(account);
  }

  function done(digests: readonly Digest[]): void {
    for (const digest of digests) {
      const charge = charged.get(digest);
      if (charge) give(digest, charge);
    }
  }

  return {
    hasRoom: (member, bytes) => hasRoom(accountOf(member), bytes),
    named(leader, digest, bytes) {
      const before = charged.get(digest);
      if (before && (before.member !== undefined || before.bytes >= bytes)) return;
      if (before) give(digest, before);
      takeFor(finedMs, digest, { account: leaderAccount(leader), bytes });
    },
    mayName(leader) {
      // Faulty members can have an honest leader name what they gave to it alone, as much as it takes from all of them.
      const { count, bytes } = usedBy(leaderAccount(leader));
      return count < maxPayload && bytes < limits.pendingBytesPerPeer * membership().seats.length;
    },
    payerOf: (digest) => payers.get(digest)?.member,
    done,
    executed(batches) {
      for (const worth of batches) allowances.decided(worth.decided);
      for (const { digest, ...worth } of batches) {
        const charge = payers.get(digest);
        const useless = charge ? worth.forged + allowances.excess(charge.account, worth.repeated) : 0;
        if (!charge || useless === 0) continue;
        done([digest]);
        takeFor((finedMs * useless) / (worth.decided + worth.forged + worth.repeated), digest, charge);
      }
    },
    charge(member, digest, bytes) {
      const before = charged.get(digest);
      const isPaid = before?.member !== undefined;
      if (isPaid && before.bytes >= bytes) return true;
      // The batch came without its private payloads at first, or for a block.
      if (before) give(digest, before);
      const payer = isPaid ? before : { member, account: accountOf(member) };
      const fits = hasRoom(payer.account, bytes);
      if (fits) take(digest, { ...payer, bytes });
      else if (before) take(digest, before);
      return fits;
    },
  };
}
