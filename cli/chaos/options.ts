import { type Command, InvalidArgumentError } from "commander";

export interface ChaosOptions {
  readonly swarm?: string;
  /** The swarm's regions, by the names that the experiments use. */
  readonly region?: ReadonlyMap<string, string>;
  readonly dryRun?: boolean;
}

function collectRegions(text: string, before: ReadonlyMap<string, string> = new Map()): ReadonlyMap<string, string> {
  const [, named, own] = /^([\w.-]+)=([\w.-]+)$/.exec(text) ?? [];
  if (!named || !own) throw new InvalidArgumentError("Use the experiment's region and the swarm's: us-east=frankfurt.");
  return new Map([...before, [named, own]]);
}

/** Adds what `swarm chaos` and `npm run chaos` have in common. */
export const withExperiments = (command: Command): Command =>
  command
    .argument("<experiments...>", "names of shipped experiments, such as pod-kill, or YAML files")
    .option("--region <named=own>", "the swarm's region for one that an experiment names; repeatable", collectRegions)
    .option("--dry-run", "check the experiments, the rights and the swarm, and disturb nothing");
