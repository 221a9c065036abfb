/** One project per end-to-end suite. Separate from vitest.config.ts, so that `vitest run operator` starts no cluster. */
import { globSync } from "node:fs";
import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { hostSpeed } from "./lib/testing/cpu-speed.ts";

const files = globSync("e2e/**/*.e2e.ts", { cwd: import.meta.dirname });
/** Each folder of e2e/ is a suite. */
const suiteOf = (file: string) => file.split("/")[1]!;

// The host is still idle now, and the workers inherit the result.
hostSpeed();

export default defineConfig({
  test: {
    projects: Object.entries(Object.groupBy(files, suiteOf)).map(([name, include = []]) => ({
      test: { name, include, globalSetup: globSync(`e2e/${name}/global-setup.ts`, { cwd: import.meta.dirname }) },
    })),
    setupFiles: ["./testkit/setup.ts"],
    // Suites measure latency.
    pool: "forks",
    fileParallelism: false,
    maxConcurrency: availableParallelism(),
    // Node loads the sources as in production. Vite would also rewrite the functions that Playwright sends to a page.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // Scenarios have deadlines that scale with the host's speed, and `npm run verify` ends a file that hangs.
    testTimeout: 0,
    hookTimeout: 0,
    reporters: ["verbose"],
    disableConsoleIntercept: true,
  },
});
