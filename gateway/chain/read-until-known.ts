import { setTimeout } from "node:timers/promises";

/** Deadline for retries: under load validators may be a block apart. */
const READ_DEADLINE_MS = 3_000;
const RETRY_DELAY_MS = 25;

/** Repeats a read that a block on its way leaves undefined; undefined after three seconds. */
export async function readUntilKnown<Answer>(read: () => Promise<Answer | undefined>): Promise<Answer | undefined> {
  const began = performance.now();
  while (performance.now() - began < READ_DEADLINE_MS) {
    const answer = await read();
    if (answer !== undefined) return answer;
    await setTimeout(RETRY_DELAY_MS);
  }
  return undefined;
}
