/**
 * The network between members on one machine. Each ordered pair has a local port that leads to the other member's port,
 * and each direction has a lane that can be cut, delayed and throttled. Members dial only their configured addresses,
 * so nothing bypasses the lanes.
 */

import { type LinkProxy, openProxy } from "./proxy.ts";
import { createLane, healthyLink, type Lane, type LinkConditions } from "./traffic-shaper.ts";

/** An ordered pair of pod names: `from` dials, or sends. */
export interface Pair {
  readonly from: string;
  readonly to: string;
}

/** A link to open: `from` dials `port`, and `to` listens on `target`, both on 127.0.0.1. */
export interface LinkSpec extends Pair {
  readonly port: number;
  readonly target: number;
}

export type LinkProblem = LinkSpec & {
  /** Names the port and its purpose. */
  readonly message: string;
};

export interface Links {
  /** Opens exactly these links for a group (a swarm) and returns those that failed. Calls for a group run in order. */
  readonly sync: (group: string, specs: readonly LinkSpec[]) => Promise<readonly LinkProblem[]>;
  /** Stops all bytes from one to the other and ends connections that used this direction; the opposite is not cut. */
  readonly cut: (from: string, to: string) => void;
  readonly delay: (from: string, to: string, milliseconds: number) => void;
  /** Limits the rate; 0: no limit. */
  readonly throttle: (from: string, to: string, bytesPerSecond: number) => void;
  /** Sets cut, delay and rate at once. */
  readonly set: (from: string, to: string, conditions: LinkConditions) => void;
  readonly conditions: (from: string, to: string) => LinkConditions;
  /** Clears all faults of this direction, or of every direction if no names are given. */
  readonly heal: (from?: string, to?: string) => void;
  /** Returns the bytes that `to` received from `from`, on connections of either. */
  readonly sent: (from: string, to: string) => number;
  /** Returns the number of open connections that `from` dialled. */
  readonly connections: (from: string, to: string) => number;
  readonly close: () => Promise<void>;
}

const keyOf = (from: string, to: string) => `${from}>${to}`;

export function createLinks(): Links {
  const lanes = new Map<string, Lane>();
  const proxies = new Map<string, { readonly group: string; readonly spec: LinkSpec; readonly proxy: LinkProxy }>();
  const queues = new Map<string, Promise<unknown>>();
  let closed = false;

  /** Lanes are never removed: their conditions and counters outlive the pods. */
  function laneOf(from: string, to: string): Lane {
    const key = keyOf(from, to);
    const lane = lanes.get(key) ?? createLane();
    lanes.set(key, lane);
    return lane;
  }

  function set(from: string, to: string, conditions: LinkConditions): void {
    const lane = laneOf(from, to);
    const { cut, delayMs, bytesPerSecond } = lane.conditions();
    if (cut !== conditions.cut || delayMs !== conditions.delayMs || bytesPerSecond !== conditions.bytesPerSecond)
      lane.setConditions(conditions);
  }

  async function syncGroup(group: string, specs: readonly LinkSpec[]): Promise<readonly LinkProblem[]> {
    if (closed) return [];
    const wanted = new Map(specs.map((spec) => [keyOf(spec.from, spec.to), spec]));
    const stale = [...proxies].filter(([key, { group: owner, spec }]) => {
      const next = wanted.get(key);
      return owner === group && (next === undefined || next.port !== spec.port || next.target !== spec.target);
    });
    for (const [key] of stale) proxies.delete(key);
    await Promise.all(stale.map(([, { proxy }]) => proxy.close()));
    const opened = await Promise.all(
      [...wanted].filter(([key]) => !proxies.has(key)).map(([key, spec]) => openOne(group, key, spec)),
    );
    return opened.flat();
  }

  async function openOne(group: string, key: string, spec: LinkSpec): Promise<readonly LinkProblem[]> {
    const { from, to, port, target } = spec;
    const result = await openProxy({ port, target, outbound: laneOf(from, to), inbound: laneOf(to, from) });
    if (result.kind === "conflict")
      return [{ ...spec, message: `Port ${port} for the link from ${from} to ${to}: ${result.message}.` }];
    proxies.set(key, { group, spec, proxy: result.proxy });
    return [];
  }

  return {
    sync(group, specs) {
      const pending = (queues.get(group) ?? Promise.resolve()).then(() => syncGroup(group, specs));
      queues.set(group, pending);
      return pending;
    },
    set,
    cut: (from, to) => set(from, to, { ...laneOf(from, to).conditions(), cut: true }),
    delay: (from, to, delayMs) => set(from, to, { ...laneOf(from, to).conditions(), delayMs }),
    throttle: (from, to, bytesPerSecond) => set(from, to, { ...laneOf(from, to).conditions(), bytesPerSecond }),
    conditions: (from, to) => lanes.get(keyOf(from, to))?.conditions() ?? healthyLink,
    heal(from, to) {
      if (from !== undefined && to !== undefined) return set(from, to, healthyLink);
      for (const lane of lanes.values()) lane.setConditions(healthyLink);
    },
    sent: (from, to) => lanes.get(keyOf(from, to))?.sent() ?? 0,
    connections: (from, to) => proxies.get(keyOf(from, to))?.proxy.connections() ?? 0,
    async close() {
      closed = true;
      await Promise.all(queues.values());
      await Promise.all([...proxies.values()].map(({ proxy }) => proxy.close()));
      proxies.clear();
    },
  };
}
