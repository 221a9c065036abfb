#!/usr/bin/env node
/**
 * The package's programs `swarm`, `kubectl-swarm` and `kubectl_complete-swarm`. Like every npm script, it installs the
 * packages first, and runs on the Node that comes with them. It starts on the machine's own Node.
 */
import { spawn } from "node:child_process";
import { realpathSync } from "node:fs";
import { constants } from "node:os";
import { brought } from "./install.js";

if (realpathSync(process.execPath) === realpathSync(brought)) await import("../cli/main.ts");
else {
  // By the same link, whose name tells the program what it is called.
  const child = spawn(brought, process.argv.slice(1), { stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
  child.on("exit", (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));
}
