/** Runs of checkpoints over a real HTTP API. */
import { afterAll, expect, test } from "vitest";
import { statusError } from "../../devnet/api-server/responses.ts";
import { checkpoints } from "../api/spec/storage.ts";
import { createSwarmFixture } from "../apply/testing/swarm-fixture.ts";
import { persistentVolumeClaims } from "../kube/kinds.ts";
import { planSwarmCheckpoints, reconcileCheckpoints } from "./reconcile.ts";

const namespace = "bank";
const { fixture, context, all } = await createSwarmFixture("quickstart", persistentVolumeClaims);
afterAll(() => fixture[Symbol.asyncDispose]());

const at = (resource: string, name: string) => ({ resource, namespace, name });

/** Starts a run for the checkpoint `mine`, then takes its pod away; the spec asks for a volume of this size. */
async function run(size: string, storageClassName = "standard") {
  const destination = { pvc: { size, storageClassName } };
  const spec = { ...context.spec, checkpoints: checkpoints.parse({ everyBlocks: 100, destination }) };
  const input = { ...context, spec, chainId: "ab".repeat(32), height: 0, held: "", before: undefined };
  const result = await reconcileCheckpoints({
    ...input,
    planned: planSwarmCheckpoints(input, Date.UTC(2030, 0, 1)),
    validators: [],
    events: { report: () => {}, flush: async () => {}, dropped: () => 0 },
  });
  const started = fixture.server.objects.remove(at("/v1/pods", "checkpoint-mine")).status === 200;
  const [volume] = all().map((claim) => Object(claim["spec"]));
  return [result.kind, started, volume.resources.requests.storage, volume.storageClassName];
}

test("the volume grows with the spec, and stops no run if it is larger, of another class or cannot grow", async () => {
  const [apiVersion, kind] = ["validatorswarm.io/v1alpha1", "SwarmCheckpoint"];
  const mine = { apiVersion, kind, metadata: { name: "mine", namespace }, spec: { swarm: "quickstart" } };
  fixture.server.objects.create(at(`${apiVersion}/swarmcheckpoints`, "mine"), mine, "kubectl");
  expect(await run("50Gi")).toEqual(["ensured", true, "50Gi", "standard"]);
  const larger = { spec: { resources: { requests: { storage: "80Gi" } } } };
  fixture.server.objects.merge(at("/v1/persistentvolumeclaims", "quickstart-checkpoints"), larger, "kubectl-edit");
  expect(await run("50Gi", "fast")).toEqual(["ensured", true, "80Gi", "standard"]);
  expect(await run("100Gi", "fast")).toEqual(["ensured", true, "100Gi", "standard"]);
  fixture.server.admission(({ resource }) =>
    resource === "/v1/persistentvolumeclaims" ? statusError(403, "Forbidden", "its class cannot resize") : undefined,
  );
  expect(await run("200Gi")).toEqual(["ensured", true, "100Gi", "standard"]);
});
