#!/usr/bin/env node
/** Runs as `swarm`, as kubectl's plugin `kubectl-swarm`, and as its completion, `kubectl_complete-swarm`. */
import { enableCompileCache } from "node:module";
import { homedir } from "node:os";
import { basename, join } from "node:path";

// The path by which kubectl or a shell found this program, or only the typed name.
const [, invokedAs = "", ...args] = process.argv;

async function main(): Promise<void> {
  // Halves the start-up time. The cache is in the user's home, not in a shared folder, because its content is executed.
  enableCompileCache(join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "validator-swarm"));
  // With `swarm logs | head` the reader closes the pipe early.
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE") throw error;
    process.exit();
  });
  const { createProgram } = await import("./program.ts");
  const command = basename(invokedAs);
  const program = createProgram({ name: command.startsWith("kubectl") ? "kubectl swarm" : "swarm" });
  if (command === "kubectl_complete-swarm") await program.completeForKubectl(args);
  else process.exitCode = await program.run(args);
}

void main();
