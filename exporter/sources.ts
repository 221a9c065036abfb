/** Reads verified ranges from validators and the archive. Any of them may lie, lag or be down. */

import { fetchRange, type NoRange, type RangeSource } from "../client/range-follower.ts";
import { createSourceOrder, inTurn } from "../client/source-order.ts";
import { canonicalJson } from "../protocol/ledger/canonical-json.ts";
import { decodeDirectory } from "../protocol/ledger/proofs/proven-directory.ts";
import { refuse } from "../protocol/ledger/proofs/validator-set-handover.ts";
import type { GetBlockRangeResponse } from "../protocol/proto/validator/v1/validator_pb.js";
import { type ExportedChain, exportedChainOf } from "./chain.ts";
import { type Advanced, advance, type Cursor, type RangeResponse } from "./cursor.ts";
import type { Commit } from "./sink.ts";
import { ExportStoppedError, messageOf } from "./status.ts";

export interface ReaderOptions {
  readonly chain: ExportedChain;
  readonly sources: readonly RangeSource[];
  readonly onRefused: (source: string, reason: string) => void;
  readonly signal: AbortSignal;
}

export type NextRange = Commit & Pick<Advanced, "head">;

const ancestorsTimeoutMs = 120_000;
/** Old balances verify too, but the blocks after them may be pruned, which would stop the sink for good. */
const maxBalancesAgeMs = 300_000;

function tryAdvance(before: Cursor | undefined, response: RangeResponse, chain: ExportedChain) {
  try {
    const next = advance(before, response, chain);
    if (next.kind === "advanced" && response.balances?.length && next.head.time < Date.now() - maxBalancesAgeMs)
      return refuse(`its balances are older than ${maxBalancesAgeMs / 60_000} minutes`);
    return next;
  } catch (error) {
    return refuse(messageOf(error));
  }
}

function stoppedError(wanted: number | "balances", { kind, detail }: NoRange): ExportStoppedError {
  const what = wanted === "balances" ? "the present balances" : `block ${wanted}`;
  const hint = wanted === 1 && kind === "pruned" ? "; startFromBalances begins without the earlier bookings" : "";
  const message = `no source serves ${what}${hint} (${detail})`;
  if (kind === "refused") return new ExportStoppedError("RangeRefused", message);
  return new ExportStoppedError(kind === "pruned" ? "RangeMissing" : "SourcesUnavailable", message);
}

/** Returns the chain with the ancestors that the archive knows; unchanged if that does not answer. */
async function askForAncestors(chain: ExportedChain, { sources, signal }: ReaderOptions): Promise<ExportedChain> {
  const request = { fromHeight: BigInt((chain.genesis.restored?.height ?? 0) + 1), withEarlierGeneses: true };
  const archive = sources.find((source) => source.archive);
  const answer = await archive?.settlement
    .getBlockRange(request, { timeoutMs: ancestorsTimeoutMs, signal })
    .catch(() => undefined);
  if (!answer) return chain;
  const { startFromBalances } = chain;
  const earlierGeneses = answer.earlierGeneses.map((bytes) => new TextDecoder().decode(bytes));
  return {
    ...exportedChainOf({ startFromBalances, genesis: canonicalJson(chain.genesis), earlierGeneses }),
    anchor: chain.anchor,
  };
}

export function createRangeReader(options: ReaderOptions) {
  const slowLast = createSourceOrder();
  let { chain } = options;
  let turn = 0;
  // Bookings need no directory. Naming the last one only keeps it out of the next answer.
  let knownDirectory: Uint8Array = new Uint8Array(0);
  const needsBalances = (before: Cursor | undefined) => !before && chain.startFromBalances;

  function requestsAfter(before: Cursor | undefined) {
    const request = {
      fromHeight: BigInt((before?.height ?? 0) + 1),
      knownDirectory,
      withEarlierGeneses: !before && chain.earlierGeneses.length > 0,
      balances: needsBalances(before),
    };
    // A sink that verifies for itself may lack the anchor, and a validator may lack the handovers before it.
    const own = before?.trusted.set.epoch ?? 0;
    const anchored = chain.anchor.config.epoch;
    const epochs = own < anchored ? [own, anchored] : [own];
    return epochs.map((epoch) => ({ ...request, fromEpoch: BigInt(epoch) }));
  }

  function verify(before: Cursor | undefined, response: GetBlockRangeResponse, source: string): NextRange | string {
    const next = tryAdvance(before, response, chain);
    if (next.kind === "refused") {
      options.onRefused(source, next.reason);
      return next.reason;
    }
    if (response.directory.length > 0) knownDirectory = decodeDirectory(response.directory)?.leaf ?? knownDirectory;
    return { ...next, before, response, chain };
  }

  return {
    async chainWithAncestors(): Promise<ExportedChain> {
      if (chain.firstChainId === undefined) chain = await askForAncestors(chain, options);
      return chain;
    },
    /** Returns the range after the cursor; undefined if there is none yet. Rejects with `ExportStoppedError`. */
    async next(before: Cursor | undefined): Promise<NextRange | undefined> {
      const validators = options.sources.filter(({ archive }) => !archive);
      const archives = needsBalances(before) ? [] : options.sources.filter(({ archive }) => archive);
      const result = await fetchRange(slowLast([...inTurn(validators, turn++), ...archives]), {
        requests: requestsAfter(before),
        verify: (response, source) => verify(before, response, source),
        signal: options.signal,
      });
      if (result.kind === "proven") return result.range;
      if (result.kind === "not-yet") return undefined;
      throw stoppedError(needsBalances(before) ? "balances" : (before?.height ?? 0) + 1, result);
    },
  };
}
