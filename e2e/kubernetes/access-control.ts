/**
 * Checks that access is refused to callers without a certificate, pods that no policy admits, and accounts without a
 * role.
 */
import assert from "node:assert/strict";
import { connect } from "node:http2";
import { createServer } from "node:net";
import { listen } from "../../lib/net/listen-host.ts";
import { withHangLimit } from "../../lib/testing/cpu-speed-clock.ts";
import {
  gatewayName,
  gatewaysLabel,
  institutionKeys,
  operatorApp,
  swarmLabels,
  tlsSecretOf,
} from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { restrictedContainer } from "../../operator/objects/pod-security-context.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { writeAccountKubeconfig } from "./api/operator-process.ts";
import { pollUntil, type Suite } from "./api-clients-fixture.ts";
import { operatorNamespace } from "./install.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { namespace, repository, swarm } from "./production-manifest-fixture.ts";
import type { LocalScenarioContext, ScenarioContext } from "./scenario-context.ts";
import { listValidatorPods } from "./swarm-watcher.ts";

/** The validator checks certificates after the handshake, against the chain's sites, so only a call shows its verdict. */
async function assertRejectedWithoutCertificate(address: string): Promise<void> {
  const session = connect(`https://${address}`, { rejectUnauthorized: false }).on("error", () => {});
  const seen = { handshake: false, response: false };
  session.on("connect", () => (seen.handshake = true));
  const ended = new Promise((resolve) => session.on("close", resolve));
  // An admitted caller gets 404.
  session
    .request({ ":path": "/" })
    .on("error", () => {})
    .on("response", () => {
      seen.response = true;
      session.destroy();
    });
  await withHangLimit(30_000, () => `${address} keeps the connection`, ended).finally(() => session.destroy());
  assert.deepEqual(seen, { handshake: true, response: false });
}

/** Prints repeatedly which of its arguments, `host:port`, accept a connection. */
const portScanScript = `
import { connect } from "node:net";
const accepts = (to) =>
  new Promise((resolve) => {
    const [host, port] = to.split(":");
    const socket = connect({ host, port, timeout: 2_000 });
    const end = (isOpen) => () => resolve(isOpen, socket.destroy());
    socket.on("connect", end(true)).on("error", end(false)).on("timeout", end(false));
  });
for (;;) {
  const isOpen = await Promise.all(process.argv.slice(1).map(accepts));
  console.log(JSON.stringify(process.argv.slice(1).filter((_, i) => isOpen[i])));
  await new Promise((resolve) => setTimeout(resolve, 200));
}
`;
/** Consecutive equal results required; each port is tried at least that often. */
const rounds = 10;
/** Ports that the validators' own policy closes. */
const guardedPorts = ["p2p", "rpc"];

/** Addresses `host:port` by the port's name. */
type Ports = Readonly<Record<string, readonly string[]>>;

interface Caller {
  readonly name: string;
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Names of the ports that the caller reaches; it must reach no others. */
  readonly reaches: readonly string[];
}

/** An unrelated tenant's namespace, whose pods can carry any labels. */
const untrustedNamespace = "elsewhere";
/** Namespace of a bank that runs its own gateways, as agreed with the cluster's administrators. */
const guestNamespace = "guests";
const publicPorts = ["metrics", "clients", "health"];
/** The labels that docs/operations/operator.md requires on a bank's own gateway. */
const asGateway = { "app.kubernetes.io/name": "validator-swarm", "app.kubernetes.io/component": "gateway" };
const callers: readonly Caller[] = [
  { name: "stranger", namespace, labels: {}, reaches: publicPorts },
  { name: "validator", namespace: untrustedNamespace, labels: swarmLabels(swarm, "validator"), reaches: publicPorts },
  { name: "gateway", namespace: untrustedNamespace, labels: asGateway, reaches: publicPorts },
  {
    name: "operator",
    namespace: untrustedNamespace,
    labels: { "app.kubernetes.io/name": operatorApp },
    reaches: publicPorts,
  },
  { name: "gateway", namespace: guestNamespace, labels: asGateway, reaches: ["rpc", ...publicPorts] },
  // The gateway's own policy also limits its outgoing connections.
  { name: "gateway", namespace, labels: asGateway, reaches: ["rpc"] },
];

