/** Turns connections and round trips of members into partition events, one for each silence beyond a bound. */
import { pingSpreadMs } from "../../network/limits.ts";

type ReachabilityChange = {
  readonly kind: "unreachable" | "reachable";
  readonly seat: string;
  /** Time since the member was last heard, ms. */
  readonly silentMs: number;
};

export interface Reachability {
  /** Records that the member was heard (a connection opened, a round trip ended) at a monotonic time in ms. */
  readonly recordContact: (seat: string, now: number) => ReachabilityChange | undefined;
  /** Records a closed connection. The member's silence counts from when it was last heard. */
  readonly recordDisconnect: (seat: string, now: number) => void;
  /** Returns the members whose silence has just crossed the bound. */
  readonly check: (now: number) => readonly ReachabilityChange[];
  /** Returns the time before which no further member can cross it, ms. */
  readonly untilNext: (now: number) => number;
}

/** Tracks the `expected` members from the start, and others from when each is first heard or lost. */
export function createReachability(options: {
  readonly unreachableAfterMs: number;
  readonly expected: readonly string[];
  readonly now: number;
}): Reachability {
  const members = new Map<string, { lastContactMs: number; unreachable: boolean }>(
    options.expected.map((seat) => [seat, { lastContactMs: options.now, unreachable: false }]),
  );
  const boundMs = () => options.unreachableAfterMs + pingSpreadMs(members.size);
  return {
    untilNext(now) {
      const heard = members.values().filter(({ unreachable }) => !unreachable);
      const due = Math.min(now, ...heard.map(({ lastContactMs }) => lastContactMs)) + boundMs() + 1;
      // On a starved host a deadline may have passed since the last check.
      return Math.max(0, due - now);
    },
    recordContact: (seat, now) => {
      const member = members.get(seat);
      members.set(seat, { lastContactMs: now, unreachable: false });
      return member?.unreachable ? { kind: "reachable", seat, silentMs: now - member.lastContactMs } : undefined;
    },
    recordDisconnect: (seat, now) => {
      if (!members.has(seat)) members.set(seat, { lastContactMs: now, unreachable: false });
    },
    check: (now) => {
      const changes: ReachabilityChange[] = [];
      for (const [seat, member] of members) {
        if (member.unreachable || now - member.lastContactMs <= boundMs()) continue;
        members.set(seat, { ...member, unreachable: true });
        changes.push({ kind: "unreachable", seat, silentMs: now - member.lastContactMs });
      }
      return changes;
    },
  };
}
