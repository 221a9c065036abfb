/** A chain whose only site, a, has several seats of 12 power each. */
import type { ActionDocument, SiteRole } from "../state/governance/action.ts";
import { foundConsortium, validatorKeys } from "./consortium.ts";

export function foundOneCluster(seats: number) {
  const chain = foundConsortium(Array(seats).fill(12), { soleSite: true });
  return { ...chain, ask: (action: ActionDocument, role?: SiteRole) => chain.run(chain.bySite("a", action, role)) };
}

/** Returns the action that replaces a seat's keys. `from`, `to`: the keys' names. */
export const rotation = (seat: string, from: string, to: string) =>
  ({ kind: "rotate-seat", seat, currentKey: validatorKeys(from).blsKey, ...validatorKeys(to) }) as const;
