/**
 * Directory layout of a devnet swarm, whose volumes are directories too. Files shared by all swarms are one level up.
 */
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";

/** Absolute paths under `.swarm/<swarm>/`. */
export interface SwarmLayout {
  readonly root: string;
  /** A copy of the chain's genesis document. */
  readonly genesis: string;
  /** A copy of the operator's trust anchor, for `swarm proof verify`. */
  readonly anchor: string;
  readonly logs: string;
  readonly volumes: string;
}

/** Returns the paths without creating anything. `base` is `SWARM_DIR`, or `.swarm` in the working directory. */
export function swarmLayout(swarm: string, base = swarmDirectory()): SwarmLayout {
  const root = resolve(base, swarm);
  const at = (name: string) => join(root, name);
  return { root, genesis: at("genesis.json"), anchor: at("anchor.json"), logs: at("logs"), volumes: at("volumes") };
}

export function swarmDirectory(): string {
  return process.env["SWARM_DIR"] ?? ".swarm";
}

/** Returns the folder with the keys of the auditor of all swarms on this machine that name no other. */
export const developmentAuditorDirectory = () => join(swarmDirectory(), "auditor");

/** Returns the lock file, which the directory's only operator holds. */
export const lockFilePath = (directory: string) => join(resolve(directory), "lock");

/** Creates the directories, readable only by their owner. */
export function createLayout({ root, logs, volumes }: SwarmLayout): void {
  for (const directory of [root, logs, volumes]) mkdirSync(directory, { recursive: true, mode: 0o700 });
}
