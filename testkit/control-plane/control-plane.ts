/**
 * etcd, kube-apiserver and kube-controller-manager on free ports of this machine: real admission, CEL, watches,
 * conflicts and garbage collection. No pod runs, because there are no nodes: e2e/kubernetes/cluster/ has them.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { patientNow } from "../../lib/testing/cpu-speed-clock.ts";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { type ProcessResult, runProcess } from "../../lib/testing/run-process.ts";
import type { Authority, IssuedCertificate } from "../../operator/certificates/authority.ts";
import { isRecord, numberAt, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { install } from "../programs/programs.ts";
import { createPlaneAuthority, generateTokenKeys, issueClient, issueServer } from "./certificates.ts";
import { type Component, startComponent } from "./component-process.ts";
import { type Kubernetes, packagedKubernetes } from "./kubernetes.ts";
import { createTempDirectory } from "./temp-directory.ts";

/** The control plane's addresses, and settings for its nodes. */
export interface ControlPlaneOptions {
  readonly kubernetes: Kubernetes;
  /** IP address of this machine on which the API is served. */
  readonly address: string;
  /** Addresses of Services, CIDR; the first is the API's. */
  readonly services: string;
  /** Additional flags of the controller manager. */
  readonly controllerFlags: readonly string[];
}

const withoutNodes: ControlPlaneOptions = {
  kubernetes: packagedKubernetes,
  address: "127.0.0.1",
  services: "10.0.0.0/24",
  controllerFlags: [],
};

/** An API server and a suite's access to it. */
export interface ApiServerAccess {
  /** File with a cluster administrator's kubeconfig, mode 0600. */
  readonly kubeconfig: string;
  /** Directory for the files of this run. */
  readonly directory: string;
  readonly kubectl: (args: readonly string[], input?: string) => Promise<ProcessResult>;
}

export interface ControlPlane extends ApiServerAccess {
  /** Makes a kubeconfig for another user. */
  readonly kubeconfigFor: (user: string, groups?: readonly string[]) => Promise<string>;
  readonly authority: Authority;
  /** Starts another component, which ends with the others. */
  readonly start: (name: string, args: readonly string[]) => Promise<Component>;
  /** Kills the API server with SIGKILL; etcd and the controllers continue. */
  readonly killApiServer: () => Promise<void>;
  /** Starts the API server at the same address, with empty caches. Resolves when it is ready. */
  readonly startApiServer: () => Promise<void>;
  /** Requests so far by service accounts outside kube-system, in response order. */
  readonly readAuditLog: () => readonly AuditedRequest[];
  /** Compacts etcd to the newest revision: requests for older ones get 410. */
  readonly compact: () => Promise<void>;
  /** Ends every component and removes the directory. */
  readonly stop: () => Promise<void>;
}

/** One request, from the server's audit log. */
export interface AuditedRequest {
  /** `system:serviceaccount:<namespace>:<name>`. */
  readonly user: string;
  readonly verb: string;
  readonly group: string;
  /** Includes the subresource, e.g. `pods/status`. */
  readonly resource: string;
  /** HTTP status. */
  readonly code: number;
}

/** Time limit from a start to a successful `/readyz`: ten times what an idle machine needs. */
const readyTimeoutMs = 90_000;

/** Resolves when the API server and the controllers are ready. On timeout, throws with the tail of the log. */
export async function startControlPlane(options: Partial<ControlPlaneOptions> = {}): Promise<ControlPlane> {
  const directory = createTempDirectory();
  const running: Component[] = [];
  const stop = async () => {
    // Reverse order: the clients of a component end before it.
    for (const component of running.reverse()) await component.kill("SIGKILL");
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    return await startComponents({ ...withoutNodes, ...options }, directory, running, stop);
  } catch (error) {
    await stop();
    throw error;
  }
}

