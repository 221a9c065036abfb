/** A real control plane whose nodes are those of the devnet's kubelet. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { type ApiClient, createApiClient } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { configOfFile } from "../../operator/kube/kube-config.ts";
import { isRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { root } from "../../tools/image/bundle.ts";
import { eventually } from "../wait.ts";
import { type ControlPlane, startControlPlane } from "./control-plane.ts";
import { packagedKubernetes } from "./kubernetes.ts";

export interface PlaneForDevnet extends ControlPlane {
  /** The client for the devnet's kubelet. */
  readonly api: ApiClient;
}

/** Resolves when the CRDs are served. */
export async function startRealControlPlane(
  kubernetes = packagedKubernetes,
  moreControllers: readonly string[] = [],
): Promise<PlaneForDevnet> {
  const plane = await startControlPlane({
    kubernetes,
    // The devnet's kubelet does the work of the others.
    controllerFlags: [
      `--controllers=${["disruption,garbagecollector,serviceaccount,root-ca-cert-publisher", ...moreControllers]}`,
    ],
  });
  async function kubectl(...args: readonly string[]): Promise<void> {
    const { code, stderr } = await plane.kubectl(args);
    assert(code === 0, stderr);
  }
  await kubectl("apply", "--server-side", "-f", join(root, "crds"));
  // This fails at once for a definition that has no conditions yet.
  await eventually(() => kubectl("wait", "--for=condition=Established", "crd", "--all"));
  const config = configOfFile(plane.kubeconfig);
  return { ...plane, api: adaptForKubelet(createApiClient({ config, clock: systemClock, userAgent: "site" })) };
}

/** Binds pods by the subresource, and leaves the status of disruption budgets to the real controller. */
function adaptForKubelet(api: ApiClient): ApiClient {
  return {
    ...api,
    request(request) {
      const { body, ...rest } = request;
      const { method, path } = request;
      if (/poddisruptionbudgets\/.+\/status$/.test(path)) return api.request({ ...rest, method: "GET" });
      if (body && path.endsWith("/status"))
        return api.request({ ...rest, body: { ...body, value: admitResizing(path, body.value) } });
      const node = method === "PATCH" && isRecord(body?.value) ? textAt(body.value["spec"], "nodeName") : "";
      if (node === "") return api.request(request);
      const value = {
        apiVersion: "v1",
        kind: "Binding",
        metadata: { name: path.split("/").at(-1) },
        target: { name: node },
      };
      return api.request({
        ...rest,
        method: "POST",
        path: `${path}/binding`,
        body: { type: "application/json", value },
      });
    },
  };
}

/** Adds to a status what the API server demands before it lets a pod be resized. */
function admitResizing(path: string, patch: unknown): unknown {
  const copy = JSON.parse(JSON.stringify(patch));
  if (path.startsWith("/api/v1/nodes/")) copy.status.allocatable = { cpu: "64", memory: "256Gi", pods: "110" };
  for (const container of copy.status?.containerStatuses ?? []) container.resources = {};
  return copy;
}
