/** The one list of all that people must provide for a spec. The operator and `swarm preflight` both check it. */
import { linkOf } from "../api/spec/links.ts";
import { clusterIssuers, configMaps, issuers, leases, secrets, serviceAccounts } from "../kube/kinds.ts";
import type { KubeObject } from "../kube/object-types-and-accessors.ts";
import { archiverCertificates } from "../objects/archiver.ts";
import { ungranted } from "../objects/gateway.ts";
import { groupCertificates, groupsOf } from "../objects/gateway-groups.ts";
import { servedInstitutions } from "../objects/gateway-placement.ts";
import { wrappingKeyFiles } from "../objects/mounts.ts";
import {
  componentOf,
  delegateKey,
  holders,
  institutionKeys,
  operatorKeySecret,
  tlsSecretOf,
  webhooksName,
  wrappingKeySecret,
} from "../objects/names.ts";
import type { SiteDirectory } from "../objects/seat-endpoints.ts";
import { type PlannedSwarm, plannedObjects } from "./planned-objects.ts";
import { type Reference, referencesOf } from "./references.ts";

export interface Need extends Reference {
  /** The components that use it, such as `gateway`, or `operator`. */
  readonly usedBy: readonly string[];
  /** Those of `keys` that hold a signing key, each with its public key in hexadecimal if that is known. */
  readonly signingKeys: ReadonlyMap<string, string | undefined>;
}

/** What a chain that exists has registered. Public keys are hexadecimal, and absent where they are not known. */
export interface Chain {
  readonly operatorKey: string | undefined;
  readonly institutionKeys: ReadonlyMap<string, string>;
  readonly directory: SiteDirectory | undefined;
}

export interface NeedsInput extends PlannedSwarm {
  /** False if the operator runs with the certificate of an external authority. */
  readonly issuesCertificates: boolean;
  /** Undefined before the chain is founded. */
  readonly chain: Chain | undefined;
}

/** Lists each object once, in a stable order. What the operator makes itself is left out. */
export function listNeeds(input: NeedsInput): readonly Need[] {
  const { swarm, spec, chain } = input;
  // Validators that have their state never read the checkpoint again, so its credentials may go.
  const objects = plannedObjects({ ...input, spec: chain ? { ...spec, restoreFrom: undefined } : spec });
  const made = madeByOperator(input, objects);
  const referred = objects.flatMap((object) =>
    referencesOf(object).map((reference) => needOf(reference, componentOf(object) ?? "")),
  );
  const all = [...referred, ...unreferred(input, referred)].filter((need) => !made.has(titleOf(need)));
  const needs = [...Map.groupBy(all, titleOf).values()].map(merge);
  // The operator generates the Secret of a trial, unless it must hold a key that the operator cannot know.
  const isGenerated = ({ kind, name, keys }: Need) =>
    isNewTrial(input) && kind === secrets && name === institutionKeys(swarm.metadata.name) && keys.length === 0;
  return needs.filter((need) => !isGenerated(need)).toSorted((a, b) => (titleOf(a) < titleOf(b) ? -1 : 1));
}

/** Such as `Secret gateway-server`. */
export const titleOf = ({ kind, name }: Pick<Reference, "kind" | "name">): string =>
  name === "" ? `default ${kind.kind}` : `${kind.kind} ${name}`;

const needOf = (reference: Reference, user: string, signingKeys: Need["signingKeys"] = new Map()): Need => ({
  ...reference,
  keys: [...reference.keys, ...signingKeys.keys()],
  usedBy: [user],
  signingKeys,
});

const merge = (same: readonly Need[]): Need => ({
  ...same[0]!,
  keys: [...new Set(same.flatMap(({ keys }) => keys))],
  usedBy: [...new Set(same.flatMap(({ usedBy }) => usedBy))],
  signingKeys: new Map(same.flatMap(({ signingKeys }) => [...signingKeys])),
});

const isNewTrial = ({ spec, chain }: NeedsInput) => spec.trialKeys && !chain && !spec.restoreFrom;