async function startComponents(
  options: ControlPlaneOptions,
  directory: string,
  running: Component[],
  stop: () => Promise<void>,
): Promise<ControlPlane> {
  const [port, etcdPort, etcdPeerPort] = await Promise.all([findFreePort(), findFreePort(), findFreePort()]);
  const server = `https://${options.address}:${port}`;
  const etcd = `http://127.0.0.1:${etcdPort}`;
  const authority = await createPlaneAuthority();
  const admin = await issueClient(authority, "admin", ["system:masters"]);
  const kubeconfig = join(directory, "kubeconfig");
  await writeFiles(directory, server, options, authority, admin);

  const component = async (name: string, args: readonly string[]) => {
    const started = await startComponent(name, [...options.kubernetes(name), ...args], join(directory, `${name}.log`));
    running.push(started);
    return started;
  };
  const startServer = async () => {
    const started = await component("kube-apiserver", apiServerFlags(directory, options, port, etcd));
    await waitUntilReady(started, server, authority, admin, "/readyz");
    return started;
  };

  await component("etcd", etcdFlags(directory, etcd, `http://127.0.0.1:${etcdPeerPort}`));
  let apiServer = await startServer();
  const controllers = await component("kube-controller-manager", [
    ...controllerFlags(directory),
    ...options.controllerFlags,
  ]);
  // The controllers' first visible action is to create this account.
  await waitUntilReady(controllers, server, authority, admin, "/api/v1/namespaces/default/serviceaccounts/default");

  return {
    kubeconfig,
    async kubeconfigFor(user, groups) {
      const file = join(directory, `${user.replaceAll(":", "-")}.kubeconfig`);
      writeFileSync(file, kubeconfigOf(server, authority, await issueClient(authority, user, groups)), { mode: 0o600 });
      return file;
    },
    authority,
    start: component,
    directory,
    stop,
    readAuditLog: () => readFileSync(join(directory, "audit.log"), "utf8").split("\n").flatMap(parseAuditLine),
    kubectl: createKubectl(directory),
    async killApiServer() {
      await apiServer.kill("SIGKILL");
      running.splice(running.indexOf(apiServer), 1);
    },
    async startApiServer() {
      apiServer = await startServer();
    },
    async compact() {
      const now = await callEtcd(etcd, "kv/range", { key: Buffer.from("/").toString("base64"), count_only: true });
      const { header } = now as { readonly header: { readonly revision: string } };
      await callEtcd(etcd, "kv/compaction", { revision: header.revision, physical: true });
    },
  };
}

async function writeFiles(
  directory: string,
  server: string,
  options: ControlPlaneOptions,
  authority: Authority,
  admin: IssuedCertificate,
): Promise<void> {
  const names = ["localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc"];
  const addresses = [options.address, options.services.replace(/\.0\/\d+$/, ".1")];
  const serving = await issueServer(authority, "kube-apiserver", names, addresses);
  const toKubelets = await issueClient(authority, "kube-apiserver-kubelet-client", ["system:masters"]);
  const controllers = await issueClient(authority, "system:kube-controller-manager");
  // Authority for the API server's requests to aggregated servers, which trust it to name the original user. It is used
  // for nothing else.
  const aggregation = await createPlaneAuthority();
  const aggregator = await issueClient(aggregation, aggregatorName);
  const tokens = await generateTokenKeys();
  const files = {
    "ca.crt": authority.certificate,
    "ca.key": authority.key,
    "server.crt": serving.certificate,
    "server.key": serving.key,
    "kubelet-client.crt": toKubelets.certificate,
    "kubelet-client.key": toKubelets.key,
    "aggregation.crt": aggregation.certificate,
    "aggregator.crt": aggregator.certificate,
    "aggregator.key": aggregator.key,
    "tokens.key": tokens.privateKey,
    "tokens.pub": tokens.publicKey,
    "audit.json": JSON.stringify(auditPolicy),
    "audit.log": "",
    kubeconfig: kubeconfigOf(server, authority, admin),
    "controllers.kubeconfig": kubeconfigOf(server, authority, controllers),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text, { mode: 0o600 });
}

function kubeconfigOf(server: string, authority: Authority, user: IssuedCertificate): string {
  const base64 = (text: string) => Buffer.from(text).toString("base64");
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": "local",
    contexts: [{ name: "local", context: { cluster: "local", user: "local" } }],
    clusters: [{ name: "local", cluster: { server, "certificate-authority-data": base64(authority.certificate) } }],
    users: [
      {
        name: "local",
        user: { "client-certificate-data": base64(user.certificate), "client-key-data": base64(user.key) },
      },
    ],
  });
}

const aggregatorName = "aggregator";

const etcdFlags = (directory: string, client: string, peer: string) => [
  `--data-dir=${join(directory, "etcd")}`,
  `--listen-client-urls=${client}`,
  `--advertise-client-urls=${client}`,
  `--listen-peer-urls=${peer}`,
  `--initial-advertise-peer-urls=${peer}`,
  `--initial-cluster=default=${peer}`,
  // The data need not survive a crash of the machine.
  "--unsafe-no-fsync",
  "--log-level=warn",
];

