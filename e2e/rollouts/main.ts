/**
 * `npm run e2e:rollouts`: rollouts, canaries and checkpoints of real processes under a constant load of at least 1,000
 * payments/s. About 16 minutes. Ends with `N passed, N failed`.
 */
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { createScenarios } from "../scenario-runner.ts";
import { adjacent } from "./adjacent-releases.ts";
import { blueGreen } from "./blue-green.ts";
import { canary } from "./canary.ts";
import { faultyReleases } from "./faulty-releases.ts";
import { gateways } from "./gateways.ts";
import { killedOperator } from "./killed-operator.ts";
import { restore } from "./restore.ts";
import { shadow } from "./shadow-execution.ts";

/** Each scenario has its own directory and ports, so that none disturbs another. */
interface Scenario {
  readonly name: string;
  /** Duration on two cores. */
  readonly minutes: number;
  /** Resolves with a summary; rejects with the failed assertion. */
  readonly run: (workspace: { readonly directory: string; readonly portBase: number }) => Promise<string>;
}

const scenarios: readonly Scenario[] = [
  restore,
  canary,
  shadow,
  blueGreen,
  faultyReleases,
  killedOperator,
  adjacent,
  gateways,
];
const firstPort = 19_200;
const portsEach = 1_000;

const help = `npm run e2e:rollouts -- [--only NAME]…

${scenarios.map(({ name, minutes }) => `  ${name.padEnd(20)} about ${minutes} minutes`).join("\n")}`;

const { values } = parseArgs({
  options: { only: { type: "string", multiple: true }, help: { type: "boolean", default: false } },
});
const unknown = values.only?.find((name) => scenarios.every((scenario) => scenario.name !== name));
if (values.help || unknown !== undefined) {
  if (unknown !== undefined) console.error(`There is no scenario ${unknown}.\n`);
  console.log(help);
  process.exit(unknown === undefined ? 0 : 2);
}

const directory = mkdtempSync(join(tmpdir(), "swarm-rollouts-"));
const { scenario, end } = createScenarios();
for (const [index, { name, run }] of scenarios.entries()) {
  if (values.only && !values.only.includes(name)) continue;
  const own = join(directory, name);
  mkdirSync(own);
  await scenario(name, () => run({ directory: own, portBase: firstPort + index * portsEach }));
}
end(directory);
