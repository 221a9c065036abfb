/** Members have seal keys, and seal the chain beside consensus. */
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

const isSealed = ({ swarm, running }: HostileWorld) =>
  running().some((node) => swarm.driver(node).services.seals?.newest(0) !== undefined);

export const seals: Feature = {
  name: "seals",
  probability: 0.2,
  shape: () => ({ seals: true }),
  create: () => ({
    async finish(world) {
      await world.until(() => isSealed(world), 2_000);
    },
    tookEffect: isSealed,
  }),
};
