/** Installs programs from the distribution. */
import { execFileSync, spawnSync } from "node:child_process";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Packages that a node, and Chaos Mesh's daemon on it, need besides their own programs. */
export const nodePackages = [
  "containerd",
  "containernetworking-plugins",
  "iproute2",
  "ipset",
  "iptables",
  "runc",
  "util-linux",
];
/** Directory in which the package of container network plugins installs them. */
export const networkPlugins = "/usr/lib/cni";

/** Installs missing packages; needs root on Debian or Ubuntu. */
export function installPackages(packages: readonly string[], progress: (line: string) => void): void {
  // dpkg still lists packages that were removed, so their status has to be checked.
  const { status, stdout } = spawnSync("dpkg-query", ["--status", ...packages], { encoding: "utf8" });
  if (status === 0 && stdout.match(/^Status: .* installed$/gm)?.length === packages.length) return;
  progress(`installing ${packages.join(", ")}`);
  aptGet("update", "--quiet");
  aptGet("install", "--yes", "--quiet", "--no-install-recommends", ...packages);
}

/** apt-get fails while another instance runs, so concurrent suites share a lock and wait for system updates. */
function aptGet(...args: readonly string[]): void {
  const command = ["apt-get", "--option", "DPkg::Lock::Timeout=600", ...args];
  execFileSync("flock", [join(tmpdir(), "validator-swarm-apt.lock"), ...command], {
    env: { ...process.env, DEBIAN_FRONTEND: "noninteractive" },
    stdio: ["ignore", "ignore", "inherit"],
  });
}
