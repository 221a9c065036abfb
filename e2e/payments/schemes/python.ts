/** Runs Python scripts with pinned packages, which are installed on first use. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { install, type ProgramName } from "../../../testkit/programs/programs.ts";

/** Passes `input` as JSON to a script of this folder, and returns the JSON that it prints. */
export function runPython(library: ProgramName, script: string, input: unknown): unknown {
  const folder = install(library);
  const options = { input: JSON.stringify(input), env: { ...process.env, PYTHONPATH: folder }, maxBuffer: 1 << 28 };
  return JSON.parse(execFileSync("python3", [join(import.meta.dirname, script)], options).toString());
}
