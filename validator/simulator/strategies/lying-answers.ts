import { encodeBlock } from "../../../protocol/codec/block.ts";
import { decodeBlocks, encodeBlocks, type FetchBlocksReply } from "../../../protocol/codec/exchange.ts";
import { height } from "../../../protocol/consensus/types.ts";
import type { Misbehaviour, Strategy } from "./strategy.ts";

/** Votes honestly, but claims that its chain is far longer, or that it no longer keeps any blocks, or both. */
export const lyingAnswers: Strategy = {
  name: "lying-answers",
  misbehave: (puppet) => ({
    answer: answeringBlocks(({ finalizedHeight }) => ({
      ...(puppet.random() < 0.5 ? { finalizedHeight: height(finalizedHeight + 100_000) } : {}),
      ...(puppet.random() < 0.5 ? { lowestHeight: height(finalizedHeight + 1) } : {}),
    })),
  }),
};

/** Changes the puppet's answers about blocks. */
export function answeringBlocks(
  change: (truth: FetchBlocksReply) => Partial<FetchBlocksReply>,
): NonNullable<Misbehaviour["answer"]> {
  return (_, protocol, __, answer) => {
    const truth = protocol === "fetch-blocks" ? decodeBlocks(answer) : undefined;
    if (truth?.kind !== "ok") return answer;
    const { blocks, ...reply } = { ...truth.value, ...change(truth.value) };
    return encodeBlocks({ ...reply, blocks: blocks.map(encodeBlock) });
  };
}
