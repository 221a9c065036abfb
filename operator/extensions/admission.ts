/**
 * Decides which of a swarm's extensions may run, and what any resource may name. The API server cannot, because that
 * depends on other objects. Their authors need have no other right in the namespace.
 */
import { failed, type Progress } from "../api/progress.ts";
import { type Named, namedBy } from "../api/references.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { deployments, extensionKinds, persistentVolumeClaims, pods, secrets, validatorSwarms } from "../kube/kinds.ts";
import { type ObjectId, objectId, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { controllerOf } from "../kube/owner-reference.ts";
import { referencesOf } from "../needs/references.ts";
import {
  authoritySecret,
  componentOf,
  isSecretOf,
  operatorKeySecret,
  webhooksName,
  wrappingKeySecret,
} from "../objects/names.ts";

/** Uids of the objects that control a Deployment of the swarm. */
export const incumbentsOf = (objects: ObjectCache, swarm: ObjectId): ReadonlySet<string | undefined> =>
  new Set(objects.childrenOf(deployments, swarm).map((deployment) => controllerOf(deployment)?.uid));

/** The extensions of a swarm that have a Deployment. */
export function runningExtensions(objects: ObjectCache, swarm: ObjectId): readonly StoredObject[] {
  const incumbents = incumbentsOf(objects, swarm);
  const all = extensionKinds.flatMap((kind) => objects.childrenOf(kind, swarm));
  return all.filter(({ metadata }) => incumbents.has(metadata.uid));
}

export interface Seating {
  readonly object: StoredObject;
  /** Why it may not run. */
  readonly refusal?: Progress;
}

/**
 * Gives a swarm's places to its objects of one kind: first to those that run, so that no newcomer displaces one, then
 * by age. Returns them in that order.
 */
export function assignPlaces(
  candidates: readonly StoredObject[],
  incumbents: ReadonlySet<string | undefined>,
  {
    api: { maxPerSwarm },
    exclusiveField,
  }: { readonly api: { readonly maxPerSwarm: number }; readonly exclusiveField?: string },
): readonly Seating[] {
  const rankOf = ({ metadata: { uid, creationTimestamp, name } }: StoredObject) =>
    `${incumbents.has(uid) ? 0 : 1} ${creationTimestamp} ${name}`;
  /** Names of those with a place, by the value that no other may have. */
  const holders = new Map<string, string>();
  return candidates
    .toSorted((a, b) => (rankOf(a) < rankOf(b) ? -1 : 1))
    .map((object) => {
      const { kind, metadata, spec } = object;
      const swarm = textAt(spec, "swarm");
      const value = exclusiveField === undefined ? metadata.name : textAt(spec, exclusiveField);
      const holder = holders.get(value);
      if (holder !== undefined) {
        const message = `${kind} ${holder} already serves ${exclusiveField} ${value} in swarm ${swarm}. Delete one of the two.`;
        return { object, refusal: failed("Duplicate", message) };
      }
      if (holders.size >= maxPerSwarm) {
        const message = `Swarm ${swarm} already has ${maxPerSwarm} ${kind}s, which is the limit. This one starts when another is deleted.`;
        return { object, refusal: failed("TooMany", message) };
      }
      holders.set(value, metadata.name);
      return { object };
    });
}

/** A resource of any kind, whose spec may be invalid. */
type Resource = Pick<StoredObject, "kind" | "metadata"> & { readonly spec?: unknown };

/**
 * Refuses what belongs to the operator or to a swarm of the namespace, whoever names it. The admission policy asks only
 * whether the author may use it, which a GitOps controller always may.
 */
export function refuseReferences(
  objects: ObjectCache,
  namespace: string | undefined,
  resource: Resource,
): Progress | undefined {
  const named = namedBy(resource.kind, resource.spec);
  if (named.length === 0) return undefined;
  const swarms = objects.list(validatorSwarms).filter(({ metadata }) => metadata.namespace === namespace);
  const ownerOf = resource.kind === validatorSwarms.kind ? ownerForSwarm : ownerForOthers;
  for (const each of named.filter(({ purpose }) => purpose !== "certificates")) {
    const isAuthority = each.target === "Secret" && each.name === authoritySecret;
    const owner = isAuthority ? "the operator" : ownerOf(each, { objects, swarms, resource });
    if (owner === undefined) continue;
    const message = `spec.${each.field}: ${each.target} ${each.name} belongs to ${owner}. Name one of your own.`;
    return failed("ReferenceForbidden", message);
  }
  return undefined;
}

interface Surroundings {
  readonly objects: ObjectCache;
  /** Those of the resource's namespace. */
  readonly swarms: readonly StoredObject[];
  readonly resource: Resource;
}

/** A checkpoint or an extension may name nothing that a swarm has, or names itself. */
function ownerForOthers(named: Named, { objects, swarms, resource }: Surroundings): string | undefined {
  if (named.target === "PriorityClass") return undefined;
  if (named.target === "PersistentVolumeClaim")
    return objects.get(persistentVolumeClaims, objectId(resource.metadata.namespace, named.name)) && "a swarm";
  const owner = swarms.find(
    ({ metadata, spec }) =>
      isReservedFor(metadata.name, named) || namedBy(validatorSwarms.kind, spec).some((each) => isSame(each, named)),
  );
  return owner && `swarm ${owner.metadata.name}`;
}

/**
 * Swarms may share what people provide, as a hub and its shards share a store's credentials. But a component's own keys
 * and certificates go to no other field, and only gateways get what signs for banks.
 */
function ownerForSwarm(named: Named, { objects, swarms, resource }: Surroundings): string | undefined {
  const { name, namespace } = resource.metadata;
  const signing = namedBy(resource.kind, resource.spec).filter(({ purpose }) => purpose === "signing");
  if (named.purpose !== "signing" && signing.some((each) => isSame(each, named)))
    return "the gateways, which sign for banks";
  const owner = swarms.map(({ metadata }) => metadata.name).find((swarm) => isReservedFor(swarm, named));
  // A restored swarm may keep its predecessor's key, which only the operator reads.
  if (owner === undefined || (named.purpose === "operator-key" && named.name === operatorKeySecret(owner)))
    return undefined;
  if (owner === name) {
    const isInItsPlace =
      named.purpose === "signing" || (named.purpose === "wrapping-key" && named.name === wrappingKeySecret(name));
    return isInItsPlace ? undefined : "another part of this swarm";
  }
  // Otherwise a newcomer could stop a running swarm, by taking the name with which one of its Secrets begins.
  const isInUse = objects
    .childrenOf(pods, objectId(namespace, name))
    .filter((pod) => componentOf(pod) !== "relayer")
    .flatMap(referencesOf)
    .some((used) => used.kind === secrets && used.name === named.name);
  return isInUse ? undefined : `swarm ${owner}`;
}

/** Whether a swarm has this under a fixed name, without its spec saying so. */
const isReservedFor = (swarm: string, { target, name }: Named) =>
  target === "Secret" ? isSecretOf(swarm, name) : target === "ServiceAccount" && name === webhooksName(swarm);

const isSame = (a: Named, b: Named) =>
  a.target === b.target && (a.target === "Role" ? roleOf(a.name) === roleOf(b.name) : a.name === b.name);

/** A role's name is unique in its account, whatever its path and its case. */
const roleOf = (arn: string) => arn.toLowerCase().replace(/\/.*\//, "/");
