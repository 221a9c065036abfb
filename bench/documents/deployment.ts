/** A variant of any build, in processes that can be stopped while another build is measured. */
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parentOf } from "../../testkit/process-stats.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import type { Context } from "../options.ts";
import type { BankState } from "./banks.ts";
import type { HostOptions } from "./host.ts";
import { type PodProcess, type SwarmDescription, stateOf } from "./processes.ts";
import type { VariantName } from "./scenarios.ts";

interface Processes {
  readonly banks: readonly BankState[];
  readonly pods: readonly PodProcess[];
  /** The process of the operator and the kubelet. */
  readonly hostPid: number;
}

export interface Deployment extends Processes {
  /** Stops every process, with the kubelet, which so cannot take a stopped pod for a hung one. */
  readonly pause: () => void;
  readonly resume: () => void;
}

/** `root` is the build's directory. Resolves when every pod is ready. The processes end with the stack. */
export async function deploy(
  root: string,
  variant: VariantName,
  context: Context,
  stack: AsyncDisposableStack,
): Promise<Deployment> {
  const start = existsSync(join(root, earlyStarter)) ? startEarlyBuild : startHost;
  const processes = await start(root, variant, context, stack);
  const pids = [processes.hostPid, ...processes.pods.map(({ pid }) => pid)];
  const resume = () => signalAll(pids.toReversed(), "SIGCONT");
  stack.defer(resume);
  return { ...processes, resume, pause: () => signalAll(pids, "SIGSTOP") };
}

/** Skips a process that has ended: the next round fails when it reads its CPU time. */
function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) if (existsSync(`/proc/${pid}`)) process.kill(pid, signal);
}

type Start = (root: string, variant: VariantName, context: Context, stack: AsyncDisposableStack) => Promise<Processes>;

const startHost: Start = async (root, variant, { directory, profile, signal }, stack) => {
  const options: HostOptions = { root, variant, directory, profile };
  const host = fork(join(import.meta.dirname, "host.ts"), [JSON.stringify(options)], {
    cwd: root,
    execPath: join(root, "node_modules/.bin/node"),
  });
  const ended = once(host, "exit");
  stack.defer(async () => {
    if (host.connected) host.disconnect();
    await ended;
  });
  const [description] = await Promise.race([once(host, "message", { signal }), ended.then(() => [])]);
  assert(description, `the swarm of ${root} did not start`);
  const { pods, banks } = description as SwarmDescription;
  return { pods, banks: banks.map(stateOf), hostPid: host.pid! };
};

/** Builds up to 51b50dd4 have no test kit. Their benchmark starts the same manifests, in a host of its own. */
const earlyStarter = "bench/documents/swarm.ts";
const earlySetups: Partial<Record<VariantName, string>> = {
  quickstart: "quickstart",
  screening: "screened",
  production: "production",
};

interface EarlySwarm {
  readonly banks: readonly Pick<BankState, "bic" | "currency" | "secureContext">[];
  readonly pods: readonly (Pick<PodProcess, "name" | "pid"> & {
    readonly container: PodProcess["component"];
    readonly ports: BankState["ports"];
  })[];
  readonly close: (keepData: boolean) => Promise<void>;
}

const startEarlyBuild: Start = async (root, variant, { directory, signal }, stack) => {
  const setup = earlySetups[variant];
  assert(setup, `the build in ${root} has no variant ${variant}`);
  const { startSwarm } = await import(join(root, earlyStarter));
  const portBase = stack.adopt(await reservePorts(), ({ release }) => release()).base;
  const swarm: EarlySwarm = await startSwarm(root, setup, { directory, portBase, signal });
  stack.defer(() => swarm.close(true));
  const gateways = swarm.pods.filter(({ container }) => container === "gateway");
  return {
    hostPid: parentOf(gateways[0]!.pid),
    pods: swarm.pods.map(({ name, container, pid }) => ({ name, component: container, pid })),
    banks: swarm.banks.map((bank, at) => ({
      ...bank,
      ports: gateways[at % gateways.length]!.ports,
      servername: "",
      cursors: { deliveries: "", reports: "" },
    })),
  };
};
