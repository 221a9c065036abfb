import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { rewriteBlockReplies } from "./false-heights.ts";
import type { Strategy } from "./strategy.ts";

/** Votes honestly, but claims to keep no old blocks, and always serves the first checkpoint that it was asked for. */
export const oldCheckpoints: Strategy = {
  name: "old-checkpoints",
  misbehave(member) {
    const first = new Map<string, Uint8Array>();
    const forgetful = rewriteBlockReplies(member, ({ finalizedHeight }) => ({ lowestHeight: finalizedHeight }));
    return {
      onReply(from, protocol, request, answer) {
        if (protocol !== "fetch-checkpoint") return forgetful(from, protocol, request, answer);
        const asked = toHex(request);
        if (!first.has(asked)) first.set(asked, answer);
        return first.get(asked) ?? answer;
      },
    };
  },
};
