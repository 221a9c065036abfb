/**
 * The plugin's commands on a swarm behind a real API server, as a user with few rights. The pods are processes of this
 * machine, but the plugin does not know that: it reaches them only through the API server.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, symlinkSync } from "node:fs";
import { createServer } from "node:https";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { beforeAll, expect } from "vitest";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { configOfFile } from "../../../operator/kube/kube-config.ts";
import { browserTimeoutMs, openBrowser } from "../../../testkit/browser.ts";
import { consoleRoute } from "../../../testkit/console-route.ts";
import { issueClient, issueServer } from "../../../testkit/control-plane/certificates.ts";
import type { PlaneForDevnet } from "../../../testkit/control-plane/devnet-node.ts";
import { servePortForwarding } from "../../../testkit/control-plane/port-forward-server.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { lazy, scenario, useCleanup } from "../../../testkit/scenario.ts";
import { root } from "../../../tools/image/bundle.ts";
import { applyQuickstart } from "../api/operated-swarm.ts";
import type { Suite } from "../api-clients-fixture.ts";
import { uetr } from "./first-proof.ts";
import { createMeshedApi } from "./intermediaries.ts";

type Defer = ReturnType<typeof useCleanup>;
type Rule = readonly [verbs: string, resources: string, name?: string];

/** As docs/reference/cli.md lists them. */
const toFind: readonly Rule[] = [["list", "validatorswarms,pods"]];
const toReadCertificate: Rule = ["get", "secrets", "quickstart-reader-tls"];
const toReach: readonly Rule[] = [...toFind, toReadCertificate, ["get,create", "pods/portforward"]];
const toFollow: readonly Rule[] = [...toReach, ["list,watch", "validatorswarms,pods,configmaps"]];
const toCheck: readonly Rule[] = [...toFollow, ["get", "pods/log"], ["get", "secrets"]];
const toKillPods: readonly Rule[] = [...toCheck, ["create,list,watch,delete", "podchaos"]];

/** Lets the API server forward ports to the nodes of the devnet's kubelet. */
async function serveKubeletApi({ plane, kubectl, send }: Suite<PlaneForDevnet>, defer: Defer): Promise<void> {
  const { certificate: cert, key } = await issueServer(plane.authority, "kubelet", [], ["127.0.0.1"]);
  const server = createServer({ cert, key });
  servePortForwarding(server);
  defer(() => server.close());
  const status = { daemonEndpoints: { kubeletEndpoint: { Port: await listenLocally(server) } } };
  for (const node of (await kubectl(["get", "nodes", "-o", "jsonpath={.items[*].metadata.name}"])).split(" "))
    expect(await send("PATCH", `/api/v1/nodes/${node}/status`, { status })).toMatchObject({ kind: "ok" });
}

/** Returns its URL. */
async function serveMeshedApi({ authority, kubeconfig }: PlaneForDevnet, user: string, defer: Defer): Promise<string> {
  const own = await issueServer(authority, "mesh", [], ["127.0.0.1"]);
  const { certificate: cert, key } = await issueClient(authority, user);
  const client = { cert, key, ca: authority.certificate };
  const server = createMeshedApi({ cert: own.certificate, key: own.key }, configOfFile(kubeconfig).server, client);
  defer(() => void server.close());
  return `https://127.0.0.1:${await listenLocally(server)}`;
}

/** Returns the options of a shell whose kubectl has the plugin, and a user with only these rights. */
async function shellOf(
  { plane, kubectl }: Suite<PlaneForDevnet>,
  directory: string,
  user: string,
  rules: readonly Rule[],
) {
  const rulesOf = ([verbs, resources, name]: Rule) => ({
    apiGroups: ["", "validatorswarm.io", "chaos-mesh.org"],
    verbs: verbs.split(","),
    resources: resources.split(","),
    resourceNames: name && [name],
  });
  const role = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", metadata: { name: user } };
  await kubectl(["create", "-f", "-"], JSON.stringify({ ...role, rules: rules.map(rulesOf) }));
  await kubectl(["create", "rolebinding", user, "--role", user, "--user", user]);
  const PATH = [join(directory, "bin"), dirname(install("kubectl")), dirname(process.execPath), "/usr/bin"].join(":");
  const options = { cwd: directory, env: { PATH, HOME: directory, KUBECONFIG: await plane.kubeconfigFor(user) } };
  async function swarm(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runProcess("kubectl", ["swarm", ...args], options);
    return `${code}: ${stdout}${stderr}`;
  }
  return { options, swarm };
}

type Shell = Awaited<ReturnType<typeof shellOf>>;

