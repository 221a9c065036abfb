/** `npm run check`: the static checks, one after the other. A failure does not stop the others. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { parseScriptArguments } from "../lib/script-arguments.ts";

const bin = join(import.meta.dirname, "..", "node_modules", ".bin");

const checks = [
  { name: "types", command: "tsc", args: ["-p", "."] },
  { name: "format and lint", command: "biome", args: ["check", "--max-diagnostics=50", "."] },
  { name: "dead code", command: "knip", args: [] },
  { name: "wire", command: "buf", args: ["lint", "protocol/proto"] },
  { name: "generated files", command: "node", args: ["tools/generate.ts", "--check"] },
];

parseScriptArguments(`npm run check\n\nChecks ${checks.map(({ name }) => name).join(", ")}.`, {});

for (const { name, command, args } of checks) {
  const started = performance.now();
  const { status } = spawnSync(join(bin, command), args, { stdio: "inherit" });
  const seconds = (performance.now() - started) / 1000;
  console.log(`${status === 0 ? "passed" : "FAILED"}  ${name} (${seconds.toFixed(1)} s)`);
  if (status !== 0) process.exitCode = 1;
}
