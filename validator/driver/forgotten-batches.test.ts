/** A restart makes a member forget which batches old blocks have. The others remember them, and order none twice. */
import { expect, test } from "vitest";
import { encodeBatchPush } from "../../protocol/codec/peer-requests.ts";
import { defaultParameters } from "../../protocol/consensus/parameters.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";
import { allMembers, allSettled, submitUntilSettled } from "./testing/swarm-helpers.ts";

const parameters = { checkpointInterval: 5, idleInterval: defaultParameters.idleInterval };
const shortLogs = { parameters, segmentBytes: 1 << 13 };

const orderedBatches = (swarm: Swarm) =>
  swarm.nodes[3]!.events.flatMap((event) => (event.kind === "block-final" ? (event.batches as Digest[]) : []));

async function restart(swarm: Swarm, node: number): Promise<void> {
  // It must not find the batches in its log.
  const ordered = orderedBatches(swarm);
  await swarm.until(() => !ordered.some((digest) => swarm.nodes[node]!.store!.hasBatch(digest)), 600_000);
  swarm.crash(node);
  await swarm.start(node);
  await swarm.world.runFor(3_000);
}

test.for([
  ["remembers its batch", false],
  ["has restarted", true],
] as const)(
  "a message that a block passed over settles when it comes again to a member that %s",
  async ([, restarts]) => {
    const swarm = await startSwarm({ seed: 94, ...shortLogs });
    const amount = Number(swarm.openings[0]);
    const waiting = swarm.message({ id: "waits", amount, terms: { ifCovered: true } });
    swarm.submit(1, swarm.message({ id: "takes the cover" }));
    // The member admits the message because it has not executed the first one, which the block before it has.
    await swarm.until(() => swarm.nodes[2]!.events.some(({ kind }) => kind === "batch-stored"), 1_000);
    swarm.submit(2, waiting);
    await swarm.until(() => orderedBatches(swarm).length === 2, 5_000);
    swarm.submit(1, swarm.message({ id: "brings it back", institution: 1, creditor: 0 }));
    await swarm.world.runFor(1_000);
    expect(allSettled(swarm, 2)()).toBe(true);

    if (restarts) await restart(swarm, 2);
    swarm.submit(2, waiting);
    await swarm.until(allSettled(swarm, 3, [0, 1, 3]), 5_000);
    await swarm.world.runFor(6_000);
    expect(allMembers.map((node) => swarm.status(node).notReady)).toEqual(["", "", "", ""]);
  },
);

test("an old batch that is pushed to a restarted member does not make it see a stall while the chain rests", async () => {
  const swarm = await startSwarm({ seed: 95, ...shortLogs });
  await submitUntilSettled(swarm, 0, "old");
  const batch = await swarm.nodes[3]!.store!.batch(orderedBatches(swarm)[0]!);
  await restart(swarm, 2);
  const beginsToRest = () => swarm.status(0).restedMs > 1_500 && swarm.status(0).restedMs < 2_500;
  await swarm.until(() => beginsToRest() && swarm.status(0).leader !== "seat-2", 60_000);
  const { timeouts } = swarm.status(2);
  const push = encodeBatchPush({ batch: batch!, privates: [] });
  void swarm.nodes[3]!.port.request(swarm.nodes[2]!.name, "batch", push, 1_000);
  await swarm.world.runFor(10_000);
  expect(swarm.status(2).timeouts).toBeGreaterThan(timeouts);
  expect(swarm.status(2)).toMatchObject({ notReady: "", stallMs: 0 });
});
