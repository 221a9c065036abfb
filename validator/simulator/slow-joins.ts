/** Makes a newcomer's transfers of remembered ids slow, and cuts its power in the middle of some. */
import { type Swarm, watchProcess } from "../driver/testing/swarm.ts";
import type { StagedIds } from "../storage/remembered-ids/staging.ts";
import type { Store } from "../storage/types.ts";

interface World {
  readonly swarm: Swarm;
  readonly log: (line: string) => void;
  readonly crash: (node: number) => void;
}

/** Longest delay of a step, virtual ms: several checkpoint intervals of an aged world. */
const maxDelayMs = 1_500;

/** Returns the store with these faults, which last as long as `isHostile`. */
export function withSlowJoins(
  store: Store,
  node: number,
  { swarm, log, crash }: World,
  isHostile: () => boolean,
): Store {
  const { random, schedule } = swarm.world;
  const isAlive = watchProcess(swarm, node);
  const staged = store.stageIds();
  async function disturb(): Promise<void> {
    if (!isHostile()) return;
    const isCut = random() < 0.25;
    log(`the join of ${node} is ${isCut ? "interrupted" : "slow"}`);
    if (isCut) schedule(0, () => isAlive() && isHostile() && crash(node));
    await new Promise<void>((resolve) => swarm.nodes[node]?.clock.after(1 + maxDelayMs * random() ** 2, resolve));
  }
  const slow: StagedIds = {
    ...staged,
    add: (ids, certified) => staged.add(ids, certified).then(disturb),
    adopt: (forRestart) => staged.adopt(forRestart).then(disturb),
  };
  return Object.create(store, { stageIds: { value: () => slow } });
}
