/** Holds routine changes back until the last change of the validator set is sealed (docs/decisions/cryptography.md). */
import type { Facts } from "./derived-facts.ts";
import { powerOf } from "./placement.ts";
import { type Decision, type Topic, wait } from "./sub-planner-decision-types.ts";

/**
 * Waits unless most of the power that reports this epoch has the seal: among a quorum, F can neither hold a change back
 * nor let it pass. `subject`: what waits, as the beginning of a sentence.
 */
export function waitForSeal({ chain, seats }: Facts, topic: Topic, subject: string): Decision | undefined {
  const reporting = seats.filter(({ holder }) => chain && holder?.report && holder.report.epoch >= chain.epoch);
  const lacking = reporting.filter(({ holder }) => holder?.report?.awaitsSeal);
  const powerIn = (some: Facts["seats"]) => powerOf(some.flatMap(({ member }) => member ?? []));
  if (lacking.length === 0 || 2 * powerIn(lacking) < powerIn(reporting)) return undefined;
  const message = `${subject} waits until the validators have added their post-quantum signatures (the seal) to the last change of the validator set. That usually takes ten seconds, and does not stop payments. If it takes minutes, see SealOverdue and SealChainBroken in docs/operations/runbooks.md.`;
  return wait(topic, "AwaitingSignatures", message);
}
