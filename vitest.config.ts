import { join } from "node:path";
import { defaultExclude, defineConfig } from "vitest/config";
import { hostSpeed } from "./lib/testing/cpu-speed.ts";
import { isLong } from "./testkit/size.ts";

const folders =
  "{lib,protocol,validator,archive,gateway,exporter,netting,operator,cli,examples,tools,devnet,chaos,client,testkit,bench,e2e}";
const slowTests = `${folders}/**/*.slow.test.ts`;

// Workers and the programs that they start inherit it, so each file is stripped of its types and compiled once.
process.env["NODE_COMPILE_CACHE"] ??= join(import.meta.dirname, ".cache/compiled");

// The host is still idle now, and the workers inherit the result.
hostSpeed();

export default defineConfig({
  test: {
    projects: [
      { test: { name: "unit", include: [`${folders}/**/*.test.ts`], exclude: [...defaultExclude, slowTests] } },
      { test: { name: "integration", include: [slowTests] } },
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
    // Node loads the sources itself. Vite's runner would make each use of an import a call of a getter.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // Tests await events and set no timeouts of their own, so this one only catches hangs, however busy the host. The
    // long fuzz run is CPU-bound and has no timeout.
    testTimeout: isLong ? 0 : 600_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 300_000, interval: 10 } },
  },
});
