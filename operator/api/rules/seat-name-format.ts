/**
 * Names of seats: `<swarm>-<region>-<n>`. A swarm whose own name contains a dash puts two dashes after it; otherwise
 * `bank` in `eu-west` and `bank-eu` in `west` would give their seats the same names.
 */

/** Prefix of the names of a swarm's seats. */
export const seatPrefix = (swarm: string): string => (swarm.includes("-") ? `${swarm}--` : `${swarm}-`);

/** Whether a seat of the swarm in one of these regions could have this name. */
export function isSeatName(swarm: string, regions: readonly { readonly name: string }[], seat: string): boolean {
  return regions.some(({ name }) => new RegExp(`^${seatPrefix(swarm)}${name}-[0-9]+$`).test(seat));
}
