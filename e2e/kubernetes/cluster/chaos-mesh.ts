/** Installs Chaos Mesh in a cluster of this machine: its own chart and programs, in images that are built here. */
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import type { Tools } from "../../../testkit/control-plane/build-kubernetes-binary.ts";
import { buildPrograms, moduleDirectory } from "../../../testkit/programs/build-third-party-binaries.ts";
import type { ImageFile } from "../../../tools/image/config.ts";
import { buildOciArchive } from "../../../tools/image/oci-archive.ts";
import type { AnyCluster } from "./cluster.ts";
import { pauseImage } from "./node-config.ts";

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

const registry = "localhost";
const tag = "e2e";

/** The chart's values for these images and nodes. */
const values = {
  images: { registry, tag },
  controllerManager: {
    image: { repository: "chaos-mesh" },
    leaderElection: { enabled: false },
    chaosdSecurityMode: false,
    podChaos: { podFailure: { pauseImage } },
  },
  chaosDaemon: {
    image: { repository: "chaos-daemon" },
    runtime: "containerd",
    socketPath: "/run/containerd/containerd.sock",
  },
  dashboard: { create: false, securityMode: false },
  dnsServer: { create: false },
  enableProfiling: false,
};

const networkChaos = "networkchaos.chaos-mesh.org";
/** The webhook sets this field, which the slightly older definitions in the chart lack. */
const partitionBehavior = {
  op: "add",
  path: "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/partitionBehavior",
  value: { type: "string" },
};

/** Resolves when the controller, and a daemon on every node, are ready. */
export async function installChaosMesh({ plane, load }: AnyCluster, { helm }: Tools): Promise<void> {
  const { "chaos-controller-manager": controllerManager, "chaos-daemon": daemon } = await buildPrograms(
    ["chaos-controller-manager", "chaos-daemon"],
    console.log,
  );
  const chart = join(moduleDirectory("github.com/chaos-mesh/chaos-mesh"), "helm/chaos-mesh");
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
      buildOciArchive({ runtime: [], programs: files }, { name: `${registry}/${name}:${tag}`, config }).bytes,
    );
    await load(archive);
  }
  const file = join(plane.directory, "chaos-mesh.json");
  writeFileSync(file, JSON.stringify(values));
  await promisify(execFile)(
    helm,
    ["install", "chaos-mesh", chart, "-n", "chaos-mesh", "--create-namespace", "-f", file, "--wait", "--timeout=120s"],
    { env: { PATH: process.env["PATH"], HOME: plane.directory, KUBECONFIG: plane.kubeconfig } },
  );
  await plane.kubectl(["patch", "crd", networkChaos, "--type=json", "-p", JSON.stringify([partitionBehavior])]);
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
