/**
 * Addresses at which the processes of a swarm on one machine listen and dial. All share one IP address, so that only
 * ports tell them apart. Peers do not dial each other directly but through a link of their own (`links/`), which may be
 * cut, delayed and throttled.
 */
import type { PortBook } from "./port-book.ts";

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
  readonly forget: (pod: string) => void;
}

/** Creates a view of the port book, with the same addresses at every start. Its functions throw `NoPortsLeft`. */
export function createAddresses(book: PortBook): Addresses {
  const other = (pod: string, port: string) => book.port(`${pod} ${port}`);
  return {
    other,
    pod: (name) => ({ p2p: other(name, "p2p"), rpc: other(name, "rpc"), metrics: other(name, "metrics") }),
    link: (from, to) => book.port(`link ${from} ${to}`),
    forget(pod) {
      for (const use of book.uses().keys()) if (use.split(" ").includes(pod)) book.release(use);
    },
  };
}
