/** Installs Chaos Mesh from its published chart, or, where nodes cannot pull images, from programs compiled here. */
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { createPlaneAuthority, issueServer } from "../../../testkit/control-plane/certificates.ts";
import { install } from "../../../testkit/programs/programs.ts";
import type { ImageFile } from "../../../tools/image/config.ts";
import { buildOciArchive } from "../../../tools/image/oci-archive.ts";
import type { Suite } from "../api-clients-fixture.ts";
import type { AnyCluster } from "./cluster.ts";

/** Programs that the daemon runs in a pod's network, and those that start them there. */
const tools = ["ip", "ipset", "iptables", "tc", "nsenter", "unshare", "sh"];
/** Extensions that iptables loads by name. */
const matches = ["libxt_set.so", "libxt_standard.so"];

/** Replaces Chaos Mesh's own program of this name, which is only distributed as an image. */
const nsexecScript = `#!/usr/bin/sh
# usage: nsexec -n NAMESPACE -- COMMAND…
[ "$1 $3" = "-n --" ] || exit 2
network=$2
shift 3
exec nsenter --net="$network" -- "$@"
`;

const namespace = "chaos-mesh";
const controller = "chaos-controller-manager";
/** What `installCompiledChaosMesh` needs. Install them before a swarm runs, because compiling would stall it. */
export const chaosMeshPrograms = ["chaos-controller-manager", "chaos-daemon", "chaos-mesh-crds"] as const;
const chart = ["chaos-mesh", "--repo=https://charts.chaos-mesh.org", "--version=2.8.0"];
const chartValues = [
  "controllerManager.replicaCount=1",
  "chaosDaemon.runtime=containerd",
  "chaosDaemon.socketPath=/run/containerd/containerd.sock",
  "dashboard.create=false",
  "dnsServer.create=false",
];

/** Resolves when the controller, and a daemon on every node, are ready. */
export async function installChaosMeshChart({ plane }: Suite): Promise<void> {
  const flags = ["--namespace", namespace, "--create-namespace", "--set", chartValues.join(), "--wait"];
  const env = { ...process.env, HOME: plane.directory, KUBECONFIG: plane.kubeconfig };
  await promisify(execFile)(install("helm"), ["install", "chaos-mesh", ...chart, ...flags], { env });
}

/** Resolves when the controller, and a daemon on every node, are ready. */
export async function installCompiledChaosMesh({ kubectl }: Suite, cluster: AnyCluster): Promise<void> {
  await loadImages(cluster);
  await kubectl(["create", "namespace", namespace]);
  await kubectl(["create", "-f", install("chaos-mesh-crds")]);
  const create = ["create", "--namespace", namespace, "-f"];
  for (const object of await buildWebhooks()) await kubectl([...create, "-"], JSON.stringify(object));
  await kubectl([...create, join(import.meta.dirname, "chaos-mesh.yaml")]);
  for (const workload of [`deployment/${controller}`, "daemonset/chaos-daemon"])
    await kubectl(["rollout", "status", "--namespace", namespace, workload]);
}

/** The webhooks that fill in and refuse fields, and the Secret with their certificate. */
async function buildWebhooks(): Promise<readonly object[]> {
  const authority = await createPlaneAuthority();
  const { certificate, key } = await issueServer(authority, controller, [`${controller}.${namespace}.svc`], []);
  const configuration = (kind: string, action: string) => ({
    apiVersion: "admissionregistration.k8s.io/v1",
    kind,
    metadata: { name: "chaos-mesh" },
    webhooks: ["podchaos", "networkchaos"].map((resource) => ({
      name: `${resource}.chaos-mesh.org`,
      clientConfig: {
        caBundle: btoa(authority.certificate),
        service: { namespace, name: controller, path: `/${action}-chaos-mesh-org-v1alpha1-${resource}` },
      },
      rules: [{ apiGroups: ["chaos-mesh.org"], apiVersions: ["*"], operations: ["CREATE"], resources: [resource] }],
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
    })),
  });
  const stringData = { "tls.crt": certificate, "tls.key": key };
  return [
    { apiVersion: "v1", kind: "Secret", metadata: { name: "webhook" }, stringData },
    configuration("MutatingWebhookConfiguration", "mutate"),
    configuration("ValidatingWebhookConfiguration", "validate"),
  ];
}

async function loadImages({ plane, load }: AnyCluster): Promise<void> {
  const controllerManager = install(controller);
  const daemon = install("chaos-daemon");
  const runCommand = (program: string, ...args: readonly string[]) => execFileSync(program, args, { encoding: "utf8" });
  const installed = [
    ...tools.map((tool) => runCommand("which", tool).trim()),
    ...runCommand("dpkg", "--listfiles", "iptables")
      .split("\n")
      .filter((path) => matches.includes(basename(path))),
  ];
  const images = {
    "chaos-mesh": [asLocalBinary(controllerManager), ...librariesOf([controllerManager])],
    "chaos-daemon": [
      asLocalBinary(daemon),
      { path: "usr/local/bin/nsexec", contents: Buffer.from(nsexecScript), executable: true },
      ...[...installed.map(asInstalled), ...librariesOf([daemon, ...installed])],
    ],
  };
  for (const [name, files] of Object.entries(images)) {
    const archive = join(plane.directory, `${name}.tar`);
    const config = { User: "0:0", Entrypoint: [] };
    writeFileSync(
      archive,
      buildOciArchive({ runtime: [], programs: files }, { name: `localhost/${name}:e2e`, config }).bytes,
    );
    await load(archive);
  }
}

const asLocalBinary = (path: string): ImageFile => ({ ...asInstalled(path), path: `usr/local/bin/${basename(path)}` });
const asInstalled = (path: string): ImageFile => ({
  path: path.slice(1),
  contents: readFileSync(path),
  executable: true,
});

/** Shared libraries of these programs, as the loader finds them; a static program has none. */
function librariesOf(paths: readonly string[]): readonly ImageFile[] {
  const { stdout } = spawnSync("ldd", paths, { encoding: "utf8" });
  const found = stdout.matchAll(/(\/\S+) \(0x/g);
  return [...new Set(Array.from(found, ([, path = ""]) => path))].map(asInstalled);
}
