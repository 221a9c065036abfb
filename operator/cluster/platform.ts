/** A Kubernetes cluster as a platform: every pod has its own address, and the headless Service gives it a name. */
import { archiveName, peersService, tlsSecretOf } from "../objects/names.ts";
import type { PeerTarget, Platform } from "../objects/platform-interface.ts";
import { defaultExtensionsImage } from "./default-extensions-image.ts";

const ports = { rpc: 7101, metrics: 7102 };
const gatewayPort = 8443;
const gatewayGrpcPort = 8444;

const hostOf = ({ identity, swarm, namespace }: PeerTarget) => `${identity}.${peersService(swarm)}.${namespace}.svc`;

/**
 * `image` is the default for validators and gateways, the operator's own; `operatorNamespace` is where the operator's
 * pods run.
 */
export function clusterPlatform(
  image: string,
  operatorNamespace: string,
  extensionsImage = defaultExtensionsImage,
): Platform {
  return {
    image,
    extensionsImage,
    operatorNamespace,
    bindAddress: "::",
    tlsSecret: (swarm) => tlsSecretOf(swarm, "validator"),
    trustsCallers: false,
    portsOf: (_, p2p) => ({ p2p, ...ports }),
    writerAddress: (service, namespace) => ({
      port: ports.rpc,
      url: `https://${service}.${namespace}.svc:${ports.rpc}`,
    }),
    gatewayPorts: (_, { port = gatewayPort, grpcPort = gatewayGrpcPort }) => ({
      clients: port,
      grpc: grpcPort,
      metrics: ports.metrics,
    }),
    peerAddress: (_, to, p2p) => `/dns/${hostOf(to)}/tcp/${p2p}`,
    archiverAddress: ({ identity, swarm, namespace }) => ({
      port: ports.rpc,
      healthPort: ports.metrics,
      url: `https://${identity}.${archiveName(swarm)}.${namespace}.svc:${ports.rpc}`,
    }),
    metricsPort: () => ports.metrics,
    rpcUrl: (target) => `https://${hostOf(target)}:${ports.rpc}`,
  };
}
