/** Finds a swarm's gateway, validators and genesis document, from the command line or the API server. */
import { linkOf } from "../../operator/api/spec/links.ts";
import { configMaps, pods, validatorSwarms } from "../../operator/kube/kinds.ts";
import { arrayAt, isRecord, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { anchorName, gatewayGroupLabel, genesisName, type Holder } from "../../operator/objects/names.ts";
import { type GatewayAddress, gatewayWithTls } from "../client/gateway-http.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { type Failed, failed } from "./api-error-messages.ts";
import { getObject, listObjects } from "./api-reads.ts";
import { type ClientPems, openPodDialer, type PodEndpoint, portOf, readPemFiles } from "./pod-dialer.ts";
import { instanceLabel, isReady, podsOf } from "./pods.ts";
import type { ClusterAccess, FoundAccess } from "./select-api-server.ts";

/** Connects to the API server; called only if the command line is insufficient. */
export type OpenAccess = () => FoundAccess;

/** The certificates are files. */
export interface GatewayOptions extends ClientPems {
  readonly swarm?: string;
  readonly gateway?: string;
  /** BIC of the bank whose group of gateways is wanted. */
  readonly as?: string | undefined;
  /** Stands in for `as`, and is called only if the swarm has groups. */
  readonly findBank?: () => string | undefined;
}

type FoundGateway = { readonly kind: "found"; readonly gateway: GatewayAddress };

/** Finds the gateway for `use`, or prints why there is none. */
export async function withGateway(
  open: OpenAccess,
  options: GatewayOptions,
  output: Output,
  use: (gateway: GatewayAddress) => Promise<ExitCode>,
): Promise<ExitCode> {
  const found = await findGateway(open, options);
  return found.kind === "failed" ? output.fail(found.code, found.reason) : use(found.gateway);
}

export async function findGateway(open: OpenAccess, options: GatewayOptions): Promise<FoundGateway | Failed> {
  const { gateway: url } = options;
  if (url === undefined)
    return inCluster(open, "You can name a gateway with --gateway URL.", (cluster) =>
      discoverGateway(cluster, options),
    );
  const given = readPemFiles(options);
  return given.kind === "failed" ? given : { kind: "found", gateway: gatewayWithTls(url, given.pems) };
}

async function discoverGateway(cluster: ClusterAccess, options: GatewayOptions): Promise<FoundGateway | Failed> {
  const found = await findPods(cluster, options.swarm);
  if (found.kind === "failed") return found;
  const { name, spec, owned } = found;
  const hub = linkOf({ spec })?.hub.swarm;
  if (hub) return failed(exitCodes.usage, `${name} is a shard, whose banks its hub serves. Use --swarm ${hub}.`);
  const group = findGroup(spec, options);
  const none = failed(
    exitCodes.notFound,
    group
      ? `No gateway of the group ${textAt(group, "name")} of swarm ${name} is running.`
      : `No gateway of swarm ${name} is running. Does its spec ask for one (spec.gateway.replicas)?${groupsIn(spec).length > 0 ? " To reach a group, name one of its banks with --as BIC." : ""}`,
  );
  // Ready gateways come first. If none is ready, the chosen one answers with the reason.
  const [pod] = podsOf(name, owned, group ? "group-gateway" : "gateway")
    .filter(({ metadata }) => (metadata.labels?.[gatewayGroupLabel] ?? "") === textAt(group, "name"))
    .filter((each) => portOf(cluster, each, "clients") !== undefined)
    .toSorted((a, b) => Number(isReady(b)) - Number(isReady(a)));
  if (!pod) return none;
  const hasForeignCertificate = isRecord(Object(group ?? Object(spec).gateway).tls);
  if (hasForeignCertificate && !cluster.isDevnet && options.ca === undefined)
    return failed(
      exitCodes.usage,
      `The gateways of swarm ${name} use certificates of your own authority. Add --ca, and a bank's client certificate with --cert and --key.`,
    );
  const wanted = {
    swarm: name,
    pods: [pod],
    port: "clients",
    holder: "trial-client",
    files: options,
    hasForeignCertificate,
  } as const;
  const dialer = await openPodDialer(cluster, wanted);
  if (dialer.kind === "failed") return dialer;
  const { url, tls } = dialer.dial(pod, "clients") ?? {};
  if (url === undefined) return none;
  return { kind: "found", gateway: tls ? gatewayWithTls(url, tls.pems, tls.connect) : url };
}

const groupsIn = (spec: unknown) => arrayAt(Object(spec).gateway, "groups");

/** Returns the entry of `spec.gateway.groups` that serves the bank; undefined for the default gateways. */
function findGroup(spec: unknown, { as, findBank }: GatewayOptions): unknown {
  const groups = groupsIn(spec);
  if (groups.length === 0) return undefined;
  // Gateways take the eight characters of a head office too.
  const bic = (as ?? findBank?.())?.toUpperCase().padEnd(11, "X");
  const entry = arrayAt(Object(spec).gateway, "institutions").find((each) => textAt(each, "bic") === bic);
  return groups.find((each) => textAt(each, "name") === textAt(entry, "group"));
}

/** The certificates are files. */
export interface ValidatorOptions extends ClientPems {
  readonly swarm?: string;
  readonly validator?: readonly string[];
}

type FoundValidators = {
  readonly kind: "found";
  readonly validators: readonly PodEndpoint[];
  readonly archives: readonly PodEndpoint[];
};

/** The swarm's validators and archivers that are running. */
export function findValidators(
  open: OpenAccess,
  options: ValidatorOptions,
  holder: Holder,
): Promise<FoundValidators | Failed> {
  return inCluster<FoundValidators>(open, "You can name validators with --validator URL.", async (cluster) => {
    const found = await findPods(cluster, options.swarm);
    if (found.kind === "failed") return found;
    const { name, owned } = found;
    const running = podsOf(name, owned, "validator").filter((pod) => portOf(cluster, pod, "rpc") !== undefined);
    if (running.length === 0) return failed(exitCodes.notFound, `No validator of swarm ${name} is running.`);
    const dialer = await openPodDialer(cluster, { swarm: name, pods: running, port: "rpc", holder, files: options });
    if (dialer.kind === "failed") return dialer;
    const reach = (all: readonly StoredObject[]) => all.flatMap((pod) => dialer.dial(pod, "rpc") ?? []);
    return { kind: "found", validators: reach(running), archives: reach(podsOf(name, owned, "archiver")) };
  });
}

async function findPods(cluster: ClusterAccess, named: string | undefined) {
  const swarm = await findSwarm(cluster, named);
  if (swarm.kind === "failed") return swarm;
  const { metadata, spec } = swarm.object;
  const owned = await listObjects(cluster, pods, `${instanceLabel}=${metadata.name}`);
  return owned.kind === "failed"
    ? owned
    : ({ kind: "found", name: metadata.name, spec, owned: owned.objects } as const);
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

/** `hint` suggests options, and is appended to every failure. */
export async function inCluster<T extends { readonly kind: string }>(
  open: OpenAccess,
  hint: string,
  use: (cluster: ClusterAccess) => Promise<T | Failed>,
): Promise<T | Failed> {
  const found = open();
  if (found.kind === "none") return failed(found.code, `${found.reason} ${hint}`);
  const result = await use(found.cluster);
  return isFailed(result) ? failed(result.code, `${result.reason} ${hint}`) : result;
}

const isFailed = (result: { readonly kind: string }): result is Failed => result.kind === "failed";
