/**
 * Renders, installs, upgrades and uninstalls the Helm chart on a real API server; the operator runs with the chart's
 * RBAC permissions.
 */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, readdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { parse, parseAllDocuments, stringify } from "yaml";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import { pods } from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  numberAt,
  pathOf,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { mainContainer } from "../../../operator/objects/containers.ts";
import packageJson from "../../../package.json" with { type: "json" };
import { install } from "../../../testkit/programs/programs.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { eventually } from "../../../testkit/wait.ts";
import { startOperatorProcess, writeAccountKubeconfig } from "../api/operator-process.ts";
import { pollUntil, type Suite } from "../api-clients-fixture.ts";
import { testEditorPolicy } from "./editor-policy.ts";

const root = join(import.meta.dirname, "../../..");
const source = join(root, "charts/validator-swarm");
const release = "validator-swarm";
const account = `${release}-operator`;
const namespace = "validator-swarm-system";
const swarmNamespace = "bank";

/** Sets every value of the chart. */
const allValues = {
  image: { repository: "registry.bank.example/validator-swarm", digest: `sha256:${"ab".repeat(32)}` },
  imagePullSecrets: [{ name: "registry" }],
  namespaces: ["payments", "treasury"],
  replicas: 3,
  leaseName: "swarms-of-two",
  logLevel: "debug",
  extraEnv: [{ name: "HTTPS_PROXY", value: "http://proxy.bank.example:3128" }],
  podLabels: { team: "payments" },
  podAnnotations: { "sidecar.istio.io/inject": "false" },
  serviceAccount: { annotations: { "eks.amazonaws.com/role-arn": "arn:aws:iam::1:role/swarm" } },
  certificateSecret: "operator-certificate",
  nodeSelector: { "node-role.kubernetes.io/control-plane": "" },
  tolerations: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }],
  affinity: { podAntiAffinity: {} },
  priorityClassName: "system-cluster-critical",
  imagePolicy: { repositories: ["registry.bank.example/validator-swarm"] },
  editorPolicy: {
    endpoints: ["kafka.bank.example:9093"],
    buckets: ["EU:https://s3.bank.example/archive"],
    bankEndpoints: ["QSWADEFFXXX:https://hooks.bank.example"],
    clusterIssuers: ["bank"],
    podAnnotations: ["bank.example"],
  },
  monitoring: { enabled: true, runbooks: "https://bank.example/runbooks", labels: { release: "prometheus" } },
};

