import { expect, test } from "vitest";
import { apiVersion } from "../api/common.ts";
import { readSample } from "../api/testing/samples.ts";
import { parseValidatorSwarm } from "../api/validator-swarm.ts";
import { createExpectations } from "../apply/pending-write-expectations.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import type { EventRecorder } from "../kube/event-recorder.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { configMaps, swarmCheckpoints } from "../kube/kinds.ts";
import { type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { Writer } from "../kube/writer.ts";
import { scheduledLabel } from "../objects/names.ts";
import { planSwarmCheckpoints, reconcileCheckpoints } from "./reconcile.ts";

const parsed = parseValidatorSwarm(readSample("production"));
if (parsed.kind !== "ok") throw new Error("production.yaml is not valid");
const { spec } = parsed.swarm;
const chainId = "ab".repeat(32);
const creationTimestamp = "2026-12-01T03:00:00Z";

const object = (kind: string, name: string, labels: Readonly<Record<string, string>> = {}): StoredObject => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "bank", uid: name, resourceVersion: "1", creationTimestamp, labels },
});
const swarm = object("ValidatorSwarm", "production");

function checkpoint(name: string, scheduled: boolean, isWritten: boolean): StoredObject {
  const reported = { message: "", observedGeneration: 0, lastTransitionTime: creationTimestamp };
  const conditions = ["Complete", "Verified"].map((type) => ({ type, status: "True", reason: "Done", ...reported }));
  return {
    ...object("SwarmCheckpoint", name, scheduled ? { [scheduledLabel]: "true" } : {}),
    spec: { swarm: "production" },
    ...(isWritten && { status: { chainId, height: 8, manifest: `manifests/${name}`, conditions } }),
  };
}

/** Returns the configuration of the run for this checkpoint. */
async function runFor(next: StoredObject): Promise<unknown> {
  const all = [checkpoint("by-hand", false, true), checkpoint("by-the-clock", true, true), next];
  const childrenOf: ObjectCache["childrenOf"] = (kind) => (kind === swarmCheckpoints ? all : []);
  const objects: ObjectCache = { get: () => undefined, list: () => [], childrenOf, hasReached: () => true };
  const input = { swarm, spec, objects, chainId, height: 9, held: "", before: undefined };
  const planned = planSwarmCheckpoints(input, Date.parse(creationTimestamp) + 1_000);
  const configs: KubeObject[] = [];
  const unchanged = { kind: "unchanged", object: swarm } as const;
  const writer: Partial<Writer> = {
    async apply(kind, written) {
      if (kind === configMaps) configs.push(written);
      return unchanged;
    },
    applyStatus: async () => unchanged,
    create: async () => unchanged,
  };
  await reconcileCheckpoints({
    ...input,
    planned,
    platform: clusterPlatform("image", "operators"),
    validators: [],
    writer: writer as Writer,
    writes: createExpectations(),
    events: { report: () => {} } as Partial<EventRecorder> as EventRecorder,
  });
  return JSON.parse(textAt(configs[0]?.["data"], "config.json"));
}

test("retention applies to scheduled checkpoints and spares manual ones", async () => {
  const { retention } = spec.checkpoints!;
  const onDemand = ["manifests/by-hand"];
  expect(await runFor(checkpoint("next", true, false))).toMatchObject({ retention, onDemand });
  // Its own is not among these yet.
  expect(await runFor(checkpoint("mine", false, false))).toMatchObject({ retention: retention + 1, onDemand });
});