/** Returns the titles of what the operator makes, or has cert-manager make. */
function madeByOperator(input: NeedsInput, objects: readonly KubeObject[]): ReadonlySet<string> {
  const { swarm, spec, issuesCertificates } = input;
  const { name, namespace = "" } = swarm.metadata;
  const hub = linkOf({ spec })?.hub.swarm;
  const certificates = [
    ...holders.map((holder) => tlsSecretOf(name, holder)),
    ...archiverCertificates(name, namespace, spec).map(({ secret }) => secret),
    ...groupCertificates(name, namespace, spec).map(({ secret }) => secret),
  ];
  const madeSecrets = [
    ...(issuesCertificates || spec.tls.issuerRef ? certificates : []),
    // That one is among the hub's own certificates.
    ...(hub === undefined ? [] : [tlsSecretOf(hub, "relayer")]),
    ...(spec.storage.wrappingKeySecretName === undefined ? [wrappingKeySecret(name)] : []),
    ...(isNewTrial(input) && spec.authority.keySecretName === undefined ? [operatorKeySecret(name)] : []),
  ];
  // Each pod and workload has a configuration of its own name, or shares one that is among the objects.
  const configurations = objects.filter(({ kind }) => kind === "ConfigMap" || kind === "Pod");
  return new Set([
    ...madeSecrets.map((each) => titleOf({ kind: secrets, name: each })),
    ...configurations.map(({ metadata }) => titleOf({ kind: configMaps, name: metadata.name })),
  ]);
}

/** Lists what no pod's spec shows: what the operator reads, and what programs look for once they run. */
function unreferred(input: NeedsInput, referred: readonly Need[]): readonly Need[] {
  const { swarm, spec, chain } = input;
  const { name } = swarm.metadata;
  const isReferred = (kind: Need["kind"], object: string) =>
    referred.some((need) => need.kind === kind && need.name === object);
  const operatorKey = { kind: secrets, name: spec.authority.keySecretName ?? operatorKeySecret(name), keys: [] };
  const needs = [needOf(operatorKey, "operator", new Map([["key", chain?.operatorKey]]))];
  const { wrappingKeySecretName } = spec.storage;
  if (wrappingKeySecretName !== undefined)
    needs.push(needOf({ kind: secrets, name: wrappingKeySecretName, keys: [wrappingKeyFiles.current] }, "validator"));
  if (isReferred(secrets, institutionKeys(name))) needs.push(institutionsSecret(input));
  for (const webhooks of groupsOf(spec).map((group) => webhooksName(name, group)))
    if (isReferred(serviceAccounts, webhooks))
      needs.push(needOf({ kind: leases, name: webhooks, keys: [] }, "gateway"));
  const { issuerRef } = spec.tls;
  // An issuer of another group has a version that only its own controller knows.
  if (issuerRef?.group === issuers.group) {
    const kind = issuerRef.kind === "Issuer" ? issuers : clusterIssuers;
    needs.push(needOf({ kind, name: issuerRef.name, keys: [] }, "operator"));
  }
  return needs;
}

/** No mount requires a file of this Secret, but the gateways' configuration names them. */
function institutionsSecret(input: NeedsInput): Need {
  const { swarm, spec, chain } = input;
  const { institutions, delegate } = spec.genesis;
  const leftOut = ungranted({ swarm, spec, directory: chain?.directory });
  // The operator adds nothing to a Secret that exists, so a trial needs only the keys that it cannot generate.
  const isProvided = (bic: string) => !isNewTrial(input) || institutions.some((each) => each.bic === bic && each.key);
  const served = servedInstitutions(spec).filter(({ bic }) => !leftOut.includes(bic) && isProvided(bic));
  // Keys are replaced during the life of a chain, so the spec has the right ones only for a new chain.
  const isNew = !chain && !spec.restoreFrom;
  const registered = isNew ? new Map(institutions.map(({ bic, key }) => [bic, key])) : chain?.institutionKeys;
  const signingKeys = new Map(served.map(({ bic }) => [`${bic}.hex`, registered?.get(bic)]));
  // Later each bank may name another delegate or none, and gateways do without this key.
  if (isNew && delegate?.key !== undefined) signingKeys.set(`${delegateKey}.hex`, delegate.key);
  const keys = served.flatMap(({ bic, webhook }) => (webhook ? `${bic}.webhook` : []));
  return needOf({ kind: secrets, name: institutionKeys(swarm.metadata.name), keys }, "gateway", signingKeys);
}
