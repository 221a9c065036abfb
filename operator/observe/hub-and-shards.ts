/** Finds a shard's hub and a hub's shards in the operator's caches. */
import { checkRoomForShards } from "../../client/shard-room.ts";
import { trustAnchorFile } from "../../client/trusted-chain.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { peerOf, type Shard } from "../../protocol/ledger/state/links/peer.ts";
import { maxLinks } from "../../protocol/ledger/state/links/state.ts";
import { type LinkSpec, linkOf } from "../api/spec/links.ts";
import { readStatus } from "../api/status.ts";
import { checkValidatorSwarm, type ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { validatorSwarms } from "../kube/kinds.ts";
import { idOf, type ObjectId, objectId, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { groupsOf, specOfGroup } from "../objects/gateway-groups.ts";
import type { Validators } from "./validator-client-interface.ts";

/** Undefined for a swarm that is no shard. */
export function hubIdOf(swarm: StoredObject): ObjectId | undefined {
  const link = linkOf(swarm);
  return link && objectId(swarm.metadata.namespace, link.hub.swarm);
}

const seniority = ({ metadata }: StoredObject) => `${metadata.creationTimestamp} ${metadata.name}`;

/** Returns the swarms by their links' names, oldest first. Of two with one name, the older has it. */
export function shardsOf(objects: ObjectCache, hub: ObjectId): ReadonlyMap<string, StoredObject> {
  const swarms = objects
    .childrenOf(validatorSwarms, hub)
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .sort((a, b) => (seniority(a) < seniority(b) ? -1 : 1));
  const byName = [...Map.groupBy(swarms, (swarm) => linkOf(swarm)!.name)];
  return new Map(byName.slice(0, maxLinks).map(([name, [oldest]]) => [name, oldest!]));
}

export function statusOf(swarm: StoredObject) {
  const read = readStatus(swarm["status"]);
  return read.kind === "ok" ? read.status : undefined;
}

const obstacle = (reason: string, message: string) => ({ kind: "obstacle", reason, message }) as const;

/** Returns a shard's hub, or why it cannot be linked. */
export function findHub(objects: ObjectCache, shard: StoredObject, { name, hub: { swarm } }: LinkSpec) {
  const id = objectId(shard.metadata.namespace, swarm);
  const hub = objects.get(validatorSwarms, id);
  if (!hub || hub.metadata.deletionTimestamp !== undefined)
    return obstacle("HubMissing", `The hub ${swarm} does not exist in this namespace. Create or restore it.`);
  if (linkOf(hub)) return obstacle("HubIsShard", `${swarm} is a shard, and cannot be a hub.`);
  const holder = shardsOf(objects, id).get(name);
  if (!holder) return obstacle("TooManyShards", `The hub ${swarm} has ${maxLinks} shards already.`);
  if (idOf(holder) !== idOf(shard))
    return obstacle(
      "LinkNameTaken",
      `Swarm ${holder.metadata.name} is the shard ${name} of ${swarm}. Delete it if this one replaces it.`,
    );
  const status = statusOf(hub);
  const checked = checkValidatorSwarm(hub, true);
  if (checked.kind === "invalid" || !status?.chainId)
    return obstacle("HubNotReady", `The hub ${swarm} has no running chain. Its conditions say why.`);
  if (status.governance?.keys.length === 0)
    return obstacle("HubUngoverned", `The hub ${swarm} has no governance keys, so nobody can open a link.`);
  return { kind: "found", id, spec: checked.swarm.spec, status } as const;
}

interface FoundingContext {
  readonly objects: ObjectCache;
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly validators: Pick<Validators, "anchor">;
}

/** Returns a new shard's spec with the hub's governors and windows, and the hub's keys as the operator has proven them. */
export function inheritFromHub({ objects, swarm, spec, validators }: FoundingContext, link: LinkSpec, now: number) {
  const hub = findHub(objects, swarm, link);
  if (hub.kind === "obstacle") return { kind: "missing", reason: hub.message } as const;
  const names = [...shardsOf(objects, hub.id).keys()];
  const linked = names.slice(0, names.indexOf(link.name) + 1);
  const noRoom = groupsOf(hub.spec)
    .map((group) => checkRoomForShards(linked, specOfGroup(hub.spec, group).gateway.institutions))
    .find(Boolean);
  if (noRoom)
    return { kind: "missing", reason: `The gateways of ${link.hub.swarm} have no room for it: ${noRoom}` } as const;
  const { anchor } = trustAnchorFile(validators.anchor(hub.id)) ?? {};
  const { governance, chainId } = hub.status;
  if (!governance || anchor?.config.chainId !== chainId || checkExpiry(anchor, { now }))
    return { kind: "missing", reason: `The hub ${link.hub.swarm} has not proven its present validators yet.` } as const;
  const { expiryWindowSeconds, duplicateWindowDays } = hub.spec.genesis;
  const governors = { threshold: governance.threshold, keys: governance.keys };
  const genesis = { ...spec.genesis, expiryWindowSeconds, duplicateWindowDays, governance: governors };
  const shard: Shard = { name: link.name, hub: peerOf(anchor) };
  return { kind: "ok", spec: { ...spec, genesis }, shard } as const;
}
