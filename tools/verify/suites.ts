/** The suites. A test file's name and folder say which one it belongs to. */

/** What each covers, in the order in which they run. */
export const suites: Readonly<Record<string, string>> = {
  unit: "npm run check, and every *.test.ts beside the code",
  integration: "every *.io.test.ts and *.slow.test.ts: sockets, processes, fuzzing, npm start",
  models: "simulator, planner's model checker, mutants, TLA+ and Coq",
  payments: "schemes, resends, webhooks, schemas, other banks' clients",
  clients: "generated clients, the sample banks, a bank's proxy",
  faults: "crashes, lost volumes, chaos, rollouts, attacks",
  sites: "several banks, each with its own cluster",
  retention: "an old chain, the audit trail, object stores",
  extensions: "exports, netting, post-quantum, hardware keys, large swarms",
  kubernetes: "a real control plane and nodes, the chart, monitoring",
  docs: "documented commands, the console, the desk, the hosted workflows",
};

export const isEndToEnd = (path: string): boolean => path.endsWith(".e2e.ts");

/** Takes a path from the root. Undefined if that is no test file. */
export function suiteOf(path: string): string | undefined {
  if (isEndToEnd(path)) return path.split("/")[1];
  if (/\.(io|slow)\.test\.ts$/.test(path)) return "integration";
  return path.endsWith(".test.ts") ? "unit" : undefined;
}

/** The configuration with which vitest runs a test file. */
export const configOf = (test: string): string => (isEndToEnd(test) ? "vitest.e2e.config.ts" : "vitest.config.ts");

/** It belongs to `unit`, and has a result as if it were a test file. */
export const checkCommand = "npm run check";
