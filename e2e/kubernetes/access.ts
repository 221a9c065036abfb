/**
 * Checks that access is refused to callers without a certificate, pods that no policy admits, and accounts without a
 * role.
 */
import { connect } from "node:tls";
import { within } from "../../lib/testing/machine-speed.ts";
import {
  gatewayName,
  gatewaysLabel,
  institutionKeys,
  operatorApp,
  swarmLabels,
  tlsSecret,
} from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { restrictedContainer } from "../../operator/objects/security.ts";
import { accountConfig } from "../api/operator-process.ts";
import { must, reached, type Suite } from "../api/suite.ts";
import { follow } from "../pages.ts";
import { namespace, repository, swarm } from "./bank.ts";
import { operatorNamespace } from "./install.ts";
import type { Scene } from "./scene.ts";
import { validatorsOf } from "./swarm.ts";
import { terminalOf } from "./terminal.ts";

/**
 * The validator's reason for ending a connection without a client certificate; TLS 1.3 reports it after the handshake.
 */
async function withoutCertificate(address: string): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  const { hostname: host, port } = new URL(`https://${address}`);
  const socket = connect({ host, port: Number(port), ALPNProtocols: ["h2"], rejectUnauthorized: false });
  socket.on("error", (error) => resolve("code" in error ? String(error.code) : error.message));
  socket.on("data", () => resolve("it is let in"));
  return within(30_000, () => `${address} says nothing`, promise).finally(() => socket.destroy());
}

/** Prints repeatedly which of its arguments, `host:port`, accept a connection. */
const dial = `
import { connect } from "node:net";
const takes = (to) =>
  new Promise((resolve) => {
    const [host, port] = to.split(":");
    const socket = connect({ host, port, timeout: 2_000 });
    const end = (taken) => () => resolve(taken, socket.destroy());
    socket.on("connect", end(true)).on("error", end(false)).on("timeout", end(false));
  });
for (;;) {
  const taken = await Promise.all(process.argv.slice(1).map(takes));
  console.log(JSON.stringify(process.argv.slice(1).filter((_, i) => taken[i])));
  await new Promise((resolve) => setTimeout(resolve, 200));
}
`;
/** Number of equal results in a row that count; each port is tried at least that often. */
const rounds = 10;
/** Ports that the validators' own policy closes. */
const guarded = ["p2p", "rpc"];

/** Addresses `host:port` by the port's name. */
type Ports = Readonly<Record<string, readonly string[]>>;

interface Caller {
  readonly name: string;
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Names of the ports that the caller reaches; it must reach no others. */
  readonly reaches: readonly string[];
}

/** Namespace of people who have nothing to do with the swarm, and can give their pods any labels. */
const elsewhere = "elsewhere";
/** Namespace of a bank that runs its own gateways, as agreed with the cluster's administrators. */
const guests = "guests";
const everybody = ["metrics", "clients", "health"];
/** The labels that docs/operations/operator.md tells a bank to give its own gateway. */
const asGateway = { "app.kubernetes.io/name": "validator-swarm", "app.kubernetes.io/component": "gateway" };
const callers: readonly Caller[] = [
  { name: "stranger", namespace, labels: {}, reaches: everybody },
  { name: "validator", namespace: elsewhere, labels: swarmLabels(swarm, "validator"), reaches: everybody },
  { name: "gateway", namespace: elsewhere, labels: asGateway, reaches: everybody },
  { name: "operator", namespace: elsewhere, labels: { "app.kubernetes.io/name": operatorApp }, reaches: everybody },
  { name: "gateway", namespace: guests, labels: asGateway, reaches: ["rpc", ...everybody] },
  // The gateway's own policy also limits its outgoing connections.
  { name: "gateway", namespace, labels: asGateway, reaches: ["rpc"] },
];

