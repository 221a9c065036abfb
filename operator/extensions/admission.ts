/**
 * Decides which of a swarm's extensions may run. The API server cannot, because that depends on other objects. Their
 * authors need have no other right in the namespace.
 */
import { failed, type Progress } from "../api/progress.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { deployments, extensionKinds, persistentVolumeClaims, validatorSwarms } from "../kube/kinds.ts";
import { isRecord, type ObjectId, objectId, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { controllerOf } from "../kube/owner-reference.ts";
import { authoritySecret, isSecretOf } from "../objects/names.ts";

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

/**
 * Refuses the Secrets and volumes of the operator and of every swarm in the namespace, whoever names them. The admission
 * policy asks only whether the author may use them, which a GitOps controller always may.
 */
export function refuseReferences(
  objects: ObjectCache,
  namespace: string | undefined,
  { secret, claim }: { readonly secret?: string | undefined; readonly claim?: string | undefined },
): Progress | undefined {
  if (claim !== undefined && objects.get(persistentVolumeClaims, objectId(namespace, claim)))
    return failed("ReferenceForbidden", `PersistentVolumeClaim ${claim} belongs to a swarm. Name one of your own.`);
  if (secret === undefined) return undefined;
  const swarm = objects
    .list(validatorSwarms)
    .filter(({ metadata }) => metadata.namespace === namespace)
    .find(({ metadata, spec }) => isSecretOf(metadata.name, secret) || namesSecret(spec, secret));
  if (!swarm && secret !== authoritySecret) return undefined;
  const owner = swarm ? `swarm ${swarm.metadata.name}` : "the operator";
  return failed("ReferenceForbidden", `Secret ${secret} belongs to ${owner}. Name one of your own.`);
}

/** Finds the fields by their names, such as `credentialsSecret` and `secretName`, so that a new one is covered. */
function namesSecret(value: unknown, secret: string): boolean {
  if (Array.isArray(value)) return value.some((each) => namesSecret(each, secret));
  if (!isRecord(value)) return false;
  return Object.entries(value).some(([field, each]) =>
    each === secret ? /secret/i.test(field) : namesSecret(each, secret),
  );
}
