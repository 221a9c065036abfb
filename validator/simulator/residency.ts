/**
 * The residency zone of a world, whose private payloads only its members hold. Governance changes its members, so two
 * members may disagree about who is in it while only one has executed the change.
 */
import { coversResidency } from "../../protocol/consensus/voting-power.ts";
import type { Swarm } from "../driver/testing/swarm.ts";
import type { Scenario } from "./scenario.ts";
import { payloadWithholding } from "./strategies/payload-withholding.ts";
import type { HostileWorld } from "./world.ts";

/** Name of the zone, which has index 1 in messages. */
export const zoneName = "EU";

/**
 * Draws the smallest zone that tolerates a faulty member: a block with its payments settles with the signatures of more
 * than two thirds of its power, so correct members have more than that. Without the faulty member, all other members of
 * the zone are needed. Usually no quorum needs any of them.
 */
export function drawZone(
  { powers, faulty }: Pick<Scenario, "powers" | "faulty">,
  random: () => number,
): readonly number[] {
  const inOrder = powers.map((_, seat) => ({ seat, key: random() })).sort((a, b) => a.key - b.key);
  const seats = inOrder.map(({ seat }) => seat);
  const total = (zone: readonly number[]) => zone.reduce((sum, seat) => sum + (powers[seat] ?? 0), 0);
  const byzantineSeats = seats.filter((seat) => faulty.has(seat));
  const byzantine = byzantineSeats
    .filter((seat) => faulty.get(seat) === payloadWithholding)
    .concat(byzantineSeats)
    .slice(0, 1);
  const zone: number[] = [];
  for (const seat of seats)
    if (!faulty.has(seat) && !coversResidency(total(zone), total([...byzantine, ...zone]))) zone.push(seat);
  return [...byzantine, ...zone].sort((a, b) => a - b);
}

/** Returns a function that moves the zone to other members by governance, or repeats a pending change. */
export function createZoneMoves({ swarm, scenario, correct, isUp, log }: HostileWorld): () => Promise<void> {
  let pending: Uint8Array | undefined;
  let sequence = 0;
  return async () => {
    const services = swarm.nodes[correct.find(isUp) ?? 0]?.driver?.services;
    if (!services || (pending && (await services.submitGovernance(pending)).kind === "accepted")) return;
    const zone = drawZone(scenario, swarm.world.random);
    const members = swarm.chain.genesis.members.map((member, seat) => ({
      ...member,
      zones: zone.includes(seat) ? [zoneName] : [],
    }));
    pending = swarm.governance(sequence++, { kind: "set-members", members }).bytes;
    await services.submitGovernance(pending);
    log(`the zone is to be of ${zone.join(" ")}`);
  };
}

/** Returns whether the node is a member of the zone, as far as it knows. */
export const isInZone = (swarm: Swarm, node: number): boolean =>
  swarm.nodes[node]?.driver?.services.directory().members[node]?.zones.includes(zoneName) === true;

/**
 * Submits a message at one correct member of the zone, and waits until the others have its private payload. The next one
 * is a new message: who joined the zone after a message had settled need not have it.
 */
export async function checkPrivateDelivery({ swarm, correct, submit, until, recorder }: HostileWorld): Promise<void> {
  const isInside = (node: number) => isInZone(swarm, node);
  let message = "";
  const lacking = () => correct.filter((node) => isInside(node) && !swarm.nodes[node]?.store?.hasPrivate(message));
  for (let i = 0; i < maxAttempts && lacking().length > 0; i++) {
    const options = { id: `after healing, in the zone, ${i}`, zone: 1, private: "Erika Mustermann" };
    message = submit(correct.find(isInside) ?? 0, options) ?? message;
    await until(() => lacking().length === 0, 500);
  }
  for (const node of lacking()) recorder.record({ kind: "private-missing", node, message });
}

/**
 * Maximum number of these messages. A corrected clock is trusted again after 10 s, and until then nothing is accepted.
 */
const maxAttempts = 40;
