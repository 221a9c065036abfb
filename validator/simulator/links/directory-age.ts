/** A shard pays only while its copy of the hub's directory is recent, which passing days end. */
import { waitsForHub } from "../../../protocol/ledger/state/links/timing.ts";
import { trueTime } from "../../driver/testing/swarm.ts";
import type { HostileWorld } from "../world.ts";

/** Waits until a linked chain takes payments again, as a gateway does before it signs. */
export async function awaitHub(world: HostileWorld): Promise<void> {
  const isCurrent = () => !waitsForHub(world.tip.state.links, trueTime(world.swarm.world));
  if (!isCurrent() && !(await world.until(isCurrent)))
    world.report("money arrives", "the shard does not hear from its hub");
}
