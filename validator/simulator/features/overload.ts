/** For some seconds all nodes share a small part of a core, while the other features and faults go on. */
import type { Feature } from "./feature.ts";

export const overload: Feature = {
  name: "overload",
  probability: 0.15,
  create(dice) {
    const inRound = dice.below(4);
    let wasLimited = false;
    return {
      async round(world, round) {
        if (round !== inRound) return;
        const { host, nodes, world: time } = world.swarm;
        // An idle node needs about 0.005 cores.
        const cores = nodes.length * dice.pick([0.001, 0.003, 0.01]);
        const milliseconds = 2_000 + dice.below(6_000);
        world.log(`all nodes share ${cores.toFixed(3)} cores for ${milliseconds} ms`);
        world.recorder.record({ kind: "overload", milliseconds });
        host.limit(cores);
        wasLimited = true;
        time.schedule(milliseconds, () => host.limit(undefined));
        await world.until(() => false, milliseconds * dice.random());
      },
      tookEffect: () => wasLimited,
    };
  },
};
