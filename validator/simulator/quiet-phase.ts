/** A steady, light load in the healed world, and then none but a payment whose time is yet to come. */
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { trueTime } from "../driver/testing/swarm.ts";
import type { HostileWorld } from "./world.ts";

const load = { messages: 30, intervalMs: 40 };
/** Longer than a rest, and ending early in the next one, so that only the payment's time explains a block then. */
const scheduledInMs = 13_000;

/** Plays both, and records what `checkers/quiet.ts` judges. */
export async function runQuietPhase(world: HostileWorld): Promise<void> {
  const { swarm, recorder, dice, generation, running } = world;
  const steady = Array.from({ length: load.messages }, (_, i) => ({ id: `steady ${generation} ${i}`, payments: 2 }));
  for (const message of steady) {
    world.submit(dice.pick(running()), message);
    await world.until(() => false, load.intervalMs);
  }
  await world.decide(steady);
  const notBefore = Math.ceil((trueTime(swarm.world) + scheduledInMs) / 1_000);
  const scheduled = { id: `scheduled ${generation}`, terms: { notBefore } };
  const [answer] = await world.decide([scheduled]);
  // A feature may have left the bank suspended, or without room.
  if (answer?.code !== receiptCode("scheduled")) return;
  recorder.record({ kind: "quiet", dueAt: 1_000 * notBefore });
  await world.until(() => world.tip.time >= 1_000 * notBefore);
}
