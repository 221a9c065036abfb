/** Runs `examples/screening`, whose packages are installed on first use. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { install } from "../../../testkit/programs.ts";
import { stopProcess } from "../../faults/attacks/mtls-swarm-fixture.ts";

export const example = join(import.meta.dirname, "../../../examples/screening");

/** Resolves once the service listens, with the function that kills it. */
export async function startScreeningService(port: number, ...args: readonly string[]): Promise<() => Promise<void>> {
  const child = spawn(install("screening"), [join(example, "service.py"), "--port", String(port), ...args], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  await Promise.race([once(child.stdout, "data"), once(child, "exit")]);
  if (child.exitCode !== null || child.signalCode !== null) throw new Error("the screening service did not start");
  return () => stopProcess(child, "SIGKILL");
}
