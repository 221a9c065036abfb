/**
 * Finds a swarm's gateway, validators and genesis document, from the command line or the API server. On a devnet,
 * gateways and validators are called directly. In a cluster the gateway is reached through the API server, and the
 * command line gives the validators' URLs.
 */
import { readFileSync } from "node:fs";
import { configMaps, pods, secrets, validatorSwarms } from "../../operator/kube/kinds.ts";
import { arrayAt, isRecord, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { anchorName, gatewayName, genesisName, tlsSecret } from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { type GatewayAddress, gatewayWithTls } from "../client/gateway-http.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { type Failed, failed } from "./api-error-messages.ts";
import { getObject, listObjects } from "./api-reads.ts";
import { instanceLabel, isReady, podsOf } from "./pods.ts";
import type { ClusterAccess, FoundAccess } from "./select-api-server.ts";

/** Connects to the API server; called only if the command line is insufficient. */
export type OpenAccess = () => FoundAccess;

export interface GatewayOptions {
  readonly swarm?: string;
  readonly gateway?: string;
  /** PEM files. */
  readonly cert?: string;
  readonly key?: string;
  readonly ca?: string;
}

type FoundGateway = {
  readonly kind: "found";
  readonly gateway: GatewayAddress;
  /** Call this after the last request, if present. */
  readonly close?: () => void;
};

/** Finds the gateway for `use`, and closes it afterwards. */
export async function withGateway(
  open: OpenAccess,
  options: GatewayOptions,
  output: Output,
  use: (gateway: GatewayAddress) => Promise<ExitCode>,
): Promise<ExitCode> {
  const found = await findGateway(open, options);
  if (found.kind === "failed") return output.fail(found.code, found.reason);
  try {
    return await use(found.gateway);
  } finally {
    found.close?.();
  }
}

/** The caller has to call `close` of the result. */
export async function findGateway(open: OpenAccess, options: GatewayOptions): Promise<FoundGateway | Failed> {
  const { gateway: url, swarm, cert, key, ca } = options;
  if (url === undefined)
    return inCluster(open, "You can name a gateway with --gateway URL.", (cluster) => discoverGateway(cluster, swarm));
  if (cert === undefined && key === undefined && ca === undefined) return { kind: "found", gateway: url };
  try {
    const read = (file: string | undefined) => (file === undefined ? undefined : readFileSync(file));
    const files = Object.entries({ cert: read(cert), key: read(key), ca: read(ca) });
    const given = Object.fromEntries(files.flatMap(([name, bytes]) => (bytes ? [[name, bytes]] : [])));
    return { kind: "found", gateway: gatewayWithTls(url, given) };
  } catch (error) {
    return failed(
      exitCodes.usage,
      `The certificate cannot be used: ${error instanceof Error ? error.message : error}.`,
    );
  }
}

async function discoverGateway(cluster: ClusterAccess, named: string | undefined): Promise<FoundGateway | Failed> {
  const swarm = await findSwarm(cluster, named);
  if (swarm.kind === "failed") return swarm;
  const { name } = swarm.object.metadata;
  const owned = await listObjects(cluster, pods, `${instanceLabel}=${name}`);
  if (owned.kind === "failed") return owned;
  // Ready gateways come first. If none is ready, the chosen one answers with the reason.
  const gateways = podsOf(name, owned.objects, "gateway").toSorted((a, b) => Number(isReady(b)) - Number(isReady(a)));
  if (!cluster.isDevnet || gateways.some(usesTls)) return forwardGateway(cluster, swarm.object, gateways);
  const [gateway] = gateways.flatMap((pod) => localAddressOf(cluster, pod, "clients") ?? []);
  return gateway === undefined
    ? failed(
        exitCodes.notFound,
        `No gateway of swarm ${name} is running. Does its spec ask for one (spec.gateway.replicas)?`,
      )
    : { kind: "found", gateway };
}

/** On a devnet, only the pods of a consortium do. */
const usesTls = ({ spec }: StoredObject) => arrayAt(spec, "volumes").some((each) => textAt(each, "name") === "tls");

/** Forwards a cluster's gateway to this machine, and uses the swarm's own certificate. */
async function forwardGateway(
  cluster: ClusterAccess,
  swarm: StoredObject,
  [pod]: readonly StoredObject[],
): Promise<FoundGateway | Failed> {
  const { name } = swarm.metadata;
  const service = gatewayName(name);
  const spec = swarm["spec"];
  if (isRecord(spec) && isRecord(spec["gateway"]) && spec["gateway"]["tls"])
    return failed(
      exitCodes.notFound,
      `The gateways of swarm ${name} accept only certificates of your own authority. Name the address of Service ${service} with --gateway, and add --cert, --key and --ca.`,
    );
  const port = Number(/\d+$/.exec((pod && portAddress(pod, "clients")) ?? "")?.[0]);
  if (!pod || !port) return failed(exitCodes.notFound, `No gateway of swarm ${name} is running.`);
  const secret = await getObject(cluster, secrets, tlsSecret(name), `Secret ${tlsSecret(name)}`);
  if (secret.kind === "failed") return secret;
  const file = (key: string) => Buffer.from(textAt(secret.object["data"], key), "base64");
  const tls = { ca: file("ca.crt"), cert: file("tls.crt"), key: file("tls.key") };
  const servername = `${service}.${cluster.namespace}.svc`;
  if (cluster.isDevnet)
    return { kind: "found", gateway: gatewayWithTls(`https://127.0.0.1:${port}`, { ...tls, servername }) };
  try {
    const { forwardPort } = await import("./port-forward.ts");
    const { port: here, close } = await forwardPort(cluster, pod.metadata.name, port);
    return { kind: "found", gateway: gatewayWithTls(`https://127.0.0.1:${here}`, { ...tls, servername }), close };
  } catch (error) {
    const { message } = error as Error;
    return failed(exitCodes.refused, `The API server does not forward the port of ${pod.metadata.name}: ${message}.`);
  }
}

export interface ValidatorOptions extends Pick<GatewayOptions, "cert" | "key" | "ca"> {
  readonly swarm?: string;
  readonly validator?: readonly string[];
}

type FoundValidators = {
  readonly kind: "found";
  readonly urls: readonly string[];
  readonly archives?: readonly string[];
};

/** The validators to ask. */
export async function findValidators(
  open: OpenAccess,
  { swarm, validator }: ValidatorOptions,
): Promise<FoundValidators | Failed> {
  if (validator !== undefined) return { kind: "found", urls: validator };
  return inCluster(open, "You can name validators with --validator URL.", (cluster) =>
    discoverValidators(cluster, swarm),
  );
}

async function discoverValidators(
  cluster: ClusterAccess,
  named: string | undefined,
): Promise<FoundValidators | Failed> {
  const swarm = await findSwarm(cluster, named);
  if (swarm.kind === "failed") return swarm;
  const { name } = swarm.object.metadata;
  if (!cluster.isDevnet)
    return failed(
      exitCodes.notFound,
      `The validators of swarm ${name} run in a cluster. Run this command where they can be reached, with --validator URL.`,
    );
  const owned = await listObjects(cluster, pods, `${instanceLabel}=${name}`);
  if (owned.kind === "failed") return owned;
  const urls = podsOf(name, owned.objects, "validator").flatMap((pod) => localAddressOf(cluster, pod, "rpc") ?? []);
  if (urls[0] && owned.objects.some(usesTls))
    return failed(
      exitCodes.notFound,
      `The validators of swarm ${name}, such as https://localhost:${new URL(urls[0]).port}, need --cert, --key and --ca.`,
    );
  const archives = podsOf(name, owned.objects, "archiver").flatMap((pod) => localAddressOf(cluster, pod, "rpc") ?? []);
  return urls.length === 0
    ? failed(exitCodes.notFound, `No validator of swarm ${name} is running.`)
    : { kind: "found", urls, archives };
}

/** The genesis document that the operator stored, with its name for messages, and the published anchor or "". */
export async function findGenesis(
  open: OpenAccess,
  named: string | undefined,
): Promise<
  { readonly kind: "found"; readonly document: string; readonly name: string; readonly anchor: string } | Failed
> {
  return inCluster(open, "You can name a document that you trust with --genesis FILE.", async (cluster) => {
    // The document outlives its swarm, and so do the swarm's proofs: the swarm itself is read only to find its name.
    const swarm = named === undefined ? await findSwarm(cluster, named) : undefined;
    if (swarm?.kind === "failed") return swarm;
    const swarmName = named ?? swarm?.object.metadata.name ?? "";
    const name = genesisName(swarmName);
    const what = `ConfigMap ${name}`;
    const found = await getObject(cluster, configMaps, name, what);
    if (found.kind === "failed") return found;
    const published = await getObject(cluster, configMaps, anchorName(swarmName), `ConfigMap ${anchorName(swarmName)}`);
    if (published.kind === "failed" && published.code !== exitCodes.notFound) return published;
    const anchor = published.kind === "failed" ? "" : textAt(published.object["data"], "anchor.json");
    return { kind: "found", document: textAt(found.object["data"], "genesis.json"), name: what, anchor };
  });
}

/** The swarm of that name, or the only one of the namespace. */
export async function findSwarm(
  cluster: ClusterAccess,
  named: string | undefined,
): Promise<{ readonly kind: "got"; readonly object: StoredObject } | Failed> {
  if (named !== undefined) return getObject(cluster, validatorSwarms, named, `swarm ${named}`);
  const listed = await listObjects(cluster, validatorSwarms);
  if (listed.kind === "failed") return listed;
  const [object, ...others] = listed.objects;
  const where = `namespace ${cluster.namespace} of ${cluster.name}`;
  if (object === undefined) return failed(exitCodes.notFound, `There is no swarm in ${where}.`);
  if (others.length === 0) return { kind: "got", object };
  const names = listed.objects.map(({ metadata }) => metadata.name).join(", ");
  return failed(exitCodes.notFound, `There are several swarms in ${where}: ${names}. Choose one with --swarm NAME.`);
}

/**
 * URL of a pod's port on this machine; undefined in a cluster, and while the pod has no address. An address on another
 * machine is refused, whatever the object says.
 */
export function localAddressOf(
  cluster: ClusterAccess,
  pod: StoredObject,
  port: Parameters<typeof portAddress>[1],
): string | undefined {
  const address = pod.metadata.deletionTimestamp === undefined ? portAddress(pod, port) : undefined;
  return cluster.isDevnet && address?.startsWith("127.0.0.1:") ? `http://${address}` : undefined;
}

/** `hint` suggests options, and is appended to every failure. */
export async function inCluster<T extends { readonly kind: string }>(
  open: OpenAccess,
  hint: string,
  use: (cluster: ClusterAccess) => Promise<T | Failed>,
): Promise<T | Failed> {
  const found = open();
  if (found.kind === "none") return failed(found.code, `${found.reason} ${hint}`);
  try {
    const result = await use(found.cluster);
    return isFailed(result) ? failed(result.code, `${result.reason} ${hint}`) : result;
  } finally {
    found.cluster.api.close();
  }
}

const isFailed = (result: { readonly kind: string }): result is Failed => result.kind === "failed";
