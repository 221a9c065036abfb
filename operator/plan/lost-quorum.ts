/** What to do without a quorum. A restore gives up the chain, so only lost keys are a reason for it. */
import type { Chain } from "./chain-state.ts";
import type { Facts, Identity } from "./derived-facts.ts";
import type { LossReason } from "./observed-state-types.ts";
import { powerOf } from "./placement.ts";

/** Losses after which an identity never signs again. A node or a pod may come back. */
const finalLosses: readonly (LossReason | undefined)[] = ["volume-gone", "keys-differ", "retired"];

const survives = ({ loss }: Identity) => !finalLosses.includes(loss?.reason);

/** Whether more than F is lost for good, as far as the seats here show. */
export function isBeyondRepair({ seats }: Facts, chain: Chain): boolean {
  const lost = seats.flatMap(({ member, holder, identities, memory }) => {
    if (!member || (holder && survives(holder))) return [];
    // An outdated set names holders that may merely have been replaced since.
    const seated = identities.filter(({ generation }) => generation <= (memory?.seatedGeneration ?? Infinity));
    return chain.state !== "current" && seated.some(survives) ? [] : [member];
  });
  return powerOf(lost) > chain.fault;
}

export const adviceWithoutQuorum = (facts: Facts, chain: Chain): string =>
  isBeyondRepair(facts, chain)
    ? `Seats with more than ${chain.fault} voting power have lost their keys or records for good, so this chain cannot continue. Start a new swarm with spec.restoreFrom (SwarmNotSettling in docs/operations/runbooks.md).`
    : "The chain continues by itself once enough validators run and reach each other. Look at their pods, nodes and load.";

/** Says in a sentence that the operator cannot tell whether the chain has a quorum. */
export const describeMissingReports = ({ reporting, quorum }: Chain): string =>
  `The operator hears from validators with only ${reporting} voting power, and needs ${quorum} to know that payments settle.`;
