import type { Suite } from "./api-clients-fixture.ts";
import type { AnyCluster, Cluster } from "./cluster/cluster.ts";
import type { Bank } from "./production-manifest-fixture.ts";
import type { BlockTimes, SwarmWatcher } from "./swarm-watcher.ts";

export interface ScenarioContext {
  readonly suite: Suite;
  readonly cluster: AnyCluster;
  /** Whether the cluster's nodes run on this machine, and enforce NetworkPolicies. */
  readonly isLocal: boolean;
  /** The sample has eight. */
  readonly seats: 4 | 8;
  readonly watcher: SwarmWatcher;
  readonly blocks: BlockTimes;
  /** Addresses of gateways, `address:port`; any may be down. */
  readonly gateways: readonly string[];
  readonly bank: Bank;
}

/** The context for a cluster whose nodes run on this host. */
export interface LocalScenarioContext extends ScenarioContext {
  readonly cluster: Cluster;
}
