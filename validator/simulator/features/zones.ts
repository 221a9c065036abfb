/**
 * The residency zone of a world, whose private payloads only its members hold. Governance changes its members, so two
 * members may disagree about who is in it while only one has executed the change.
 */
import { coversResidency } from "../../../protocol/consensus/voting-power.ts";
import type { Motion } from "../council.ts";
import { isInZone } from "../member-monitor.ts";
import { nodeOfSeat } from "../parties.ts";
import { isZoneBlocked, type Scenario, zoneName } from "../scenario.ts";
import { payloadWithholding } from "../strategies/payload-withholding.ts";
import { zoneBlocking } from "../strategies/zone-blocking.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

export const zones: Feature = {
  name: "zones",
  probability: 0.8,
  shape: (scenario, dice) => ({ zone: drawZone(scenario, dice.random) }),
  create(dice) {
    let move: Motion | undefined;
    return {
      round({ scenario, tip, council, log }) {
        if (move?.outcome === "open" || !dice.chance(0.3)) return;
        const zone = drawZone(scenario, dice.random);
        const members = tip.state.set.members
          .filter(({ power }) => power > 0)
          .map(({ id }) => ({
            id,
            zones: zone.includes(nodeOfSeat(id)) ? [zoneName] : [],
          }));
        log(`the zone is to be of ${zone.join(" ")}`);
        move = council.propose({ kind: "set-members", members });
      },
      finish: checkPrivateDelivery,
      tookEffect: ({ recorder }) => recorder.facts.some(({ kind }) => kind === "notarized-in-zone"),
    };
  },
};

/**
 * Draws the smallest zone that tolerates a faulty member: its batches are certified by the signatures of more
 * than two thirds of its power, so correct members have more than that. Without the faulty member, all other members of
 * the zone are needed. Usually no quorum needs any of them. A member that blocks its zone gets one that needs it.
 */
function drawZone({ powers, faulty, leaver }: Scenario, random: () => number): readonly number[] {
  const inOrder = powers.map((_, seat) => ({ seat, key: random() })).sort((a, b) => a.key - b.key);
  // The zone must not depend on a correct member that will be expelled.
  const seats = inOrder.map(({ seat }) => seat).filter((seat) => seat !== leaver || faulty.has(seat));
  const total = (zone: readonly number[]) => zone.reduce((sum, seat) => sum + (powers[seat] ?? 0), 0);
  const blocker = seats.find((seat) => faulty.get(seat) === zoneBlocking);
  if (blocker !== undefined) {
    const needsBlocker = (seat: number) => !faulty.has(seat) && !coversResidency(total([seat]), total([seat, blocker]));
    return [blocker, ...seats.filter(needsBlocker).slice(0, 1)].sort((a, b) => a - b);
  }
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

/**
 * Submits a message at one correct member of the zone, and waits until the others have its private payload. The next one
 * is a new message: who joined the zone after a message had settled need not have it.
 */
async function checkPrivateDelivery(world: HostileWorld): Promise<void> {
  const { swarm, present, submit, until, recorder } = world;
  // Its zone never signs, so correct members refuse the message.
  if (isZoneBlocked(world.scenario)) return;
  const isInside = (node: number) => isInZone(swarm, node);
  let message = "";
  const lacking = () => present().filter((node) => isInside(node) && !swarm.nodes[node]?.store?.hasPrivate(message));
  for (let i = 0; i < maxAttempts && lacking().length > 0; i++) {
    const options = {
      id: `after healing, in the zone, ${world.generation} ${i}`,
      zone: 1,
      private: "Erika Mustermann",
    };
    message = submit(present().find(isInside) ?? 0, options) ?? message;
    await until(() => lacking().length === 0, 500);
  }
  for (const node of lacking()) recorder.record({ kind: "private-missing", node, message });
}

/**
 * Maximum number of these messages. A corrected clock is trusted again after 10 s, and until then nothing is accepted.
 */
const maxAttempts = 40;
