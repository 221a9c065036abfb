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
  /** Returns the members whose silence has just crossed the bound. Must be called regularly. */
  readonly check: (now: number) => readonly ReachabilityChange[];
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
  return {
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
      const boundMs = options.unreachableAfterMs + pingSpreadMs(members.size);
      for (const [seat, member] of members) {
        if (member.unreachable || now - member.lastContactMs <= boundMs) continue;
        members.set(seat, { ...member, unreachable: true });
        changes.push({ kind: "unreachable", seat, silentMs: now - member.lastContactMs });
      }
      return changes;
    },
  };
}
