/** The chain that is exported, and the chains from which it was restored. */

import { tryParseJson } from "../lib/json.ts";
import { type FollowedChain, followedChainOf } from "../protocol/crypto/followed-chain.ts";
import { parseGenesis } from "../protocol/ledger/state/genesis.ts";

/** An earlier chain whose blocks up to `height` are also those of the later one. */
export interface Ancestor {
  readonly chainId: string;
  readonly height: number;
}

export interface ExportedChain extends FollowedChain {
  /** Newest first, as far as their genesis documents are known. */
  readonly ancestors: readonly Ancestor[];
  /** Id of the chain that began at height 1; undefined if a genesis document on the way there is unknown. */
  readonly firstChainId: string | undefined;
  /** Texts of the ancestors' genesis documents. */
  readonly earlierGeneses: readonly string[];
  /** True if an empty sink may begin with proven balances, without the bookings before them. */
  readonly startFromBalances: boolean;
}

/**
 * Takes the texts of genesis documents and of an anchor file. `earlierGeneses` need no trust, because a genesis names
 * its predecessor by hash; unrelated ones are ignored. Throws if `genesis` or `anchor` is invalid.
 */
export function exportedChainOf(texts: {
  readonly genesis: string;
  readonly anchor?: string;
  readonly earlierGeneses?: readonly string[];
  readonly startFromBalances?: boolean;
}): ExportedChain {
  const chain = followedChainOf(texts);
  const offered = (texts.earlierGeneses ?? []).flatMap((text) => {
    const parsed = parseGenesis(tryParseJson(text));
    return parsed.kind === "refused" ? [] : [{ ...parsed, text }];
  });
  const ancestors: Ancestor[] = [];
  const earlierGeneses: string[] = [];
  let oldest: Omit<FollowedChain, "anchor"> | undefined = chain;
  while (oldest?.genesis.restored) {
    const restored: Ancestor = oldest.genesis.restored;
    const { chainId, height } = restored;
    ancestors.push({ chainId, height: Math.min(height, ancestors.at(-1)?.height ?? height) });
    const earlier = offered.find((each) => each.chainId === chainId);
    if (earlier) earlierGeneses.push(earlier.text);
    oldest = earlier;
  }
  return {
    ...chain,
    ancestors,
    firstChainId: oldest?.chainId,
    earlierGeneses,
    startFromBalances: texts.startFromBalances ?? false,
  };
}
