/** Counts in how many worlds each pair of features took effect together. */
import { canMeet } from "./features/all.ts";

/** A search of `minSeeds` or more fails if a pair met in fewer than `minMeetings` worlds. */
export const minSeeds = 2_000;
export const minMeetings = 10;

/** `names`: the features that the search may draw. */
export function createPairTally(names: readonly string[]) {
  const counts = new Map<string, number>();
  const countOf = (one: string, other: string) => counts.get(`${one} ${other}`) ?? 0;
  let worlds = 0;
  return {
    add(features: readonly string[]): void {
      worlds += 1;
      for (const one of features) for (const other of features) counts.set(`${one} ${other}`, countOf(one, other) + 1);
    },
    /** Returns a triangular table. A row ends with the feature's own count and its name, which also heads the column. */
    describe(): string {
      const cell = (count: number) => String(count).padStart(String(worlds).length + 1);
      const row = (one: string, i: number) => names.slice(0, i + 1).map((other) => cell(countOf(one, other)));
      return names.map((name, i) => `${row(name, i).join("")} ${name}`).join("\n");
    },
    /** Returns a sentence for each pair that met too seldom. */
    rare(): readonly string[] {
      if (worlds < minSeeds) return [];
      return names.flatMap((one, i) =>
        names
          .slice(i + 1)
          .filter((other) => canMeet(one, other) && countOf(one, other) < minMeetings)
          .map((other) => `${one} and ${other} met in only ${countOf(one, other)} worlds`),
      );
    },
  };
}
