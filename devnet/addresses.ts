/**
 * Addresses at which devnet processes listen and dial. All share one IP address and differ only by port. Each pair of
 * peers connects through its own proxy link (`links/`), which can be cut, delayed and throttled.
 */
import type { PortAllocator } from "./port-allocator.ts";

/** Ports of 127.0.0.1. */
export interface PodPorts {
  readonly p2p: number;
  readonly rpc: number;
  readonly metrics: number;
}

export interface Addresses {
  /** Returns the ports on which a pod listens: the `containerPort`s of its spec, also named in its configuration. */
  readonly pod: (name: string) => PodPorts;
  /** Returns the port that `from` dials to reach the p2p port of `to`. */
  readonly link: (from: string, to: string) => number;
  /** Returns any other port of a pod, by the port's name. */
  readonly other: (pod: string, port: string) => number;
  /** Frees the ports of a pod that will not return. */
  readonly release: (pod: string) => void;
}

/** Maps pods to ports of the allocator, stable across restarts. Its functions throw `NoPortsLeft`. */
export function createAddresses(allocator: Pick<PortAllocator, "port" | "uses" | "release">): Addresses {
  const other = (pod: string, port: string) => allocator.port(`${pod} ${port}`);
  return {
    other,
    pod: (name) => ({ p2p: other(name, "p2p"), rpc: other(name, "rpc"), metrics: other(name, "metrics") }),
    link: (from, to) => allocator.port(`link ${from} ${to}`),
    release(pod) {
      for (const use of allocator.uses().keys()) if (use.split(" ").includes(pod)) allocator.release(use);
    },
  };
}