export async function testNetworkAccess({ suite, isLocal }: ScenarioContext): Promise<string> {
  const validators = await listValidatorPods(suite);
  const portOf = (name: "p2p" | "rpc" | "metrics") => validators.map((pod) => portAddress(pod, name) ?? "");
  const [first = ""] = portOf("rpc");
  await assertRejectedWithoutCertificate(first);
  const summary = "without a certificate: disconnected, no response";
  // Another cluster may not enforce NetworkPolicies.
  if (!isLocal) return summary;

  // Each node enforces policies by itself, so the ports of every validator are tried.
  const ports = {
    p2p: portOf("p2p"),
    rpc: portOf("rpc"),
    metrics: portOf("metrics"),
    clients: [8443, 8444].map((port) => `${gatewayName(swarm)}.${namespace}.svc.cluster.local:${port}`),
    health: [`${operatorApp}.${operatorNamespace}.svc.cluster.local:8081`],
  };
  for (const name of [untrustedNamespace, guestNamespace]) await suite.kubectl(["create", "namespace", name]);
  await suite.kubectl(["label", "namespace", guestNamespace, `${gatewaysLabel}=true`]);
  const results = await Promise.all(callers.map((caller) => checkReachablePorts(suite, caller, ports)));
  await suite.kubectl(["delete", "namespace", untrustedNamespace, guestNamespace, "--wait=false"]);
  return [summary, ...results].join("\n        ");
}

/** A pod outside the swarm shows that the direct way exists, and that only the policies close it. */
export async function testOnlyWayOut({ suite, bank, cluster: { host } }: LocalScenarioContext): Promise<string> {
  await using outside = createServer((socket) => socket.destroy());
  const ports = {
    proxy: [`${host}:${bank.network.proxy.port}`],
    direct: [`${host}:${await listen(outside, { host, port: 443 })}`],
  };
  const asComponent = (name: string) => ({ name, labels: { ...asGateway, "app.kubernetes.io/component": name } });
  const tried = [
    { name: "outsider", labels: {}, reaches: ["proxy", "direct"] },
    ...["archiver", "checkpoint"].map((name) => ({ ...asComponent(name), reaches: ["proxy"] })),
  ];
  const results = await Promise.all(tried.map((each) => checkReachablePorts(suite, { ...each, namespace }, ports)));
  return results.join("; ");
}

/**
 * A NetworkPolicy takes effect a moment after a pod has started. So ports that it opens may open late, and ports that
 * the caller's own policy closes may close late. Ports that a validator's policy closes must never be open, not even
 * once. The other open ports show that the caller can connect at all.
 */
async function checkReachablePorts(suite: Suite, caller: Caller, ports: Ports): Promise<string> {
  const { name, namespace, labels, reaches } = caller;
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace, labels },
    spec: {
      terminationGracePeriodSeconds: 0,
      securityContext: { runAsNonRoot: true, runAsUser: 65_532, seccompProfile: { type: "RuntimeDefault" } },
      containers: [
        {
          name,
          image: `${repository}:0.1.0`,
          command: ["node", "--input-type=module", "--eval", portScanScript, ...Object.values(ports).flat()],
          securityContext: restrictedContainer,
        },
      ],
    },
  };
  await suite.kubectl(["apply", "-f", "-"], JSON.stringify(pod));
  await suite.kubectl(["wait", "-n", namespace, `pod/${name}`, "--for=condition=Ready", "--timeout=120s"]);
  const addressesOf = (wanted: (port: string) => boolean) =>
    Object.entries(ports).flatMap(([port, addresses]) => (wanted(port) ? addresses : []));
  const wanted = addressesOf((port) => reaches.includes(port));
  const closed = addressesOf((port) => guardedPorts.includes(port) && !reaches.includes(port));
  await pollUntil(`${name} in ${namespace} reaches ${reaches} and nothing else`, 60_000, async () => {
    const lines = (await suite.kubectl(["logs", "-n", namespace, name])).split("\n").slice(0, -1);
    const openPorts = lines.map((line): readonly string[] => JSON.parse(line));
    const wrong = openPorts.flat().find((address) => closed.includes(address));
    assert(wrong === undefined, `${name} in ${namespace} reached ${wrong}`);
    return openPorts.length >= rounds && openPorts.slice(-rounds).every((each) => each.join() === wanted.join());
  });
  await suite.kubectl(["delete", "pod", "-n", namespace, name, "--wait=false"]);
  return `${name} in ${namespace} reaches ${reaches.join(", ")}`;
}

