/** Reads verified ranges from validators and the archive. Any of them may lie, lag or be down. */

import { type Client, Code, ConnectError } from "@connectrpc/connect";
import { createSourceOrder } from "../lib/net/source-order.ts";
import { canonicalJson } from "../protocol/ledger/genesis.ts";
import { refuse } from "../protocol/ledger/membership/validator-set-handover.ts";
import { decodeDirectory } from "../protocol/ledger/proofs/proven-directory.ts";
import type { SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { type ExportedChain, exportedChainOf } from "./chain.ts";
import { type Advanced, advance, type Cursor, type RangeResponse } from "./cursor.ts";
import type { Commit } from "./sink.ts";
import { ExportStoppedError, messageOf } from "./status.ts";

export interface Source {
  readonly name: string;
  readonly archive: boolean;
  readonly client: Pick<Client<typeof SettlementService>, "getBlockRange">;
}

export interface ReaderOptions {
  readonly chain: ExportedChain;
  readonly sources: readonly Source[];
  readonly onRefused: (source: string, reason: string) => void;
  readonly signal: AbortSignal;
}

export type NextRange = Commit & Pick<Advanced, "head">;

interface Miss {
  readonly source: Source;
  readonly kind: "not-yet" | "pruned" | "refused" | "failed";
  readonly detail: string;
}

/** Time for one call, ms: enough for the largest block between continents. */
const callMs = 120_000;
/** The same once most validators have denied that the block exists, so that a hanging source delays no poll for long. */
const lastChanceMs = 1_000;
/** A source chooses the text of its errors. */
const maxDetailLength = 200;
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

/** Throws unless the block does not exist yet. The archive always lags, so beside validators it cannot attest that. */
function requireNotYet(wanted: number | "balances", misses: readonly Miss[]): void {
  const hasValidators = misses.some(({ source }) => !source.archive);
  const counted = misses.filter(({ source, kind }) => !(hasValidators && source.archive && kind === "not-yet"));
  const count = (kind: Miss["kind"]) => counted.filter((miss) => miss.kind === kind).length;
  if (count("not-yet") > count("pruned") + count("refused")) return;
  const reason = count("refused") > 0 ? "RangeRefused" : count("pruned") > 0 ? "RangeMissing" : "SourcesUnavailable";
  const details = misses.map(({ source, detail }) => `${source.name}: ${detail.slice(0, maxDetailLength)}`).sort();
  const what = wanted === "balances" ? "the present balances" : `block ${wanted}`;
  const hint =
    wanted === 1 && reason === "RangeMissing" ? "; startFromBalances begins without the earlier bookings" : "";
  throw new ExportStoppedError(reason, `no source serves ${what}${hint} (${details.join("; ")})`);
}

function timeoutAfter(misses: readonly Miss[], sources: readonly Source[]): number {
  const denials = misses.filter(({ source, kind }) => !source.archive && kind === "not-yet").length;
  return 2 * denials > sources.filter(({ archive }) => !archive).length ? lastChanceMs : callMs;
}

/** Returns the chain with the ancestors that the archive knows; unchanged if that does not answer. */
async function askForAncestors(chain: ExportedChain, { sources, signal }: ReaderOptions): Promise<ExportedChain> {
  const request = { fromHeight: BigInt((chain.genesis.restored?.height ?? 0) + 1), withEarlierGeneses: true };
  const archive = sources.find((source) => source.archive);
  const answer = await archive?.client.getBlockRange(request, { timeoutMs: callMs, signal }).catch(() => undefined);
  if (!answer) return chain;
  const { startFromBalances } = chain;
  const earlierGeneses = answer.earlierGeneses.map((bytes) => new TextDecoder().decode(bytes));
  return {
    ...exportedChainOf({ startFromBalances, genesis: canonicalJson(chain.genesis), earlierGeneses }),
    anchor: chain.anchor,
  };
}

/** Validators take turns, so that none sets the pace by serving short ranges. */
function inTurn(sources: readonly Source[], turn: number): Source[] {
  const { validators = [], archives = [] } = Object.groupBy(sources, ({ archive }) =>
    archive ? "archives" : "validators",
  );
  validators.push(...validators.splice(0, turn % validators.length));
  return [...validators, ...archives];
}

export function createRangeReader(options: ReaderOptions) {
  const slowLast = createSourceOrder();
  let { chain } = options;
  let turn = 0;
  // Bookings need no directory. Naming the last one only keeps it out of the next answer.
  let knownDirectory: Uint8Array = new Uint8Array(0);
  const needsBalances = (before: Cursor | undefined) => !before && chain.startFromBalances;

  async function fetchRange({ client }: Source, before: Cursor | undefined, timeoutMs: number) {
    const withEarlierGeneses = !before && chain.earlierGeneses.length > 0;
    const request = { fromHeight: BigInt((before?.height ?? 0) + 1), knownDirectory, withEarlierGeneses };
    const balances = needsBalances(before);
    const from = async (epoch: number) => {
      const response = await client.getBlockRange(
        { ...request, balances, fromEpoch: BigInt(epoch) },
        { timeoutMs, signal: options.signal },
      );
      return (balances ? response.balances : response.range).length > 0 ? response : undefined;
    };
    // A sink that verifies for itself may lack the anchor, and a validator may lack the handovers before it.
    const [own, anchored] = [before?.trusted.set.epoch ?? 0, chain.anchor.config.epoch];
    return (await from(own)) ?? (own < anchored ? from(anchored) : undefined);
  }

  async function ask(source: Source, before: Cursor | undefined, timeoutMs: number): Promise<NextRange | Miss> {
    try {
      const response = await fetchRange(source, before, timeoutMs);
      if (!response) return { source, kind: "not-yet", detail: "does not have it yet" };
      const next = tryAdvance(before, response, chain);
      if (next.kind === "refused") {
        options.onRefused(source.name, next.reason);
        return { source, kind: "refused", detail: next.reason };
      }
      if (response.directory.length > 0) knownDirectory = decodeDirectory(response.directory)?.leaf ?? knownDirectory;
      return { ...next, before, response, chain };
    } catch (error) {
      const { code, rawMessage } = ConnectError.from(error);
      return { source, kind: code === Code.OutOfRange ? "pruned" : "failed", detail: rawMessage };
    }
  }

  return {
    async chainWithAncestors(): Promise<ExportedChain> {
      if (chain.firstChainId === undefined) chain = await askForAncestors(chain, options);
      return chain;
    },
    /** Returns the range after the cursor; undefined if there is none yet. Rejects with `ExportStoppedError`. */
    async next(before: Cursor | undefined): Promise<NextRange | undefined> {
      const misses: Miss[] = [];
      for (const source of slowLast(inTurn(options.sources, turn++))) {
        if (source.archive && needsBalances(before)) continue;
        const answer = await ask(source, before, timeoutAfter(misses, options.sources));
        if ("after" in answer) return answer;
        misses.push(answer);
      }
      requireNotYet(needsBalances(before) ? "balances" : (before?.height ?? 0) + 1, misses);
      return undefined;
    },
  };
}
