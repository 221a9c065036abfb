/** The devnet's operator: everything listens on the loopback address, and keys are generated on demand. */

import { randomUUID } from "node:crypto";
import { userInfo } from "node:os";
import { createWrappingKeys } from "../operator/apply/wrapping-key-secret.ts";
import { createCertificates } from "../operator/certificates/swarm-certificates.ts";
import { createTrialKeys } from "../operator/certificates/trial-keys.ts";
import { type OperatorOptions, startOperator } from "../operator/controller.ts";
import type { ApiClient } from "../operator/kube/api-client.ts";
import { type Clock, systemClock } from "../operator/kube/clock.ts";
import { leases } from "../operator/kube/kinds.ts";
import type { Metrics } from "../operator/kube/metrics.ts";
import { pathOf } from "../operator/kube/object-types-and-accessors.ts";
import { archiveName, operatorName, tlsSecretOf } from "../operator/objects/names.ts";
import type { Platform } from "../operator/objects/platform-interface.ts";
import { createReachLookup } from "../operator/observe/reach.ts";
import { createValidatorClients } from "../operator/observe/validator-clients.ts";
import type { Addresses } from "./addresses.ts";
import { sourcesImage } from "./kubelet/images.ts";

export interface DevnetOperatorOptions {
  readonly api: ApiClient;
  readonly namespace: string;
  readonly addresses: Addresses;
  /** Members dial each other without the links. */
  readonly direct: boolean;
  /** Everything uses mutual TLS under the operator's own authority, as in a cluster. */
  readonly secured?: boolean;
  readonly metrics: Metrics;
  readonly onAction?: OperatorOptions["onAction"];
  /** Auditor of swarms that name none: a public HPKE key in base64. */
  readonly auditorKey?: string | undefined;
  /** Absolute path of the kubeconfig with which gateways reach their Lease. */
  readonly kubeconfig?: string;
  /** Intervals between the statuses of a validator, and between rounds of chain reports, ms. */
  readonly reporting?: { readonly statusEveryMs?: number; readonly roundEveryMs?: number } | undefined;
  /** Schedules the calls to validators. Default: the system's. */
  readonly reportClock?: Clock | undefined;
}

export interface DevnetOperator {
  /** Rejects when the operator fails because of a bug. */
  readonly done: Promise<unknown>;
  readonly close: () => Promise<void>;
}

/**
 * Timings of the uncontended lease. They exceed any reconcile, so a term ends only when the whole host stalls. With
 * shorter ones, a busy host would lose the lease mid-reconcile and be left without an operator.
 */
const lease = { leaseDurationMs: 140_000, renewDeadlineMs: 60_000, retryMs: 5_000, stopMs: 60_000 };
/** Local validators are polled often: it is cheap, and changes are noticed sooner. */
const reporting = { statusEveryMs: 250, roundEveryMs: 1_000, retryMs: 500 };

/** Name of the Secret with the key of the operator's authority. */
export const authoritySecret = "validator-swarm-authority";

/** Starts the operator. Only one may run at a time, because it deletes the lease of an earlier one. */
export async function startDevnetOperator(options: DevnetOperatorOptions): Promise<DevnetOperator> {
  const { api, namespace, addresses, direct, metrics, onAction } = options;
  const clock = systemClock;
  const random = Math.random;
  const stop = new AbortController();
  await dropLease(api, namespace);
  const secret = { namespace, name: authoritySecret };
  const certificates =
    options.secured && createCertificates({ api, clock, signal: stop.signal, secret, extraNames: ["localhost"] });
  const validators = createValidatorClients({
    ...(certificates && { credentials: certificates.credentials }),
    ...reporting,
    ...options.reporting,
    clock: options.reportClock ?? clock,
    random,
    onChange: (swarm) => operator.enqueue(swarm),
  });
  const operator = startOperator({
    api,
    clock,
    random,
    scope: { kind: "cluster" },
    metrics,
    signal: stop.signal,
    identity: `operator-${randomUUID()}`,
    lease: { namespace, name: operatorName, times: lease },
    uniqueId: randomUUID,
    platform: {
      ...createDevnetPlatform(addresses, direct, options.secured),
      auditorKey: options.auditorKey,
      kubeconfig: options.kubeconfig,
      localUser: userName(),
    },
    validators,
    ...(certificates && { certificates }),
    reachOf: createReachLookup(),
    wrappingKeys: createWrappingKeys({ api, clock, signal: stop.signal }),
    keys: createTrialKeys(api, stop.signal),
    ...(onAction ? { onAction } : {}),
  });
  return {
    done: operator.done.then(({ kind }) => {
      if (kind === "stuck") throw new Error("the operator lost its lease, and an in-flight reconcile did not finish");
    }),
    async close() {
      stop.abort();
      await operator.done.catch(() => {});
      await validators.close();
    },
  };
}

/** Falls back to the uid for a user without a passwd entry. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return `user ${process.getuid?.()}`;
  }
}

/** Deletes the lease left by a killed operator; no other process can hold it. */
export async function dropLease(api: ApiClient, namespace: string): Promise<void> {
  const path = pathOf(leases, namespace, operatorName);
  await api.request({ method: "DELETE", path, signal: new AbortController().signal, deadlineMs: 5_000 });
}

/** Gives everything the loopback address and ports of its own; members dial their links. */
export function createDevnetPlatform(addresses: Addresses, direct: boolean, secured = false): Platform {
  const origin = secured ? "https://localhost" : "http://127.0.0.1";
  const portOf = (from: string, to: string) => (direct ? addresses.pod(to).p2p : addresses.link(from, to));
  return {
    image: sourcesImage,
    extensionsImage: sourcesImage,
    bankEndpoints: ["*"],
    bindAddress: "127.0.0.1",
    tlsSecret: (swarm) => (secured ? tlsSecretOf(swarm, "validator") : undefined),
    trustsCallers: !secured,
    portsOf: addresses.pod,
    writerAddress(service) {
      const port = addresses.other(service, "rpc");
      return { port, url: `${origin}:${port}` };
    },
    gatewayPorts: (gateway, requested) => ({
      clients: requested.port ?? addresses.other(gateway, "clients"),
      grpc: requested.grpcPort ?? addresses.other(gateway, "grpc"),
      metrics: addresses.other(gateway, "metrics"),
    }),
    peerAddress: (from, to) => `/ip4/127.0.0.1/tcp/${portOf(from, to.identity)}`,
    archiverAddress({ identity, swarm }) {
      const port = addresses.other(`${archiveName(swarm)}-${identity}`, "rpc");
      const healthPort = addresses.other(`${archiveName(swarm)}-${identity}`, "metrics");
      return { port, healthPort, url: `${origin}:${port}` };
    },
    metricsPort: (deployment) => addresses.other(deployment, "metrics"),
    rpcUrl: ({ identity }) => `${origin}:${addresses.pod(identity).rpc}`,
  };
}
