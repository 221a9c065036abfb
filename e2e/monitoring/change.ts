/** Normal changes of a swarm, which must cause no alert. */
import type { Fleet } from "../../devnet/fleet.ts";
import { within } from "../../lib/testing/machine-speed.ts";
import { swarmCheckpoints } from "../../operator/kube/kinds.ts";
import { create } from "./objects.ts";

const calmMs = 90_000;

/** Waits until the status says that every seat votes and nothing is under way. */
export async function calm(fleet: Fleet): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const look = () => {
    const status = fleet.status();
    const is = (type: string, value: string) =>
      status?.conditions.some((each) => each.type === type && each.status === value);
    if (is("Ready", "True") && is("Progressing", "False") && !status?.permit && !status?.canary) resolve();
  };
  const stop = fleet.watch(look);
  look();
  await within(calmMs, () => `calm. ${JSON.stringify(fleet.status()?.conditions)}`, promise).finally(stop);
}

/** Gives one seat another timeout policy, and requests a checkpoint; the returned function reverts the canary. */
export async function canaryAndCheckpoint(fleet: Fleet): Promise<() => Promise<void>> {
  const spec = { swarm: "quickstart", destination: { pvc: { size: "1Gi" } } };
  await create(fleet, swarmCheckpoints, "by-hand", { spec });
  const overrides = { timeoutPolicy: "learned" };
  const analysis = [{ metric: "ViewTimeouts" }];
  await fleet.change({ canary: { seats: 1, durationSeconds: 3_600, overrides, analysis } });
  return async () => {
    await fleet.change({ canary: null });
    await calm(fleet);
  };
}
