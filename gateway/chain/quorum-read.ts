/** Asks every validator the same question at once and believes the answer that enough of them give. */

import type { Validator } from "./client.ts";
import type { Directory } from "./directory.ts";

/** The seats that gave each answer, by the answer's identity. Kept between rounds, it lets a late answer count. */
export type Said = Map<string, Set<string>>;

/**
 * Returns the answer that validators with more than the faulty power agree on; undefined when there is none. `ask`
 * resolves with undefined for an answer that says nothing; `identityOf` is equal for equal answers. Resolves as soon as
 * no outstanding answer can matter, so a validator that hangs delays nobody.
 */
export function askAlike<T>(
  validators: readonly Validator[],
  { powers, faultPower }: Pick<Directory, "powers" | "faultPower">,
  ask: (client: Validator["client"]) => Promise<T | undefined>,
  identityOf: (answer: T) => string,
  said: Said = new Map(),
): Promise<T | undefined> {
  // Power counts by seat: while a seat changes hands, two validators may speak for it.
  const powerOf = (seats: Iterable<string>) =>
    Iterator.from(seats).reduce((sum, seat) => sum + (powers.get(seat) ?? 0), 0);
  const total = powerOf(powers.keys());
  const heard = new Set<string>();
  const { promise, resolve } = Promise.withResolvers<T | undefined>();
  const asked = validators.map(async ({ seat, client }) => {
    const answer = await ask(client);
    heard.add(seat);
    if (answer !== undefined) {
      const identity = identityOf(answer);
      const seats = (said.get(identity) ?? new Set()).add(seat);
      said.set(identity, seats);
      if (powerOf(seats) > faultPower) return resolve(answer);
    }
    // Every validator that is not faulty may have answered by now.
    if (powerOf(heard) >= total - faultPower) resolve(undefined);
  });
  void Promise.allSettled(asked).then(() => resolve(undefined));
  return promise;
}
