import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { consoleRoute } from "../../../testkit/console-route.ts";
import type { Terminal } from "../../../testkit/docs/command-runner.ts";

/** The payment of manifests/samples/first-payment.xml. */
export const uetr = "7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3";

/** Gets the proof of that payment on a cluster with nodes, from the command and from the console, through real kubelets. */
export async function testFirstProof({ directory, env }: Terminal, namespace: string): Promise<string> {
  const options = { cwd: directory, env };
  async function swarm(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runProcess("kubectl", ["swarm", ...args, "-n", namespace], options);
    assert(code === 0, stdout + stderr);
    return stdout;
  }
  await swarm("proof", "fetch", uetr, "-o", "proof.bin");
  const [verdict = ""] = (await swarm("proof", "verify", "proof.bin")).split("\n");

  using child = spawn("kubectl", ["swarm", "console", "-n", namespace], {
    ...options,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [url] = await Promise.race([once(createInterface(child.stdout), "line"), once(child, "exit")]);
  const shown = await (await fetch(consoleRoute(url, `/proof?uetr=${uetr}`))).text();
  assert(shown.includes('"verified":true'), shown);
  return verdict;
}
