/** The devnet's ports with a real cluster's host names and certificates. */
import { clusterPlatform } from "../operator/cluster/platform.ts";
import type { Platform } from "../operator/objects/platform-interface.ts";
import type { EmbeddedCluster } from "./embedded-cluster.ts";
import { createDevnetPlatform } from "./operator.ts";

/** Every process has to resolve names that end in `.svc` to the loopback address. */
export function createMtlsPlatform({ addresses, namespace }: EmbeddedCluster): Platform {
  const local = createDevnetPlatform(addresses, true);
  const real = clusterPlatform(local.image, namespace);
  return {
    ...local,
    tlsSecret: real.tlsSecret,
    trustsCallers: real.trustsCallers,
    rpcUrl: (target) => real.rpcUrl(target).replace(/\d+$/, String(addresses.pod(target.identity).rpc)),
    archiverAddress(target) {
      const ports = local.archiverAddress(target);
      return { ...ports, url: real.archiverAddress(target).url.replace(/\d+$/, String(ports.port)) };
    },
  };
}
