/** Swarms in which one member plays a strategy of the simulator. */
import { seatIndex } from "../../../protocol/consensus/types.ts";
import { createByzantineNetwork } from "../../simulator/byzantine-network.ts";
import type { Strategy } from "../../simulator/strategies/strategy.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "./swarm.ts";

type Port = NonNullable<SwarmOptions["port"]>;

export interface Attacker {
  /** Returns how often the strategy has attacked so far. */
  readonly attacks: () => number;
}

/** Returns a value for `SwarmOptions.port`. `swarm` is called once the swarm runs. */
export function createByzantinePort(swarm: () => Swarm, byzantine: number, strategy: Strategy): Port & Attacker {
  let attacks = 0;
  const wrap: Port = (node, port) => {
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
      attacked: () => attacks++,
    });
  };
  return Object.assign(wrap, { attacks: () => attacks });
}

export function createByzantineSwarm(byzantine: number, strategy: Strategy, options: SwarmOptions): Swarm & Attacker {
  const port = createByzantinePort(() => swarm, byzantine, strategy);
  const swarm: Swarm = createSwarm({ ...options, port });
  return { ...swarm, attacks: port.attacks };
}

/** Starts a swarm whose seat 3 misbehaves, and does not retire when it meets a signature that its driver never made. */
export async function startWithAttacker(misbehave: Strategy["misbehave"], options: SwarmOptions): Promise<Swarm> {
  const signingGuard: SwarmOptions["signingGuard"] = (node, guard) =>
    node === 3 ? { ...guard, lacks: () => false } : guard;
  const swarm = createByzantineSwarm(3, { name: "attacker", misbehave }, { ...options, signingGuard });
  await swarm.startAll();
  return swarm;
}
