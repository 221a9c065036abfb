/** Runs `swarm` and `kubectl` as the guides write them. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcess } from "../../lib/testing/run-process.ts";
import { install } from "../programs/programs.ts";

/** Longer than a drain that waits two cycles for its site's turn. */
const timeoutMs = 300_000;
const cli = join(import.meta.dirname, "../../cli/main.ts");

/** Commands run in `directory`, against the cluster of `kubeconfig`. */
export function commandLine({ directory, kubeconfig }: { readonly directory: string; readonly kubeconfig: string }) {
  const env = { ...process.env, KUBECONFIG: kubeconfig, KUBECACHEDIR: `${kubeconfig}.cache`, NO_COLOR: "1" };
  /** Writes a file for commands to read; an object as JSON, which is YAML too. */
  function save(file: string, content: string | object): void {
    writeFileSync(join(directory, file), typeof content === "string" ? content : JSON.stringify(content));
  }
  /** Returns the output, or rejects with it. Spaces separate the words, and the line may end with `> FILE`. */
  async function run(line: string): Promise<string> {
    const [command = "", target] = line.split(" > ");
    const [program, ...args] = command.split(" ");
    assert(program === "swarm" || program === "kubectl", `unknown program: ${program}`);
    const options = { cwd: directory, env, timeout: timeoutMs };
    const { code, stdout, stderr } = await (program === "swarm"
      ? runProcess(process.execPath, [cli, ...args], options)
      : runProcess(install("kubectl"), args, options));
    // The line stays out of the message, which tests match.
    if (code !== 0) throw new Error(`${stderr}${stdout}`, { cause: { line, code } });
    if (target) save(target, stdout);
    return stdout;
  }
  return { save, run };
}
