/**
 * Tests the policy of manifests/operator/attribution.yaml on a real API server: it records only the user who issued an
 * order.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import { swarmCheckpoints, validatorSwarms } from "../../../operator/kube/kinds.ts";
import {
  apiVersionOf,
  type Kind,
  pathOf,
  readObject,
  type StoredObject,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { createWriter } from "../../../operator/kube/writer.ts";
import { orderedByAnnotation, restartAnnotation } from "../../../operator/objects/names.ts";
import { authorOf, readUserCommands } from "../../../operator/objects/user-commands.ts";
import { isPolicyInForce } from "../../../operator/reconcile/record-user-commands.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { readManifest } from "../../../testkit/swarm/manifests.ts";
import { pollUntil, type Suite } from "../api-clients-fixture.ts";

const namespace = "orders";

export function defineOrderAttributionScenarios(suite: Suite<ControlPlane>): void {
  scenario("orders: the API server records the issuing user and overrides forged annotations", () =>
    testAttribution(suite),
  );
}

async function testAttribution(suite: Suite<ControlPlane>): Promise<string> {
  const { plane, api, kubectl, send } = suite;
  await kubectl(["create", "namespace", namespace]);
  const eve = await plane.kubeconfigFor("eve@bank.example", ["system:masters"]);
  const read = async (kind: Kind, name: string): Promise<StoredObject> => {
    const object = readObject(kind, bodyOf(await send("GET", pathOf(kind, namespace, name))));
    if (!object) throw new Error(`${name} is no object`);
    return object;
  };
  const readAttribution = async (isStamped: boolean) => {
    const found = readUserCommands(await read(validatorSwarms, "quickstart"), [await read(swarmCheckpoints, "one")]);
    return found.map((order) => `${order.written} ${authorOf(order, isStamped).by}`).join(", ");
  };

  const swarm = { ...readManifest("quickstart"), metadata: { name: "quickstart", namespace } };
  await kubectl(["apply", "-f", "-"], JSON.stringify(swarm));
  const writer = createWriter({ api, fieldManager: "e2e", signal: new AbortController().signal });
  const isInForce = async () => isPolicyInForce(writer, await read(validatorSwarms, "quickstart"));
  assert((await isInForce()) === false, "a policy is found where there is none");

  const policy = readFileSync(join(import.meta.dirname, "../../../manifests/operator/attribution.yaml"), "utf8");
  const { stdout } = await plane.kubectl(["api-resources", "--api-group=admissionregistration.k8s.io"]);
  const isStable = /admissionregistration\.k8s\.io\/v1 .*MutatingAdmissionPolicy$/m.test(stdout);
  await kubectl(["apply", "-f", "-"], isStable ? policy : policy.replaceAll("k8s.io/v1", "k8s.io/v1beta1"));
  const after = await pollUntil("the policy is in force", 60_000, async () => (await isInForce()) === true);

  const asEve = ["-n", namespace, `--kubeconfig=${eve}`];
  const patchAsEve = (patch: object) =>
    kubectl(["patch", "vsw/quickstart", "--type=merge", "-p", JSON.stringify(patch), ...asEve]);
  const checkpoint = {
    apiVersion: apiVersionOf(swarmCheckpoints),
    kind: "SwarmCheckpoint",
    metadata: { name: "one", namespace },
    spec: { swarm: "quickstart" },
  };
  await kubectl(["create", "-f", "-"], JSON.stringify(checkpoint));
  await patchAsEve({ spec: { replicas: 7 } });
  const forged = { [restartAnnotation]: "now", [orderedByAnnotation]: "spec 2 admin\nrestart admin" };
  await patchAsEve({ metadata: { annotations: forged } });
  const names = await readAttribution(true);
  assert(names === "spec eve@bank.example, restart eve@bank.example, spec admin", names);
  await kubectl(["scale", "vsw/quickstart", "--replicas=5", "-n", namespace]);
  const unseen = await readAttribution(true);
  assert(/^spec kubectl or [\w-]+, restart eve@bank.example, /.test(unseen), unseen);
  await kubectl(["delete", "-f", "-"], isStable ? policy : policy.replaceAll("k8s.io/v1", "k8s.io/v1beta1"));
  await kubectl(["delete", "namespace", namespace, "--wait=false"]);
  return `${names}; in force after ${after} ms`;
}
