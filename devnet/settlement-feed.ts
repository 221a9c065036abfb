/** Follows settled blocks through any validator that answers. */
import { pause } from "../lib/async/sleep.ts";
import type { SettledBlock } from "../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorLink } from "./validator-link.ts";

/** Asks for the messages of every institution (protocol/proto/validator/v1/validator.proto). */
const everyone = 0xffffffff;
const retryMs = 250;

/** Calls `take` once for each settled block from now on, ascending, until the returned function is called. */
export function followSettlements(
  links: () => readonly ValidatorLink[],
  take: (block: SettledBlock, link: ValidatorLink) => void,
): () => Promise<void> {
  const closing = new AbortController();
  const { signal } = closing;
  const follow = async () => {
    let next = 0n;
    for (let turn = 0; !signal.aborted; turn++) {
      const all = links();
      const link = all[turn % all.length];
      try {
        for await (const block of link?.settlement.watchSettlements(
          { fromHeight: next, institution: everyone },
          { signal },
        ) ?? []) {
          if (block.height < next) continue;
          next = block.height + 1n;
          if (link) take(block, link);
        }
      } catch {
        // The next validator continues where this one stopped.
      }
      await pause(retryMs, signal);
    }
  };
  const ended = follow();
  return async () => {
    closing.abort();
    await ended;
  };
}
