/** The differences between a cluster and the devnet: where processes listen, dial and keep their files. */

/** TCP ports of one validator. */
export interface ValidatorPorts {
  readonly p2p: number;
  readonly rpc: number;
  readonly metrics: number;
}

/** A member that others may dial. */
export interface PeerTarget {
  /** Name of the identity. */
  readonly identity: string;
  readonly swarm: string;
  readonly namespace: string;
}

/** The environment in which the swarm's pods run. */
export interface Platform {
  /** The operator's own image, which a new swarm takes when its spec names none. */
  readonly image: string;
  /** Image of a new extension whose spec names none. */
  readonly extensionsImage: string;
  /** The installation's `editorPolicy.bankEndpoints`: where gateways may fetch revocation lists. Default: nowhere. */
  readonly bankEndpoints?: readonly string[];
  /** Address on which processes listen: all addresses in a cluster, loopback on the devnet. */
  readonly bindAddress: string;
  /** Ports of an identity. `p2p` is the spec's peer port, which the devnet replaces with its own. */
  readonly portsOf: (identity: string, p2p: number) => ValidatorPorts;
  /** TCP multiaddress at which one identity dials another. */
  readonly peerAddress: (from: string, to: PeerTarget, p2p: number) => string;
  /** URL of a validator's services for gateways. The operator itself takes addresses from the pods' status. */
  readonly rpcUrl: (target: PeerTarget) => string;
  /** Port and URL of an archiver; `identity` is its host name. */
  readonly archiverAddress: (target: PeerTarget) => {
    readonly port: number;
    readonly healthPort: number;
    readonly url: string;
  };
  /** Metrics port of an extension, by the name of its Deployment. */
  readonly metricsPort: (deployment: string) => number;
  /** Port and URL of the gateway that is its banks' writer, by the name of its Service. */
  readonly writerAddress: (service: string, namespace: string) => { readonly port: number; readonly url: string };
  /** Ports of a gateway by the name of its Deployment; `asked` has the ports in the spec, if any. */
  readonly gatewayPorts: (
    gateway: string,
    asked: { readonly port?: number | undefined; readonly grpcPort?: number | undefined },
  ) => { readonly clients: number; readonly grpc: number; readonly metrics: number };
  /**
   * Secret of type kubernetes.io/tls, with `ca.crt`, that a swarm's validators use as servers and to verify callers;
   * undefined for unencrypted connections, which only the loopback address allows.
   */
  readonly tlsSecret: (swarm: string) => string | undefined;
  /** Namespace by which NetworkPolicies recognise the operator's pods; absent on the devnet. */
  readonly operatorNamespace?: string;
  /** Default auditor key for swarms that name none: a public HPKE key in base64. Devnet only. */
  readonly auditorKey?: string | undefined;
  /** Path of the kubeconfig that pods use instead of a ServiceAccount. Devnet only. */
  readonly kubeconfig?: string | undefined;
  /** The local user, to whom every command is attributed. Devnet only. */
  readonly localUser?: string;
  /** Whether callers without a certificate may name their institution in a header. Devnet only. */
  readonly trustsCallers: boolean;
}
