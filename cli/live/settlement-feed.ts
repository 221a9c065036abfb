/** Follows settled blocks through any validator that answers. */
import { sleep } from "../../lib/async/sleep.ts";
import type { SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorLink } from "./validator-status-stream.ts";

/** Asks for the messages of every institution (protocol/proto/validator/v1/validator.proto). */
const allInstitutions = 0xffffffff;
const retryMs = 250;

/** Calls `onBlock` once for each settled block from now on, ascending, until the returned function is called. */
export function followSettlements(
  links: () => readonly ValidatorLink[],
  onBlock: (block: SettledBlock, link: ValidatorLink) => void,
): () => Promise<void> {
  const closing = new AbortController();
  const { signal } = closing;
  const follow = async () => {
    let next = 0n;
    for (let attempt = 0; !signal.aborted; attempt++) {
      const all = links();
      const link = all[attempt % all.length];
      try {
        const request = { fromHeight: next, institution: allInstitutions };
        for await (const block of link?.settlement.watchSettlements(request, { signal }) ?? []) {
          if (block.height < next) continue;
          next = block.height + 1n;
          if (link) onBlock(block, link);
        }
      } catch {
        // The next validator continues where this one stopped.
      }
      await sleep(retryMs, signal);
    }
  };
  const ended = follow();
  return async () => {
    closing.abort();
    await ended;
  };
}
