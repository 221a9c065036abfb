/** Faults of the swarm, each with the alerts that it has to cause. */
import { execFileSync } from "node:child_process";
import { configMaps } from "../../../operator/kube/kinds.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";

/** Name of the ConfigMap that docs/internals/devnet-cluster.md describes. */
const links = "quickstart-links";

export interface Fault {
  readonly name: string;
  /** Exactly these alerts have to fire. */
  readonly alerts: readonly string[];
  /** Causes the fault; the returned function repairs it. */
  readonly inject: (swarm: Swarm) => Promise<() => Promise<unknown>>;
}

const killSeats = (seats: number) => async (swarm: Swarm) => {
  const victims = swarm.validators().slice(0, seats);
  await Promise.all(victims.map((victim) => victim.hold()));
  return () => Promise.all(victims.map((victim) => victim.release()));
};

export const faults: readonly Fault[] = [
  {
    name: "a validator of the zone EU is killed and does not come back",
    alerts: ["ResidencyZoneUnavailable", "SwarmOneFailureFromStopping"],
    inject: killSeats(1),
  },
  { name: "more than F are killed", alerts: ["SwarmNotSettling"], inject: killSeats(2) },
  {
    name: "a region of the zone EU is cut off",
    alerts: ["ResidencyZoneUnavailable", "SwarmOneFailureFromStopping"],
    async inject(swarm) {
      const region = swarm.view.seats.at(-1)!.region;
      await swarm.objects.create(configMaps, links, {
        data: { [`any.${region}`]: "cut", [`${region}.any`]: "cut" },
      });
      return () => swarm.objects.delete(configMaps, links);
    },
  },
  {
    name: "a validator's disk is full",
    alerts: ["SwarmOneFailureFromStopping"],
    async inject(swarm) {
      const pid = swarm.validator(1).pid();
      const limit = (bytes: string) => execFileSync("prlimit", [`--pid=${pid}`, `--fsize=${bytes}`]);
      // Limits the size of files: the validator's log is already larger, its standard output is not. A soft limit can
      // be removed again.
      limit(`${128 * 1_024}:`);
      return async () => void limit("unlimited:");
    },
  },
];
