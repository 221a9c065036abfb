/** Swarms in which one member plays a strategy of the simulator. */
import { seatIndex } from "../../../protocol/consensus/types.ts";
import { createByzantineNetwork } from "../../simulator/byzantine-network.ts";
import type { Strategy } from "../../simulator/strategies/strategy.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "./swarm.ts";

/** Returns a value for `SwarmOptions.port`. `swarm` is called once the swarm runs. */
export function createByzantinePort(
  swarm: () => Swarm,
  byzantine: number,
  strategy: Strategy,
): NonNullable<SwarmOptions["port"]> {
  return (node, port) => {
    if (node !== byzantine) return port;
    const { genesisConfig: config, world, signersOf } = swarm();
    return createByzantineNetwork(port, strategy, {
      seat: seatIndex(byzantine),
      seats: config.members.map((_, seat) => seatIndex(seat)),
      faulty: [seatIndex(byzantine)],
      names: config.members.map(({ peerKey }) => peerKey),
      config,
      signers: signersOf(byzantine),
      random: world.random,
    });
  };
}

export function createByzantineSwarm(byzantine: number, strategy: Strategy, options: SwarmOptions): Swarm {
  const swarm: Swarm = createSwarm({ ...options, port: createByzantinePort(() => swarm, byzantine, strategy) });
  return swarm;
}

/** Starts a swarm whose seat 3 misbehaves, and does not retire when it meets a signature that its driver never made. */
export async function startWithAttacker(misbehave: Strategy["misbehave"], options: SwarmOptions): Promise<Swarm> {
  const signingGuard: SwarmOptions["signingGuard"] = (node, guard) =>
    node === 3 ? { ...guard, lacks: () => false } : guard;
  const swarm = createByzantineSwarm(3, { name: "attacker", misbehave }, { ...options, signingGuard });
  await swarm.startAll();
  return swarm;
}
