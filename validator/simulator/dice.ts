/** Draws from a seeded generator. */
export interface Dice {
  /** Uniform in [0, 1). */
  random(): number;
  chance(probability: number): boolean;
  /** Returns a whole number from 0 to `bound` - 1. */
  below(bound: number): number;
  /** The list must not be empty. */
  pick<T>(from: readonly T[]): T;
}

export function createDice(random: () => number): Dice {
  const below = (bound: number) => Math.floor(random() * bound);
  return { random, below, chance: (probability) => random() < probability, pick: (from) => from[below(from.length)]! };
}
