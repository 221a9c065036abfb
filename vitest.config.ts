import { join } from "node:path";
import { defaultExclude, defineConfig } from "vitest/config";
import { hostSpeed } from "./lib/testing/cpu-speed.ts";
import { isLong } from "./testkit/size.ts";

const folders =
  "{lib,protocol,validator,archive,gateway,exporter,netting,operator,cli,examples,tools,devnet,chaos,client,testkit,bench,e2e}";
const integrationTests = `${folders}/**/*.{io,slow}.test.ts`;

// Workers and the programs that they start inherit it, so each file is stripped of its types and compiled once.
process.env["NODE_COMPILE_CACHE"] ??= join(import.meta.dirname, ".cache/compiled");

// The host is still idle now, and the workers inherit the result.
hostSpeed();

export default defineConfig({
  test: {
    // Tests await events and set no timeouts of their own, so these only catch hangs, however busy the host.
    projects: [
      {
        test: {
          name: "unit",
          include: [`${folders}/**/*.test.ts`],
          exclude: [...defaultExclude, integrationTests],
          testTimeout: 50_000,
          hookTimeout: 50_000,
          expect: { poll: { timeout: 40_000, interval: 10 } },
        },
      },
      {
        test: {
          name: "integration",
          include: [integrationTests],
          // The long fuzz run is CPU-bound and has no timeout.
          testTimeout: isLong ? 0 : 600_000,
          hookTimeout: 600_000,
          expect: { poll: { timeout: 300_000, interval: 10 } },
        },
      },
    ],
    setupFiles: ["./lib/testing/setup.ts"],
    coverage: {
      provider: "v8",
      include: ["{lib,protocol,client,validator,archive,gateway,exporter,netting,operator,cli}/**/*.ts"],
      exclude: ["**/testing/**", "**/*.{test,bench,d}.ts"],
      reporter: ["text-summary", "lcov"],
      reportsDirectory: ".cache/coverage",
      reportOnFailure: true,
    },
    // One process per core, which loads shared imports once and takes a third of the time. No test may change shared
    // state.
    pool: "forks",
    maxWorkers: "100%",
    isolate: false,
    // Such a process holds all modules, so each full collection of its heap is costly. With room, it needs fewer.
    execArgv: [
      "--min-semi-space-size=32",
      "--initial-old-space-size=1024",
      "--external-memory-accounted-in-global-limit",
    ],
    // Node loads the sources itself. Vite's runner would make each use of an import a call of a getter.
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
});
