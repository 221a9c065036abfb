/**
 * Certificates of a swarm whose spec names an issuer of cert-manager. The operator creates the Certificate objects,
 * including its own as a client of the swarm's validators; cert-manager issues and renews their Secrets.
 */
import { createSecureContext } from "node:tls";
import type { TlsPems } from "../../lib/service/tls-files.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { applyOwned } from "../apply/owned-objects.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { certificates, secrets } from "../kube/kinds.ts";
import { type KubeObject, pathOf, readObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { Writer } from "../kube/writer.ts";
import { ownedMetadata, unownedMetadata } from "../objects/metadata.ts";
import { operatorSubject, operatorTlsSecret, swarmLabels } from "../objects/names.ts";

/** A Secret with a certificate, and the certificate's subject and names. */
export interface DesiredCertificate {
  readonly secret: string;
  /** RFC 4514. */
  readonly subject: string;
  /** DNS names of a server; empty for a client. */
  readonly names: readonly string[];
}

export interface IssuanceResult {
  /** Also present when a Certificate could not be written: the previously issued one stays in use until it expires. */
  readonly own: TlsPems | undefined;
  readonly outcome: EnsureResult;
}

type IssuerRef = NonNullable<ValidatorSwarmSpec["tls"]["issuerRef"]>;

const deadlineMs = 10_000;

export async function ensureCertificates(
  { api, signal, writer }: { readonly api: ApiClient; readonly signal: AbortSignal; readonly writer: Writer },
  swarm: StoredObject,
  issuer: IssuerRef,
  wanted: readonly DesiredCertificate[],
): Promise<IssuanceResult> {
  const { name, namespace = "default" } = swarm.metadata;
  const own = operatorTlsSecret(name);
  const get = (path: string) => api.request({ method: "GET", path, signal, deadlineMs });
  let outcome: EnsureResult = ensured;
  for (const each of [...wanted, { secret: own, subject: operatorSubject, names: [] }]) {
    const object = certificateObject(swarm, issuer, each);
    const found = await get(pathOf(certificates, namespace, each.secret));
    const known = found.kind === "ok" ? readObject(certificates, found.body) : undefined;
    const result = await applyOwned(writer, { kind: certificates, object }, known);
    if (result.kind === "unavailable") return withoutCredentials({ kind: "failed", retryAfterMs: result.retryAfterMs });
    if (result.kind === "gone")
      outcome = refused(`spec.tls.issuerRef needs cert-manager, and it is not installed here: ${result.message}`);
    else if (result.kind !== "applied" && result.kind !== "unchanged")
      outcome = refused(`Certificate ${each.secret}: ${result.message}`);
  }
  const secret = await get(pathOf(secrets, namespace, own));
  if (secret.kind === "failed" && secret.failure.status !== 404)
    return withoutCredentials({ kind: "failed", retryAfterMs: 1_000 });
  const pem = (file: string) =>
    Buffer.from(textAt(secret.kind === "ok" ? secret.body["data"] : undefined, file), "base64").toString("utf8");
  const files = { ca: pem("ca.crt"), cert: pem("tls.crt"), key: pem("tls.key") };
  if (Object.values(files).includes("")) {
    const why = `cert-manager has not issued Certificate ${own} yet: \`kubectl describe certificate ${own}\` says why.`;
    return withoutCredentials(outcome.kind === "ensured" ? refused(why) : outcome);
  }
  try {
    createSecureContext(files);
  } catch (error) {
    return withoutCredentials(refused(`Secret ${own} holds no certificate with its key: ${(error as Error).message}`));
  }
  return { own: files, outcome };
}

const withoutCredentials = (outcome: EnsureResult): IssuanceResult => ({ own: undefined, outcome });

const refused = (message: string) => ({ kind: "refused", message }) as const;

function certificateObject(
  swarm: StoredObject,
  issuerRef: IssuerRef,
  { secret, subject, names }: DesiredCertificate,
): KubeObject {
  const [, commonName = "", unit, organization] = /^CN=([^,]+)(?:,OU=([^,]+))?(?:,O=(.+))?$/.exec(subject) ?? [];
  const labels = swarmLabels(swarm.metadata.name, "validator");
  // It has no empty map: applied over one that had entries, that would become `null`, which the server refuses.
  const { name: _, namespace: __, ...secretTemplate } = unownedMetadata(swarm, secret, labels);
  return {
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: ownedMetadata(swarm, secret, labels),
    spec: {
      secretName: secret,
      // By these labels the operator knows that it may replace or remove the Secret once the spec has no issuer.
      secretTemplate,
      issuerRef: { ...issuerRef },
      commonName,
      ...(organization === undefined
        ? {}
        : { subject: { organizations: [organization], ...(unit && { organizationalUnits: [unit] }) } }),
      ...(names.length === 0 ? {} : { dnsNames: names }),
      privateKey: { algorithm: "ECDSA", size: 256, rotationPolicy: "Always" },
      usages: ["digital signature", ...(names.length === 0 ? [] : ["server auth"]), "client auth"],
    },
  };
}
