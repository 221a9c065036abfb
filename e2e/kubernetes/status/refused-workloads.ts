/** What the real controllers say about pods that a quota refuses, as the operator reads it. */
import { expect } from "vitest";
import { patienceMs } from "../../../operator/api/progress.ts";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import { deployments, statefulSets } from "../../../operator/kube/kinds.ts";
import { pathOf, readObject } from "../../../operator/kube/object-types-and-accessors.ts";
import { workloadProgress } from "../../../operator/objects/workload-progress.ts";
import { fetchWarning } from "../../../operator/observe/warning-events.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { eventually } from "../../../testkit/wait.ts";
import type { Suite } from "../api-clients-fixture.ts";

const namespace = "refused";

/** Call it before the devnet's kubelet starts, which would act for these controllers. */
export async function testRefusedWorkloads({ plane, api, kubectl, send }: Suite<ControlPlane>): Promise<string> {
  await kubectl(["create", "namespace", namespace]);
  await kubectl(["wait", "-n", namespace, "--for=create", "serviceaccount/default", "--timeout=60s"]);
  await kubectl(["create", "quota", "ample", "-n", namespace, "--hard=requests.memory=100Gi"]);
  await kubectl(["wait", "-n", namespace, "--for=jsonpath={.status.used}", "quota/ample", "--timeout=120s"]);
  const flags = [`--kubeconfig=${plane.kubeconfig}`, "--secure-port=0", "--leader-elect=false"];
  const controllers = await plane.start("kube-controller-manager", [
    ...flags,
    "--controllers=deployment,replicaset,statefulset",
  ]);
  const messages: string[] = [];
  for (const kind of [deployments, statefulSets]) {
    const labels = { app: kind.plural };
    const template = { metadata: { labels }, spec: { containers: [{ name: "own", image: "none" }] } };
    const spec = { selector: { matchLabels: labels }, template };
    const object = { apiVersion: "apps/v1", kind: kind.kind, metadata: { name: "w" }, spec };
    bodyOf(await send("POST", pathOf(kind, namespace), object));
    await eventually(async () => {
      const workload = readObject(kind, bodyOf(await send("GET", pathOf(kind, namespace, "w"))))!;
      const warning = await fetchWarning(api, workload, new AbortController().signal);
      const around = { pods: [], claims: [], now: Date.now() + patienceMs.refusal, warningOf: () => warning };
      const { state, message } = workloadProgress(workload, around);
      expect([state, message]).toEqual(["Failed", expect.stringContaining("failed quota: ample")]);
      messages.push(message);
    }, 120_000);
  }
  await controllers.kill("SIGKILL");
  await kubectl(["delete", "-n", namespace, "deployments,statefulsets", "--all"]);
  return messages.join(" ");
}
