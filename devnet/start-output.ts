/** What `npm start` prints and returns, both before and after it has loaded its bundle. */
import { dim, red } from "../cli/output/terminal-formatting.ts";
import { printLine } from "./view/terminal-dashboard.ts";

/** Exit codes, as printed by --help. */
export const exit = { ok: 0, failed: 1, usage: 2 } as const;

/** Prints a line with the seconds since the process started. */
export function progress(line: string): void {
  const elapsed = (performance.now() / 1000).toFixed(1).padStart(5);
  printLine(`${dim(`${elapsed} s`)}  ${line}`);
}

export function reportFailure(summary: string, details: string): number {
  console.error(`\n${red(summary)} ${details}`);
  return exit.failed;
}

export function usageError(reason: string): number {
  console.error(reason);
  return exit.usage;
}
