import { join } from "node:path";
import { type ApiClient, createApiClient } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { KubeConfig } from "../../operator/kube/kube-config.ts";
import { isRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { root } from "../../tools/image/bundle.ts";
import { type ControlPlane, startControlPlane } from "./control-plane.ts";

/** Resolves when the CRDs are served. */
export async function startRealControlPlane(): Promise<ControlPlane & { readonly api: ApiClient }> {
  const plane = await startControlPlane({
    // The devnet's kubelet does the work of the others.
    controllerFlags: ["--controllers=disruption,garbagecollector,serviceaccount,root-ca-cert-publisher"],
  });
  for (const command of [
    ["create", "-f", join(root, "crds")],
    ["wait", "--for=condition=Established", "crd", "--all"],
  ]) {
    const { code, stderr } = await plane.kubectl(command);
    if (code !== 0) throw new Error(stderr);
  }
  const config = new KubeConfig();
  config.loadFromFile(plane.kubeconfig);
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
