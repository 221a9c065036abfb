/** Runs the contract tests, which every API server has to pass, against this one: the tests read KUBECONFIG. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { scenario } from "../../../testkit/scenario.ts";
import type { Suite } from "./api-clients-fixture.ts";

const root = join(import.meta.dirname, "../../..");
const timeoutMs = 300_000;

export function defineContractScenarios(suite: Suite): void {
  scenario("the API contract tests pass against a real API server", () => runContractTests(suite));
}

function runContractTests(suite: Suite): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const vitest = join(root, "node_modules/vitest/vitest.mjs");
  const env = { ...process.env, KUBECONFIG: suite.plane.kubeconfig, NO_COLOR: "1" };
  const options = { cwd: root, env, timeout: timeoutMs, maxBuffer: 16 << 20 };
  execFile(process.execPath, [vitest, "run", "operator/contract"], options, (error, stdout, stderr) => {
    if (error) return reject(new Error(`${extractFailures(stdout)}\n${stderr.slice(-2_000)}`));
    resolve(/Tests\s+(.*)/.exec(stdout)?.[1] ?? "no count of tests");
  });
  return promise;
}

/** vitest's lines about failed tests. */
function extractFailures(stdout: string): string {
  const lines = stdout.split("\n").filter((line) => !/^\s*[✓↓]/.test(line));
  return lines.slice(0, 120).join("\n");
}