export function defineCommandScenarios(suite: Suite<PlaneForDevnet>, directory: string): void {
  const defer = useCleanup();
  const as = (user: string, ...rules: readonly Rule[]) => shellOf(suite, directory, user, rules);
  beforeAll(async () => {
    mkdirSync(join(directory, "bin"));
    symlinkSync(join(root, "cli/main.ts"), join(directory, "bin/kubectl-swarm"));
    await applyQuickstart(suite, directory, defer);
    await suite.kubectl(["wait", "--for=condition=Ready", "vsw/quickstart", "--timeout=10m"]);
    await suite.kubectl(["wait", "--for=condition=Available", "deployment/quickstart-gateway", "--timeout=10m"]);
    await serveKubeletApi(suite, defer);
  });
  const pay = lazy(async () => {
    const { swarm } = await as("payer", ...toReach, ["get", "secrets", "quickstart-institutions"]);
    expect(await swarm("submit", "--today", join(root, "manifests/samples/first-payment.xml"))).toMatch(/^0: .*ACSC/);
  });

  scenario("a payment's proof is fetched, verified and refreshed, and an anchor is made", async () => {
    await pay();
    const { swarm } = await as("auditor", ...toReach, ["get", "configmaps"]);
    expect(await swarm("proof", "fetch", uetr, "-o", "proof.bin")).toMatch(/^0: proof.bin: \d+ bytes/);
    expect(await swarm("proof", "verify", "proof.bin")).toMatch(/^0: VALID/);
    expect(await swarm("proof", "anchor", "create", "anchor.json")).toMatch(/^0: /);
    expect(await swarm("proof", "refresh", "proof.bin", "--anchor", "anchor.json")).toMatch(/^0: /);
  });

  scenario("a missing right is named", async () => {
    const viewer = await as("viewer", ...toFind);
    expect(await viewer.swarm("proof", "fetch", uetr)).toMatch(/^4: .*User "viewer" cannot get resource "secrets"/);
    expect(await viewer.swarm("console")).toMatch(/^4: You lack .*\n {2}watch on validatorswarms.*pods\/portforward/s);
    const reader = await as("reader", ...toFind, toReadCertificate);
    expect(await reader.swarm("proof", "fetch", uetr)).toMatch(
      /^4: .*User "reader" cannot \w+ resource "pods\/portforward"/,
    );
  });

  scenario("chaos reaches the namespace's only swarm, and says what it lacks", async () => {
    const careless = await as("careless", ...toCheck, ["create,list,watch", "podchaos"]);
    expect(await careless.swarm("chaos", "pod-kill")).toMatch(/^4: .*\n {2}delete on podchaos.chaos-mesh.org\n$/);
    const { swarm } = await as("tester", ...toKillPods);
    const answer = await swarm("chaos", "pod-kill", "pod-failure", "--region", "ap-south=mars");
    expect(answer).toMatch(/^2: Nothing was injected in namespace default of context local /);
    expect(answer).toContain("PodChaos pod-kill: the cluster has no PodChaos: is Chaos Mesh installed?");
    expect(answer).toContain("pod-failure names region mars, but swarm quickstart has ");
  });

  scenario("chaos reaches validators behind a mesh's proxy", async () =>
    testChaosInMesh(await as("meshed", ...toKillPods), await serveMeshedApi(suite.plane, "meshed", defer)),
  );

  scenario("the console shows the swarm to a user who can change nothing", async () =>
    testConsole(await as("watcher", ...toFollow), pay, defer),
  );
}

async function testChaosInMesh({ options, swarm }: Shell, server: string): Promise<void> {
  const listPods = ["get", "--raw", "/api/v1/namespaces/default/pods", "--server", server];
  expect((await runProcess("kubectl", listPods, options)).stdout).toContain('"containers":[{"name":"proxy"');
  // The runner has read the validators' status and found a payer: only Chaos Mesh is missing.
  expect(await swarm("chaos", "pod-kill", "--server", server)).toMatch(
    /^2: Nothing was injected in .*\n.*is Chaos Mesh installed\?\n$/,
  );
}

async function testConsole({ options }: Shell, pay: () => Promise<void>, defer: Defer): Promise<void> {
  const child = spawn("kubectl", ["swarm", "console"], { ...options, stdio: ["ignore", "pipe", "inherit"] });
  defer(() => child.kill("SIGKILL"));
  const ended = once(child, "exit");
  const [url] = await Promise.race([once(createInterface(child.stdout), "line"), ended]);
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/\?token=[\w-]{32}$/);
  expect((await fetch(new URL("/events", url))).status).toBe(401);
  const decision = await fetch(consoleRoute(url, `/desks/QSWADEFFXXX/${"0".repeat(32)}/release`), { method: "POST" });
  expect(decision.status).toBe(405);

  await using browser = await openBrowser();
  const page = await browser.newPage({ viewport: { width: 1440, height: 1000 } });
  page.setDefaultTimeout(browserTimeoutMs);
  await page.goto(url);
  await page.getByText("Settling, every seat votes").waitFor();
  await page.getByText("local / default").waitFor();
  await pay();
  await page.locator("#proof-input").fill(uetr);
  await page.keyboard.press("Enter");
  await page.getByText("This payment is settled: every link holds.").waitFor();
  await page.screenshot({ path: join(root, ".cache/cluster-console.png"), fullPage: true });
  child.kill("SIGINT");
  expect(await ended).toEqual([0, null]);
}
