/**
 * Names of seats: `<swarm>-<region>-<n>`. A swarm whose own name contains a dash puts two dashes after it; otherwise
 * `bank` in `eu-west` and `bank-eu` in `west` would give their seats the same names.
 */

import type { ValidatorSwarmSpec } from "../spec/spec.ts";

/**
 * Prefix of the names of a swarm's seats. `known` lists seats that it has had; a swarm that began with one dash keeps
 * it.
 */
export function seatPrefix(swarm: string, known: readonly string[]): string {
  const [one, two] = [`${swarm}-`, `${swarm}--`];
  const isFormer = known.some((seat) => seat.startsWith(one) && !seat.startsWith(two));
  return swarm.includes("-") && !isFormer ? two : one;
}

/** Normalizes a seat's name to one dash, because a spec may use either form. */
const withOneDash = (swarm: string, seat: string): string => seat.replace(`${swarm}--`, `${swarm}-`);

/** Converts a seat's name to the form that the swarm uses. */
export const canonicalSeatName = (prefix: string, swarm: string, seat: string): string =>
  `${prefix}${withOneDash(swarm, seat).slice(swarm.length + 1)}`;

type ExposureSpec = Pick<ValidatorSwarmSpec, "exposure">;

/** Addresses that the seat announces in addition to those it listens on. */
export const announcedAddresses = ({ exposure }: ExposureSpec, swarm: string, seat: string): readonly string[] =>
  exposure.announce.find((each) => withOneDash(swarm, each.seat) === withOneDash(swarm, seat))?.addresses ?? [];

/** Whether a seat of the swarm in one of these regions could have this name. */
export function isSeatName(swarm: string, regions: readonly { readonly name: string }[], seat: string): boolean {
  const plain = withOneDash(swarm, seat);
  return regions.some(({ name }) => new RegExp(`^${swarm}-${name}-[0-9]+$`).test(plain));
}
