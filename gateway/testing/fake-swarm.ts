/** A small swarm for tests: real Connect servers of the settlement service that agree on one scripted chain. */

import { once } from "node:events";
import { createServer, type Http2Server, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  creditBundle,
  entryLength,
  messageHash,
  multipleInstitutions,
  parseMessage,
  readRecord,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload, matchesMessage } from "../../protocol/codec/private-payload.ts";
import { receiptCode } from "../../protocol/ledger/payments/receipt-codes.ts";
import {
  type FindPaymentsRequest,
  type FindPaymentsResponseSchema,
  type GetAccountsResponseSchema,
  type GetDirectoryResponse,
  GetDirectoryResponseSchema,
  type GetMessageResponseSchema,
  SubmitResponse_Outcome as Outcome,
  RestoredFromSchema,
  type SettledBlock,
  SettledBlockSchema,
  SettlementService,
  GetMessageResponse_State as State,
  type SubmitResponseSchema,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { HELD, leavesIdFree } from "../chain/message-outcome.ts";
import { FakeLedger, parseStoredMessage, receiverOf, type StoredMessage, toPaymentResponse } from "./fake-ledger.ts";
import { findPending, openPayments } from "./fake-pending.ts";

export const BANKS = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX", "QSWDSESSXXX"] as const;

/** Agents that are paid through each bank. */
const PARTIES = [
  ["KLNBDE33XXX", "QSWFCHZZXXX", "USABA/011000015"],
  ["USABA/091000019"],
  ["INFSC/QSWC0*"],
  ["QSWDSESS777"],
];

/** Deviations of one validator from an honest one. */
interface Script {
  submit?: (message: Uint8Array) => MessageInitShape<typeof SubmitResponseSchema> | undefined | Promise<undefined>;
  report?: (block: SettledBlock) => SettledBlock | undefined;
  accounts?: () => MessageInitShape<typeof GetAccountsResponseSchema>;
  message?: () => MessageInitShape<typeof GetMessageResponseSchema>;
  payments?: () => MessageInitShape<typeof FindPaymentsResponseSchema>;
  received?: (sender?: number) => ReturnType<typeof toPaymentResponse>;
  /** True if the validator fails to find payments by their receiver, or by their keys. */
  failsLookups?: boolean;
  /** Called when the validator is asked for a payment, which it never answers; aborted when the caller gives up. */
  hang?: (signal: AbortSignal) => void;
}

/** Returns a handler that fails every call. */
export const failWith = (message: string, code: Code) => (): never => {
  throw new ConnectError(message, code);
};

export interface TestSwarm {
  /** Lowest height whose settled block any validator still has. */
  keptFrom: number;
  readonly validators: readonly { seat: string; url: string }[];
  readonly scripts: Map<string, Script>;
  /** Every submission in order, with the seat that got it. */
  readonly submissions: { seat: string; message: Uint8Array; private: Uint8Array; traceparent: string }[];
  readonly blocks: readonly SettledBlock[];
  /** Submitted messages, by their names in settlements. */
  readonly held: Map<string, StoredMessage>;
  /** Forges the private payloads that validators serve for settled messages. */
  forgePrivate: ((content: Uint8Array, seat: string) => Uint8Array) | undefined;
  /** Delays or fails a request for these payloads. */
  beforePrivate: ((contents: readonly Uint8Array[], seat: string) => Promise<void>) | undefined;
  /** Key that signs bundles for every bank, up to 1,000 euros a payment; undefined when there is none. */
  delegate: Uint8Array | undefined;
  /** Number of further banks, which the directory names first. */
  others: number;
  /** Gives every validator this script. */
  scriptAll(script: Script): void;
  /** Settles all pending submissions in one block; `reason` returns a payment's receipt code, 0 by default. */
  settle(reason?: (payment: number, message: number) => number, time?: number): SettledBlock;
  /** Adds a block that ends the oldest pending payments with these receipt codes. */
  resolve(codes: readonly number[]): SettledBlock;
  /** Adds a block that takes none of the waiting messages. */
  pass(time: number): SettledBlock;
  /**
   * Starts a new chain from a checkpoint at this height: what came later never happened, and of what came before only
   * the executed keys are left.
   */
  restore(height: number): void;
  /** Moves all blocks so far out of the duplicate window: validators keep nothing of them. */
  forget(): void;
  /** Cuts every connection; clients open their streams again. */
  disconnect(): void;
  close(): Promise<void>;
}

/** Splits a submission into the parts that settle by themselves, each with its name in settlements. */
function* partsOf(message: Uint8Array, content: Uint8Array): Generator<readonly [string, StoredMessage]> {
  const { header, records } = parseStoredMessage(message);
  const own = toHex(messageHash(message));
  if (header.kind !== creditBundle) return yield [own, { message, content, settled: false, code: 0 }];
  const items = decodePrivatePayload(content);
  if (items.kind === "refused") throw new Error(items.error.reason);
  for (const [i, item] of items.value.entries()) {
    const entry = records.slice(i * entryLength, (i + 1) * entryLength);
    const part = { message: entry, content: encodePrivatePayload([item]), bundle: own, settled: false, code: 0 };
    yield [toHex(hashEntry(entry)), part];
  }
}

const notCommitted = {
  outcome: Outcome.REFUSED,
  reasonCode: "FF01",
  reason: "the private payload is not the one committed to",
};

/** Returns the refusal of a message whose id was used in a block that is gone. */
function refuseUsedId(ledger: FakeLedger, bytes: Uint8Array, keptFrom: number) {
  const message = parseStoredMessage(bytes);
  if ((ledger.heightOf(message) ?? keptFrom) >= keptFrom) return undefined;
  const settled = Array.from({ length: message.header.count }, (_, at) => ledger.isSettled(message, at));
  const reasonCode = settled.includes(false) ? (settled.includes(true) ? "NARR" : "DU01") : "DU03";
  return { outcome: Outcome.REFUSED, reasonCode, reason: "a block that is no longer kept here has this id" };
}

/** Answers `FindPayments`. A chain without blocks counts as being up to date. */
export function findPayments(
  ledger: FakeLedger,
  held: ReadonlyMap<string, StoredMessage>,
  { institution, keys, withPending }: FindPaymentsRequest,
  newest?: SettledBlock,
  forgotten?: SettledBlock,
) {
  const payments = Array.from({ length: keys.length / 32 }, (_, at) => {
    const [uetr, reference] = [0, 16].map((offset) => keys.subarray(32 * at + offset, 32 * at + offset + 16));
    return { uetr, reference };
  });
  const { height = 0n, time = BigInt(Date.now()) } = newest ?? {};
  const waiting = new FakeLedger();
  for (const { message, settled } of withPending ? held.values() : [])
    if (!settled) waiting.execute(parseStoredMessage(message), height + 1n, Number(time), () => 0);
  const heights = payments.map((one) => ledger.find("sent", institution, one)?.height ?? 0n);
  const pending = payments.map((one) => waiting.find("sent", institution, one) !== undefined);
  return { heights, pending, settledHeight: height, horizon: { height, time, forgottenUntil: forgotten?.time ?? 0n } };
}

/** Checks a submission as validators do. */
function isValidSubmission(message: Uint8Array, content: Uint8Array): boolean {
  const [checked, items] = [parseMessage(message), decodePrivatePayload(content)];
  return checked.kind === "ok" && items.kind === "ok" && runToCompletion(matchesMessage(checked.value, items.value));
}

export async function listen(routes: (router: ConnectRouter) => void, sessions: Set<ServerHttp2Session>) {
  const server = createServer({}, connectNodeAdapter({ routes, acceptCompression: [] }));
  server.on("session", (session) => {
    sessions.add(session);
    session.on("close", () => sessions.delete(session));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server;
}

/** Returns a block as a stream for this institution has it. */
export function blockFor(block: SettledBlock, wanted: number): SettledBlock {
  const messages = block.messages.filter((one) =>
    [multipleInstitutions, one.institution, ...one.creditors, ...one.asked].includes(wanted),
  );
  return { ...block, messages };
}

export const urlOf = (server: Http2Server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

/** Starts four validators with one unit of power each, of which one may be faulty. */
export async function startSwarm(seats: readonly string[] = ["a", "b", "c", "d"]): Promise<TestSwarm> {
  const scripts = new Map<string, Script>();
  const held = new Map<string, StoredMessage>();
  const blocks: SettledBlock[] = [];
  /** Heights of blocks, by the hashes of their messages. */
  const heights = new Map<string, bigint>();
  const ledger = new FakeLedger();
  /** The newest block that has left the duplicate window. */
  let forgotten: SettledBlock | undefined;
  const submissions: { seat: string; message: Uint8Array; private: Uint8Array; traceparent: string }[] = [];
  let grown = Promise.withResolvers<void>();
  const sessions = new Set<ServerHttp2Session>();
  /** Heights of settled bundles, by hash. */
  const bundles = new Map<string, bigint>();
  const bundleOutcome = (hash: Uint8Array) => {
    const entries = [...held.values()].filter(({ bundle }) => bundle === toHex(hash));
    const reasons = Uint8Array.from(entries, ({ code }) => code);
    return { institution: multipleInstitutions, messageKey: hash, message: hash, reasons };
  };

  const swarm = {
    scripts,
    submissions,
    held,
    blocks,
    beforePrivate: undefined as TestSwarm["beforePrivate"],
    forgePrivate: undefined as TestSwarm["forgePrivate"],
    delegate: undefined as TestSwarm["delegate"],
    others: 0,
    keptFrom: 0,
    chain: testChain,
  };
  const routes = (seat: string) => (router: ConnectRouter) =>
    router.service(SettlementService, {
      async submit({ message, private: content, traceparent }) {
        submissions.push({ seat, message, private: content, traceparent });
        const scripted = await scripts.get(seat)?.submit?.(message);
        if (scripted !== undefined) return scripted;
        if (!isValidSubmission(message, content)) return notCommitted;
        const refusal = refuseUsedId(ledger, message, swarm.keptFrom);
        if (refusal !== undefined) return refusal;
        const hash = messageHash(message);
        const key = toHex(hash);
        for (const [name, one] of partsOf(message, content))
          if (!held.has(name) && !heights.has(name)) held.set(name, one);
        return { outcome: Outcome.ACCEPTED, message: hash, height: heights.get(key) ?? 0n };
      },
      async *watchSettlements({ fromHeight, institution }, { signal }) {
        if (fromHeight < swarm.keptFrom)
          throw new ConnectError("not kept", Code.OutOfRange, { "kept-from": String(swarm.keptFrom) });
        for (let at = Math.max(0, Number(fromHeight) - 1), aborted = once(signal, "abort"); !signal.aborted; ) {
          const block = blocks[at];
          if (block === undefined) {
            await Promise.race([grown.promise, aborted]);
            continue;
          }
          at += 1;
          const reported = (scripts.get(seat)?.report ?? (() => block))(block);
          if (reported !== undefined) yield blockFor(reported, institution);
        }
      },
      getMessage({ institution, messageKey }) {
        const height = bundles.get(toHex(messageKey));
        const scripted = scripts.get(seat)?.message?.();
        if (scripted !== undefined) return scripted;
        if (height !== undefined) return { state: State.SETTLED, height, outcome: bundleOutcome(messageKey) };
        if (institution === multipleInstitutions) return { state: State.UNKNOWN };
        for (const block of blocks.slice(Number(forgotten?.height ?? 0)).reverse()) {
          const outcome = block.messages.find(
            (one) => one.institution === institution && toHex(one.messageKey) === toHex(messageKey),
          );
          if (outcome && block.height >= swarm.keptFrom) return { state: State.SETTLED, height: block.height, outcome };
          if (outcome && !leavesIdFree(outcome)) return prunedOutcome(block, outcome);
        }
        for (const { message, settled } of held.values())
          if (!settled && toHex(parseStoredMessage(message).header.messageKey) === toHex(messageKey))
            return { state: State.ORDERED, height: BigInt(blocks.length + 1) };
        return { state: State.UNKNOWN };
      },
      getPayment({ institution, ...keys }, { signal }) {
        const hang = scripts.get(seat)?.hang;
        if (hang) {
          hang(signal);
          return new Promise<never>(() => {});
        }
        const found = ledger.find("sent", institution, keys) ?? ledger.find("rejected", institution, keys);
        return toPaymentResponse(found, swarm, forgotten?.time);
      },
      getReceivedPayment({ institution, ...keys }) {
        if (scripts.get(seat)?.failsLookups) throw new ConnectError("the lookup failed", Code.Internal);
        const found = ledger.find("received", institution, keys);
        return scripts.get(seat)?.received?.(keys.sender) ?? toPaymentResponse(found, swarm, forgotten?.time);
      },
      findPayments(request) {
        if (scripts.get(seat)?.failsLookups) throw new ConnectError("the lookup failed", Code.Internal);
        return scripts.get(seat)?.payments?.() ?? findPayments(ledger, held, request, blocks.at(-1), forgotten);
      },
      findPending: ({ ids }) => findPending(swarm, ids, forgotten),
      listPending: () => ({ payments: openPayments(swarm), settledHeight: BigInt(blocks.length) }),
      async getPrivate({ messages }) {
        const found = messages.flatMap((message) => held.get(toHex(message)) ?? []).filter(({ settled }) => settled);
        if (found.length === 0) throw new ConnectError("not settled", Code.NotFound);
        await swarm.beforePrivate?.(
          found.map(({ content }) => content),
          seat,
        );
        return {
          contents: found.map(({ content }) => swarm.forgePrivate?.(content, seat) ?? content),
          signed: found.map(({ message }) => message),
        };
      },
      getDirectory: () => withOthers({ ...testDirectory(seats, swarm.delegate), ...swarm.chain }, swarm.others),
      getAccounts: ({ institution }) =>
        scripts.get(seat)?.accounts?.() ?? testAccounts(institution, blocks.length, blocks.at(-1)?.time),
    });

  const servers = await Promise.all(seats.map((seat) => listen(routes(seat), sessions)));

  function addBlock(
    messages: ReturnType<typeof outcomeOf>[],
    time: number,
    ended: readonly number[] = [],
  ): SettledBlock {
    const resolutions = ended.map((code, at) => ({ code, payment: openPayments(swarm)[at]! }));
    const block = create(SettledBlockSchema, { ...headerAt(blocks.length + 1, time), messages, resolutions });
    blocks.push(block);
    for (const { message } of messages) heights.set(toHex(message), block.height);
    grown.resolve();
    grown = Promise.withResolvers();
    return block;
  }

  return Object.assign(swarm, {
    validators: seats.map((seat, at) => ({ seat, url: urlOf(servers[at]!) })),
    settle(reason: (payment: number, message: number) => number = () => 0, time = Date.now()) {
      const waiting = [...held.values()].filter(({ settled }) => !settled);
      const messages = waiting.flatMap((one, at) => {
        one.settled = true;
        const [message, height] = [parseStoredMessage(one.message), BigInt(blocks.length + 1)];
        one.code = receiptCode("repeated-message");
        if (ledger.heightOf(message) !== undefined) return [];
        // A bundle of only duplicate entries has no outcome.
        if (one.bundle) bundles.set(one.bundle, height);
        const codes = ledger.execute(message, height, time, (payment) => reason(payment, at));
        one.code = codes.at(-1) ?? 0;
        return codes.every((code) => UNDECIDED.includes(code)) ? [] : [outcomeOf(one, codes)];
      });
      return addBlock(messages, time);
    },
    scriptAll(script: Script) {
      for (const seat of seats) scripts.set(seat, script);
    },
    resolve: (codes: readonly number[]) => addBlock([], Date.now(), codes),
    pass: (time: number) => addBlock([], time),
    restore(height: number) {
      swarm.chain = chainAfter(swarm.chain, height);
      swarm.keptFrom = height + 1;
      for (const { messages } of blocks.splice(height))
        for (const { message } of messages) for (const each of [held, heights]) each.delete(toHex(message));
      for (const [name, { settled }] of held) if (!settled) held.delete(name);
      ledger.truncate(height);
      for (const session of sessions) session.destroy();
    },
    forget() {
      forgotten = blocks.at(-1);
      swarm.keptFrom = blocks.length + 1;
      ledger.truncate(0);
    },
    disconnect() {
      for (const session of sessions) session.destroy();
    },
    async close() {
      for (const session of sessions) session.destroy();
      await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
    },
  });
}

const headerAt = (height: number, time: number) => ({
  height: BigInt(height),
  view: BigInt(height),
  time: BigInt(time),
  block: new Uint8Array(32).fill(height),
  receiptsRoot: new Uint8Array(32).fill(1),
});

const prunedOutcome = ({ height }: SettledBlock, { reasons }: SettledBlock["messages"][number]) => ({
  state: State.SETTLED,
  height,
  rejected: reasons.filter(Boolean).length,
});

/** Receipts that leave a message without an outcome. */
const UNDECIDED = [receiptCode("expired"), receiptCode("delegate-limit")];

function outcomeOf({ message, bundle }: StoredMessage, reasons: Uint8Array) {
  const { header, records } = parseStoredMessage(message);
  const settled = reasons.filter((code) => code === 0).length;
  const creditors = new Set<number>();
  for (const [at, code] of reasons.entries())
    if (code === 0) creditors.add(receiverOf(readRecord(records, at).creditor));
  return {
    institution: header.institution,
    messageKey: header.messageKey,
    message: bundle ? hashEntry(message) : messageHash(message),
    settled,
    rejected: header.count - settled,
    reasons: settled === header.count ? new Uint8Array(0) : reasons,
    creditors: [...creditors].sort((a, b) => a - b),
    asked: [
      ...new Set(
        reasons.keys().flatMap((at) => (reasons[at] === HELD ? [receiverOf(readRecord(records, at).creditor)] : [])),
      ),
    ],
  };
}

function withOthers(directory: GetDirectoryResponse, others: number): GetDirectoryResponse {
  const [first] = directory.institutions;
  for (let i = 0; i < others; i++)
    directory.institutions.unshift({ ...first!, index: 1_000 + i, bic: `QSW${1_000 + i}`, reachableParties: [] });
  return directory;
}

/** Returns another chain, which continues this one from a height. */
const chainAfter = ({ chainId }: TestChain, height: number): TestChain => ({
  chainId: chainId.map((byte) => byte + 1),
  restored: create(RestoredFromSchema, { chainId, height: BigInt(height) }),
});

type TestChain = Pick<GetDirectoryResponse, "chainId" | "restored">;
const testChain: TestChain = { chainId: new Uint8Array(32).fill(3) };

/**
 * Four banks, of which bank i has the accounts 2i (euros), 2i + 1 (dollars) and 8 + i (francs). Only the last seat is
 * in `EU`.
 */
export function testDirectory(
  seats: readonly string[] = ["a", "b", "c", "d"],
  delegate?: Uint8Array,
): GetDirectoryResponse {
  return create(GetDirectoryResponseSchema, {
    ...testChain,
    institutions: BANKS.map((bic, index) => ({
      index,
      bic,
      key: new Uint8Array(32),
      certificateSubject: `CN=${bic}`,
      reachableParties: PARTIES[index]!,
      ...(delegate && { delegate: { key: delegate, limits: [{ currency: "EUR", payment: 100_000n }] } }),
    })),
    accounts: BANKS.flatMap((_, institution) => [
      { index: 2 * institution, institution, currency: "EUR" },
      { index: 2 * institution + 1, institution, currency: "USD" },
      { index: 2 * BANKS.length + institution, institution, currency: "CHF" },
    ]),
    zones: ["EU"],
    expiryWindow: 86_400_000n,
    duplicateWindow: 5n * 86_400_000n,
    members: seats.map((seat) => ({ seat, power: 1n, region: seat, zones: seat === seats.at(-1) ? ["EU"] : [] })),
    faultPower: BigInt(Math.floor((seats.length - 1) / 3)),
  });
}

/** Returns an honest validator's answer: a euro account that is 1.50 in debt, and a dollar account without limits. */
export function testAccounts(
  institution: number,
  height: number,
  time = 0n,
): MessageInitShape<typeof GetAccountsResponseSchema> {
  const limits = { paymentLimit: 500_000n, dayLimit: 1_000_000n };
  const inEuro = { index: 2 * institution, currency: "EUR", balance: -150n, debitCap: 10_000n, ...limits };
  return {
    height: BigInt(height),
    time,
    accounts: [
      { ...inEuro, paidToday: 250n, businessDate: 2026_11_23 },
      { index: 2 * institution + 1, currency: "USD", balance: 7n, businessDate: 2026_11_23 },
    ],
  };
}