export async function stranger({ suite, own }: Scene): Promise<string> {
  const validators = await validatorsOf(suite);
  const portOf = (name: "p2p" | "rpc" | "metrics") => validators.map((pod) => portAddress(pod, name) ?? "");
  const [first = ""] = portOf("rpc");
  const refused = await withoutCertificate(first);
  must(/^ERR_SSL|^ECONNRESET/.test(refused), `a validator to a caller without a certificate: ${refused}`);
  const said = `without a certificate: ${refused}`;
  // Another cluster may not enforce NetworkPolicies.
  if (!own) return said;

  // Each node enforces policies by itself, so the ports of every validator are tried.
  const ports = {
    p2p: portOf("p2p"),
    rpc: portOf("rpc"),
    metrics: portOf("metrics"),
    clients: [`${gatewayName(swarm)}.${namespace}.svc.cluster.local:8443`],
    health: [`${operatorApp}.${operatorNamespace}.svc.cluster.local:8081`],
  };
  for (const name of [elsewhere, guests]) await suite.kubectl(["create", "namespace", name]);
  await suite.kubectl(["label", "namespace", guests, `${gatewaysLabel}=true`]);
  const heard = await Promise.all(callers.map((caller) => reachedBy(suite, caller, ports)));
  await suite.kubectl(["delete", "namespace", elsewhere, guests, "--wait=false"]);
  return [said, ...heard].join("\n        ");
}

/**
 * A NetworkPolicy takes effect a moment after a pod has started. So ports that it opens may open late, and ports that
 * the caller's own policy closes may close late. Ports that a validator's policy closes must never be open, not even
 * once. The other open ports show that the caller can connect at all.
 */
async function reachedBy(suite: Suite, caller: Caller, ports: Ports): Promise<string> {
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
          command: ["node", "--input-type=module", "--eval", dial, ...Object.values(ports).flat()],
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
  const closed = addressesOf((port) => guarded.includes(port) && !reaches.includes(port));
  await reached(`${name} in ${namespace} reaches ${reaches} and nothing else`, 60_000, async () => {
    const lines = (await suite.kubectl(["logs", "-n", namespace, name])).split("\n").slice(0, -1);
    const taken = lines.map((line): readonly string[] => JSON.parse(line));
    const wrong = taken.flat().find((address) => closed.includes(address));
    must(wrong === undefined, `${name} in ${namespace} reached ${wrong}`);
    return taken.length >= rounds && taken.slice(-rounds).every((each) => each.join() === wanted.join());
  });
  await suite.kubectl(["delete", "pod", "-n", namespace, name, "--wait=false"]);
  return `${name} in ${namespace} reaches ${reaches.join(", ")}`;
}

/** An account with the role `view` sees everything but Secrets. */
export async function keys({ suite }: Scene): Promise<string> {
  const { kubectl, plane } = suite;
  const bound = ["--clusterrole=view", `--serviceaccount=${namespace}:auditor`];
  await kubectl(["create", "serviceaccount", "auditor", "-n", namespace]);
  await kubectl(["create", "rolebinding", "auditor", "-n", namespace, ...bound]);
  const kubeconfig = await accountConfig(suite, namespace, "auditor");
  const as = (...args: readonly string[]) => plane.kubectl([...args, "-n", namespace, `--kubeconfig=${kubeconfig}`]);
  const seen = await as("get", "pods,vsw,swcp");
  must(seen.code === 0, `it may not even see pods and swarms: ${seen.stderr}`);
  const names = [`${swarm}-operator`, institutionKeys(swarm), tlsSecret(swarm)];
  for (const name of names) {
    const { code, stderr } = await as("get", "secret", name);
    must(code !== 0 && stderr.includes("Forbidden"), `${name} was not refused: ${stderr}`);
  }
  return `${names.join(", ")}: forbidden`;
}

/**
 * Denies the swarm's namespace every connection that docs/operations/operator.md does not open. Additional policies let this
 * machine call validators and receive traces, and let pods outside the swarm call anybody.
 */
export async function closeNamespace(suite: Suite, host: string): Promise<void> {
  await follow("operations/operator.md#who-reaches-whom", terminalOf(suite));
  const machine = { ipBlock: { cidr: `${host}/32` } };
  const component = "app.kubernetes.io/component";
  const specs = {
    machine: {
      podSelector: { matchLabels: { "app.kubernetes.io/name": "validator-swarm" } },
      policyTypes: ["Ingress", "Egress"],
      ingress: [{ from: [machine], ports: [{ port: "rpc", protocol: "TCP" }] }],
      egress: [{ to: [machine] }],
    },
    strangers: {
      podSelector: { matchExpressions: [{ key: component, operator: "DoesNotExist" }] },
      policyTypes: ["Egress"],
      egress: [{}],
    },
  };
  const items = Object.entries(specs).map(([name, spec]) => ({
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, namespace },
    spec,
  }));
  await suite.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
}
