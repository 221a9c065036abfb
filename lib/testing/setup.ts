/** Vitest runs this before each file of unit or integration tests. Its imports run once in a process. */
import { url as debuggerUrl } from "node:inspector";
import { flushCompileCache } from "node:module";
import { afterAll, beforeAll, beforeEach, expect } from "vitest";
import { watchForHang } from "./hang-watchdog.ts";
import { trustKnownSignatures } from "./known-signatures.ts";
import "./property-seed.ts";
import { forbidSockets } from "./socket-guard.ts";

/** A little more than the unit tests' timeout, which gives the better report where it works. */
const limitMs = 55_000;

const { testPath = "" } = expect.getState();
const isUnitTest = !/\.(io|slow)\.test\.ts$/.test(testPath);

trustKnownSignatures(!testPath.includes("/protocol/crypto/"));
forbidSockets(isUnitTest);

if (isUnitTest && debuggerUrl() === undefined) {
  watchForHang({ name: testPath, limitMs });
  beforeEach(({ task }) => watchForHang({ name: `${testPath}: "${task.name}"`, limitMs }));
  afterAll(() => watchForHang(undefined));
}

// The other workers, and the programs that tests start, then need not compile what this file has imported.
beforeAll(() => flushCompileCache());
