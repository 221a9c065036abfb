/** Validator client: connections, submission with failover, and reads that any validator can serve. */

import { setMaxListeners } from "node:events";
import { isDeepStrictEqual } from "node:util";
import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import type { SpanContext } from "@opentelemetry/api";
import type { Logger } from "pino";
import { connectInterchangeable } from "../../client/connect.ts";
import { failOver, markResponsive, markUnresponsive } from "../../client/failover.ts";
import { configuredTrust, isBelieved } from "../../client/trust.ts";
import {
  openValidatorPool,
  type Validator,
  type ValidatorList,
  type ValidatorPool,
} from "../../client/validator-pool.ts";
import { chainDeadlines } from "../../lib/service/certificate-deadlines.ts";
import { readTls, type TlsPems } from "../../lib/service/tls-files.ts";
import { formatTraceparents } from "../../lib/tracing/traceparent.ts";
import { creditBundle, parseMessage } from "../../protocol/codec/payment-message.ts";
import { partOfVolumeUsed } from "../../protocol/ledger/state/shares/allocation.ts";
import { RetryInfoSchema } from "../../protocol/proto/google/rpc/error_details_pb.js";
import { SubmitResponse_Outcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { GatewayConfig } from "../runtime/config.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { watchTlsFiles } from "../runtime/tls-certificate-reload.ts";
import { isAvoided, judgeMaker, preferredMaker } from "./batch-makers.ts";
import { agreeOnDirectory, type Directory, directoryReply, readPoliciesDigest } from "./participant-directory.ts";
import type { RecentBlocks } from "./recent-blocks.ts";

/** An archiver serves the same reads. One with a zone is asked only for private payloads. */
export interface Archive extends Validator {
  readonly zone?: string | undefined;
  readonly fileSecurityLog?: (lines: string) => Promise<unknown>;
}

export interface Connections extends ValidatorPool {
  /** Changes in place, like `validators`. */
  readonly archives: readonly Archive[];
  readonly use: (reach: ValidatorList & Partial<Pick<GatewayConfig, "archives">>) => void;
}

/** Above the largest report of a block: 320 batches of 4,000 single payments, at about 96 bytes each. */
const MAX_RESPONSE_BYTES = 160 * 1024 * 1024;
/** For an answer that is decoded before a quorum agrees on it. An archive is believed, and has no such limit. */
const MAX_HEAP_BYTES = 32 * 1024 * 1024;

/** Time for the archiver to write one object, and to read it back, ms. */
const FILING_MS = 30_000;

/** Names the chain in each call. An archive that a restore has left behind then refuses, and reports no undone payment. */
function forChain(transport: Transport, chain: () => Directory | undefined): Transport {
  const header = (known = chain()) => known && { "chain-id": known.chainDigest };
  return {
    unary: (method, signal, timeoutMs, _, input) => transport.unary(method, signal, timeoutMs, header(), input),
    stream: (method, signal, timeoutMs, _, input) => transport.stream(method, signal, timeoutMs, header(), input),
  };
}

/** Opens HTTP/2 clients. They connect when first used, and reconnect with the certificate that is current then. */
export function connectValidators(
  config: ValidatorList & Pick<GatewayConfig, "archives" | "validatorTls">,
  log: Logger,
  { deadlines }: Pick<Metrics, "deadlines">,
  chain: () => Directory | undefined = () => undefined,
): Connections {
  const files = config.validatorTls;
  let material: Partial<TlsPems> = {};
  const renew = (texts: TlsPems) => {
    material = texts;
    deadlines.set("validators", () => chainDeadlines({ kind: "swarm-certificate", party: "", name: "gateway" }, texts));
  };
  if (files) renew(readTls(files));
  const stopWatching = files && watchTlsFiles(() => files, renew, log);
  const tls = () => material;
  const maxBytes = MAX_RESPONSE_BYTES;
  const pool = openValidatorPool(config, { tls, maxBytes, maxHeapBytes: MAX_HEAP_BYTES });
  function connectArchive({ url, secondUrl, zone }: GatewayConfig["archives"][number]) {
    const wrapTransport = (transport: Transport) => forChain(transport, chain);
    const urls = secondUrl === undefined ? [url] : [url, secondUrl];
    const options = { tls, maxBytes, maxHeapBytes: Number.POSITIVE_INFINITY, wrapTransport };
    const { settlement, securityLog, isSilent, close } = connectInterchangeable(urls, options);
    const fileSecurityLog = (lines: string) => securityLog.fileSecurityLog({ lines }, { timeoutMs: FILING_MS });
    return {
      seat: `archive ${zone ?? ""}`,
      zone,
      client: settlement,
      fileSecurityLog,
      isRemote: true,
      isSilent,
      close,
    };
  }
  let listed = config.archives;
  const archives = listed.map(connectArchive);
  return {
    ...pool,
    archives,
    use({ archives: wanted = listed, ...list }) {
      pool.use(list);
      if (isDeepStrictEqual(wanted, listed)) return;
      listed = wanted;
      for (const former of archives.splice(0, archives.length, ...listed.map(connectArchive))) former.close();
    },
    close() {
      stopWatching?.();
      pool.close();
      for (const archive of archives) archive.close();
    },
  };
}

/** The queues of several validators, or of the only one that answers, are full. */
export interface Busy {
  readonly kind: "busy";
  readonly retryAfterMs: number;
}

export type SubmitResult =
  | {
      readonly kind: "accepted";
      /** Seat of the accepting validator. */
      readonly seat: string;
      /** Height of the block that has executed the message already, according to this validator; 0 when none has. */
      readonly height: number;
      /** The validator's advice while blocks are paced: a message that follows within this time would only wait, ms. */
      readonly gatherMs?: number;
    }
  | { readonly kind: "refused"; readonly code: string; readonly reason: string }
  | Busy
  | {
      readonly kind: "unavailable";
      readonly reason: string;
      /** Set if more than the faulty power says that a bank in the message has used its part of the volume. */
      readonly isBankLimited?: boolean;
    };

/** Funds are short for a message with the flag `ifCovered`, or for every entry of a bundle. That is no verdict. */
export const NOT_COVERED = { kind: "refused", code: "AM04", reason: "funds do not cover it now" } as const;

export interface SubmitOptions {
  /** The spans under which the validator continues. */
  readonly traces?: readonly SpanContext[] | undefined;
  /** ms per attempt. */
  readonly timeoutMs: number;
  /** Index of the validator that is asked first. */
  readonly first: number;
  /** If present, the next leader or the nearest batch maker is asked before that one. */
  readonly directory?: Directory | undefined;
  readonly position?: RecentBlocks["position"];
  /** No further validator is asked once this aborts. */
  readonly signal?: AbortSignal;
}

/** Timeout for each validator that is queried only to cross-check another's claim that it knows the message. */
const CROSS_CHECK_TIMEOUT_MS = 3_000;
/** A larger message, with its private payload, is worth a batch of its own, and would use up a maker's bandwidth. */
const MAX_MAKER_BYTES = 256 * 1024;
/**
 * Returns whether enough seats have a full queue to try no more. The same blocks drain all queues, so another is
 * unlikely to have capacity, and reading the message would add to its load. But Byzantine seats may claim to be full.
 */
const isSwarmBusy = (seats: readonly string[], validators: readonly Validator[]): boolean =>
  seats.length > 1 && isBelieved(configuredTrust(validators), seats);

/** False for an error with retry advice: that validator is full, or briefly not ready. */
const isUnresponsive = (failure: ConnectError): boolean =>
  failure.code !== Code.ResourceExhausted && failure.findDetails(RetryInfoSchema).length === 0;

/**
 * Submits a signed message to one validator, and fails over with the same bytes if it does not accept. That is safe,
 * because a message executes once however many validators receive it. A refusal is final only if unanimous: one
 * validator may lag behind a key rotation while another has the message queued. If none accepts it as new, the result
 * is the first claim that a block has it, which the caller verifies on chain.
 */
export async function submitWithFailover(
  validators: readonly Validator[],
  message: Uint8Array,
  content: Uint8Array,
  options: SubmitOptions,
): Promise<SubmitResult> {
  /** Advised times until the next attempt, ms, by seat. */
  const busy = new Map<string, number>();
  let reason = "no validator is configured";
  /** Why a validator that is up takes no message. It says more than the error of one that is down. */
  let explained: string | undefined;
  const limitingSeats: string[] = [];
  const refusals: Refusal[] = [];
  const uncovered: string[] = [];
  const lacksCover = () => uncovered.length > 0 && isBelieved(configuredTrust(validators), uncovered);
  let executed: SubmitResult | undefined;
  const attempt = async (validator: Validator) => {
    if (isSwarmBusy([...busy.keys()], validators) || lacksCover() || options.signal?.aborted) return undefined;
    const { seat, client } = validator;
    try {
      const answer = await client.submit(
        { message, private: content, traceparents: options.traces ? formatTraceparents(options.traces) : "" },
        { timeoutMs: executed ? Math.min(options.timeoutMs, CROSS_CHECK_TIMEOUT_MS) : options.timeoutMs },
      );
      markResponsive(validator);
      if (answer.outcome === SubmitResponse_Outcome.ACCEPTED) {
        const accepted = { kind: "accepted", seat, height: Number(answer.height) } as const;
        if (accepted.height === 0) return answer.gatherMs ? { ...accepted, gatherMs: answer.gatherMs } : accepted;
        executed ??= accepted;
        return undefined;
      }
      const isRefused = answer.outcome === SubmitResponse_Outcome.REFUSED;
      const refusal = { kind: "refused", code: answer.reasonCode, reason: answer.reason } as const;
      if (isRefused && refusal.code === NOT_COVERED.code) uncovered.push(seat);
      if (isRefused && refusal.code === "DU01" && !isBundle(message)) executed ??= refusal;
      // "Too late" is never final: this validator's clock may be ahead, and a late message may have settled in time.
      if (isRefused && refusal.code !== "TM01") refusals.push({ ...refusal, seat });
      reason = `${seat}: ${isRefused ? answer.reason : "the answer has no outcome"}`;
    } catch (error) {
      const failure = ConnectError.from(error);
      if (failure.code === Code.ResourceExhausted) busy.set(seat, retryDelayMs(failure));
      else if (failure.code === Code.InvalidArgument || failure.code === Code.PermissionDenied)
        refusals.push({ kind: "refused", code: "NARR", reason: failure.rawMessage, seat });
      else if (isUnresponsive(failure)) markUnresponsive(validator);
      else explained = `${seat}: ${failure.message}`;
      if (failure.rawMessage.includes(partOfVolumeUsed)) limitingSeats.push(seat);
      reason = `${seat}: ${failure.message}`;
    }
    return undefined;
  };
  const isLarge = message.length + content.length > MAX_MAKER_BYTES;
  const skipped = validators.findIndex((_, at) => !isAvoided(validators[(options.first + at) % validators.length]!));
  const first = options.first + Math.max(0, skipped);
  const chosen = isLarge ? [] : preferredMaker(validators, options.directory, options.position);
  // The next validator is asked too if a preferred one is slow. A bundle has all others behind it, so it always has one.
  const own =
    isLarge || chosen.length > 0
      ? []
      : validators.filter(({ isRemote }, at) => !isRemote && at === first % validators.length);
  const maker = options.directory ? [...chosen, ...own] : [];
  const began = performance.now();
  const fresh = await failOver(validators, first, attempt, undefined, maker);
  if (fresh !== undefined) {
    judgeMaker(maker, options.directory, { seat: fresh.seat, afterMs: performance.now() - began });
    return fresh;
  }
  if (executed !== undefined) return executed;
  if (lacksCover()) return NOT_COVERED;
  if (refusals.length > 0 && refusals.length === validators.length) return agreedRefusal(refusals, validators);
  // Validators say this of a settled message whose block is gone, which the caller can verify like any used id.
  const duplicate = refusals.find(({ code }) => code === "DU03");
  if (duplicate !== undefined && !isBundle(message)) return { kind: "refused", code: "DU01", reason: duplicate.reason };
  if (busy.size > 0) return { kind: "busy", retryAfterMs: Math.min(...busy.values()) };
  const isBankLimited = limitingSeats.length > 0 && isBelieved(configuredTrust(validators), limitingSeats);
  return { kind: "unavailable", reason: explained ?? reason, ...(isBankLimited && { isBankLimited }) };
}

type Refusal = SubmitResult & { readonly kind: "refused"; readonly seat: string };

/** A bank may get these words in a final report, so one validator's are not enough. */
function agreedRefusal(refusals: readonly Refusal[], validators: readonly Validator[]): SubmitResult {
  const alike = Map.groupBy(refusals, ({ code, reason }) => `${code} ${reason}`).values();
  const agreed = alike.find((some) =>
    isBelieved(
      configuredTrust(validators),
      some.map(({ seat }) => seat),
    ),
  );
  const { code = "NARR", reason = "the validators refuse it for different reasons" } = agreed?.[0] ?? {};
  return { kind: "refused", code, reason };
}

/** A bundle's id is its hash, so a duplicate-id claim is false and counts as an ordinary refusal. */
function isBundle(message: Uint8Array): boolean {
  const parsed = parseMessage(message);
  return parsed.kind === "ok" && parsed.value.header.kind === creditBundle;
}

const DEFAULT_RETRY_MS = 1000;
const MAX_RETRY_MS = 60_000;

/** Returns the delay that google.rpc.RetryInfo advises, ms. */
function retryDelayMs(error: ConnectError): number {
  const delay = error.findDetails(RetryInfoSchema)[0]?.retryDelay;
  if (delay === undefined) return DEFAULT_RETRY_MS;
  return Math.min(Math.max(1, Number(delay.seconds) * 1000 + Math.ceil(delay.nanos / 1e6)), MAX_RETRY_MS);
}

/** How long the validators that have not answered are awaited once the others agree, ms. */
const STRAGGLER_MS = 400;

interface Question<Reply, Verdict> {
  readonly request: { readonly onlyPoliciesDigest?: true };
  readonly timeoutMs: number;
  /** Called once for each answer. */
  readonly read: (seat: string, encoded: Uint8Array) => Reply;
  /** Returns undefined to wait for more. `awaited`: the seats whose answers are still worth waiting for. */
  readonly judge: (replies: readonly Reply[], awaited: readonly string[]) => Verdict | undefined;
  /** After this time no seat is `awaited`, ms. */
  readonly patienceMs: number;
  /** Called for a validator that fails before the verdict. */
  readonly onUnresponsive?: (validator: Validator) => void;
}

/** Asks every validator. Returns the verdict without waiting long for one that hangs, and ends the open calls. */
async function askAll<Reply, Verdict>(
  validators: readonly Validator[],
  { request, timeoutMs, read, judge, patienceMs, onUnresponsive }: Question<Reply, Verdict>,
): Promise<Verdict | undefined> {
  const replies: Reply[] = [];
  const open = new Set(validators);
  const decided = new AbortController();
  const { signal } = decided;
  setMaxListeners(0, signal);
  let changed = Promise.withResolvers<void>();
  const calls = validators.map((validator) =>
    validator.client.undecoded
      .getDirectory(request, { timeoutMs, signal })
      .then(
        ({ value }) => replies.push(read(validator.seat, value)),
        // This validator is unreachable or not ready; the others decide.
        (error: unknown) => !signal.aborted && isUnresponsive(ConnectError.from(error)) && onUnresponsive?.(validator),
      )
      .finally(() => {
        open.delete(validator);
        changed.resolve();
      }),
  );
  let isPatient = true;
  const isLate = Promise.withResolvers<void>();
  const straggling = setTimeout(isLate.resolve, STRAGGLER_MS);
  const patience = setTimeout(() => {
    isPatient = false;
    changed.resolve();
  }, patienceMs);
  try {
    await Promise.race([Promise.all(calls), isLate.promise]);
    for (;;) {
      const verdict = judge(replies, isPatient ? Array.from(open, ({ seat }) => seat) : []);
      if (verdict !== undefined || open.size === 0) return verdict;
      changed = Promise.withResolvers();
      await changed.promise;
    }
  } finally {
    clearTimeout(straggling);
    clearTimeout(patience);
    decided.abort();
  }
}

/**
 * Asks every validator for the directory. `before`: see `readDirectory`. `patienceMs`: for how long to wait for a
 * higher revision than its own, which a lagging validator and a faulty one could hide by answering first.
 */
export function fetchDirectory(
  validators: readonly Validator[],
  timeoutMs: number,
  unlistedPower = 0,
  before?: Directory,
  patienceMs = 0,
): Promise<Directory | undefined> {
  const trust = configuredTrust(validators, unlistedPower);
  return askAll(validators, {
    request: {},
    timeoutMs,
    patienceMs,
    read: directoryReply,
    onUnresponsive: markUnresponsive,
    judge(replies, awaited) {
      const agreed = agreeOnDirectory(replies, trust, before);
      const isUnchanged = agreed?.chainDigest === before?.chainDigest && agreed?.revision === before?.revision;
      return patienceMs > 0 && awaited.length > 0 && isUnchanged ? undefined : agreed;
    },
  });
}

/**
 * Returns whether validators have the directory's policies; undefined if too few answer. A healthy validator can miss
 * so short a deadline, so none is marked as unresponsive.
 */
export function confirmPolicies(
  validators: readonly Validator[],
  timeoutMs: number,
  directory: Directory,
): Promise<"same" | "other" | undefined> {
  return askAll(validators, {
    request: { onlyPoliciesDigest: true },
    timeoutMs,
    // A gateway counts as cut off after a whole timeout, which stragglers must not bring about.
    patienceMs: 0.9 * timeoutMs,
    read: (seat, encoded) => ({ seat, isSame: readPoliciesDigest(encoded) === directory.policiesDigest }),
    judge(replies, awaited) {
      const seats = (are: boolean) => replies.filter(({ isSame }) => isSame === are).map(({ seat }) => seat);
      if (isBelieved(directory, seats(false))) return "other";
      const mayDiffer = isBelieved(directory, [...seats(false), ...awaited]);
      return !mayDiffer && isBelieved(directory, seats(true)) ? "same" : undefined;
    },
  });
}
