/** Runs a suite's scenarios one after the other, prints each result, and counts them. */
import { rmSync } from "node:fs";
import { startStopwatch } from "../lib/testing/scaled-clock.ts";

export interface Scenarios {
  /** Prints `passed` with the summary that `run` returns, or `FAILED` with its error. */
  readonly scenario: (name: string, run: () => Promise<string>) => Promise<void>;
  /** One line for each scenario so far, with its seconds. */
  readonly table: () => string;
  readonly verdict: () => { readonly passed: number; readonly failed: number };
  /**
   * Prints `N passed, N failed` and ends the process, with 1 when one failed. In that case `directory`, with the logs,
   * is kept.
   */
  readonly end: (directory?: string) => never;
}

export function createScenarios(): Scenarios {
  const done: { readonly name: string; readonly passed: boolean; readonly seconds: string }[] = [];
  const verdict = () => {
    const passed = done.filter((each) => each.passed).length;
    return { passed, failed: done.length - passed };
  };
  return {
    async scenario(name, run) {
      const watch = startStopwatch();
      const report = (passed: boolean, detail: string) => {
        const { ms, slowdown } = watch();
        const seconds = (ms / 1_000).toFixed(1);
        done.push({ name, passed, seconds });
        const lines = detail === "" ? "" : `\n        ${detail}`;
        const took = `${seconds} s, a machine ${slowdown.toFixed(1)} times slower`;
        console.log(`${passed ? "passed" : "FAILED"}  ${name} (${took})${lines}`);
      };
      try {
        report(true, await run());
      } catch (error) {
        report(false, error instanceof Error ? (error.stack ?? error.message) : String(error));
      }
    },
    table: () =>
      done
        .map(({ name, passed, seconds }) => `${passed ? "passed" : "FAILED"} ${seconds.padStart(7)} s  ${name}`)
        .join("\n"),
    verdict,
    end(directory) {
      const { passed, failed } = verdict();
      if (directory !== undefined && failed === 0) rmSync(directory, { recursive: true, force: true });
      if (directory !== undefined && failed > 0) console.log(`logs: ${directory}`);
      console.log(`${passed} passed, ${failed} failed`);
      process.exit(failed === 0 ? 0 : 1);
    },
  };
}
