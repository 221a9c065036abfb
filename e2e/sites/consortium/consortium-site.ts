/** A bank's site behind HAProxy, with the commands that its staff would type. */
import { spawn } from "node:child_process";
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { SwarmObserver } from "../../../devnet/live-swarm-state.ts";
import { bankManifest } from "../../../devnet/sites/manifests.ts";
import { type DevnetSite, startSite } from "../../../devnet/sites/site.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { install } from "../../../testkit/programs.ts";
import { waitForCondition } from "../../../testkit/wait.ts";
import { root } from "../../../tools/image/bundle.ts";

export interface Site extends DevnetSite {
  /** Undefined for a site on the embedded API server. */
  readonly plane: ControlPlane | undefined;
  readonly observer: SwarmObserver;
  /** Name of its only node. */
  readonly node: string;
  /** Path of the owner's key. */
  readonly key: string;
  /** Run a command in the suite's directory, and return its output. They reject if it fails. */
  readonly kubectl: (command: string) => Promise<string>;
  readonly swarm: (command: string) => Promise<string>;
  /** Resolves with the time until the status was as described, ms. */
  readonly until: (what: string, holds: (status: ValidatorSwarmStatus) => unknown) => Promise<number>;
}

export interface SiteContext {
  readonly directory: string;
  readonly programs: Readonly<Record<string, string>>;
  readonly defer: (cleanup: () => unknown) => void;
}

const portBase = 25_000;
const portsPerSite = 400;
/** HAProxy listens this far above each port of a seat. */
const proxyOffset = 200;
/** Two cycles of turns, and more on a slow machine. */
const timeoutMs = 300_000;

export async function openSite(context: SiteContext, index: number, api: "real" | "embedded"): Promise<Site> {
  const { programs, defer } = context;
  const manifest = bankManifest(index);
  const { name } = manifest.metadata;
  const directory = join(context.directory, name);
  mkdirSync(directory);
  const log = (line: string) => appendFileSync(`${directory}.log`, `${new Date().toISOString()} ${line}\n`);
  const plane = api === "real" ? await startRealControlPlane() : undefined;
  defer(() => plane?.stop());
  const backends: number[] = [];
  const site = await startSite({
    ...{ manifest, directory, programs, portBase: portBase + portsPerSite * index },
    ...(plane && { api: plane.api }),
    onProblem: log,
    onAction: (_, action, result) => log(`${action.kind} ${JSON.stringify(result)}: ${action.message}`),
    announce(_, { p2p, rpc }) {
      backends.push(p2p, rpc);
      return { host: "localhost", port: p2p + proxyOffset, rpcPort: rpc + proxyOffset };
    },
  });
  defer(site.close);
  defer(startHaproxy(`${directory}.cfg`, backends));
  const observer = site.observe();
  defer(observer.close);

  const env = { ...process.env, KUBECONFIG: (plane ?? site.cluster).kubeconfig, KUBECACHEDIR: `${directory}.cache` };
  async function run(program: string, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await runProcess(program, args, {
      env,
      cwd: context.directory,
      timeout: timeoutMs,
    });
    if (code !== 0) throw new Error(`${name}: ${args.join(" ")}: ${stderr.slice(-1_000)}${stdout}`);
    return stdout;
  }
  const describe = () => observer.status()?.conditions.map(({ type, message }) => `\n${type}: ${message}`);
  return {
    ...{ ...site, plane, observer, node: manifest.spec.regions[0]!.name, key: `${name}/owner.hex` },
    kubectl: (command) => run(install("kubectl"), ...command.split(" ")),
    swarm: (command) =>
      run(process.execPath, join(root, "cli/main.ts"), ...command.split(" "), "--kubeconfig", env.KUBECONFIG),
    until(what, holds) {
      const check = () => [observer.status()].some((status) => status && holds(status));
      return waitForCondition(observer.watch, check, timeoutMs, () => `${name}: not ${what}${describe()}`);
    },
  };
}

/** Returns the function that stops it. Idle connections end after a minute, as at many cloud load balancers. */
function startHaproxy(file: string, backends: readonly number[]): () => void {
  const settings = ["global", "maxconn 400", "nbthread 1", "defaults", "mode tcp", "retries 0", "timeout connect 2s"];
  const listeners = backends.flatMap((port) => [
    `listen port${port}`,
    `bind 127.0.0.1:${port + proxyOffset}`,
    `server seat 127.0.0.1:${port}`,
  ]);
  writeFileSync(file, [...settings, "timeout client 60s", "timeout server 60s", ...listeners, ""].join("\n"));
  const proxy = spawn("setpriv", ["--pdeathsig", "KILL", "/usr/sbin/haproxy", "-db", "-f", file], { stdio: "inherit" });
  return () => proxy.kill();
}
