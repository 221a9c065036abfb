/** Swarms in which one member plays a strategy of the simulator. */
import { seatIndex } from "../../../protocol/consensus/types.ts";
import { shell } from "../../simulator/shell.ts";
import type { Strategy } from "../../simulator/strategies/strategy.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "./swarm.ts";

/** Returns a value for `SwarmOptions.port`. `swarm` is called once the swarm runs. */
export function played(swarm: () => Swarm, liar: number, strategy: Strategy): NonNullable<SwarmOptions["port"]> {
  return (node, port) => {
    if (node !== liar) return port;
    const { genesisConfig: config, world, signersOf } = swarm();
    return shell(port, strategy, {
      seat: seatIndex(liar),
      seats: config.members.map((_, seat) => seatIndex(seat)),
      faulty: [seatIndex(liar)],
      names: config.members.map(({ peerKey }) => peerKey),
      config,
      signers: signersOf(liar),
      random: world.random,
    });
  };
}

export function swarmWithLiar(liar: number, strategy: Strategy, options: SwarmOptions): Swarm {
  const swarm: Swarm = createSwarm({ ...options, port: played(() => swarm, liar, strategy) });
  return swarm;
}
