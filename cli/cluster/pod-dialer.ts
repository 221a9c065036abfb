/**
 * How every command reaches the services of a swarm's pods: directly on a devnet, through the API server in a cluster,
 * and with one of the swarm's certificates unless the user brings one.
 */
import { connect as connectTcp } from "node:net";
import { type ConnectionOptions, connect as connectTls, createSecureContext, type TLSSocket } from "node:tls";
import { messageOf } from "../../operator/kube/api-client.ts";
import { secrets } from "../../operator/kube/kinds.ts";
import { arrayAt, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import {
  archiveName,
  archiverLabel,
  gatewayGroupLabel,
  gatewayName,
  type Holder,
  institutionKeys,
  peersService,
  tlsSecretOf,
  trialClientFiles,
} from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { tryReadFile } from "../client/read-file.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Failed, failed, failureOf } from "./api-error-messages.ts";
import { getObject } from "./api-reads.ts";
import { componentLabel, isReady } from "./pods.ts";
import { forwardPort, probeForward } from "./port-forward.ts";
import type { ClusterAccess } from "./select-api-server.ts";

type PortName = Parameters<typeof portAddress>[1];

/** A client's certificate, its key, and the authorities that it trusts: PEM texts, or the files that hold them. */
export interface ClientPems {
  readonly cert?: string;
  readonly key?: string;
  readonly ca?: string;
}

export interface PodEndpoint {
  /** With TLS its host is the name in the pod's certificate, which need not resolve on this machine. */
  readonly url: string;
  readonly tls?: {
    readonly pems: ClientPems;
    /** Connects to the pod, wherever `options` lead. They must contain `pems`. */
    readonly connect: (options: ConnectionOptions) => TLSSocket;
  };
}

/** Undefined while the pod has no address, and once it is being deleted. */
export type PodDialer = (pod: StoredObject, port: PortName) => PodEndpoint | undefined;

export interface DialerOptions {
  readonly swarm: string;
  /** The pods that will be called, and their port. */
  readonly pods: readonly StoredObject[];
  readonly port: PortName;
  /** Whose certificate is presented. Gateways know none of the swarm's own, but may know a trial's client. */
  readonly holder: Holder | "trial-client";
  /** Files that replace those of the holder's Secret. */
  readonly files?: ClientPems;
  /** The pods have a certificate of the user's own authority, `files.ca`, whose names are not known here. */
  readonly hasForeignCertificate?: boolean;
}

/** One pod may be on a lost node. */
const maxProbes = 3;

/** Fails with the reason if the user may not read the certificate or forward a port. */
export async function openPodDialer(
  cluster: ClusterAccess,
  options: DialerOptions,
): Promise<{ readonly kind: "open"; readonly dial: PodDialer } | Failed> {
  if (cluster.isDevnet && !options.pods.some(usesTls)) {
    const dial: PodDialer = (pod, port) => {
      const url = localAddressOf(cluster, pod, port);
      return url === undefined ? undefined : { url };
    };
    return { kind: "open", dial };
  }
  const read = await readIdentity(cluster, options);
  if (read.kind === "failed") return read;
  const refusal = cluster.isDevnet ? undefined : await probePods(cluster, options);
  if (refusal) return refusal;
  const naming = options.hasForeignCertificate ? { checkServerIdentity: () => undefined } : {};
  const dial: PodDialer = (pod, name) => {
    const port = portOf(cluster, pod, name);
    if (port === undefined) return undefined;
    const servername = hostNameOf(options.swarm, cluster.namespace, pod);
    const open = () =>
      cluster.isDevnet ? connectTcp(port, "127.0.0.1") : forwardPort(cluster, { pod: pod.metadata.name, port });
    const connect = (given: ConnectionOptions) => connectTls({ ...given, ...naming, servername, socket: open() });
    return { url: `https://${servername}:${port}`, tls: { pems: read.pems, connect } };
  };
  return { kind: "open", dial };
}

/** On a devnet, only the pods of a consortium do. */
const usesTls = ({ spec }: StoredObject) => arrayAt(spec, "volumes").some((each) => textAt(each, "name") === "tls");

/** Number of a pod's port; undefined if it cannot be called. A devnet's pod must be on this machine, whatever it says. */
export function portOf(
  { isDevnet }: Pick<ClusterAccess, "isDevnet">,
  pod: StoredObject,
  name: PortName,
): number | undefined {
  const address = pod.metadata.deletionTimestamp === undefined ? portAddress(pod, name) : undefined;
  if (address === undefined || (isDevnet && !address.startsWith("127.0.0.1:"))) return undefined;
  return Number(address.split(":").at(-1));
}

/** URL of a devnet pod's port without TLS; undefined in a cluster, and if the pod cannot be called. */
export function localAddressOf(cluster: ClusterAccess, pod: StoredObject, name: PortName): string | undefined {
  const port = cluster.isDevnet ? portOf(cluster, pod, name) : undefined;
  return port === undefined ? undefined : `http://127.0.0.1:${port}`;
}

/** The name for which the operator has a pod's certificate issued. */
function hostNameOf(swarm: string, namespace: string, { metadata: { name, labels = {} } }: StoredObject): string {
  switch (labels[componentLabel]) {
    case "validator":
      return `${name}.${peersService(swarm)}.${namespace}.svc`;
    case "archiver":
      return `${labels[archiverLabel]}.${archiveName(swarm)}.${namespace}.svc`;
    default:
      return `${gatewayName(swarm, labels[gatewayGroupLabel])}.${namespace}.svc`;
  }
}

/** Finds out early, because a client that asks many pods would only say that too few answer. */
async function probePods(cluster: ClusterAccess, { pods, port: name }: DialerOptions): Promise<Failed | undefined> {
  const targets = pods
    .toSorted((a, b) => Number(isReady(b)) - Number(isReady(a)))
    .flatMap((pod) => {
      const port = portOf(cluster, pod, name);
      return port === undefined ? [] : [{ pod: pod.metadata.name, port }];
    });
  let refusal: Failed | undefined;
  for (const target of targets.slice(0, maxProbes)) {
    const failure = await probeForward(cluster, target);
    if (!failure) return undefined;
    const { code, reason } = failureOf(cluster, failure, `pod ${target.pod}`);
    const mapped = code === exitCodes.usage ? exitCodes.unreachable : code;
    refusal = failed(mapped, `The port of ${target.pod} cannot be forwarded: ${reason}`);
    if (code === exitCodes.refused) break;
  }
  return refusal;
}

type ReadPems = { readonly kind: "read"; readonly pems: ClientPems } | Failed;

async function readIdentity(cluster: ClusterAccess, options: DialerOptions): Promise<ReadPems> {
  const given = readPemFiles(options.files ?? {});
  if (given.kind === "failed") return given;
  const { cert, ca } = given.pems;
  if (options.hasForeignCertificate || (cert !== undefined && ca !== undefined)) return given;
  // A user with a certificate needs only the authority, which is in every holder's Secret.
  const { swarm, holder } = options;
  const read = await readSecret(
    cluster,
    tlsSecretOf(swarm, cert !== undefined || holder === "trial-client" ? "reader" : holder),
  );
  if (read.kind === "failed") return read;
  const pems = { ca: read.file("ca.crt"), cert: read.file("tls.crt"), key: read.file("tls.key") };
  if (cert !== undefined || holder !== "trial-client") return checkPems({ ...pems, ...given.pems });
  const trial = await readSecret(cluster, institutionKeys(swarm));
  const advice = "Add a bank's client certificate with --cert and --key.";
  if (trial.kind === "failed") return failed(trial.code, `${trial.reason} ${advice}`);
  const client = { cert: trial.file(trialClientFiles.cert), key: trial.file(trialClientFiles.key) };
  if (client.cert === "") return failed(exitCodes.usage, `Swarm ${swarm} has no trial client. ${advice}`);
  return checkPems({ ...pems, ...client, ...given.pems });
}

async function readSecret(cluster: ClusterAccess, name: string) {
  const secret = await getObject(cluster, secrets, name, `Secret ${name}`);
  if (secret.kind === "failed") return secret;
  const file = (key: string) => Buffer.from(textAt(secret.object["data"], key), "base64").toString();
  return { kind: "read", file } as const;
}

/** Reads those of `--cert`, `--key` and `--ca` that are given. */
export function readPemFiles(files: ClientPems): ReadPems {
  const pems: Record<string, string> = {};
  for (const name of ["cert", "key", "ca"] as const) {
    const file = files[name];
    if (file === undefined) continue;
    const pem = tryReadFile(file);
    if (!pem) return failed(exitCodes.usage, `The certificate cannot be used: ${file} cannot be read.`);
    pems[name] = pem.toString();
  }
  return checkPems(pems);
}

function checkPems(pems: ClientPems): ReadPems {
  try {
    createSecureContext(pems);
    return { kind: "read", pems };
  } catch (error) {
    return failed(exitCodes.usage, `The certificate cannot be used: ${messageOf(error)}.`);
  }
}
