/** Faults of the swarm, each with the alerts that it has to cause. */
import { execFileSync } from "node:child_process";
import type { Fleet } from "../../devnet/fleet.ts";
import { configMaps } from "../../operator/kube/kinds.ts";
import { create, remove } from "./objects.ts";

/** Name of the ConfigMap that docs/internals/devnet-cluster.md describes. */
const links = "quickstart-links";

export interface Fault {
  readonly name: string;
  /** Exactly these alerts have to fire. */
  readonly alerts: readonly string[];
  /** Causes the fault; the returned function repairs it. */
  readonly make: (fleet: Fleet) => Promise<() => Promise<void>>;
}

const kill = (seats: number) => async (fleet: Fleet) => {
  const victims = fleet.view.seats.slice(0, seats).map(({ identity }) => identity);
  const revive = fleet.hold(victims);
  return async () => revive();
};

export const faults: readonly Fault[] = [
  { name: "a validator is killed and does not come back", alerts: ["SwarmOneFailureFromStopping"], make: kill(1) },
  { name: "more than F are killed", alerts: ["SwarmNotSettling"], make: kill(2) },
  {
    name: "a region is cut off",
    alerts: ["SwarmOneFailureFromStopping"],
    async make(fleet) {
      const region = fleet.view.seats.at(-1)!.region;
      await create(fleet, configMaps, links, { data: { [`any.${region}`]: "cut", [`${region}.any`]: "cut" } });
      return () => remove(fleet, configMaps, links);
    },
  },
  {
    name: "a validator's disk takes no more",
    alerts: ["SwarmOneFailureFromStopping"],
    async make(fleet) {
      const pid = fleet.pidOf(fleet.view.seats[1]!.identity);
      const limit = (bytes: string) => execFileSync("prlimit", [`--pid=${pid}`, `--fsize=${bytes}`]);
      // Limits the size of files: the validator's log is already larger, its standard output is not. A soft limit can
      // be removed again.
      limit(`${128 * 1_024}:`);
      return async () => void limit("unlimited:");
    },
  },
];
