/** Connections to the validators: submission with failover, and questions that any of them can answer. */
import { type Client, Code, ConnectError, createClient } from "@connectrpc/connect";
import type { Logger } from "pino";
import { createSession } from "../../lib/net/session.ts";
import { validatorTransport } from "../../lib/net/validator-transport.ts";
import { creditSheet, parseMessage } from "../../protocol/codec/payment-message.ts";
import { RetryInfoSchema } from "../../protocol/proto/google/rpc/error_details_pb.js";
import { SettlementService, SubmitResponse_Outcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { certificateOverdue, followTls, readTls, type TlsTexts } from "../runtime/certificates.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { agreeOnDirectory, type Directory, type DirectoryAnswer } from "./directory.ts";

/** One validator's settlement service. */
export interface Validator {
  readonly seat: string;
  /** The seat's voting power in the configuration; 1 if absent. */
  readonly power?: number | undefined;
  readonly client: Client<typeof SettlementService>;
}

/** Validators as the configuration names them. */
type Targets = Readonly<GatewayConfig["validators"]>;

export interface Connections {
  /** A live array: always the same object, whose entries change. */
  readonly validators: readonly Validator[];
  /** Replaces the validators. Those that stay keep their connection, also when their power has changed. */
  readonly use: (targets: Targets) => void;
  readonly close: () => void;
}

/** Largest answer that is accepted, bytes. */
const LARGEST_ANSWER = 64 * 1024 * 1024;

/** Opens HTTP/2 clients. They connect when first used, and reconnect with the certificate that is current then. */
export function connectValidators(
  { validators: first, validatorTls: tls }: Pick<GatewayConfig, "validators" | "validatorTls">,
  log: Logger,
  { overdue }: Pick<Metrics, "overdue">,
): Connections {
  // Every new session reads this object, so renewed certificates are assigned to it.
  const secure: Partial<TlsTexts> = {};
  const renew = (texts: TlsTexts) => {
    Object.assign(secure, texts);
    overdue.set({ file: "validators" }, certificateOverdue(texts.cert));
  };
  if (tls) renew(readTls(tls));
  const unfollow = tls === undefined ? () => {} : followTls(tls, renew, log);
  const open = new Map<string, ReturnType<typeof connect>>();
  const validators: Validator[] = [];

  const connect = ({ seat, url }: Targets[number]) => {
    const session = createSession(url, () => secure);
    const transport = validatorTransport(url, session, LARGEST_ANSWER);
    const validator: { -readonly [field in keyof Validator]: Validator[field] } = {
      seat,
      client: createClient(SettlementService, transport),
    };
    return { validator, end: session.end };
  };
  const use = (targets: Targets) => {
    const now = targets.map((target) => {
      const name = `${target.seat} ${target.url}`;
      const connection = open.get(name) ?? connect(target);
      open.set(name, connection);
      connection.validator.power = target.power;
      return connection.validator;
    });
    validators.splice(0, validators.length, ...now);
    for (const [name, { validator, end }] of open) if (!now.includes(validator) && open.delete(name)) end();
  };
  use(first);
  return {
    validators,
    use,
    close() {
      unfollow();
      use([]);
    },
  };
}

export type Submission =
  | {
      readonly kind: "accepted";
      /** Seat of the validator that says so. */
      readonly seat: string;
      /** Height of the block that has executed the message already, according to this validator; 0 when none has. */
      readonly height: number;
      /** True when another validator says that a block has this message, or another one with its id. */
      readonly isDisputed: boolean;
    }
  | { readonly kind: "refused"; readonly code: string; readonly reason: string }
  /** The queues of several validators, or of the only one that answers, are full. */
  | { readonly kind: "busy"; readonly retryAfterMs: number }
  | { readonly kind: "unavailable"; readonly reason: string };

export interface SubmitOptions {
  readonly traceparent: string;
  /** ms per attempt. */
  readonly timeoutMs: number;
  /** Index of the validator that is asked first. */
  readonly first: number;
  /** No further validator is asked once this aborts. */
  readonly signal?: AbortSignal;
}

/** Longest wait for each validator that is asked only whether it contradicts one that knows the message, ms. */
const CONTRADICTION_TIMEOUT = 3_000;
/**
 * Returns how many validators with a full queue are asked. The same blocks empty all queues, so another one would
 * hardly have room, and reading the message would take time that it needs for its queue. But they must be more than can
 * be faulty: these could say so of an empty queue, and turn payments away.
 */
const mostBusy = (validators: number): number => Math.max(2, Math.ceil(validators / 3));

/** Longest time for which a validator comes last after it gave no answer, ms. */
const SILENCE = 60_000;
/** When that ends, by client, as `performance.now()`. */
const silentUntil = new WeakMap<Validator["client"], number>();

/** False for an answer that says when to come again: that validator is full, or not ready for a moment. */
const isSilence = (failure: ConnectError): boolean =>
  failure.code !== Code.ResourceExhausted && failure.findDetails(RetryInfoSchema).length === 0;

export function noteSilence(client: Validator["client"]): void {
  silentUntil.set(client, performance.now() + SILENCE);
}

/**
 * Returns the validators in the order in which to ask one after the other, from the one at `first` on. Those that gave
 * no answer lately come last: a lost machine takes seconds to give up, and all single payments would wait for it again
 * and again.
 */
export function inOrder(validators: readonly Validator[], first = 0): readonly Validator[] {
  const from = first % validators.length;
  const all = [...validators.slice(from), ...validators.slice(0, from)];
  const now = performance.now();
  const isSilent = ({ client }: Validator) => (silentUntil.get(client) ?? 0) > now;
  return [...all.filter((one) => !isSilent(one)), ...all.filter(isSilent)];
}

/**
 * Submits a signed message to one validator, and the same bytes to the next one if it does not accept. That is safe,
 * because a message executes once however many validators receive it. Only a refusal by all is one: a validator may be
 * behind a change of keys, while another has the message queued from this attempt or an earlier one. If none accepts it
 * as new, the result is what the first one says that a block has; the caller looks that up on the chain.
 */
export async function submit(
  validators: readonly Validator[],
  message: Uint8Array,
  content: Uint8Array,
  options: SubmitOptions,
): Promise<Submission> {
  /** Advised times until the next attempt, ms. */
  const busy: number[] = [];
  let reason = "no validator is configured";
  const refusals: (Submission & { readonly kind: "refused" })[] = [];
  let executed: Submission | undefined;
  const most = mostBusy(validators.length);
  for (const { seat, client } of inOrder(validators, options.first)) {
    if (busy.length === most || options.signal?.aborted) break;
    try {
      const answer = await client.submit(
        { message, private: content, traceparent: options.traceparent },
        { timeoutMs: executed ? Math.min(options.timeoutMs, CONTRADICTION_TIMEOUT) : options.timeoutMs },
      );
      silentUntil.delete(client);
      if (answer.outcome === SubmitResponse_Outcome.ACCEPTED) {
        const isDisputed = executed !== undefined;
        const accepted = { kind: "accepted", seat, height: Number(answer.height), isDisputed } as const;
        if (accepted.height === 0) return accepted;
        executed ??= accepted;
        continue;
      }
      const isRefused = answer.outcome === SubmitResponse_Outcome.REFUSED;
      const refusal = { kind: "refused", code: answer.reasonCode, reason: answer.reason } as const;
      if (isRefused && refusal.code === "DU01" && !isSheet(message)) executed ??= refusal;
      // "Too late" is never final: this validator's clock may be ahead, and a late message may have settled in time.
      if (isRefused && refusal.code !== "TM01") refusals.push(refusal);
      reason = `${seat}: ${isRefused ? answer.reason : "the answer has no outcome"}`;
    } catch (error) {
      const failure = ConnectError.from(error);
      if (failure.code === Code.ResourceExhausted) busy.push(retryAdvice(failure));
      else if (failure.code === Code.InvalidArgument || failure.code === Code.PermissionDenied)
        refusals.push({ kind: "refused", code: "NARR", reason: failure.rawMessage });
      else if (isSilence(failure)) noteSilence(client);
      reason = `${seat}: ${failure.message}`;
    }
  }
  if (executed !== undefined) return executed;
  const [first] = refusals;
  if (first !== undefined && refusals.length === validators.length) return first;
  return busy.length === 0 ? { kind: "unavailable", reason } : { kind: "busy", retryAfterMs: Math.min(...busy) };
}

/** A sheet's id is its own hash: who says that another message has it lies, and its refusal is like any other. */
function isSheet(message: Uint8Array): boolean {
  const parsed = parseMessage(message);
  return parsed.kind === "ok" && parsed.value.header.kind === creditSheet;
}

const DEFAULT_RETRY_MS = 1000;
const MAX_RETRY_MS = 60_000;

/** Returns the delay that google.rpc.RetryInfo advises, ms. */
function retryAdvice(error: ConnectError): number {
  const delay = error.findDetails(RetryInfoSchema)[0]?.retryDelay;
  if (delay === undefined) return DEFAULT_RETRY_MS;
  return Math.min(Math.max(1, Number(delay.seconds) * 1000 + Math.ceil(delay.nanos / 1e6)), MAX_RETRY_MS);
}

/** Asks every validator for the directory. */
export async function fetchDirectory(
  validators: readonly Validator[],
  timeoutMs: number,
): Promise<Directory | undefined> {
  const answers = await Promise.all(
    validators.map(async ({ seat, client }): Promise<DirectoryAnswer | undefined> => {
      try {
        return { seat, response: await client.getDirectory({}, { timeoutMs }) };
      } catch (error) {
        // This validator is unreachable or not ready; the others decide.
        if (isSilence(ConnectError.from(error))) noteSilence(client);
        return undefined;
      }
    }),
  );
  return agreeOnDirectory(
    answers.filter((answer) => answer !== undefined),
    new Map(validators.map(({ seat, power = 1 }) => [seat, power])),
  );
}

/** Asks one validator after another until one answers; undefined when none does. */
export async function askAny<T>(
  validators: readonly Validator[],
  first: number,
  ask: (validator: Validator) => Promise<T | undefined>,
): Promise<T | undefined> {
  for (const validator of inOrder(validators, first)) {
    try {
      const answer = await ask(validator);
      if (answer !== undefined) return answer;
    } catch {
      // The next validator may know.
    }
  }
  return undefined;
}