export function defineChartScenarios(suite: Suite): void {
  const { plane, kubectl } = suite;
  async function helm(...args: readonly string[]): Promise<string> {
    const env = { HOME: plane.directory, KUBECONFIG: plane.kubeconfig, PATH: process.env["PATH"] };
    const { code, stdout, stderr } = await runProcess(install("helm"), args, { env, timeout: 120_000 });
    assert(code === 0, `helm ${args.join(" ")}: ${stderr || stdout}`);
    return stdout;
  }
  const all = join(plane.directory, "everything.yaml");
  writeFileSync(all, stringify(allValues));

  // The packaged chart, in which files replace the link to the definitions.
  const packed = join(plane.directory, `${release}-${packageJson.version}.tgz`);
  const render = (name: string, template: string, ...args: readonly string[]) =>
    helm("template", name, packed, "--show-only", `templates/${template}`, ...args);
  const installChart = () => helm("upgrade", "--install", "--reset-values", release, packed, "-n", namespace);
  beforeAll(async () => {
    await helm("package", source, "--destination", plane.directory);
    for (const each of [namespace, swarmNamespace]) await kubectl(["create", "namespace", each]);
    await kubectl(["label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted"]);
  });

  scenario("helm lint --strict and package; invalid values are rejected", async () => {
    await helm("lint", "--strict", source);
    await helm("lint", "--strict", source, "--values", all);
    for (const wrong of ["replicas=0", "replica=3", "image.digest=latest"])
      await expect(helm("template", release, packed, "--set", wrong)).rejects.toThrow(/schema/i);
    return "with the defaults and with every value";
  });

  scenario("it installs what the plain manifests install", async () => {
    const plain = ["--set", "crds.enabled=false"];
    const cluster = await helm("template", release, packed, "-n", namespace, ...plain);
    assertSameObjects(cluster, readFileSync(join(root, "manifests/operator/cluster.yaml"), "utf8"));
    const one = await helm("template", release, packed, "-n", "payments", ...plain, "--set", "namespaces={payments}");
    const manifest = readFileSync(join(root, "manifests/operator/namespace.yaml"), "utf8");
    assertSameObjects(one, manifest.replace("$(POD_NAMESPACE)", "payments"));
    return "for a whole cluster and for one namespace";
  });

  scenario("alerts and dashboards are monitoring/'s, and lead to the runbooks where they are served", async () => {
    const rendered = await render(release, "monitoring.yaml", "--values", all);
    const here = (file: string) =>
      readFileSync(join(root, "tools/monitoring", file), "utf8").replaceAll(
        /\/d\/swarm-runbooks\?viewPanel=\d+&section=/g,
        `${allValues.monitoring.runbooks}#`,
      );
    const objects = parseAllDocuments(rendered).map((document) => document.toJS());
    const specs = parseAllDocuments(here("prometheus-operator.yaml")).map((document) => document.toJS().spec);
    const dashboards = readdirSync(join(root, "tools/monitoring/dashboards")).map((file) => ({
      [file]: here(`dashboards/${file}`),
    }));
    // Helm sorts objects by kind.
    const wanted = [...dashboards, ...specs];
    const found = objects.map(({ spec, data }) => spec ?? data);
    expect(found).toEqual(wanted);
    const grafana = "https://grafana.bank.example/d/swarm-runbooks";
    const values = `monitoring.enabled=true,monitoring.runbooks=${grafana}`;
    expect(await render(release, "monitoring.yaml", "--set", values)).toContain(`runbook_url: ${grafana}?viewPanel=`);
    return `${objects.length} objects`;
  });

  scenario("each release has its own lease, even in a shared namespace", async () => {
    const leaseOf = async (name: string, ...args: readonly string[]) => {
      const rendered = await render(name, "deployment.yaml", "-n", "bank", ...args);
      return /name: SWARM_LEASE_NAME\n\s+value: "(\S+)"/.exec(rendered)?.[1];
    };
    const leases = [await leaseOf("one"), await leaseOf("two"), await leaseOf("two", "--values", all)];
    assert(leases.join() === `one-operator,two-operator,${allValues.leaseName}`, leases.join());
    return leases.join(", ");
  });

  scenario("installed with every value in two namespaces, and uninstalled", async () => {
    for (const each of allValues.namespaces) await kubectl(["create", "namespace", each]);
    // The server does not know PodMonitors.
    const args = ["-n", "payments", "--values", all, "--set", "monitoring.enabled=false,crds.enabled=false"];
    await helm("install", "all", packed, ...args);
    await helm("uninstall", "all", "-n", "payments");
    return "accepted";
  });

  scenario("installed; its pods pass the restricted standard, its operator leads, helm test", async () => {
    await installChart();
    const listPods = () => suite.send("GET", pathOf(pods, namespace));
    await pollUntil(
      "both pods are admitted",
      30_000,
      async () => arrayAt(bodyOf(await listPods()), "items").length === 2,
    );
    const kubeconfig = await writeAccountKubeconfig(suite, namespace, account);
    const args = ["--image", "validator-swarm:e2e", "--lease-namespace", namespace];
    const operator = startOperatorProcess(plane.directory, account, kubeconfig, args);
    try {
      const ms = await pollUntil("it leads", 60_000, operator.isLeader);
      // The Service only sends requests to ready pods.
      const ready = `http://127.0.0.1:${operator.port()}/readyz`;
      await pollUntil("it is ready", 30_000, async () => (await fetch(ready)).ok);
      await runHelmTestPod(suite, ready, helm("test", release, "-n", namespace, "--timeout", "60s"));
      // For a new definition the server first prepares its storage, and answers watches with 429 until then.
      const isThrottled = (line: unknown) => numberAt(line, "status") === 429;
      const problems = operator.lines().filter((line) => textAt(line, "level") !== "info" && !isThrottled(line));
      assert(problems.length === 0, JSON.stringify(problems.slice(0, 3)));
      return `led after ${ms} ms`;
    } finally {
      await operator.kill("SIGKILL");
    }
  });

  scenario("swarm editors are limited to the allowlists; existing values stay valid", async () => {
    await installChart();
    return testEditorPolicy(suite, swarmNamespace, (values) =>
      helm("upgrade", release, packed, "-n", namespace, "--set", values),
    );
  });

  scenario("an upgrade updates the CRDs and preserves swarms", async () => {
    const uid = await installWithSwarm();
    const next = join(plane.directory, "next");
    // Node always copies a link to a directory as a link, so writing below it would change the repository's own files.
    cpSync(source, next, { recursive: true, filter: (path) => path !== join(source, "files/crds") });
    cpSync(realpathSync(join(source, "files/crds")), join(next, "files/crds"), { recursive: true });
    const file = join(next, "files/crds/validatorswarms.yaml");
    const definition = parse(readFileSync(file, "utf8"));
    definition.spec.names.shortNames.push("swarm");
    writeFileSync(file, JSON.stringify(definition));
    await helm("upgrade", release, next, "-n", namespace, "--set", "image.tag=next");
    await pollUntil("the new name is served", 30_000, async () => {
      const { code } = await plane.kubectl(["get", "-n", swarmNamespace, "swarm/quickstart"]);
      return code === 0;
    });
    assert((await uidOf()) === uid, "the swarm was recreated");
    const image = await kubectl(["get", "-n", namespace, `deploy/${account}`, "-o", "jsonpath={..image}"]);
    assert(image === "validator-swarm:next", image);
    return "a short name of its definition is new; the swarm has its uid";
  });

  scenario("uninstalled, swarms and definitions stay; installed again, it takes them over", async () => {
    const uid = await installWithSwarm();
    await helm("uninstall", release, "-n", namespace);
    assert((await uidOf()) === uid, "the swarm was recreated");
    const { code } = await plane.kubectl(["get", "-n", namespace, `deploy/${account}`]);
    assert(code !== 0, "the operator is still there");
    await helm("install", release, packed, "-n", namespace);
    assert((await uidOf()) === uid, "the swarm was recreated");
    await helm("uninstall", release, "-n", namespace);
    return `uid ${uid}`;
  });

  /** Returns the swarm's uid. */
  async function installWithSwarm(): Promise<string> {
    await installChart();
    // A new definition is served after a moment.
    await eventually(() => kubectl(["apply", "-n", swarmNamespace, "-f", join(root, "manifests/quickstart.yaml")]));
    return uidOf();
  }

  function uidOf(): Promise<string> {
    return kubectl(["get", "-n", swarmNamespace, "vsw/quickstart", "-o", "jsonpath={.metadata.uid}"]);
  }
}

