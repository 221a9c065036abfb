/** The operator as a process of its own, which can be killed while the cluster and its pods run on. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { bundleInto } from "../../tools/image/bundle.ts";
import { reservePorts } from "../swarm/ports.ts";
import { launchSwarm, type Swarm } from "../swarm/swarm.ts";

export interface OperatorProcess {
  /**
   * Starts one that kills itself right after this many writes on which a plan depends; by default, never. Resolves when
   * it has ended, with that last write; "" if it was killed before. Rejects if it fails.
   */
  readonly run: (writes?: number) => Promise<string>;
  /** Sends SIGKILL, and resolves when no operator runs. */
  readonly kill: () => Promise<void>;
}

/** Applies the quickstart with this merge patch. No operator runs yet. Everything ends with the calling test. */
export async function launchWithOperatorProcess(spec: object): Promise<{ swarm: Swarm; operator: OperatorProcess }> {
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const swarm = await launchSwarm("quickstart", spec, { operated: false });
  const { name, directory, cluster } = swarm;
  // One file and a compile cache, because it may start a hundred times.
  await bundleInto(directory, ["operator-process"], { sources: import.meta.dirname });
  const env = { ...process.env, NODE_COMPILE_CACHE: join(directory, "compiled") };
  const args = ["operator-process.mjs", name, cluster.kubeconfig, String(ports.base)];
  let running: ChildProcess | undefined;

  async function run(writes = Number.POSITIVE_INFINITY): Promise<string> {
    assert(!running, "an operator runs already");
    const child = spawn(process.execPath, [...args, String(writes)], {
      cwd: directory,
      env,
      stdio: ["pipe", "pipe", "inherit"],
    });
    running = child.once("close", () => {
      running = undefined;
    });
    // An operator that restarts every second uses a whole core; low priority leaves it to the validators.
    setPriority(child.pid!, constants.priority.PRIORITY_LOW);
    const [lastWrite, [code, signal]] = await Promise.all([text(child.stdout), once(child, "close")]);
    assert(signal === "SIGKILL", `the operator ended with ${code ?? signal}`);
    return lastWrite.trim();
  }

  async function kill(): Promise<void> {
    if (!running) return;
    running.kill("SIGKILL");
    await once(running, "close");
  }
  onTestFinished(kill);
  return { swarm, operator: { run, kill } };
}
