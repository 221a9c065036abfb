/**
 * Issues the certificates between the operator, gateways and validators of a cluster, from an authority of the
 * operator's own. The authority's key is in one Secret of the operator's namespace. Each component of a swarm has its
 * certificate in a Secret that only its pods mount. It is renewed after two thirds of its life, and reloaded without
 * a restart.
 */

import { X509Certificate } from "node:crypto";
import { chainDeadlines } from "../../lib/service/certificate-deadlines.ts";
import type { Deadline } from "../../lib/service/deadlines.ts";
import type { TlsPems } from "../../lib/service/tls-files.ts";
import { defaultGroup } from "../api/spec/gateway-groups.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { combineResults, type EnsureResult, ensured } from "../apply/ensure-result.ts";
import type { ApiClient } from "../kube/api-client.ts";
import type { Clock } from "../kube/clock.ts";
import { certificates, secrets } from "../kube/kinds.ts";
import {
  idOf,
  type Kind,
  type KubeObject,
  type ObjectId,
  pathOf,
  readObject,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { WriteResult, Writer } from "../kube/writer.ts";
import { archiverCertificates } from "../objects/archiver.ts";
import { groupCertificates, serviceNames } from "../objects/gateway-groups.ts";
import { ownedMetadata, userMetadataPatch } from "../objects/metadata.ts";
import {
  type Holder,
  holders,
  operatorApp,
  operatorSubject,
  operatorTlsSecret,
  peersService,
  swarmLabels,
  swarmOf,
  tlsSecretOf,
  tlsSubjectOf,
} from "../objects/names.ts";
import type { Credentials } from "../observe/reports/connection.ts";
import { type Authority, createAuthority, type IssuedCertificate, openAuthority } from "./authority.ts";
import { type DesiredCertificate, ensureCertificates } from "./cert-manager.ts";
import { readMountedDeadlines } from "./secret-deadlines.ts";

export interface Certificates {
  /** Ensures that the swarm has certificates that are not about to expire. Rarely calls the API. `pods`: the swarm's. */
  readonly ensure: (
    swarm: StoredObject,
    spec: ValidatorSwarmSpec,
    writer: Writer,
    pods?: readonly StoredObject[],
  ) => Promise<EnsureResult>;
  /** Removes a certificate that the spec no longer needs, by the name of its Secret. What others have made stays. */
  readonly withdraw: (swarm: StoredObject, secret: string, writer: Writer) => Promise<EnsureResult>;
  readonly forget: (swarm: ObjectId) => void;
  /** Those of the operator's own certificate, and of what the swarm's pods mount, as `ensure` has last read it. */
  readonly deadlines: (swarm: ObjectId) => readonly Deadline[];
  /** The operator's client credentials for a swarm's validators; empty until the first certificate was issued. */
  readonly credentials: (swarm: ObjectId) => ReturnType<Credentials>;
}

export interface CertificateOptions {
  readonly api: ApiClient;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Secret with the authority's private key under `ca.key`, PEM; created when it does not exist. */
  readonly secret: { readonly namespace: string; readonly name: string };
  /**
   * Client credentials from an external CA. The operator then issues nothing, and the swarms' Secrets are provided
   * externally.
   */
  readonly files?: Credentials | undefined;
  /** Further DNS names of every server. Devnet only. */
  readonly extraNames?: readonly string[];
}

const dayMs = 86_400_000;
/** Peers accept any CA certificate with the same key, so the lifetime of this one hardly matters. */
const authorityValidMs = 3_650 * dayMs;
const ownValidMs = 30 * dayMs;
const defaultValidityDays = 90;
/** How often the swarms' Secrets are checked, ms; they are not watched. */
const recheckIntervalMs = 600_000;
const deadlineMs = 10_000;
const authoritySubject = "CN=validator-swarm-authority";

export function createCertificates(options: CertificateOptions): Certificates {
  const { api, clock, signal, files } = options;
  /** When each swarm's Secrets are due for the next check, and the request that the last check was for. */
  const lastChecks = new Map<ObjectId, { readonly uid: string; readonly request: string; readonly until: number }>();
  /** The operator's client credentials for swarms with an issuer of their own. */
  const issued = new Map<ObjectId, TlsPems>();
  const mounted = new Map<ObjectId, { readonly deadlines: readonly Deadline[]; readonly readAt: number }>();
  const credentials: Certificates["credentials"] = (swarm) => issued.get(swarm) ?? files?.() ?? own ?? {};
  let authority: Authority | undefined;
  let own: TlsPems | undefined;

  /** Returns the authority, once the operator's own certificate is renewed if due; a sentence when there is none. */
  async function ensureAuthority(): Promise<Authority | string> {
    const loaded = authority ?? (await loadAuthority(options));
    if (typeof loaded === "string") return loaded;
    authority = loaded;
    if (!own || needsRenewal(own.cert, clock.wall())) {
      const issued = await authority.issue({ subject: operatorSubject, validMs: ownValidMs });
      own = { ca: authority.certificate, cert: issued.certificate, key: issued.key };
    }
    return loaded;
  }

  return {
    async ensure(swarm, spec, writer, pods) {
      const id = idOf(swarm);
      const { name, namespace = "default", uid } = swarm.metadata;
      const validMs = (spec.tls.selfManaged?.validityDays ?? defaultValidityDays) * dayMs;
      const wanted = desiredCertificates(name, namespace, spec, pods).map((each) => withExtraNames(each, options));
      const { issuerRef } = spec.tls;
      const request = JSON.stringify([wanted, validMs, issuerRef, spec.inheritedMetadata, spec.outgoing]);
      const before = lastChecks.get(id);
      const now = clock.wall();
      const isOwnGood = issuerRef !== undefined || files !== undefined || (own && !needsRenewal(own.cert, now));
      if (before?.uid === uid && before.request === request && now < before.until && isOwnGood) return ensured;

      const relabelled = issuerRef ? await relabelSecrets(options, swarm, wanted, writer) : ensured;
      if (relabelled.kind === "failed") return relabelled;
      const { own: client, outcome } = issuerRef
        ? await ensureCertificates({ api, signal, writer }, swarm, issuerRef, wanted)
        : { own: undefined, outcome: await issueAll(wanted, { swarm, validMs, now }, writer) };
      if (client) issued.set(id, client);
      else if (!issuerRef) issued.delete(id);
      // An issuer that fails is asked at every reconcile, which must not read all Secrets each time.
      const last = mounted.get(id);
      if (outcome.kind === "ensured" || !last || now >= last.readAt + recheckIntervalMs) {
        const read = { namespace, names: wanted.map(({ secret }) => secret), outgoing: spec.outgoing };
        mounted.set(id, { deadlines: await readMountedDeadlines(options, read, last?.deadlines ?? []), readAt: now });
      }
      if (outcome.kind !== "ensured") return outcome;
      if (relabelled.kind !== "ensured") return relabelled;
      lastChecks.set(id, { uid, request, until: now + recheckIntervalMs });
      return ensured;
    },
    withdraw,
    forget(swarm) {
      lastChecks.delete(swarm);
      issued.delete(swarm);
      mounted.delete(swarm);
    },
    credentials,
    deadlines(swarm) {
      const { cert, ca } = credentials(swarm);
      const holder = { kind: "swarm-certificate", party: "", name: "operator" } as const;
      const ofOperator = cert ? chainDeadlines(holder, { cert: String(cert), ca: String(ca) }) : [];
      return [...ofOperator, ...(mounted.get(swarm)?.deadlines ?? [])];
    },
  };

  async function withdraw(swarm: StoredObject, secret: string, writer: Writer): Promise<EnsureResult> {
    // The Certificate goes first, because cert-manager would issue its Secret again.
    const result = await removeOwn(options, { swarm, kind: certificates, name: secret }, writer);
    return result.kind === "ensured" ? removeOwn(options, { swarm, kind: secrets, name: secret }, writer) : result;
  }

  /** Removes what an earlier `tls.issuerRef` has left. cert-manager would overwrite the Secrets again and again. */
  async function leaveIssuer(swarm: StoredObject, wanted: readonly DesiredCertificate[], writer: Writer) {
    const results = [await withdraw(swarm, operatorTlsSecret(swarm.metadata.name), writer)];
    for (const { secret } of wanted)
      results.push(await removeOwn(options, { swarm, kind: certificates, name: secret }, writer));
    return combineResults(results);
  }

  /** Issues certificates with the operator's own authority; issues nothing when an external one is in use. */
  async function issueAll(
    wanted: readonly DesiredCertificate[],
    common: Pick<SecretRequest, "swarm" | "validMs" | "now">,
    writer: Writer,
  ): Promise<EnsureResult> {
    const left = await leaveIssuer(common.swarm, wanted, writer);
    if (files || left.kind === "failed") return left;
    const issuer = await ensureAuthority();
    if (typeof issuer === "string") return { kind: "refused", message: issuer };
    const results: EnsureResult[] = [left];
    for (const each of wanted) results.push(await ensureSecret(options, { ...common, ...each, issuer }, writer));
    return results.find(({ kind }) => kind !== "ensured") ?? ensured;
  }
}

export function desiredCertificates(
  name: string,
  namespace: string,
  spec: ValidatorSwarmSpec,
  pods: readonly StoredObject[] = [],
): readonly DesiredCertificate[] {
  // A client accepts a server by its name, so no certificate has the names of two components.
  const names: Partial<Record<Holder, readonly string[]>> = {
    validator: [`*.${peersService(name)}.${namespace}.svc`],
    gateway: serviceNames(name, namespace, defaultGroup),
  };
  return [
    // All are issued at once, because a SwarmCheckpoint, an extension or a shard can be created at any time.
    ...holders.map((holder) => ({
      secret: tlsSecretOf(name, holder),
      subject: tlsSubjectOf(name, namespace, holder),
      names: names[holder] ?? [],
    })),
    ...archiverCertificates(name, namespace, spec),
    ...groupCertificates(name, namespace, spec, pods),
  ];
}

const withExtraNames = (wanted: DesiredCertificate, { extraNames = [] }: CertificateOptions) =>
  wanted.names.length === 0 ? wanted : { ...wanted, names: [...wanted.names, ...extraNames] };

/** Writes one Secret with a new certificate, unless the existing one is still good. */
async function ensureSecret(
  options: CertificateOptions,
  request: SecretRequest,
  writer: Writer,
): Promise<EnsureResult> {
  const { api, signal } = options;
  const { swarm, secret: secretName, subject, names, validMs, issuer } = request;
  const { name, namespace = "default" } = swarm.metadata;
  const path = pathOf(secrets, namespace, secretName);
  const found = await api.request({ method: "GET", path, signal, deadlineMs });
  const { failure } = { failure: undefined, ...found };
  if (failure?.status === 403) return { kind: "refused", message: failure.message };
  if (failure && failure.status !== 404) return { kind: "failed", retryAfterMs: 1_000 };
  const secretFound = found.kind === "ok" ? readObject(secrets, found.body) : undefined;
  if (secretFound) {
    const certificate = Buffer.from(textAt(secretFound["data"], "tls.crt"), "base64").toString("utf8");
    // A Secret that a person or another controller created is theirs to renew.
    if (swarmOf(secretFound) !== name) return ensured;
    const patched = await relabel(swarm, secretFound, writer);
    if (isUpToDate(certificate, request)) return patched;
  }
  // RFC 4514 writes the most specific part first, certificates store it last.
  const issued = await issuer.issue({ subject: subject.split(",").reverse().join(","), names, validMs });
  // After a restore the backup tool owns the Secret's fields, which would block every renewal.
  return resultOf(await writer.apply(secrets, secretObject(request, issued), { force: secretFound !== undefined }));
}

interface OwnName {
  readonly swarm: StoredObject;
  readonly kind: Kind;
  readonly name: string;
}

/** Reads an object of a kind that the operator does not watch, and acts on it if it has the swarm's labels. */
async function withOwn(
  { api, signal }: CertificateOptions,
  { swarm, kind, name }: OwnName,
  act: (object: StoredObject) => Promise<EnsureResult>,
): Promise<EnsureResult> {
  const path = pathOf(kind, swarm.metadata.namespace ?? "default", name);
  const found = await api.request({ method: "GET", path, signal, deadlineMs });
  // Without cert-manager, or without the right to read them, the operator has made no Certificates.
  if (found.kind === "failed")
    return [403, 404].includes(found.failure.status) ? ensured : { kind: "failed", retryAfterMs: 1_000 };
  const object = readObject(kind, found.body);
  return object && swarmOf(object) === swarm.metadata.name ? act(object) : ensured;
}

const removeOwn = (options: CertificateOptions, own: OwnName, writer: Writer) =>
  withOwn(options, own, async ({ metadata }) => {
    const removed = await writer.remove(own.kind, metadata);
    return removed.kind === "applied" || removed.kind === "gone" ? ensured : resultOf(removed);
  });

async function relabel(swarm: StoredObject, secret: StoredObject, writer: Writer): Promise<EnsureResult> {
  const metadata = userMetadataPatch(swarm, secret);
  return metadata ? resultOf(await writer.merge(secrets, secret, { metadata })) : ensured;
}

/** cert-manager removes only the labels that it has set itself, not those from the time before the issuer. */
async function relabelSecrets(
  options: CertificateOptions,
  swarm: StoredObject,
  wanted: readonly DesiredCertificate[],
  writer: Writer,
): Promise<EnsureResult> {
  const results: EnsureResult[] = [];
  for (const { secret: name } of wanted)
    results.push(await withOwn(options, { swarm, kind: secrets, name }, (secret) => relabel(swarm, secret, writer)));
  return combineResults(results);
}

function resultOf(result: WriteResult): EnsureResult {
  if (result.kind === "unavailable") return { kind: "failed", retryAfterMs: result.retryAfterMs };
  if (result.kind !== "applied" && result.kind !== "unchanged") return { kind: "refused", message: result.message };
  return ensured;
}

/** Loads the authority's key. The first operator creates it, and all others use the same. */
export async function loadAuthority({ api, clock, signal, secret }: CertificateOptions): Promise<Authority | string> {
  const { namespace, name } = secret;
  const options = { subject: authoritySubject, validMs: authorityValidMs, now: clock.wall };
  const path = pathOf(secrets, namespace, name);
  const found = await api.request({ method: "GET", path, signal, deadlineMs });
  if (found.kind === "ok") {
    const key = Buffer.from(textAt(found.body["data"], "ca.key"), "base64").toString("utf8");
    const opened = await openAuthority(key, options);
    return opened ?? `Secret ${namespace}/${name} holds no ECDSA P-256 key under \`ca.key\`: restore or remove it.`;
  }
  if (found.failure.status !== 404) return `Secret ${namespace}/${name} cannot be read: ${found.failure.message}.`;
  const made = await createAuthority(options);
  const value = buildManifest("Secret", {
    metadata: { name, namespace, labels: { "app.kubernetes.io/name": operatorApp } },
    type: "Opaque",
    data: { "ca.key": base64(made.key) },
  });
  const body = { type: "application/json", value } as const;
  const created = await api.request({ method: "POST", path: pathOf(secrets, namespace), body, signal, deadlineMs });
  if (created.kind === "ok") return made;
  if (created.failure.status === 409) return loadAuthority({ api, clock, signal, secret });
  return `Secret ${namespace}/${name} cannot be made: ${created.failure.message}.`;
}

interface SecretRequest extends DesiredCertificate {
  readonly swarm: StoredObject;
  readonly validMs: number;
  readonly issuer: Authority;
  readonly now: number;
}

function secretObject({ swarm, secret, issuer }: SecretRequest, issued: IssuedCertificate): KubeObject {
  return buildManifest("Secret", {
    metadata: ownedMetadata(swarm, secret, swarmLabels(swarm.metadata.name, "validator")),
    type: "kubernetes.io/tls",
    data: {
      "ca.crt": base64(issuer.certificate),
      "tls.crt": base64(issued.certificate),
      "tls.key": base64(issued.key),
    },
  });
}

const base64 = (text: string) => Buffer.from(text).toString("base64");

/** Whether two thirds of the certificate's life are over. */
function needsRenewal(certificate: string, now: number): boolean {
  const { validFromDate, validToDate } = new X509Certificate(certificate);
  const from = validFromDate.getTime();
  const to = validToDate.getTime();
  return now >= from + ((to - from) * 2) / 3;
}

/**
 * Whether the operator's certificate may stay: it is from this authority, has this subject and these names, lives no
 * longer than the spec asks, and is not due for renewal.
 */
function isUpToDate(pem: string, { subject, names, validMs, issuer, now }: SecretRequest): boolean {
  try {
    const certificate = new X509Certificate(pem);
    const authority = new X509Certificate(issuer.certificate);
    const lasts = certificate.validToDate.getTime() - certificate.validFromDate.getTime();
    return (
      certificate.verify(authority.publicKey) &&
      certificate.subject === subject.split(",").reverse().join("\n") &&
      (certificate.subjectAltName ?? "") === names.map((name) => `DNS:${name}`).join(", ") &&
      lasts <= validMs + dayMs &&
      !needsRenewal(pem, now)
    );
  } catch {
    return false;
  }
}
