import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { commandOf } from "./node-command.ts";

/** Answers its input with whether its debugger is open. */
const program = `process.stdin.on("data", () => console.log(require("node:inspector").url() !== undefined));`;

function start(options: readonly string[]) {
  const child = spawn(process.execPath, [...options, "--inspect-port=0", "--eval", program]);
  onTestFinished(() => void child.kill());
  async function isOpen(): Promise<boolean> {
    child.stdin.write("?");
    const [answer] = await once(child.stdout, "data");
    return String(answer).includes("true");
  }
  return { child, isOpen };
}

test("SIGUSR1 opens a debugger in Node, but not with the options of a pod, which goes on running", async () => {
  const pod = start(commandOf("validator").slice(1, -1));
  const plain = start([]);
  for (const { child, isOpen } of [pod, plain]) {
    expect(await isOpen()).toBe(false);
    child.kill("SIGUSR1");
  }
  await expect.poll(plain.isOpen, { timeout: 30_000 }).toBe(true);
  expect(await pod.isOpen()).toBe(false);
});
