/** Runs Python scripts with pinned packages, which are installed on first use. */
import { execFileSync } from "node:child_process";
import { existsSync, renameSync } from "node:fs";
import { join } from "node:path";

/** Passes `input` as JSON to a script of this folder, and returns the JSON that it prints. */
export function runPython(requirement: `${string}==${string}`, script: string, input: unknown): unknown {
  const folder = join(import.meta.dirname, "../../../.cache/python", requirement);
  if (!existsSync(folder)) {
    const temporary = `${folder}.${process.pid}`;
    execFileSync("python3", ["-m", "pip", "install", "--quiet", "--no-compile", "--target", temporary, requirement]);
    renameSync(temporary, folder);
  }
  const options = { input: JSON.stringify(input), env: { ...process.env, PYTHONPATH: folder }, maxBuffer: 1 << 28 };
  return JSON.parse(execFileSync("python3", [join(import.meta.dirname, script)], options).toString());
}
