/** Vitest runs this before each file of unit or slow tests. Its imports run once in a process. */
import { flushCompileCache } from "node:module";
import { beforeAll, expect } from "vitest";
import { trustKnownSignatures } from "./known-signatures.ts";
import "./property-seed.ts";

trustKnownSignatures(!expect.getState().testPath?.includes("/protocol/crypto/"));

// The other workers, and the programs that tests start, then need not compile what this file has imported.
beforeAll(() => flushCompileCache());
