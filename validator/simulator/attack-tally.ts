/** Counts in how many worlds each strategy really attacked. A seed in which it did not says nothing about it. */
import type { SeedResult } from "./run-seed.ts";

/**
 * Number of worlds after which a strategy must have attacked. Some need an occasion, such as a power cut of their
 * member, and find one in only a third of their worlds.
 */
export const minWorlds = 20;

type Played = Pick<SeedResult, "strategies" | "attacked">;

export function createAttackTally() {
  const counts = new Map<string, { readonly played: number; readonly attacked: number }>();
  const sorted = () => [...counts].sort(([a], [b]) => a.localeCompare(b));
  return {
    add(world: Played): void {
      for (const name of new Set(world.strategies)) {
        const { played = 0, attacked = 0 } = counts.get(name) ?? {};
        counts.set(name, { played: played + 1, attacked: attacked + Number(world.attacked.includes(name)) });
      }
    },
    describe: () =>
      sorted()
        .map(([name, { played, attacked }]) => `${name} ${attacked}/${played}`)
        .join(", "),
    /** Returns the strategies that played in `minWorlds` or more, and attacked in none. */
    idle: () =>
      sorted().flatMap(([name, { played, attacked }]) => (played >= minWorlds && attacked === 0 ? [name] : [])),
  };
}
