/** Autoscalers that follow a real Prometheus' metrics of the swarm, through the API's external metrics. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type ClientRequest, createServer } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { findFreePort, listenLocally } from "../../lib/testing/free-port.ts";
import { pollUntil } from "./api-clients-fixture.ts";
import { createHostService } from "./host-service.ts";
import { type Prometheus, startPrometheus } from "./monitoring/prometheus.ts";
import { buildScrapeJobs } from "./monitoring/prometheus-config.ts";
import { gateway, gatewayHost, namespace } from "./production-manifest-fixture.ts";
import type { LocalScenarioContext, ScenarioContext } from "./scenario-context.ts";
import { isReconciled } from "./swarm-watcher.ts";

const root = join(import.meta.dirname, "../..");
const seats = 8;
const scaleTimeoutMs = 120_000;
/** Number of open files for which the autoscaler wants four gateways. */
const openUploads = 60;

export async function testAutoscaling(context: LocalScenarioContext): Promise<string> {
  const { suite, watcher } = context;
  // One more series of the validators' queue depth: real load cannot hold a queue at a chosen length.
  let queued = 80_000;
  const queueExporter = createServer((_, response) => {
    response.setHeader("content-type", "text/plain; version=0.0.4");
    response.end(`ingress_queue_payments ${queued}\n`);
  });
  const queueExporterPort = await listenLocally(queueExporter);
  const [port, adapterPort] = await Promise.all([findFreePort(), findFreePort()]);
  const prometheus = await startScraper(context, port, queueExporterPort);
  let held: readonly ClientRequest[] = [];
  try {
    const scraped = await waitForAllTargets(prometheus);
    await serveMetrics(context, port, adapterPort);
    await suite.kubectl(["apply", "-n", namespace, "-f", "-"], JSON.stringify(loadAutoscalers()));
    held = holdUploadsOpen(context);
    const started = performance.now();
    const scaled = ["wait", "-n", namespace, `deployment/${gateway}`, "--for=jsonpath={.status.readyReplicas}=4"];
    await suite.kubectl([...scaled, `--timeout=${scaleTimeoutMs}ms`]);
    const gateways = Math.round(performance.now() - started);
    for (const one of held) one.destroy();

    queued = 90_000;
    const more = await watcher.waitFor("one more seat", scaleTimeoutMs, isReconciled(seats + 1));
    queued = 80_000;
    const back = await watcher.waitFor("the original seat count", scaleTimeoutMs, isReconciled(seats));
    return `${scraped} pods scraped; a fourth gateway ${gateways} ms after ${openUploads} files were under way; ${seats + 1} seats after ${more} ms, ${seats} after ${back} ms`;
  } finally {
    for (const one of held) one.destroy();
    await suite.kubectl(["delete", "hpa", "--all", "-n", namespace]);
    await prometheus.close();
    queueExporter.close();
  }
}

/** Starts a Prometheus outside the cluster, with the shipped scrape configuration and the scripted queue. */
async function startScraper(
  { cluster: { plane } }: LocalScenarioContext,
  port: number,
  exporterPort: number,
): Promise<Prometheus> {
  const queue = {
    job_name: "queue",
    static_configs: [{ targets: [`127.0.0.1:${exporterPort}`], labels: { namespace } }],
  };
  const config = { global: { scrape_interval: "2s" }, scrape_configs: [...buildScrapeJobs(plane.kubeconfig), queue] };
  return startPrometheus({ directory: join(plane.directory, "prometheus"), port, config, rules: { groups: [] } });
}

/** Waits until all validators, gateways and operators are scraped; resolves with their number. */
async function waitForAllTargets(prometheus: Prometheus): Promise<number> {
  const count = async () => (await prometheus.query('count(up{job!="queue"} == 1)'))[0]?.value ?? 0;
  const all = seats + 2 + 2;
  await pollUntil(`${all} pods scraped`, 30_000, async () => (await count()) >= all);
  const errors = await prometheus.scrapeErrors();
  assert(errors.length === 0, errors.join("\n"));
  return count();
}

/** Runs the Prometheus adapter on this host and registers it as an APIService. */
async function serveMetrics({ suite, cluster }: LocalScenarioContext, prometheus: number, port: number): Promise<void> {
  const { plane, host } = cluster;
  await plane.start("prometheus-adapter", [
    ...[`--bind-address=${host}`, `--secure-port=${port}`, `--cert-dir=${join(plane.directory, "adapter")}`],
    ...["lister", "authentication", "authorization"].map((use) => `--${use}-kubeconfig=${plane.kubeconfig}`),
    `--config=${join(root, "tools/monitoring/prometheus-adapter.yaml")}`,
    ...[`--prometheus-url=http://127.0.0.1:${prometheus}`, "--metrics-relist-interval=5s"],
  ]);
  const service = { name: "prometheus-adapter", namespace: "kube-system", port };
  await createHostService(suite, { ...service, host });
  const [group, version] = ["external.metrics.k8s.io", "v1beta1"];
  const apiService = {
    apiVersion: "apiregistration.k8s.io/v1",
    kind: "APIService",
    metadata: { name: `${version}.${group}` },
    spec: { group, version, service, insecureSkipTLSVerify: true, groupPriorityMinimum: 100, versionPriority: 100 },
  };
  await suite.kubectl(["apply", "-f", "-"], JSON.stringify(apiService));
  const registered = `apiservice/${version}.${group}`;
  await suite.kubectl(["wait", registered, "--for=condition=Available", "--timeout=60s"]);
}

/** manifests/autoscaling.yaml for the swarm of one cluster, without its long stabilization windows. */
function loadAutoscalers(): object {
  const text = readFileSync(join(root, "manifests/autoscaling.yaml"), "utf8")
    .replaceAll("frankfurt", "production")
    .replace("minReplicas: 1\n  maxReplicas: 2", "minReplicas: 8\n  maxReplicas: 16");
  const items = parseAllDocuments(text).map((document) => {
    const autoscaler = document.toJS();
    const soon = { stabilizationWindowSeconds: 0, policies: [{ type: "Pods", value: 4, periodSeconds: 5 }] };
    return { ...autoscaler, spec: { ...autoscaler.spec, behavior: { scaleUp: soon, scaleDown: soon } } };
  });
  return { apiVersion: "v1", kind: "List", items };
}

/** Starts sending files without ending them, like banks with slow connections. */
function holdUploadsOpen({ gateways, bank }: ScenarioContext): readonly ClientRequest[] {
  const agents = [...bank.clients.values()].map(
    ({ certificate: cert, key }) => new Agent({ ca: bank.authority.certificate, cert, key, servername: gatewayHost }),
  );
  return Array.from({ length: openUploads }, (_, n) => {
    const options = {
      agent: agents[n % agents.length],
      method: "POST",
      headers: { "content-type": "application/xml" },
    };
    const one = request(`https://${gateways[n % gateways.length]}/iso20022`, options);
    one.on("error", () => {});
    one.write("<Document");
    return one;
  });
}
