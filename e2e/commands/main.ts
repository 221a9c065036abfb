/**
 * `npm run e2e:commands`: runs the commands of the documentation in a clean copy of the repository: README.md's block
 * as it is, and a short run of every program that no other suite runs. Ends with `N passed, N failed`.
 */
import { delimiter, join } from "node:path";
import { parseArgs } from "node:util";
import { complete } from "../../lib/testing/completed.ts";
import { patient } from "../../lib/testing/machine-speed.ts";
import { startFleetProcess } from "../console/fleet-process.ts";
import { follow } from "../pages.ts";
import { createScenarios } from "../scenarios.ts";
import { copySources } from "./sources.ts";
import { onQuickstart, turns } from "./turns.ts";

/** The port that docs/tutorial/devnet.md uses. */
const portBase = 17_400;
/** Time after which a run counts as hanging. */
const turnSeconds = patient(120_000) / 1_000;

const scenarios: Readonly<Record<string, () => Promise<unknown>>> = {
  quickstart,
  ...Object.fromEntries(Object.entries(turns).map(([name, commands]) => [name, () => type(commands)])),
};

const help = `npm run e2e:commands -- [--only NAME]…

${Object.keys(scenarios)
  .map((name) => `  ${name}`)
  .join("\n")}`;

const { values } = parseArgs({
  options: { only: { type: "string", multiple: true }, help: { type: "boolean", default: false } },
});
const unknown = values.only?.find((name) => !(name in scenarios));
if (values.help || unknown !== undefined) {
  if (unknown !== undefined) console.error(`There is no scenario ${unknown}.\n`);
  console.log(help);
  process.exit(unknown === undefined ? 0 : 2);
}

const directory = copySources();
const env = shellOf(process.env);
const { scenario, end } = createScenarios();
for (const [name, run] of Object.entries(scenarios))
  if (!values.only || values.only.includes(name)) await scenario(name, () => run().then(() => ""));
end();

async function quickstart(): Promise<void> {
  const fleet = await startFleetProcess(join(directory, ".swarm"), portBase, directory);
  let code: number | null = null;
  try {
    await fleet.line(/delivered as pacs\.008/);
    await follow("../README.md#settle-a-payment-in-five-minutes", { directory, env });
    await type(onQuickstart);
  } finally {
    code = await fleet.stop();
  }
  if (code !== 0) throw new Error(`npm start ended with ${code}`);
}

/** Runs the commands; throws the last lines of output when one fails. */
async function type(commands: string): Promise<void> {
  const shell = ["bash", "-euxo", "pipefail", "-c", `exec 2>&1\n${commands}`];
  // `timeout` also ends the processes that a hanging command started.
  const { code, stdout } = await complete("timeout", ["--kill-after=10", String(turnSeconds), ...shell], {
    cwd: directory,
    env,
  });
  if (code !== 0) throw new Error(`exit code ${code}:\n${stdout.split("\n").slice(-40).join("\n")}`);
}

/**
 * The environment of a person's shell, without npm's additions for its scripts, on which the documentation may not
 * rely.
 */
function shellOf({ PATH = "", ...others }: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const kept = Object.entries(others).filter(([name]) => !/^(npm_|SWARM_DIR$|KUBECONFIG$|NODE$)/.test(name));
  const path = PATH.split(delimiter).filter((place) => !place.includes("node_modules"));
  return { ...Object.fromEntries(kept), PATH: path.join(delimiter) };
}
