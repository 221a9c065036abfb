/** Fetches the next block range. A range proves itself, so any source may serve it; that there is none needs a quorum. */
import { Code, ConnectError } from "@connectrpc/connect";
import type { GetBlockRangeResponse } from "../protocol/proto/validator/v1/validator_pb.js";
import type { SettlementClient } from "./connect.ts";
import { sanitizeText } from "./sanitize-text.ts";
import { equalTrust, isBelieved } from "./trust.ts";

export interface RangeSource {
  readonly name: string;
  readonly archive?: boolean;
  readonly settlement: Pick<SettlementClient, "getBlockRange">;
}

export interface RangeQuery<Range> {
  /** Tried at each source in this order, until it answers one with a range or with balances. */
  readonly requests: readonly Parameters<SettlementClient["getBlockRange"]>[0][];
  /** Returns what the response proves, or the reason to refuse it. */
  readonly verify: (response: GetBlockRangeResponse, source: string) => Range | string | Promise<Range | string>;
  /** For each call. The default is enough for the largest block between continents. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

export interface NoRange {
  /** `not-yet`: the block does not exist. Otherwise the gravest of the sources' answers. */
  readonly kind: "not-yet" | "refused" | "pruned" | "failed";
  /** What the sources said. */
  readonly detail: string;
  /** The lowest height that a source keeps, if all of them have pruned the wanted one. */
  readonly keptFrom?: number | undefined;
}

type RangeResult<Range> = { readonly kind: "proven"; readonly range: Range } | NoRange;
type Miss = NoRange & { readonly source: RangeSource };

const defaultTimeoutMs = 120_000;
/** The timeout once most validators have denied that the block exists, so that a hanging one delays no poll for long. */
const lastChanceMs = 1_000;

/** Asks one source after another until one proves the range. Never rejects. */
export async function fetchRange<Range extends object>(
  sources: Iterable<RangeSource>,
  query: RangeQuery<Range>,
): Promise<RangeResult<Range>> {
  const { timeoutMs = defaultTimeoutMs } = query;
  const validators = [...sources].filter(({ archive }) => !archive).length;
  const misses: Miss[] = [];
  let denials = 0;
  for (const source of sources) {
    const answer = await ask(source, query, 2 * denials > validators ? lastChanceMs : timeoutMs);
    if (answer.kind === "proven") return answer;
    if (answer.kind === "not-yet" && !source.archive) denials += 1;
    misses.push({ ...answer, source });
  }
  const kept = misses.flatMap(({ keptFrom }) => keptFrom ?? []);
  const details = misses.map(({ source, detail }) => `${source.name}: ${sanitizeText(detail)}`);
  return {
    kind: verdictOn(misses),
    detail: details.sort().join("; "),
    keptFrom: kept.length > 0 && kept.length === misses.length ? Math.min(...kept) : undefined,
  };
}

async function ask<Range extends object>(
  { name, settlement }: RangeSource,
  { requests, verify, signal }: RangeQuery<Range>,
  timeoutMs: number,
): Promise<RangeResult<Range>> {
  try {
    for (const request of requests) {
      const response = await settlement.getBlockRange(request, { timeoutMs, ...(signal && { signal }) });
      const content = request.balances ? response.balances : response.range;
      if (content.length === 0) continue;
      const range = await verify(response, name);
      return typeof range === "string" ? { kind: "refused", detail: range } : { kind: "proven", range };
    }
    return { kind: "not-yet", detail: "does not have it yet" };
  } catch (error) {
    const { code, metadata, rawMessage: detail } = ConnectError.from(error);
    if (code !== Code.OutOfRange) return { kind: "failed", detail };
    const kept = Number(metadata.get("kept-from"));
    const isLater = Number.isSafeInteger(kept) && kept > (requests[0]?.fromHeight ?? 0);
    return { kind: "pruned", detail, keptFrom: isLater ? kept : undefined };
  }
}

function verdictOn(misses: readonly Miss[]): NoRange["kind"] {
  const namesOf = (some: readonly Miss[]) => some.map(({ source }) => source.name);
  const count = (wanted: Miss["kind"]) => misses.filter(({ kind }) => kind === wanted).length;
  // An archive always lags, so beside validators it cannot attest that a block does not exist.
  const ofValidators = misses.filter(({ source }) => !source.archive);
  const witnesses = ofValidators.length > 0 ? ofValidators : misses;
  const saying = (wanted: Miss["kind"]) => namesOf(witnesses.filter(({ kind }) => kind === wanted));
  const isAttested = (kind: Miss["kind"]) => isBelieved(equalTrust(namesOf(witnesses)), saying(kind));
  // Correct validators that lag deny a block which the others have pruned.
  const isDisputed = saying("not-yet").length <= count("pruned") + count("refused");
  if (!isDisputed && isAttested("not-yet")) return "not-yet";
  if (count("refused") > 0) return "refused";
  return isAttested("pruned") ? "pruned" : "failed";
}
