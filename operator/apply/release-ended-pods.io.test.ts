/** A deleted pod whose node does not answer, over a real HTTP API. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { type Reply, statusError } from "../../devnet/api-server/responses.ts";
import { nodes, pods } from "../kube/kinds.ts";
import type { Kind, StoredObject } from "../kube/object-types-and-accessors.ts";
import { identityFinalizer, identityLabels } from "../objects/names.ts";
import { probeNamespace, releaseEndedPods } from "./release-ended-pods.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const [namespace, seat] = ["bank", "quickstart-eu-west-0"];
const terminating = statusError(403, "Forbidden", "it is being terminated", {
  causes: [{ reason: "NamespaceTerminating", field: "metadata.namespace", message: "" }],
});

let swarm: Awaited<ReturnType<typeof createSwarmFixture>>;
beforeEach(async () => {
  swarm = await createSwarmFixture("quickstart", pods);
  swarm.fixture.server.objects.remove(addPod(1));
});
afterEach(() => swarm.fixture[Symbol.asyncDispose]());

function addPod(generation: number) {
  const name = `${seat}-g${generation}`;
  const labels = identityLabels("quickstart", { seat, generation });
  const metadata = { name, namespace, labels, finalizers: [identityFinalizer] };
  const spec = { nodeName: "lost", containers: [{ name: "validator", image: "a" }] };
  const path = { resource: "/v1/pods", namespace, name };
  swarm.fixture.server.objects.create(path, { apiVersion: "v1", kind: "Pod", metadata, spec }, "operator");
  return path;
}

const answerCreations = (reply: Reply | undefined) =>
  swarm.fixture.server.admission((_, body) => (body["kind"] === "ConfigMap" ? reply : undefined));

/** Runs as many reconciles as a release takes. Without `known` nodes, the operator may not list any. */
async function reconcile(known?: readonly StoredObject[]) {
  const objects = { ...swarm.objects, list: (kind: Kind) => (kind === nodes ? known! : swarm.objects.list(kind)) };
  const run = { id: `${namespace}/quickstart`, objects, writer: swarm.writer };
  const seesNodes = known !== undefined;
  const once = async () =>
    releaseEndedPods(run, { seesNodes, isNamespaceTerminating: await probeNamespace(run, seesNodes) });
  await once();
  await once();
  return [await once(), swarm.all().length];
}

test("it stays until the API server says that the namespace is being deleted", async () => {
  for (const reply of [undefined, statusError(403, "Forbidden", "exceeded quota"), statusError(404, "NotFound", "")]) {
    answerCreations(reply);
    expect(await reconcile([])).toEqual(["stranded", 1]);
  }
  answerCreations(terminating);
  expect(await reconcile([])).toEqual(["released", 0]);
});

test("an operator that sees no nodes goes by the pod's conditions", async () => {
  answerCreations(terminating);
  expect(await reconcile()).toEqual(["released", 1]);
  const conditions = [{ type: "DisruptionTarget", status: "True", reason: "DeletionByTaintManager" }];
  const path = { resource: "/v1/pods", namespace, name: `${seat}-g1` };
  swarm.fixture.server.objects.merge(path, { status: { conditions } }, "controller");
  expect(await reconcile()).toEqual(["released", 0]);
});

test("the API server is not asked while another validator's pod is not deleted", async () => {
  answerCreations(terminating);
  addPod(2);
  expect(await reconcile([])).toEqual(["stranded", 2]);
});

test("it goes once its node is declared out of service", async () => {
  const metadata = { name: "lost", uid: "1", resourceVersion: "1" };
  const spec = { taints: [{ key: "node.kubernetes.io/out-of-service" }] };
  expect(await reconcile([{ apiVersion: "v1", kind: "Node", metadata, spec }])).toEqual(["released", 0]);
});
