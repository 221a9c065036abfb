/** The first setup file under `verify`. Vitest runs it before it imports a test file, and its hook after all others. */
import { afterAll } from "vitest";
import { startCpuMeter } from "./cpu-time.ts";

const readMeter = startCpuMeter();

// biome-ignore lint/correctness/noEmptyPattern: vitest refuses a hook whose first parameter is no pattern.
afterAll(({}, file) => void Object.assign(file.meta, { cpuSeconds: readMeter() }));
