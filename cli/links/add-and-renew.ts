/** `swarm link add` and `swarm link renew`. */
import { apiVersion } from "../../operator/api/common.ts";
import { linkOf } from "../../operator/api/spec/links.ts";
import type { ValidatorSwarmSpec } from "../../operator/api/validator-swarm.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import type { JsonRecord } from "../../operator/kube/object-types-and-accessors.ts";
import { awaitsWord } from "../../protocol/ledger/links/retirement.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { peerOf, shardNameSchema } from "../../protocol/ledger/state/links/peer.ts";
import { findLink } from "../../protocol/ledger/state/links/state.ts";
import { failed } from "../cluster/api-error-messages.ts";
import { listObjects } from "../cluster/api-reads.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { loadTrust } from "../cluster/trusted-chain.ts";
import { exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { applyManifests } from "../swarms/apply.ts";
import { sendOrder, swarmReader } from "../swarms/lifecycle.ts";
import { type ReadManifests, readManifests } from "../swarms/read-manifest-files.ts";
import { ensureCheckpoint } from "./checkpoints.ts";
import {
  awaitedAgain,
  awaitsPackets,
  bothWays,
  type ChainView,
  checkEarlierWait,
  checkLineage,
  describeRecovery,
  endAt,
  isUnusedAt,
  renewalOf,
} from "./findings.ts";
import {
  done,
  govern,
  type Outcome,
  readSpec,
  runSteps,
  type StepOptions,
  type Steps,
  until,
  waiting,
} from "./steps.ts";

export interface AddOptions extends StepOptions {
  /** Manifest of the shard's swarm. */
  readonly file?: string;
}

export interface WaivingOptions extends StepOptions {
  readonly assumeNothingLost?: boolean;
}

export const addShard = (cluster: ClusterAccess, hub: string, name: string, options: AddOptions, output: Output) =>
  runSteps(cluster, options, output, `${name} is linked to ${hub}: packets arrive both ways.`, async (steps) => {
    if (!shardNameSchema.safeParse(name).success)
      return failed(exitCodes.usage, `${name} cannot be the name of a shard.`);
    const created = await ensureSwarm(steps, hub, name, options.file);
    if (created.kind === "failed") return created;
    const found = await until(steps, async () => {
      const family = await steps.reader.family(hub, name);
      return family.kind === "failed" || family.shards[0] ? family : waiting(`the chain of ${name} (see swarm status)`);
    });
    return found.kind === "failed" ? found : linkShards(steps, found.hub, found.shards);
  });

export function renewLinks(
  cluster: ClusterAccess,
  hub: string,
  name: string | undefined,
  options: WaivingOptions,
  output: Output,
) {
  if (options.assumeNothingLost)
    return runSteps(cluster, options, output, `${hub} does not wait for ${name}.`, (steps) => waive(steps, hub, name));
  return runSteps(cluster, options, output, `Packets arrive both ways on ${name ?? "every link"}.`, async (steps) => {
    const family = await steps.reader.family(hub, name);
    if (family.kind === "failed") return family;
    const unknown = family.unknown.map((each) => `${each.name} was not renewed. ${each.reason}`);
    if (unknown.length + family.shards.length === 0) return failed(exitCodes.notFound, `${hub} has no links.`);
    const opened = await linkShards(steps, family.hub, family.shards);
    return opened.kind === "failed" || unknown.length === 0
      ? opened
      : failed(exitCodes.unreachable, unknown.join("\n"));
  });
}

/** Has a restored hub stop waiting for one shard. It goes on trusting the chain that it knows. */
async function waive(steps: Steps, swarm: string, name: string | undefined): Promise<Outcome> {
  if (name === undefined) return failed(exitCodes.usage, "--assume-nothing-lost needs the name of a shard.");
  const family = await steps.reader.family(swarm, name);
  if (family.kind === "failed") return family;
  const link = findLink(family.hub.links, name);
  if (!link || link.retired) return failed(exitCodes.notFound, `${swarm} has no open link ${name}.`);
  const isDone = ({ links }: ChainView) => !awaitsWord(links, findLink(links, name) ?? link);
  const action = { kind: "set-link", name, trusting: link.peer.chainId, assumeNothingLost: true } as const;
  return isDone(family.hub) ? done : govern(steps, family.hub, action, isDone);
}

/** Returns the hub's spec without its banks, its gateways, and whatever names one swarm alone. */
export function shardSpec(spec: ValidatorSwarmSpec, hub: string, name: string): JsonRecord {
  const { genesis, gateway, authority, exposure, site, restoreFrom, canary, paused, hibernate, ...shared } = spec;
  const { keyApproval } = genesis;
  const own = { links: [{ name, hub: { swarm: hub } }], genesis: { keyApproval }, gateway: { replicas: 0 } };
  // Two chains must not share an archive or its keys.
  const objectStores = spec.objectStores.map((store) => ({ ...store, prefix: `${store.prefix}shards/${name}/` }));
  return JSON.parse(JSON.stringify({ ...shared, ...own, objectStores }));
}

async function ensureSwarm(steps: Steps, hub: string, name: string, file: string | undefined): Promise<Outcome> {
  const { cluster, reader, output } = steps;
  const family = await reader.family(hub, name);
  if (family.kind === "failed") return family;
  const listed = await listObjects(cluster, validatorSwarms);
  if (listed.kind === "failed") return listed;
  const isWanted = (link: ReturnType<typeof linkOf>) => link?.name === name && link.hub.swarm === hub;
  if (family.shards[0] || listed.objects.some((swarm) => isWanted(linkOf(swarm)))) return done;
  if (findLink(family.hub.links, name) && !isUnusedAt(family.hub, name))
    return failed(exitCodes.refused, `${hub} has a link ${name} already. Restore that chain, or choose another name.`);
  const model = await readSpec(cluster, hub);
  if (model.kind === "failed") return model;
  const metadata = { name, namespace: cluster.namespace };
  const object = { apiVersion, kind: validatorSwarms.kind, metadata, spec: shardSpec(model.spec, hub, name) };
  const read: ReadManifests = file
    ? readManifests([file], cluster.namespace)
    : { manifests: [{ file: `modelled on ${hub}`, kind: validatorSwarms, object }], invalid: [] };
  const swarms = read.manifests.filter(({ kind }) => kind === validatorSwarms).map((each) => each.object);
  if (read.invalid.length === 0 && (swarms.length !== 1 || !isWanted(linkOf(swarms[0]!))))
    return failed(
      exitCodes.usage,
      `${file} must have one swarm, with links: [{ name: ${name}, hub: { swarm: ${hub} } }].`,
    );
  const taken = listed.objects.find((each) => each.metadata.name === swarms[0]?.metadata.name);
  if (taken) return failed(exitCodes.refused, `Swarm ${taken.metadata.name} exists, and is not this shard.`);
  const code = await applyManifests(cluster, { filename: [], dryRun: false, forceConflicts: false }, output, read);
  return code === exitCodes.ok
    ? done
    : failed(code, `The swarm of ${name} was not created. --file names its manifest.`);
}

/** Links those of the shards that may be linked now, and fails if that leaves any out. */
export async function linkShards(steps: Steps, hub: ChainView, shards: readonly ChainView[]): Promise<Outcome> {
  const refusals = shards.flatMap((shard) => checkLineage(hub, shard) || []);
  if (refusals.length > 0) return failed(exitCodes.refused, refusals.join("\n"));
  if (awaitedAgain(hub).length === 0) return exchangeTrust(steps, hub, shards);
  const family = await steps.reader.family(hub.swarm);
  if (family.kind === "failed") return family;
  const judged = shards.map((shard) => ({ shard, reason: checkEarlierWait(family, shard) }));
  const ready = judged.filter(({ reason }) => reason === "").map(({ shard }) => shard);
  const held = judged.flatMap(({ shard, reason }) => (reason ? `${shard.name} was not linked. ${reason}` : []));
  const opened = await exchangeTrust(steps, hub, ready);
  return opened.kind === "failed" || held.length === 0 ? opened : failed(exitCodes.refused, held.join("\n"));
}

/** Has each end trust the other's present chain, and waits for packets both ways. */
async function exchangeTrust(steps: Steps, hub: ChainView, shards: readonly ChainView[]): Promise<Outcome> {
  // A restored hub waits only for the links that it has, so those that it has lost come first. For the same reason a
  // failure ends it all: linking the later shards could end the wait without the one that has failed.
  for (const shard of shards.toSorted((a, b) => Number(!endAt(hub, b)) - Number(!endAt(hub, a)))) {
    for (const [receiver, sender] of bothWays(hub, shard)) {
      const trusted = await renewTrust(steps, shard.name, receiver, sender);
      if (trusted.kind === "failed") return trusted;
    }
    const named = await nameHub(steps, shard, hub.swarm);
    if (named.kind === "failed") return named;
  }
  return until(steps, async () => {
    const now = await steps.reader.family(hub.swarm, shards.length === 1 ? shards[0]?.name : undefined);
    if (now.kind === "failed") return now;
    const late = shards.filter(({ name }) => {
      const shard = now.shards.find((each) => each.name === name);
      return !shard || awaitsPackets(now.hub, shard, Date.now());
    });
    if (late.length === 0) for (const line of describeRecovery(now.hub)) steps.output.error(line);
    if (late.length === 0 && [now.hub, ...now.shards].some(({ restores }) => restores.length > 0))
      steps.output.error(`A restore may have left more to do. See: swarm link audit ${hub.swarm}`);
    const names = late.map(({ name }) => name).join(", ");
    return late.length > 0 ? waiting(`packets on ${names} (see swarm link audit ${hub.swarm})`) : done;
  });
}

async function renewTrust(steps: Steps, name: string, receiver: ChainView, sender: ChainView): Promise<Outcome> {
  const reason = renewalOf(receiver, sender, Date.now());
  if (reason === "") return done;
  steps.output.error(`${receiver.name} has to trust ${sender.name}: ${reason}.`);
  const trusting = endAt(receiver, sender)?.peer.chainId;
  // Only a restore of the trusted chain can ever take its place, so one that cannot be restored would be a dead end.
  const isNewRestore = sender.restores.length > 0 && trusting !== sender.chainId;
  const restorable = isNewRestore ? await ensureCheckpoint(steps, sender) : done;
  if (restorable.kind === "failed") return restorable;
  const trusted = await until(steps, async () => {
    const found = await loadTrust(() => ({ kind: "found", cluster: steps.cluster }), { swarm: sender.swarm });
    if (found.kind === "failed") return found;
    const { chainId, anchor } = found.genesis;
    const isCurrent = chainId === sender.chainId && !checkExpiry(anchor, { now: Date.now() });
    return isCurrent ? found : waiting(`a current anchor of swarm ${sender.swarm}`);
  });
  if (trusted.kind === "failed") return trusted;
  const action = {
    kind: "set-link",
    name,
    peer: peerOf(trusted.genesis.anchor),
    ...(trusting && { trusting }),
  } as const;
  return govern(steps, receiver, action, (now) => renewalOf(now, sender, Date.now()) === "");
}

/** A restored hub usually is a swarm with a new name. */
async function nameHub({ cluster, output }: Steps, { name, swarm }: ChainView, hub: string): Promise<Outcome> {
  const read = await readSpec(cluster, swarm);
  if (read.kind === "failed") return read;
  if (read.spec.links?.[0]?.hub.swarm === hub) return done;
  output.error(`Swarm ${swarm} gets the hub ${hub}, which restarts its validators. Change its manifest too.`);
  const value = { spec: { links: [{ name, hub: { swarm: hub } }] } };
  const order = { kind: "order", value, subject: swarm, sentence: "" } as const;
  const sent = await sendOrder(cluster, swarmReader(cluster, swarm), () => order);
  return sent.kind === "failed" ? sent : done;
}
