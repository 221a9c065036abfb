/** Opens a swarm in a cluster: its status and payments go through the API server. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { type AccessOptions, openAccess } from "../../../cli/cluster/select-api-server.ts";
import type { RpcEndpoint } from "../../../devnet/validator-status-stream.ts";
import type { ApiClient } from "../../../operator/kube/api-client.ts";
import { secrets } from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  numberAt,
  pathOf,
  type StoredObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { peersService, tlsSecret } from "../../../operator/objects/names.ts";
import { attachToSwarm, type EnvironmentResult } from "../attach.ts";
import type { OpenTargetResult } from "../target-swarm.ts";
import { createClusterInjector } from "./injector.ts";
import { forwardPort, type PodPort } from "./port-forward.ts";

export interface ClusterOptions extends AccessOptions {
  readonly swarm?: string;
}

/** PEM. */
interface Certificate {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export async function openCluster(options: ClusterOptions): Promise<OpenTargetResult> {
  const found = openAccess(options, false);
  if (found.kind === "none") return { kind: "failed", reason: found.reason };
  const { api, config, namespace, name } = found.cluster;

  const directory = mkdtempSync(join(tmpdir(), "swarm-chaos-"));
  async function resolveEnvironment(swarm: string): Promise<EnvironmentResult> {
    const certificate = await readGatewayCertificate(api, namespace, swarm);
    if (typeof certificate === "string") return { kind: "none", reason: certificate };
    const dial = (pod: StoredObject): RpcEndpoint => {
      const rpc = rpcOf(pod);
      // The host name in the validator's certificate.
      const servername = `${rpc.pod}.${peersService(swarm)}.${namespace}.svc`;
      const secured = { ...certificate, servername, ALPNProtocols: ["h2"] };
      const createConnection = () => connect({ ...secured, socket: forwardPort(config, namespace, rpc, directory) });
      return { url: `https://${servername}`, nodeOptions: { createConnection } };
    };
    return { kind: "found", injector: createClusterInjector({ api, config, namespace, name }), dial };
  }

  const opened = await attachToSwarm({ api, namespace, swarm: options.swarm, directory, resolveEnvironment });
  const removeDirectory = () => rmSync(directory, { recursive: true });
  if (opened.kind === "failed") {
    removeDirectory();
    return opened;
  }
  const { subject } = opened;
  const close = async (failed: boolean) => {
    const kept = await subject.close(failed);
    removeDirectory();
    return kept;
  };
  return { kind: "open", subject: { ...subject, close } };
}

function rpcOf({ metadata: { name }, spec }: StoredObject): PodPort {
  const [container] = arrayAt(spec, "containers");
  const rpc = arrayAt(container, "ports").find((port) => textAt(port, "name") === "rpc");
  return { pod: name, port: numberAt(rpc, "containerPort") ?? 0 };
}

/**
 * Reads the certificate of the swarm's gateways, which may read every status and submit for every institution. Returns
 * an error message on failure.
 */
async function readGatewayCertificate(api: ApiClient, namespace: string, swarm: string): Promise<Certificate | string> {
  const { signal } = new AbortController();
  const path = pathOf(secrets, namespace, tlsSecret(swarm));
  const answer = await api.request({ method: "GET", path, signal, deadlineMs: 10_000 });
  if (answer.kind === "failed") return `The certificate of ${swarm} cannot be read: ${answer.failure.message}`;
  const file = (name: string) => Buffer.from(textAt(answer.body["data"], name), "base64").toString("utf8");
  return { ca: file("ca.crt"), cert: file("tls.crt"), key: file("tls.key") };
}
