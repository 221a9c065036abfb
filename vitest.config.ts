import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    include: ["{lib,protocol,validator,gateway,operator,cli,tools,devnet,chaos,bench,e2e}/**/*.test.ts"],
    // One process a core, which loads what many files import once: a third of the time. No test changes what others see.
    pool: "forks",
    maxWorkers: "100%",
    isolate: false,
    // Tests await events: what has not come by then is stuck, however busy the machine. No test has a bound of its own.
    // The long fuzz only computes, and takes as long as it takes.
    testTimeout: process.env["FUZZ_FRAMES"] === undefined ? 600_000 : 0,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 300_000, interval: 10 } },
  },
});
