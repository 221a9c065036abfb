/** Faults of the swarm, each with the alerts that it has to cause. */
import { execFileSync } from "node:child_process";
import type { Devnet } from "../../../devnet/devnet.ts";
import { configMaps } from "../../../operator/kube/kinds.ts";
import { createObject, deleteObject } from "./create-delete-kubernetes-objects.ts";

/** Name of the ConfigMap that docs/internals/devnet-cluster.md describes. */
const links = "quickstart-links";

export interface Fault {
  readonly name: string;
  /** Exactly these alerts have to fire. */
  readonly alerts: readonly string[];
  /** Causes the fault; the returned function repairs it. */
  readonly inject: (devnet: Devnet) => Promise<() => Promise<void>>;
}

const killSeats = (seats: number) => async (devnet: Devnet) => {
  const victims = devnet.view.seats.slice(0, seats).map(({ identity }) => identity);
  const revive = devnet.killAndHold(victims);
  return async () => revive();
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
    async inject(devnet) {
      const region = devnet.view.seats.at(-1)!.region;
      await createObject(devnet.cluster, configMaps, links, {
        data: { [`any.${region}`]: "cut", [`${region}.any`]: "cut" },
      });
      return () => deleteObject(devnet.cluster, configMaps, links);
    },
  },
  {
    name: "a validator's disk is full",
    alerts: ["SwarmOneFailureFromStopping"],
    async inject(devnet) {
      const pid = devnet.pidOf(devnet.view.seats[1]!.identity);
      const limit = (bytes: string) => execFileSync("prlimit", [`--pid=${pid}`, `--fsize=${bytes}`]);
      // Limits the size of files: the validator's log is already larger, its standard output is not. A soft limit can
      // be removed again.
      limit(`${128 * 1_024}:`);
      return async () => void limit("unlimited:");
    },
  },
];
