/** The checkpoints without which a command must not go on, because a restore could not follow what it does. */
import { apiVersion, parseStored } from "../../operator/api/common.ts";
import { progressIn } from "../../operator/api/progress.ts";
import { checkpointDestination, type Destination, destination } from "../../operator/api/spec/storage.ts";
import { checkpointSpec, readCheckpointStatus } from "../../operator/api/swarm-checkpoint.ts";
import { swarmCheckpoints } from "../../operator/kube/kinds.ts";
import type { JsonRecord, StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { isInPlace } from "../../operator/plan/checkpoints/destination.ts";
import { applyManifest } from "../client/apply-manifest.ts";
import { failed } from "../cluster/api-error-messages.ts";
import { listObjects, noSignal } from "../cluster/api-reads.ts";
import { exitCodes } from "../output/exit-codes.ts";
import type { ChainView } from "./findings.ts";
import { callOptions } from "./read-chains.ts";
import { done, type Outcome, readSpec, type Steps, until, waiting } from "./steps.ts";

/** A checkpoint is served once later headers prove it. Each attempt that finds an older one waits four times as long. */
const provingBlocks = (attempt: number) => 6 * 4 ** attempt;

/**
 * Returns a checkpoint that will protect the chain once it is finished, such as the one that the operator takes after a
 * restore, and what it is doing. Runs take turns, so ordering another would gain no time.
 */
export function findUnderWay(objects: readonly StoredObject[], swarm: string, chainId: string): string | undefined {
  for (const object of objects) {
    const spec = parseStored(checkpointSpec, object["spec"]).data;
    const status = readCheckpointStatus(object["status"]);
    // The operator leaves the checkpoints of a swarm's former chain as they are.
    if (spec?.swarm !== swarm || !spec.verifyByRestore || (status?.chainId || chainId) !== chainId) continue;
    const progress = progressIn(status?.conditions ?? []);
    if (progress?.state === "InProgress") return `${object.metadata.name} (${progress.message.replace(/\.$/, "")})`;
  }
  return undefined;
}

export async function findStore({ cluster }: Steps, swarm: string) {
  const read = await readSpec(cluster, swarm);
  if (read.kind === "failed") return read;
  const place = checkpointDestination(read.spec);
  if (place) return { kind: "store", place } as const;
  return failed(
    exitCodes.refused,
    `Swarm ${swarm} has no store for the checkpoint that this needs. Set spec.checkpoints.`,
  );
}

/**
 * Returns the height up to which a SwarmCheckpoint protects the chain; undefined if it does not. `store`: the swarm's
 * present one. A store that the swarm has left may be emptied at any time.
 */
export function protectedHeight(object: JsonRecord, chainId: string, store: Destination): number | undefined {
  const status = readCheckpointStatus(object["status"]);
  if (status?.chainId !== chainId || !status.verification) return undefined;
  const own = parseStored(destination, Object(object["spec"]).destination).data;
  return isInPlace({ destination: own ?? store, status }) ? status.height : undefined;
}

/** Resolves once the chain has a verified checkpoint at or above the height. It orders one only if none is under way. */
export async function ensureCheckpoint(steps: Steps, { swarm, chainId }: ChainView, height = 0): Promise<Outcome> {
  const { cluster, reader } = steps;
  let attempt = 0;
  return until(steps, async () => {
    const store = await findStore(steps, swarm);
    if (store.kind === "failed") return store;
    const listed = await listObjects(cluster, swarmCheckpoints);
    if (listed.kind === "failed") return listed;
    if (listed.objects.some((each) => (protectedHeight(each, chainId, store.place) ?? -1) >= height)) return done;
    const all = new Map(listed.objects.map(({ metadata, status }) => [metadata.name, readCheckpointStatus(status)]));
    const due = height + provingBlocks(attempt);
    const name = `link-${chainId.slice(0, 8)}-${due}`;
    const own = all.get(name);
    const progress = progressIn(own?.conditions ?? []);
    if (progress?.state === "Failed")
      return failed(exitCodes.failed, `${progress.message} Delete the SwarmCheckpoint ${name}, and try again.`);
    if (own?.verification) attempt++;
    const awaited = findUnderWay(listed.objects, swarm, chainId) ?? (all.has(name) ? name : undefined);
    if (awaited) return waiting(`swarm ${swarm} to verify the checkpoint ${awaited}`);
    const reached = await reader.ask(swarm, async (settlement) => {
      await settlement.requestBlocks({}, callOptions);
      return (await settlement.getLinks({}, callOptions)).height >= due;
    });
    if (reached.kind === "failed") return reached;
    if (reached.answer) {
      const text = JSON.stringify({ apiVersion, kind: swarmCheckpoints.kind, metadata: { name }, spec: { swarm } });
      const applied = await applyManifest(cluster.api, cluster.namespace, name, text, noSignal, swarmCheckpoints);
      if (applied.kind === "refused") return failed(exitCodes.refused, applied.problems.join("\n"));
    }
    return waiting(`swarm ${swarm} to prove its checkpoint, at height ${due}`);
  });
}
