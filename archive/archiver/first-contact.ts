/** Tries each of an archiver's buckets at its start. On a quiet chain, a round may not touch some of them for days. */
import { sleep } from "../../lib/async/sleep.ts";
import { type ArchiverConfig, isWritten } from "./config.ts";
import { openStore, textOf } from "./destination.ts";

const retryMs = 5_000;

/** Returns a function that says which buckets have never answered, and why. Each is tried until it does. */
export function contactBuckets(config: ArchiverConfig, signal: AbortSignal): () => readonly string[] {
  const stores = [config, config.second].flatMap((each, at) => [
    each?.destination,
    each?.keys,
    isWritten(config, at) ? each?.trails : undefined,
  ]);
  const problems = new Map<object, string>();

  async function contact(where: ArchiverConfig["destination"]): Promise<void> {
    problems.set(where, `bucket ${where.s3?.bucket}: it has not answered yet`);
    let store: Awaited<ReturnType<typeof openStore>> | undefined;
    while (!signal.aborted) {
      try {
        store ??= await openStore(where, signal);
        // A store's first call also checks the right to list, and the bucket's Object Lock.
        await store.get("first-contact", 1);
        return void problems.delete(where);
      } catch (error) {
        problems.set(where, textOf(error));
        await sleep(retryMs, signal);
      }
    }
  }

  for (const where of stores) if (where?.s3) void contact(where);
  return () => [...problems.values()];
}
