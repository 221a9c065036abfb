/**
 * The devnet's operator, connected over HTTP. It kills itself after some writes on which the next plan depends, and
 * prints the last. Arguments: the swarm's name, the kubeconfig, the first port for pods, and the number of writes.
 */
import { writeSync } from "node:fs";
import { createAddresses } from "../../../devnet/addresses.ts";
import { startDevnetOperator } from "../../../devnet/operator.ts";
import { openPortAllocator } from "../../../devnet/port-allocator.ts";
import { type ApiClient, createApiClient } from "../../../operator/kube/api-client.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { validatorSwarms } from "../../../operator/kube/kinds.ts";
import { configOfFile } from "../../../operator/kube/kube-config.ts";
import { createMetrics } from "../../../operator/kube/metrics.ts";
import { isRecord, pathOf, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { operatorName } from "../../../operator/objects/names.ts";

// It ends with the test, however that ends.
process.stdin.resume().on("end", () => process.exit(1));

const namespace = "default";
const [swarm = "", kubeconfig = "", base, writes] = process.argv.slice(2);
let writesLeft = Number(writes);
// The client library's own parser loads 17 MB of models, which would take half of the time of each of a hundred starts.
const api = createApiClient({ config: configOfFile(kubeconfig), clock: systemClock, userAgent: operatorName });
const path = pathOf(validatorSwarms, namespace, swarm);
const memoryOf = (object: unknown) => {
  const status = isRecord(object) ? object["status"] : undefined;
  return JSON.stringify(isRecord(status) ? status["stateVersion"] : undefined);
};
const signal = new AbortController().signal;
const deadlineMs = 10_000;
const now = await api.request({ method: "GET", path, signal, deadlineMs });
let memory = now.kind === "ok" ? memoryOf(now.body) : "";

/** Events, leases and explanations: no plan depends on them. */
const isInformational = (to: string) => /\/(events|leases)(\/|$)|-(explain|anchor)$/.test(to);

const versionOf = (object: unknown) => (isRecord(object) ? textAt(object["metadata"], "resourceVersion") : "");

const crashingApi: ApiClient = {
  ...api,
  async request(request) {
    const { method } = request;
    if (method === "GET" || isInformational(request.path)) return api.request(request);
    const found = await api.request({ method: "GET", path: request.path.replace(/\/status$/, ""), signal, deadlineMs });
    const answer = await api.request(request);
    if (answer.kind === "failed") return answer;
    // A patch that changed nothing does not count as a write.
    if (method === "PATCH" && found.kind === "ok" && versionOf(found.body) === versionOf(answer.body)) return answer;
    if (request.path === `${path}/status`) {
      if (memoryOf(answer.body) === memory) return answer;
      memory = memoryOf(answer.body);
    }
    writesLeft -= 1;
    if (writesLeft > 0) return answer;
    writeSync(1, `${method} ${request.path.split("/").slice(-2).join("/")}\n`);
    process.kill(process.pid, "SIGKILL");
    return answer;
  },
};

const operator = await startDevnetOperator({
  api: crashingApi,
  namespace,
  addresses: createAddresses(openPortAllocator({ file: "operator-ports.json", base: Number(base) })),
  direct: true,
  secured: true,
  kubeconfig,
  metrics: createMetrics(),
  // The process lives only for seconds, and first needs every validator's report.
  reporting: { roundEveryMs: 200 },
});
await operator.done;