const apiServerFlags = (directory: string, { address, services }: ControlPlaneOptions, port: number, etcd: string) => [
  `--etcd-servers=${etcd}`,
  `--bind-address=${address}`,
  `--advertise-address=${address}`,
  // An Endpoints object may not name a loopback address.
  ...(address.startsWith("127.") ? ["--endpoint-reconciler-type=none"] : []),
  `--secure-port=${port}`,
  `--service-cluster-ip-range=${services}`,
  "--allow-privileged",
  `--kubelet-certificate-authority=${join(directory, "ca.crt")}`,
  `--kubelet-client-certificate=${join(directory, "kubelet-client.crt")}`,
  `--kubelet-client-key=${join(directory, "kubelet-client.key")}`,
  "--kubelet-preferred-address-types=InternalIP",
  `--requestheader-client-ca-file=${join(directory, "aggregation.crt")}`,
  `--requestheader-allowed-names=${aggregatorName}`,
  "--requestheader-username-headers=X-Remote-User",
  "--requestheader-group-headers=X-Remote-Group",
  "--requestheader-extra-headers-prefix=X-Remote-Extra-",
  `--proxy-client-cert-file=${join(directory, "aggregator.crt")}`,
  `--proxy-client-key-file=${join(directory, "aggregator.key")}`,
  // Without kube-proxy on this machine the addresses of Services do not work, but those of pods do.
  "--enable-aggregator-routing",
  `--client-ca-file=${join(directory, "ca.crt")}`,
  `--tls-cert-file=${join(directory, "server.crt")}`,
  `--tls-private-key-file=${join(directory, "server.key")}`,
  "--service-account-issuer=https://kubernetes.default.svc",
  `--service-account-key-file=${join(directory, "tokens.pub")}`,
  `--service-account-signing-key-file=${join(directory, "tokens.key")}`,
  "--authorization-mode=Node,RBAC",
  // OpenShift has the second one too.
  "--enable-admission-plugins=NodeRestriction,OwnerReferencesPermissionEnforcement",
  // Mutating admission policies are on by default from 1.36 on.
  "--feature-gates=MutatingAdmissionPolicy=true",
  "--runtime-config=admissionregistration.k8s.io/v1beta1=true",
  `--audit-policy-file=${join(directory, "audit.json")}`,
  `--audit-log-path=${join(directory, "audit.log")}`,
  "--profiling=false",
];

const controllerFlags = (directory: string) => [
  `--kubeconfig=${join(directory, "controllers.kubeconfig")}`,
  "--secure-port=0",
  `--service-account-private-key-file=${join(directory, "tokens.key")}`,
  `--root-ca-file=${join(directory, "ca.crt")}`,
  "--use-service-account-credentials",
  "--leader-elect=false",
  "--profiling=false",
];

const auditPolicy = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  omitStages: ["RequestReceived"],
  rules: [
    { level: "None", userGroups: ["system:serviceaccounts:kube-system"] },
    { level: "Metadata", userGroups: ["system:serviceaccounts"] },
    { level: "None" },
  ],
};

/** Parses a line of the audit log; empty for a request without a resource, and for an incomplete last line. */
function parseAuditLine(line: string): readonly AuditedRequest[] {
  let entry: unknown;
  try {
    entry = JSON.parse(line);
  } catch {
    return [];
  }
  if (!isRecord(entry)) return [];
  const { user, objectRef, responseStatus } = entry;
  const resource = textAt(objectRef, "resource");
  if (resource === "") return [];
  const subresource = textAt(objectRef, "subresource");
  return [
    {
      user: textAt(user, "username"),
      verb: textAt(entry, "verb"),
      group: textAt(objectRef, "apiGroup"),
      resource: subresource === "" ? resource : `${resource}/${subresource}`,
      code: numberAt(responseStatus, "code") ?? 0,
    },
  ];
}

/** Waits until a path answers 200. */
async function waitUntilReady(
  component: Component,
  server: string,
  authority: Authority,
  admin: IssuedCertificate,
  path: string,
): Promise<void> {
  const until = patientNow() + readyTimeoutMs;
  while ((await fetchStatus(`${server}${path}`, authority, admin)) !== 200) {
    if (component.ended.aborted) throw new Error(`${component.name} ended:\n${component.tail()}`);
    if (patientNow() > until)
      throw new Error(`no ${path} after ${readyTimeoutMs} ms of ${component.name}:\n${component.tail()}`);
    await delay(50);
  }
}

/** HTTP status, or 0 without an answer. */
function fetchStatus(url: string, authority: Authority, { certificate, key }: IssuedCertificate): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<number>();
  const call = request(url, { ca: authority.certificate, cert: certificate, key, agent: false, timeout: 5_000 });
  call.on("error", () => resolve(0));
  call.on("timeout", () => call.destroy());
  call.on("response", (response) => {
    response.resume();
    resolve(response.statusCode ?? 0);
  });
  call.end();
  return promise;
}

async function callEtcd(etcd: string, path: string, body: unknown): Promise<unknown> {
  const answer = await fetch(`${etcd}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(10_000),
  });
  if (!answer.ok) throw new Error(`etcd ${path}: ${await answer.text()}`);
  return answer.json();
}

/** Runs kubectl with the `kubeconfig` of this directory. */
export function createKubectl(directory: string): ApiServerAccess["kubectl"] {
  const kubectl = install("kubectl");
  const env = {
    ...process.env,
    KUBECONFIG: join(directory, "kubeconfig"),
    KUBECACHEDIR: join(directory, "kubectl-cache"),
  };
  return (args, input) => runProcess(kubectl, args, { env, timeout: 120_000 }, input);
}
