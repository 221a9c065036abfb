/** The measured systems: this project, or a peer that does the same work. */
import type { LoadTarget } from "./load/generator-ipc-messages.ts";

export interface StartOptions {
  /** Directory for the data directories. */
  readonly directory: string;
  /** The first port to use. */
  readonly portBase: number;
  readonly signal: AbortSignal;
  /** Directory to which validators write a CPU profile when they end; without it they write none. */
  readonly profile?: string | undefined;
}

/** Four validator processes with a chain of their own. */
export interface Chain {
  /** Addresses and keys for the load generator. */
  readonly target: LoadTarget;
  /** Directory of the build whose load generator fits this chain; this build's when absent. */
  readonly root?: string;
  /** Process ids by position of the validator; `undefined` while one is down. */
  readonly pids: () => readonly (number | undefined)[];
  /** Kills the current leader with SIGKILL and does not restart it; resolves with its name. */
  readonly killLeader: () => Promise<string>;
  /** Verifies the settlement proof of this bundle entry offline. Rejects with the reason if it is invalid. */
  readonly verifyEntry?: (entry: Uint8Array) => Promise<void>;
  /** Ends the processes and removes their data. */
  readonly close: () => Promise<void>;
}

export interface RatioTarget {
  readonly must: number;
  readonly goal: number;
}

export interface System {
  readonly name: string;
  /** A sentence with the system's name, version and relevant settings. */
  readonly description: string;
  /** Names of the figures that can measure this system. */
  readonly figures: readonly string[];
  /** Whether it is compiled ahead of time, and so needs no long warm-up. */
  readonly isCompiled?: boolean;
  /** The best number of single payments in flight, if known. Otherwise it is searched for. */
  readonly singlesWindow?: number;
  /** Required and desired ratio of our rate of single payments to this peer's. */
  readonly singlesTarget?: RatioTarget | undefined;
  readonly start: (options: StartOptions) => Promise<Chain>;
}
