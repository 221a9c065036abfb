/** Autoscalers that follow a real Prometheus' metrics of the swarm, through the API's external metrics. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type ClientRequest, createServer } from "node:http";
import { Agent, request } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { must, reached } from "../api/suite.ts";
import { freePorts } from "../control-plane/control-plane.ts";
import { type Prometheus, startPrometheus } from "../monitoring/prometheus.ts";
import { scrapedBy } from "../monitoring/quick.ts";
import { programs } from "../programs/build.ts";
import { gateway, gatewayHost, namespace } from "./bank.ts";
import { serviceTo } from "./outside.ts";
import type { OwnScene, Scene } from "./scene.ts";
import { isWhole } from "./swarm.ts";

const root = join(import.meta.dirname, "../..");
const seats = 8;
const reachedMs = 120_000;
/** Number of open files for which the autoscaler wants four gateways. */
const files = 60;

export async function autoscaling(scene: OwnScene): Promise<string> {
  const { suite, followed } = scene;
  // A metric of the bank's own.
  let institutions = 480;
  const own = createServer((_, response) => {
    response.setHeader("content-type", "text/plain; version=0.0.4");
    response.end(`settlement_institutions_online ${institutions}\n`);
  });
  await once(own.listen(0, "127.0.0.1"), "listening");
  const [port, adapterPort] = await freePorts();
  const prometheus = await watch(scene, port, (own.address() as AddressInfo).port);
  let held: readonly ClientRequest[] = [];
  try {
    const scraped = await everyPodIsScraped(prometheus);
    await serveMetrics(scene, port, adapterPort);
    await suite.kubectl(["apply", "-n", namespace, "-f", "-"], JSON.stringify(autoscalers()));
    held = holdFiles(scene);
    const started = performance.now();
    const scaled = ["wait", "-n", namespace, `statefulset/${gateway}`, "--for=jsonpath={.status.readyReplicas}=4"];
    await suite.kubectl([...scaled, `--timeout=${reachedMs}ms`]);
    const gateways = Math.round(performance.now() - started);
    for (const one of held) one.destroy();

    institutions = 540;
    const more = await followed.reached("a seat more", reachedMs, isWhole(seats + 1));
    institutions = 480;
    const back = await followed.reached("the seats there were", reachedMs, isWhole(seats));
    return `${scraped} pods scraped; a fourth gateway ${gateways} ms after ${files} files were under way; ${seats + 1} seats after ${more} ms, ${seats} after ${back} ms`;
  } finally {
    for (const one of held) one.destroy();
    await suite.kubectl(["delete", "hpa", "--all", "-n", namespace]);
    await prometheus.close();
    own.close();
  }
}

/** Starts a Prometheus outside the cluster, with the shipped scrape configuration and the bank's own metric. */
async function watch({ cluster: { plane } }: OwnScene, port: number, own: number): Promise<Prometheus> {
  const { prometheus } = await programs(["prometheus"], console.log);
  const bank = { job_name: "bank", static_configs: [{ targets: [`127.0.0.1:${own}`], labels: { namespace } }] };
  const config = { global: { scrape_interval: "2s" }, scrape_configs: [...scrapedBy(plane.kubeconfig), bank] };
  return startPrometheus({
    ...{ binary: prometheus, directory: join(plane.directory, "prometheus"), port },
    ...{ config, rules: { groups: [] } },
  });
}

/** Waits until all validators, gateways and operators are scraped; resolves with their number. */
async function everyPodIsScraped(prometheus: Prometheus): Promise<number> {
  const count = async () => (await prometheus.query('count(up{job!="bank"} == 1)'))[0]?.value ?? 0;
  const all = seats + 2 + 2;
  await reached(`${all} pods scraped`, 30_000, async () => (await count()) >= all);
  const troubles = await prometheus.troubles();
  must(troubles.length === 0, troubles.join("\n"));
  return count();
}

/** Runs the Prometheus adapter on this machine and registers it as a part of the API. */
async function serveMetrics({ suite, cluster }: OwnScene, prometheus: number, port: number): Promise<void> {
  const { plane, host } = cluster;
  await plane.start("prometheus-adapter", [
    ...[`--bind-address=${host}`, `--secure-port=${port}`, `--cert-dir=${join(plane.directory, "adapter")}`],
    ...["lister", "authentication", "authorization"].map((use) => `--${use}-kubeconfig=${plane.kubeconfig}`),
    `--config=${join(root, "tools/monitoring/prometheus-adapter.yaml")}`,
    ...[`--prometheus-url=http://127.0.0.1:${prometheus}`, "--metrics-relist-interval=5s"],
  ]);
  const service = { name: "prometheus-adapter", namespace: "kube-system", port };
  await serviceTo(suite, { ...service, host });
  const [group, version] = ["external.metrics.k8s.io", "v1beta1"];
  const part = {
    apiVersion: "apiregistration.k8s.io/v1",
    kind: "APIService",
    metadata: { name: `${version}.${group}` },
    spec: { group, version, service, insecureSkipTLSVerify: true, groupPriorityMinimum: 100, versionPriority: 100 },
  };
  await suite.kubectl(["apply", "-f", "-"], JSON.stringify(part));
  const registered = `apiservice/${version}.${group}`;
  await suite.kubectl(["wait", registered, "--for=condition=Available", "--timeout=60s"]);
}

/** manifests/autoscaling.yaml without its long pauses between two steps. */
function autoscalers(): object {
  const text = readFileSync(join(root, "manifests/autoscaling.yaml"), "utf8");
  const items = parseAllDocuments(text).map((document) => {
    const autoscaler = document.toJS();
    const soon = { stabilizationWindowSeconds: 0, policies: [{ type: "Pods", value: 4, periodSeconds: 5 }] };
    return { ...autoscaler, spec: { ...autoscaler.spec, behavior: { scaleUp: soon, scaleDown: soon } } };
  });
  return { apiVersion: "v1", kind: "List", items };
}

/** Starts sending files without ending them, like banks with slow connections. */
function holdFiles({ gateways, ca, bank }: Scene): readonly ClientRequest[] {
  const agents = [...bank.clients.values()].map(
    ({ certificate: cert, key }) => new Agent({ ca, cert, key, servername: gatewayHost }),
  );
  return Array.from({ length: files }, (_, n) => {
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
