/** The devnet of `npm start`, with a user's terminal beside it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { beforeAll, onTestFinished } from "vitest";
import type { Terminal } from "../../../testkit/docs/command-runner.ts";
import { startDevnetProcess } from "../../../testkit/docs/devnet-process.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { env } from "../commands/shell.ts";

const root = join(import.meta.dirname, "../../..");

/** Starts the devnet before the file's scenarios, and stops it after them. */
export async function useDevnet() {
  const directory = useLogDirectory("swarm-desk-");
  const defer = useCleanup();
  const ports = await reservePorts();
  defer(ports.release);
  beforeAll(async () => {
    const devnet = await startDevnetProcess(directory, ports.base);
    defer(() => devnet.stop());
    await devnet.waitForLine(/the sample banks have stopped/);
  });
  const names = "integration/desk.md#who-acts";
  const terminal: Terminal = { directory: root, env: { ...env, SWARM_DIR: directory }, names };

  /** Runs `swarm desk` until the scenario ends, and resolves with the address that it prints. */
  async function startDesk(...args: readonly string[]): Promise<string> {
    const desk = spawn(process.execPath, ["cli/main.ts", "desk", ...args], {
      cwd: root,
      env: terminal.env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    const errors = text(desk.stderr);
    const ended = once(desk, "exit");
    onTestFinished(async () => void (desk.kill("SIGINT") && (await ended)));
    for await (const line of createInterface(desk.stdout)) return line;
    throw new Error(`swarm desk has printed no address: ${await errors}`);
  }

  return { terminal, startDesk, gateway: `http://127.0.0.1:${ports.base}` };
}
