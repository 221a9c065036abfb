import type { BatchReference } from "../../../protocol/consensus/types.ts";
import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

/** Age in blocks from which a batch is repeated, so that members may have dropped it. */
const minAgeBlocks = 6;

/** Maximum pushes remembered. The oldest are kept, because members drop these batches first. */
const maxPushes = 64;

/**
 * Orders batches of old blocks again. Members that vote for this must still have them at execution. It also pushes such
 * batches to the other leaders: one that has restarted may treat them as new, and its blocks then get no votes.
 */
export const batchRepeating: Strategy = {
  name: "batch-repeating",
  misbehave(member) {
    const seen = new Map<number, readonly BatchReference[]>();
    const pushes: Uint8Array[] = [];
    return {
      onReply(_, protocol, request, answer) {
        if (protocol === "batch" && pushes.length < maxPushes) pushes.push(request);
        return answer;
      },
      onReceive(from, message) {
        if (message.kind !== "proposal") return;
        const push = pushes[Math.floor(member.random() * pushes.length)];
        if (push) member.push(from, push);
        const { header, body } = message.proposal.block;
        if (body.batches.length > 0) seen.set(header.height, body.batches);
      },
      onSend: substituteProposals(member, (proposal) => {
        const { header, body } = proposal.block;
        const old = [...seen].filter(([height]) => height + minAgeBlocks <= header.height);
        // Older batches are chosen more often.
        const [, batches] = old[Math.floor(member.random() ** 3 * old.length)] ?? [];
        if (!batches || member.random() < 0.3) return undefined;
        const again = batches.filter(({ digest }) => body.batches.every((each) => each.digest !== digest));
        return alterProposal(member, proposal, {}, { batches: [...body.batches, ...again] });
      }),
    };
  },
};
