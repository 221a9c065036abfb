import type { BatchReference } from "../../../protocol/consensus/types.ts";
import { altered, type Misbehaviour, type Puppet, type Strategy, substitute } from "./strategy.ts";

/** Age in blocks from which a batch is repeated, so that members may have dropped it. */
const oldBy = 6;

/** Most pushes of others that are remembered: the oldest, because members drop these batches first. */
const remembered = 64;

/**
 * Orders batches of old blocks again. Members that vote for this must still have them at execution. It also gives such
 * batches to the other leaders: one that has restarted may take them for new, and nobody votes for its blocks then.
 */
export const batchRepeating: Strategy = { name: "batch-repeating", misbehave };

function misbehave(puppet: Puppet): Misbehaviour {
  const seen = new Map<number, readonly BatchReference[]>();
  const pushes: Uint8Array[] = [];
  return {
    answer(_, protocol, request, answer) {
      if (protocol === "batch" && pushes.length < remembered) pushes.push(request);
      return answer;
    },
    hear(from, message) {
      if (message.kind !== "proposal") return;
      const push = pushes[Math.floor(puppet.random() * pushes.length)];
      if (push) puppet.push(from, push);
      const { header, body } = message.proposal.block;
      if (body.batches.length > 0) seen.set(header.height, body.batches);
    },
    speak: substitute(puppet, (proposal) => {
      const { header, body } = proposal.block;
      const old = [...seen].filter(([height]) => height + oldBy <= header.height);
      // Older batches are chosen more often.
      const [, batches] = old[Math.floor(puppet.random() ** 3 * old.length)] ?? [];
      if (!batches || puppet.random() < 0.3) return undefined;
      const again = batches.filter(({ digest }) => body.batches.every((each) => each.digest !== digest));
      return altered(puppet, proposal, {}, { batches: [...body.batches, ...again] });
    }),
  };
}
