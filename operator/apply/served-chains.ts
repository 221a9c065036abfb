/**
 * Binds the Secret `<swarm>-institutions` to the chain that it has served. Whoever may delete and create a swarm could
 * otherwise found a chain of their own under its name, whose gateways sign with the banks' keys and webhook secrets.
 * The record is a ConfigMap without an owner, so it outlives the swarm.
 */
import type { ApiClient } from "../kube/api-client.ts";
import type { Clock } from "../kube/clock.ts";
import { configMaps, secrets } from "../kube/kinds.ts";
import {
  idOf,
  type ObjectId,
  objectId,
  pathOf,
  readObject,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { unownedMetadata } from "../objects/metadata.ts";
import { genesisName, institutionKeys, servedChainsName, swarmLabels } from "../objects/names.ts";
import { readGenesis } from "../sites/stored-genesis.ts";
import { contains } from "./compare.ts";
import type { ApplyContext } from "./context.ts";
import { combineResults, type EnsureResult, ensured } from "./ensure-result.ts";
import { removeGateways } from "./gateways.ts";
import { ensureOwned } from "./owned-objects.ts";

export interface ServedChains {
  /** Records the swarm's chain, or removes its gateways if the Secret is another chain's. They run only on `ensured`. */
  readonly claim: (context: ApplyContext) => Promise<EnsureResult>;
  readonly forget: (swarm: ObjectId) => void;
}

interface Options {
  readonly api: ApiClient;
  readonly clock: Pick<Clock, "monotonic">;
  readonly signal: AbortSignal;
}

/** `free`: the Secret does not exist, or has trial keys that the operator generated. */
type SecretState = { readonly kind: "provided"; readonly uid: string } | { readonly kind: "free" } | Unread;
type Unread = Exclude<EnsureResult, { kind: "ensured" }>;

/** How long a read of the Secret is kept, ms. Secrets are not watched. */
const keptMs = 10_000;
const deadlineMs = 5_000;
const maxChains = 100;

export function createServedChains({ api, clock, signal }: Options): ServedChains {
  const last = new Map<ObjectId, { swarmUid: string; until: number; state: SecretState }>();

  async function readSecret(swarm: StoredObject): Promise<SecretState> {
    const { name, namespace, uid } = swarm.metadata;
    const known = last.get(idOf(swarm));
    if (known?.swarmUid === uid && clock.monotonic() < known.until) return known.state;
    const path = pathOf(secrets, namespace, institutionKeys(name));
    const answer = await api.request({ method: "GET", path, signal, deadlineMs });
    if (answer.kind === "failed" && answer.failure.status === 403)
      return { kind: "refused", message: `Secret ${institutionKeys(name)} cannot be read: ${answer.failure.message}.` };
    if (answer.kind === "failed" && answer.failure.status !== 404) return { kind: "failed", retryAfterMs: 0 };
    const secret = answer.kind === "ok" ? readObject(secrets, answer.body)?.metadata : undefined;
    // The Secret's own labels decide, because an editor can set `spec.trialKeys`.
    const isProvided = secret && !contains(secret.labels ?? {}, swarmLabels(name, "gateway"));
    const state: SecretState = isProvided ? { kind: "provided", uid: secret.uid } : { kind: "free" };
    last.set(idOf(swarm), { swarmUid: uid, until: clock.monotonic() + keptMs, state });
    return state;
  }

  async function claim(context: ApplyContext): Promise<EnsureResult> {
    const { swarm, objects } = context;
    const { name, namespace } = swarm.metadata;
    const genesis = readGenesis(objects.get(configMaps, objectId(namespace, genesisName(name))), name);
    if (genesis.kind !== "found") return { kind: "failed", retryAfterMs: 0 };
    const { restoredChainId, directory } = genesis.value;
    const own = [...(restoredChainId ? [restoredChainId] : []), directory.chainId];
    const record = objects.get(configMaps, objectId(namespace, servedChainsName(name)));
    const served = chainsIn(record);
    const isServed = served.includes(directory.chainId);
    const secret = await readSecret(swarm);
    if (secret.kind !== "provided") return isServed || secret.kind === "free" ? ensured : secret;
    const isSameSecret = textAt(record?.["data"], "secretUid") === secret.uid;
    if (isServed && isSameSecret) return ensured;
    const continues = isRelated(context, served, own);
    if (!continues && isSameSecret) return combineResults([refusal(swarm, served), await removeGateways(context)]);
    const chains = [...(continues ? served.filter((id) => !own.includes(id)) : []), ...own].slice(-maxChains);
    const object = buildManifest("ConfigMap", {
      metadata: unownedMetadata(swarm, servedChainsName(name), swarmLabels(name, "validator")),
      data: { secretUid: secret.uid, servedChains: chains.join("\n") },
    });
    return ensureOwned(context, { kind: configMaps, object });
  }

  return { claim, forget: (swarm) => void last.delete(swarm) };
}

const chainsIn = (record: StoredObject | undefined) =>
  textAt(record?.["data"], "servedChains").split("\n").filter(Boolean);

/** Whether restores connect the two lists. A restore often takes a new name, so the namespace's other records count. */
function isRelated({ swarm, objects }: ApplyContext, served: readonly string[], own: readonly string[]): boolean {
  const lineages = objects
    .list(configMaps)
    .filter(({ metadata }) => metadata.namespace === swarm.metadata.namespace)
    .map(chainsIn);
  const related = new Set(served);
  // The loop also visits the ids that it adds.
  for (const id of related) for (const next of lineages.filter((ids) => ids.includes(id)).flat()) related.add(next);
  return own.some((id) => related.has(id));
}

function refusal({ metadata: { name, namespace } }: StoredObject, served: readonly string[]): EnsureResult {
  return {
    kind: "refused",
    message: `No gateway runs: the banks' keys in Secret ${institutionKeys(name)} have served chain ${served.at(-1)}, and this chain is not known as a restore of it. If the banks are meant to use this chain, an administrator runs \`kubectl delete configmap ${servedChainsName(name)} -n ${namespace}\`, or deletes the Secret and creates it again.`,
  };
}
