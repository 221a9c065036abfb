/** Checks that members keep only those messages of others in memory that may still matter. */
import { lateViews } from "../../../protocol/consensus/parameters.ts";
import { earlyViews } from "../../../protocol/consensus/state.ts";
import { defaultLimits } from "../../driver/limits.ts";
import type { History, Violation } from "../run-history-types.ts";

/** Blocks of late views, of early ones, and those of one answer being processed. */
const maxBlocks = lateViews + earlyViews + defaultLimits.replyBlocks;

export function checkMemory({ facts }: History): readonly Violation[] {
  return facts.flatMap((fact) =>
    fact.kind === "holds" && fact.blocks > maxBlocks
      ? [{ rule: "bounded memory", detail: `${fact.node} holds ${fact.blocks} blocks`, at: fact.at }]
      : [],
  );
}