/** Runs the container of `helm test` against the operator on this machine, as a kubelet would. */
async function runHelmTestPod({ send }: Suite, url: string, done: Promise<string>): Promise<void> {
  const pod = pathOf(pods, namespace, `${release}-ready`);
  done.catch(() => {});
  let found: JsonRecord = {};
  await pollUntil("the test's pod", 30_000, async () => {
    const answer = await send("GET", pod);
    if (answer.kind === "ok") found = answer.body;
    return answer.kind === "ok";
  });
  const container = mainContainer(found);
  const [, ...args] = arrayAt(container, "command").map(String);
  const env = { URL: url };
  const code = await new Promise((resolve) =>
    execFile(process.execPath, args, { env }, (error) => resolve(error === null ? 0 : error.code)),
  );
  bodyOf(await send("PATCH", `${pod}/status`, { status: { phase: code === 0 ? "Succeeded" : "Failed" } }));
  await done;
}

/** Labels that Helm adds; below, kinds of objects that only the chart or only the manifests have. */
const helmLabels = /^(helm\.sh\/chart|app\.kubernetes\.io\/(instance|version|managed-by))$/;
const chartOnly = ["Service"];
const manifestOnly = ["Namespace"];

function assertSameObjects(rendered: string, manifest: string): void {
  const read = (text: string, without: readonly string[]) =>
    new Map(
      parseAllDocuments(text)
        .map((document): unknown => document.toJS())
        .filter(isRecord)
        .filter((object) => !without.includes(textAt(object, "kind")))
        .map((object) => [`${textAt(object, "kind")} ${textAt(object["metadata"], "name")}`, normalizeObject(object)]),
    );
  expect(read(rendered, [...chartOnly, "Pod"])).toEqual(read(manifest, manifestOnly));
}

/** Removes fields that only Helm adds or that equal their default. */
function normalizeObject(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalizeObject);
  if (!isRecord(value)) return value;
  const kept = Object.entries(value).filter(
    ([key, inner]) =>
      !helmLabels.test(key) && key !== "imagePullPolicy" && !(Array.isArray(inner) && inner.length === 0),
  );
  return Object.fromEntries(kept.map(([key, inner]) => [key, normalizeObject(inner)]));
}
