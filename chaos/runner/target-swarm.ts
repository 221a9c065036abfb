/** The swarm of an experiment: its API, its validators, and keys to pay with. */

import type { SwarmObserver } from "../../devnet/live-swarm-state.ts";
import type { LoadTarget } from "../../devnet/load/payment-series.ts";
import type { ApiClient } from "../../operator/kube/api-client.ts";
import type { FaultInjector } from "./injector-interface.ts";

export interface TargetSwarm extends LoadTarget {
  readonly api: ApiClient;
  readonly namespace: string;
  readonly swarm: string;
  readonly injector: FaultInjector;
  /** Names of the swarm's pods. */
  readonly pods: SwarmObserver["pods"];
  /** Closes the swarm. When `failed`, keeps logs for the analysis and resolves with their location. */
  readonly close: (failed: boolean) => Promise<string>;
}

export type OpenTargetResult =
  | { readonly kind: "open"; readonly subject: TargetSwarm }
  /** No process is left running. */
  | { readonly kind: "failed"; readonly reason: string };
