/** The common basis of the scenarios: a cluster with a swarm that settles payments, and a bank's client. */
import type { IssuedCertificate } from "../../operator/certificates/authority.ts";
import type { Suite } from "./api/api-clients-fixture.ts";
import type { AnyCluster, Cluster } from "./cluster/cluster.ts";
import type { Bank } from "./production-manifest-fixture.ts";
import type { SwarmWatcher } from "./swarm-watcher.ts";

export interface ScenarioContext {
  readonly suite: Suite;
  readonly cluster: AnyCluster;
  /** Whether the cluster's nodes run on this machine, and enforce NetworkPolicies. */
  readonly isLocal: boolean;
  readonly watcher: SwarmWatcher;
  /** Addresses of gateways, `address:port`; any may be down. */
  readonly gateways: readonly string[];
  /** Authority of the gateways' certificates, PEM. */
  readonly ca: string;
  readonly client: IssuedCertificate;
  readonly bank: Bank;
}

/** The context for a cluster whose nodes run on this host. */
export interface LocalScenarioContext extends ScenarioContext {
  readonly cluster: Cluster;
}
