/** The sample banks, built by the commands of their guide. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readSections, runDocCommands, type Terminal } from "../../../testkit/docs/command-runner.ts";
import { announceInstallation, repository } from "../../../testkit/programs/source.ts";
import { buildFromDocument, type Command, quickJvm, readSources } from "../generated/builds.ts";

const guide = "integration/connect-a-bank.md";

const commandsOf = (anchor: string) =>
  readSections(guide).find(({ link }) => link === `${guide}#${anchor}`)!.blocks[0]!.commands;

/** Runs a section once for these sources and this OpenAPI document. Returns the folder that was its `$swarm`. */
export async function runOnce(anchor: string, run: (terminal: Terminal) => Promise<unknown>): Promise<string> {
  const sources = readSources(join(repository, `examples/bank-${anchor}/**/*.{java,xml,py,txt}`));
  // Built in place, because a virtual environment cannot be moved.
  const swarm = buildFromDocument(`guide-${anchor}`, [commandsOf(anchor), sources], () => {});
  const marker = join(swarm, "built");
  if (existsSync(marker)) return swarm;
  using _ = announceInstallation(`the ${anchor} bank's packages in ${swarm}`);
  await run({ directory: repository, env: { ...process.env, swarm, JAVA_TOOL_OPTIONS: quickJvm } });
  writeFileSync(marker, "");
  return swarm;
}

/** Returns what a section assigns to `bank`. */
function commandOf(anchor: string, swarm = ""): Command {
  const [, words = ""] = /^bank="(.*)"/m.exec(commandsOf(anchor)) ?? [];
  const [program = "", ...args] = words.split(" ").map((word) => word.replace("$swarm", swarm));
  return [program, ...args];
}

const java = await runOnce("java", (terminal) => runDocCommands("integration/connect-a-bank.md#java", terminal));
const python = await runOnce("python", (terminal) => runDocCommands("integration/connect-a-bank.md#python", terminal));

/** Their commands run in the repository's root. */
export const samples: readonly (readonly [language: string, command: Command])[] = [
  ["TypeScript", commandOf("typescript")],
  ["Java", commandOf("java", java)],
  ["Python", commandOf("python", python)],
];
