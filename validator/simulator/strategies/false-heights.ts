import { encodeBlock } from "../../../protocol/codec/block.ts";
import { decodeBlocks, encodeBlocks, type FetchBlocksReply } from "../../../protocol/codec/peer-requests.ts";
import { height } from "../../../protocol/consensus/types.ts";
import type { ByzantineMember, Misbehaviour, Strategy } from "./strategy.ts";

/** Votes honestly, but claims that its chain is far longer, or that it no longer keeps any blocks, or both. */
export const falseHeights: Strategy = {
  name: "false-heights",
  misbehave: (member) => ({
    onReply: rewriteBlockReplies(member, ({ finalizedHeight }) => ({
      ...(member.random() < 0.5 ? { finalizedHeight: height(finalizedHeight + 100_000) } : {}),
      ...(member.random() < 0.5 ? { lowestHeight: height(finalizedHeight + 1) } : {}),
    })),
  }),
};

/** Rewrites the Byzantine member's replies to `fetch-blocks`. A changed reply counts as an attack. */
export function rewriteBlockReplies(
  member: Pick<ByzantineMember, "attacked">,
  change: (truth: FetchBlocksReply) => Partial<FetchBlocksReply>,
): NonNullable<Misbehaviour["onReply"]> {
  return (_, protocol, __, answer) => {
    const truth = protocol === "fetch-blocks" ? decodeBlocks(answer) : undefined;
    if (truth?.kind !== "ok") return answer;
    const { blocks, ...reply } = { ...truth.value, ...change(truth.value) };
    const lie = encodeBlocks({ ...reply, blocks: blocks.map(encodeBlock) });
    if (Buffer.compare(lie, answer) !== 0) member.attacked();
    return lie;
  };
}
