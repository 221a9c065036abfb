/** Runs the documented benchmarks briefly, in a clean copy of the repository. */
import { beforeAll, test } from "vitest";
import { copySources } from "../../../testkit/docs/clean-checkout.ts";
import { runShell } from "./shell.ts";
import { smokeBenchmarks } from "./smoke-benchmarks.ts";

let directory: string;
beforeAll(() => {
  directory = copySources();
});

for (const [name, commands] of Object.entries(smokeBenchmarks)) test(name, () => runShell(commands, directory));