/** An account with the role `view` sees everything but Secrets. */
export async function testSecretAccess({ suite }: ScenarioContext): Promise<string> {
  const { kubectl, plane } = suite;
  const bound = ["--clusterrole=view", `--serviceaccount=${namespace}:auditor`];
  await kubectl(["create", "serviceaccount", "auditor", "-n", namespace]);
  await kubectl(["create", "rolebinding", "auditor", "-n", namespace, ...bound]);
  const kubeconfig = await writeAccountKubeconfig(suite, namespace, "auditor");
  const kubectlAsAuditor = (...args: readonly string[]) =>
    plane.kubectl([...args, "-n", namespace, `--kubeconfig=${kubeconfig}`]);
  const seen = await kubectlAsAuditor("get", "pods,vsw,swcp");
  assert(seen.code === 0, `it may not even see pods and swarms: ${seen.stderr}`);
  const names = [`${swarm}-operator`, institutionKeys(swarm), tlsSecretOf(swarm, "gateway")];
  for (const name of names) {
    const { code, stderr } = await kubectlAsAuditor("get", "secret", name);
    assert(code !== 0 && stderr.includes("Forbidden"), `${name} was not refused: ${stderr}`);
  }
  return `${names.join(", ")}: forbidden`;
}

/**
 * Denies the swarm's namespace every connection that docs/operations/operator.md does not allow. Additional policies
 * let this host call validators, scrape metrics and receive traces, and allow all egress from pods outside the swarm.
 */
export async function applyDefaultDeny(suite: Suite, host: string): Promise<void> {
  await runDocCommands("operations/operator.md#network-access", terminalOf(suite));
  const machine = { ipBlock: { cidr: `${host}/32` } };
  const component = "app.kubernetes.io/component";
  const specs = {
    machine: {
      podSelector: { matchLabels: { "app.kubernetes.io/name": "validator-swarm" } },
      policyTypes: ["Ingress", "Egress"],
      ingress: [{ from: [machine], ports: ["rpc", "metrics"].map((port) => ({ port, protocol: "TCP" })) }],
      egress: [{ to: [machine], ports: [{ port: 4318, protocol: "TCP" }] }],
    },
    strangers: {
      podSelector: { matchExpressions: [{ key: component, operator: "DoesNotExist" }] },
      policyTypes: ["Egress"],
      egress: [{}],
    },
  };
  await applyPolicies(suite, specs);
}

/** Lets this machine read blocks in a cluster that sees it under an unknown address. */
export function openValidatorsToHosts(suite: Suite): Promise<void> {
  const podSelector = { matchLabels: swarmLabels(swarm, "validator") };
  return applyPolicies(suite, { hosts: { podSelector, ingress: [{ ports: [{ port: "rpc", protocol: "TCP" }] }] } });
}

async function applyPolicies(suite: Suite, specs: Readonly<Record<string, object>>): Promise<void> {
  const items = Object.entries(specs).map(([name, spec]) => ({
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, namespace },
    spec,
  }));
  await suite.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
}
