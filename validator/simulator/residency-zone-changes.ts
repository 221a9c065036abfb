/**
 * The residency zone of a world, whose private payloads only its members hold. Governance changes its members, so two
 * members may disagree about who is in it while only one has executed the change.
 */
import { isInZone } from "./member-monitor.ts";
import { drawZone, isZoneBlocked, zoneName } from "./scenario-generator.ts";
import { epochEnding } from "./strategies/epoch-change-replay.ts";
import type { HostileWorld } from "./world.ts";

/** Returns a function that moves the zone to other members by governance, or repeats a pending change. */
export function createZoneMoves({ swarm, scenario, correct, isUp, log }: HostileWorld): () => Promise<void> {
  let pending: Uint8Array | undefined;
  let nonce = 0;
  return async () => {
    const services = swarm.nodes[correct.find(isUp) ?? 0]?.driver?.services;
    if (!services || (pending && (await services.submitGovernance(pending)).kind === "accepted")) return;
    const zone = drawZone(scenario, swarm.world.random);
    const members = swarm.chain.genesis.members.map(({ id }, seat) => ({
      id,
      zones: zone.includes(seat) ? [zoneName] : [],
    }));
    // A small set has only one possible zone, and then no transaction would end an epoch for this strategy to replay.
    const isForReplay = !pending && scenario.faulty.values().some((strategy) => strategy === epochEnding);
    const { bytes } = swarm.governance(
      nonce,
      isForReplay ? { kind: "set-parameters", parameters: { idleInterval: 200 } } : { kind: "set-members", members },
    );
    // A move that changes nothing is refused.
    if ((await services.submitGovernance(bytes)).kind !== "accepted") return;
    pending = bytes;
    nonce += 1;
    log(isForReplay ? "a parameter is to change" : `the zone is to be of ${zone.join(" ")}`);
  };
}

/**
 * Submits a message at one correct member of the zone, and waits until the others have its private payload. The next one
 * is a new message: who joined the zone after a message had settled need not have it.
 */
export async function checkPrivateDelivery(world: HostileWorld): Promise<void> {
  const { swarm, correct, submit, until, recorder } = world;
  // Its zone never signs, so correct members refuse the message.
  if (isZoneBlocked(world.scenario)) return;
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
