/** Sources of a chain's final blocks: the validators of a swarm, and checkpoints. */
import { readFileSync, statSync } from "node:fs";
import { z } from "zod";
import { openManifest, readChunk } from "../../archive/checkpoint/verify.ts";
import { destinationSchema, openDestination } from "../../archive/stores/destination.ts";
import { openDirectoryStore } from "../../archive/stores/directory-store.ts";
import type { ObjectStore } from "../../archive/stores/object-store.ts";
import { tryParseJson } from "../../lib/json.ts";
import { pods } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { blocksOf, type Holder } from "../../operator/observe/fork/bisect.ts";
import { type Comparison, createHttpMember, type Member } from "../../operator/observe/fork/compare-chains.ts";
import { chainManifestPrefix } from "../../protocol/checkpoint/manifest.ts";
import { verifyFinality } from "../../protocol/ledger/proofs/finality-proof.ts";
import type { TrustAnchor } from "../../protocol/ledger/proofs/settlement-proof.ts";
import type { Failed } from "../cluster/api-error-messages.ts";
import { listObjects, noSignal } from "../cluster/api-reads.ts";
import { findSwarm } from "../cluster/find-swarm-endpoints.ts";
import { localAddressOf } from "../cluster/pod-dialer.ts";
import { instanceLabel, podsOf } from "../cluster/pods.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { metricsPort } from "../swarms/live-metrics.ts";

const finalBlockTimeoutMs = 5_000;

/** The swarm's validators. They are queried directly on a devnet, and through the API server in a cluster. */
export async function findMembers(
  cluster: ClusterAccess,
  named: string | undefined,
): Promise<{ readonly kind: "found"; readonly members: readonly Member[] } | Failed> {
  const swarm = await findSwarm(cluster, named);
  if (swarm.kind === "failed") return swarm;
  const { name } = swarm.object.metadata;
  const owned = await listObjects(cluster, pods, `${instanceLabel}=${name}`);
  if (owned.kind === "failed") return owned;
  const members = podsOf(name, owned.objects, "validator").map((pod): Member => {
    const localUrl = localAddressOf(cluster, pod, "metrics");
    return localUrl === undefined
      ? memberOf(cluster, pod.metadata.name)
      : createHttpMember(pod.metadata.name, localUrl, noSignal);
  });
  return { kind: "found", members };
}

const memberOf = ({ api, namespace }: ClusterAccess, pod: string): Member => ({
  name: pod,
  async show(height, trustedEpoch) {
    const path = `${pathOf(pods, namespace, `${pod}:${metricsPort}`)}/proxy/final-block`;
    const answer = await api.request({
      method: "GET",
      path,
      query: { height, trustedEpoch },
      signal: noSignal,
      deadlineMs: finalBlockTimeoutMs,
    });
    if (answer.kind === "ok") return { kind: "shown", document: answer.body };
    return { kind: "failed", reason: `does not answer: ${answer.failure.message}` };
  },
});

/**
 * The chain's checkpoints in a location: a folder, or a configuration of the checkpoint program, which may name a
 * bucket.
 */
export async function readCheckpoints(
  location: string,
  anchor: TrustAnchor,
): Promise<{ readonly holders: readonly Holder[]; readonly uncounted: Comparison["uncounted"] }> {
  const holders: Holder[] = [];
  const uncounted: { readonly name: string; readonly reason: string }[] = [];
  try {
    const store = openCheckpointLocation(location);
    for await (const { key } of store.list(chainManifestPrefix(anchor.config.chainId))) {
      const name = `${location} ${key.split("/").at(-1)}`;
      const blocks = await readProvenBlocks(store, key, anchor);
      if (typeof blocks === "string") uncounted.push({ name, reason: blocks });
      else holders.push({ name, blocks, lost: Number.POSITIVE_INFINITY });
    }
    if (holders.length + uncounted.length === 0)
      uncounted.push({ name: location, reason: "has no checkpoint of this chain" });
  } catch (error) {
    uncounted.push({ name: location, reason: `cannot be read: ${error instanceof Error ? error.message : error}` });
  }
  return { holders, uncounted };
}

/** Opens a folder, or the `destination` of a JSON file. Throws if the location is neither. */
export function openCheckpointLocation(location: string): ObjectStore {
  if (statSync(location).isDirectory()) return openDirectoryStore(location);
  const parsed = z.object({ destination: destinationSchema }).safeParse(tryParseJson(readFileSync(location, "utf8")));
  if (!parsed.success) throw new Error(`${location}: ${z.prettifyError(parsed.error)}`);
  return openDestination(parsed.data);
}

/** The blocks that a checkpoint contains for its replay, or an error message if they are not proven. */
async function readProvenBlocks(
  store: ObjectStore,
  key: string,
  anchor: TrustAnchor,
): Promise<Holder["blocks"] | string> {
  const opened = await openManifest(store, key, { chainId: anchor.config.chainId });
  if (opened.kind === "failed") return opened.message;
  const { replay, handovers: chunks } = opened.manifest;
  const handovers: string[] = [];
  for (const chunk of chunks) {
    const read = await readChunk(store, chunk);
    if (read.kind === "failed") return read.message;
    handovers.push(Buffer.from(read.bytes).toString("hex"));
  }
  const headers = replay.blocks.map(({ header }) => header);
  const proof = verifyFinality({ headers, finalization: replay.certificate, handovers }, anchor);
  return proof.kind === "final" ? blocksOf(proof) : `shows blocks that are not proven final: ${proof.reason}`;
}
