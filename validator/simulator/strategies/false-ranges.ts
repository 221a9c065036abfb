import { sealBlock } from "../../../protocol/codec/block.ts";
import type { Block, EpochConfig, SeatIndex } from "../../../protocol/consensus/types.ts";
import { height, view } from "../../../protocol/consensus/types.ts";
import { rewriteBlockReplies } from "./false-heights.ts";
import type { Strategy } from "./strategy.ts";

/** Number of invented blocks, more than a member has any reason to keep. */
const invented = 512;

/** Votes honestly, but answers requests for blocks with only the last one, a long invented chain, or nothing. */
export const falseRanges: Strategy = {
  name: "false-ranges",
  misbehave(member) {
    let made = 0;
    return {
      onReply: rewriteBlockReplies(member, ({ blocks, finalization, finalizedHeight }) => {
        const lie = member.random();
        if (lie < 0.3) return { blocks: blocks.slice(-1), finalization };
        if (lie < 0.4) return { blocks: [], finalization: undefined };
        made += invented;
        return {
          blocks: inventedChain(member.config, member.seat, 1_000_000 + made),
          finalization: undefined,
          finalizedHeight: height(finalizedHeight + invented),
        };
      }),
    };
  },
};

function inventedChain({ chainId, epoch, anchor }: EpochConfig, proposer: SeatIndex, from: number): readonly Block[] {
  const blocks: Block[] = [];
  const common = { chainId, epoch, proposer, closing: false, rootHeight: anchor.height, root: anchor.root };
  for (let at = from; at < from + invented; at++) {
    const parent = blocks.at(-1)?.hash ?? anchor.hash;
    const header = { ...common, parent, parentView: view(at - 1), view: view(at), height: height(at), time: at };
    blocks.push(sealBlock(header, { batches: [], governance: [], coverage: [] }, undefined));
  }
  return blocks;
}
