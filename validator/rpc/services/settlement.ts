/** The settlement service for gateways and institutions (protocol/proto/validator/v1/validator.proto). */

import { setImmediate } from "node:timers/promises";
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter, type HandlerContext } from "@connectrpc/connect";
import { memoizeWeakly } from "../../../lib/memoize.ts";
import { isZero, toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { referenceOfNumber } from "../../../protocol/codec/follow-up.ts";
import { isPacket } from "../../../protocol/codec/link-packet.ts";
import { institutionsOf } from "../../../protocol/codec/payment-bundle.ts";
import {
  creditBundle,
  maxMessagePayments,
  messageHeaderLength,
  multipleInstitutions,
  type PaymentMessage,
  parseMessage,
  readRecord,
  recordLength,
} from "../../../protocol/codec/payment-message.ts";
import type { PendingPayment } from "../../../protocol/codec/pending-payment.ts";
import { maxPrivateQueries } from "../../../protocol/codec/private-payload.ts";
import { maxFollowUps } from "../../../protocol/codec/record-types.ts";
import { secondPartLength } from "../../../protocol/codec/signature.ts";
import { type Height, height as toHeight } from "../../../protocol/consensus/types.ts";
import { readEntryOutcome } from "../../../protocol/ledger/payments/bundle-execution.ts";
import type { PaymentIds } from "../../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import {
  type GetPrivateRequest,
  HorizonSchema,
  type ListPendingRequest,
  type ListRecallsResponseSchema,
  SubmitResponse_Outcome as Outcome,
  PendingStatus_State,
  SettlementService,
  GetMessageResponse_State as State,
  type SubmitResponseSchema,
} from "../../../protocol/proto/validator/v1/validator_pb.js";
import { encodeSealedRoot } from "../../../protocol/seals/sealed-proof.ts";
import type { SealServices } from "../../driver/service-interfaces.ts";
import {
  BlockPrunedError,
  type Directory,
  type IdUse,
  type MessageState,
  type PendingState,
  type PrivateResult,
  type SettledBlock,
  type SubmitResult,
  type ValidatorServices,
  type ValidatorStatus,
} from "../../driver/service-interfaces.ts";
import {
  archiverZoneOf,
  callerKey,
  grantsOf,
  limitedRightsOf,
  mayActFor,
  mayOperate,
  type Subjects,
} from "../access/authorization.ts";
import { redactPayload } from "../access/payload-redaction.ts";
import type { AuditPrivateAccess } from "../access/private-access-audit.ts";
import { callerGone, forbidden, invalid, queueFull, retryLater } from "../errors.ts";
import type { Watchers } from "../limits/streams.ts";
import type { Middleware } from "../middleware.ts";
import type { Metrics } from "../monitoring/metrics.ts";
import type { Telemetry } from "../monitoring/payment-tracing.ts";
import { routeOrders } from "./orders.ts";
import { refreshBlock, refreshPayment } from "./refresh-proof.ts";
import { settledBlockMessage } from "./settled-block-encoding.ts";
import {
  accountsMessage,
  directoryMessage,
  messageStateMessage,
  paymentStateMessage,
  pendingMessage,
  policiesDigestOf,
  waitStateMessage,
} from "./to-proto.ts";

/** The queries that validators and archivers both answer. */
export interface ReadServices
  extends Pick<
    ValidatorServices,
    | "message"
    | "messages"
    | "payment"
    | "followUp"
    | "received"
    | "pending"
    | "horizon"
    | "proof"
    | "refreshProof"
    | "refreshBlockProof"
    | "privatePayload"
    | "blockRange"
  > {
  readonly requestBlocks?: () => void;
  /** Only an archive has this. */
  readonly recalls?: (institution: number) => Promise<MessageInitShape<typeof ListRecallsResponseSchema>>;
  readonly seals?: (Pick<SealServices, "cover"> & Partial<SealServices>) | undefined;
  /** May leave out blocks that have nothing for `institution`. */
  settlements(fromHeight: number, signal: AbortSignal, institution?: number): AsyncIterable<SettledBlock>;
  paidAt(institution: number, payments: readonly PaymentIds[], signal?: AbortSignal): Promise<readonly IdUse[]>;
  findPending(ids: readonly Uint8Array[], signal?: AbortSignal): Promise<readonly PendingState[]>;
  /** With the institution of each account, in either form. */
  directory(): Subjects & (Pick<Directory, "accounts" | "chainId"> | { readonly owners: ArrayLike<number> });
  status(): Pick<ValidatorStatus, "settledHeight" | "archive">;
}

export interface SettlementOptions extends ReadOptions {
  readonly services: () => ValidatorServices;
  readonly metrics: Metrics;
  readonly telemetry: Telemetry;
}

export interface ReadOptions {
  /** Throws UNAVAILABLE while there is nothing to serve. */
  readonly services: () => ReadServices;
  readonly calls: Middleware;
  /** Absent where there is no audit trail. */
  readonly auditAccess?: AuditPrivateAccess;
  /** Client subjects that may read everything but personal data. */
  readonly readers: readonly string[];
  readonly archivers?: readonly string[];
  /** Client subjects that may carry packets between chains. */
  readonly relayers?: readonly string[];
  /** Client subjects of netting agents. */
  readonly agents?: readonly string[];
  readonly watchers: Watchers;
  /** Client subjects that may govern. They read what `readers` do. */
  readonly operators: readonly string[];
  /** Client subjects that may act for every institution. */
  readonly gateways: readonly string[];
}

/** Largest payment message in bytes (`docs/reference/formats.md`). */
export const maxPaymentMessageBytes = messageHeaderLength + maxMessagePayments * recordLength + secondPartLength;
/** Largest request for private payloads in bytes: a name and a height for each. */
export const maxPrivateRequestBytes = 48 * maxPrivateQueries;
/** Largest answer with private payloads in bytes, unless a single one is larger. */
const maxPrivateResponseBytes = 4 << 20;
/** Stands for every institution in `WatchSettlements`. */
export const allInstitutions = 0xffff_ffff;

function createAccessChecks({ services, gateways, operators, readers, relayers = [] }: ReadOptions) {
  const actsForAll = (context: HandlerContext): boolean => mayOperate(context.values.get(callerKey), gateways);
  const actsFor = (context: HandlerContext, institutions: readonly number[], role?: "pay"): boolean =>
    actsForAll(context) || mayActFor(context.values.get(callerKey), institutions, services().directory(), role);
  /** Returns whether the caller may submit the message. For a bundle it must act for the institution of every entry. */
  const maySubmit = (context: HandlerContext, { header, records }: PaymentMessage): boolean => {
    if (isPacket({ header })) return mayOperate(context.values.get(callerKey), relayers);
    if (header.kind !== creditBundle) return actsFor(context, [header.institution], "pay");
    return (
      actsForAll(context) || [...institutionsOf(records).values()].every((each) => actsFor(context, [each], "pay"))
    );
  };
  const readersOfAll = [...operators, ...readers];
  const readsAll = (context: HandlerContext): boolean => mayOperate(context.values.get(callerKey), readersOfAll);
  /** Returns whether the institution exists. Requests may contain any u32. */
  const exists = (institution: number): boolean => institution < services().directory().institutions.length;
  /** Returns whether the caller may read a message's outcome: its sender, credited institutions, readers. */
  const mayRead = async (context: HandlerContext, institution: number, messageIdHash: Uint8Array): Promise<boolean> => {
    if (readsAll(context) || actsFor(context, [institution])) return true;
    const state = await services().message(institution, messageIdHash);
    const { creditors = [], asked = [] } = (state.kind === "settled" && state.outcome) || {};
    return actsFor(context, [...creditors, ...asked]);
  };
  /** Returns a bundle's state. Once it has settled, it does not exist for callers that may not submit it. */
  const readBundle = async (context: HandlerContext, hash: Uint8Array): Promise<MessageState> => {
    const state = await services().message(multipleInstitutions, hash);
    // Its hash cannot be guessed, and a gateway would take a waiting bundle that it is not told of for a lost one.
    if (actsForAll(context) || state.kind !== "settled") return state;
    const { entries, codes } = state.outcome ?? {};
    const isOwn =
      entries && codes?.every((_, i) => actsFor(context, [readEntryOutcome(entries, codes, i).institution]));
    return isOwn ? state : { kind: "unknown" };
  };
  /** Returns a payment's state. Throws PERMISSION_DENIED if the caller may not read its message. */
  const readPayment = async (context: HandlerContext, institution: number, ids: PaymentIds) => {
    const state = await services().payment(institution, ids);
    if ("pending" in state && state.pending && actsFor(context, [state.pending.receiver])) return state;
    if (!(await mayRead(context, institution, state.kind === "unknown" ? new Uint8Array(32) : state.messageIdHash)))
      throw forbidden("read this payment");
    return state;
  };
  return { actsForAll, actsFor, maySubmit, readsAll, exists, mayRead, readBundle, readPayment };
}

export function routeSettlement(router: ConnectRouter, options: SettlementOptions): void {
  const { services, calls, metrics, telemetry } = options;
  const { unary } = calls;
  const { actsFor, maySubmit, readsAll, exists } = createAccessChecks(options);
  routeOrders(router, options);

  router.rpc(
    SettlementService.method.submit,
    unary(async (request, context) => {
      if (request.message.length > maxPaymentMessageBytes)
        throw invalid("message", `at most ${maxPaymentMessageBytes} bytes`);
      const caller = context.values.get(callerKey);
      const message = parseMessage(request.message);
      // Callers on this machine may submit for anyone, because the message's own signature decides what it moves.
      if (caller.kind === "certificate") {
        if (message.kind === "refused") throw invalid("message", message.error.reason);
        if (!maySubmit(context, message.value)) {
          metrics.count("ingress_messages_total", { outcome: "forbidden" });
          throw forbidden(isPacket(message.value) ? "relay packets" : "submit for this institution");
        }
      }
      const zone = message.kind === "ok" ? message.value.header.zone : 0;
      if (zone > 0) options.auditAccess?.(caller, services().directory().zones[zone - 1] ?? "", "submit");
      const started = performance.now();
      const span = telemetry.submission(request.traceparents, caller.kind === "local" ? "" : caller.subject);
      const content = request.private.length > 0 ? request.private : undefined;
      const result = await services().submit(request.message, content, span.traceparents);
      span.end(result.kind);
      metrics.count("ingress_messages_total", { outcome: result.kind });
      if (result.kind === "accepted")
        metrics.record("ingress_accept_seconds", {}, (performance.now() - started) / 1000);
      return { ...toSubmitResponse(result), gatherMs: services().gatherMs() };
    }),
  );

  router.rpc(
    SettlementService.method.requestBlocks,
    unary(() => {
      services().requestBlocks();
      return {};
    }),
  );

  routeReads(router, options);
  routeListPending(router, options);

  router.rpc(
    SettlementService.method.getDirectory,
    unary(({ onlyPoliciesDigest }, context) => {
      const directory = services().directory();
      if (onlyPoliciesDigest) return { policiesDigest: policiesDigestOf(directory) };
      const caller = context.values.get(callerKey);
      if (caller.kind === "local" || caller.bank === undefined || caller.site) return directoryMessage(directory);
      // A policy names a bank's people and its legal holds, which are no business of another bank.
      const own = grantsOf(caller, directory).map(({ institution }) => institution);
      return directoryMessage(directory, (institution) => own.includes(institution));
    }),
  );

  router.rpc(
    SettlementService.method.getAccounts,
    unary(({ institution }, context) => {
      if (!readsAll(context) && !(exists(institution) && actsFor(context, [institution])))
        throw forbidden("read these accounts");
      return accountsMessage(services().accounts(institution));
    }),
  );
}

/** Routes the calls that validators and archivers both serve. */
export function routeReads(router: ConnectRouter, options: ReadOptions): void {
  const { services } = options;
  const { stream } = options.calls;
  const { actsForAll, actsFor, readsAll } = createAccessChecks(options);

  router.rpc(
    SettlementService.method.watchSettlements,
    stream(async function* ({ institution, bics, fromHeight }, context) {
      const caller = context.values.get(callerKey);
      const isPrivileged = readsAll(context) || actsForAll(context);
      const only = institution === allInstitutions ? undefined : institution;
      const named = bics.length > 0 ? new Set(bics) : undefined;
      // Looked up for each block, because the chain may admit an institution or give it to another site.
      const wanted = () =>
        only === undefined
          ? indexesOf(named ?? limitedRightsOf(caller)?.institutions, services().directory())
          : new Set([only]);
      const isAllowed = () =>
        isPrivileged ||
        (wanted()
          ?.values()
          .every((each) => actsFor(context, [each])) ??
          false);
      if (!isAllowed()) throw forbidden("watch these settlements");
      requireProtobuf(context);
      const release = options.watchers.acquire(caller);
      try {
        const blocks = services().settlements(safeNumber("from_height", fromHeight), context.signal, only);
        // Up to 50 gateways of the swarm share one certificate, and all read the newest block at once.
        for await (const block of isPrivileged ? blocks : options.watchers.read(caller, blocks)) {
          if (!isAllowed()) throw forbidden("watch these settlements");
          yield settledBlockMessage(block, wanted());
        }
      } catch (error) {
        throw error instanceof BlockPrunedError ? outOfRange(error) : error;
      } finally {
        release();
      }
    }),
  );

  routeLookups(router, options);
  routeFollowUps(router, options);
  routeFindPending(router, options);
  routeProofs(router, options);
  routePrivatePayloads(router, options);
  routeRanges(router, options);
}

const ownerIn = (directory: ReturnType<ReadServices["directory"]>, account: number) =>
  "owners" in directory ? directory.owners[account] : directory.accounts[account]?.institution;

function routePrivatePayloads(router: ConnectRouter, options: ReadOptions): void {
  const { services, calls } = options;
  const { actsFor } = createAccessChecks(options);
  const ownerOf = (account: number) => ownerIn(services().directory(), account);
  router.rpc(
    SettlementService.method.getPrivate,
    calls.unary(async (request, context) => {
      const { creditor, maxBytes } = request;
      const wanted = parsePrivateQueries(request);
      const newest = Math.max(...wanted.map(({ height = 0 }) => height));
      // A caller takes NOT_FOUND for a denial, and this validator will have the block's payloads.
      if (newest > 0 && newest > services().status().settledHeight)
        throw retryLater(Code.Unavailable, `block ${newest} has not settled here yet`, 1_000, {
          "settled-height": String(services().status().settledHeight),
        });
      function asAllowed(found: PrivateResult): PrivateResult {
        // Absent payloads and those of others get the same answer, so that a caller learns nothing by asking.
        const isTheirs = found.kind === "none" || actsFor(context, [found.institution, ...found.creditors]);
        // A reader gets the signed records, which are in every block range too, and none of the customers' data.
        if (!isTheirs && found.kind === "found" && mayOperate(context.values.get(callerKey), options.readers))
          return { ...found, content: new Uint8Array(0) };
        if (!isTheirs) return { kind: "none", reason: "no private payload of this message for this caller" };
        if (found.kind !== "found") return found;
        options.auditAccess?.(context.values.get(callerKey), found.zone ?? "", "read");
        if (creditor === undefined && actsFor(context, [found.institution])) return found;
        const own = found.creditors.filter((each) => each === (creditor ?? each) && actsFor(context, [each]));
        return { ...found, content: redactPayload(found, (account) => own.includes(ownerOf(account) ?? -1)) };
      }
      return collectPrivatePayloads(wanted, maxBytes || Number.POSITIVE_INFINITY, context.signal, {
        find: ({ name, height }) => services().privatePayload(name, height),
        asAllowed,
      });
    }),
  );
}

interface PrivateQuery {
  readonly name: Uint8Array;
  /** Undefined: one of the recent blocks. */
  readonly height: Height | undefined;
}

function parsePrivateQueries({ messages, height, heights }: GetPrivateRequest): readonly PrivateQuery[] {
  if (messages.length === 0 || messages.length > maxPrivateQueries)
    throw invalid("messages", `must name from 1 to ${maxPrivateQueries}`);
  if (heights.length > 0 && heights.length !== messages.length)
    throw invalid("heights", "must be one for each message");
  return messages.map((name, at) => {
    requireLength("messages", name, 32);
    const stated = heights[at] ?? height;
    return { name, height: stated === 0n ? undefined : toHeight(safeNumber("height", stated)) };
  });
}

function routeRanges(router: ConnectRouter, options: ReadOptions): void {
  const { services, calls } = options;
  router.rpc(
    SettlementService.method.getArchiveState,
    calls.unary((_, context) => {
      requireRangeReader(options, context);
      const { highest = 0, signers = [] } = services().status().archive ?? {};
      const directory = services().directory();
      const chainId = "chainId" in directory ? directory.chainId : "";
      return { chainId, height: BigInt(highest), signers: [...signers] };
    }),
  );
  router.rpc(
    SettlementService.method.getBlockRange,
    calls.unary(async (request, context) => {
      const { fromHeight, fromEpoch, knownDirectory, withEarlierGeneses, withFinalBlocks, balances } = request;
      requireRangeReader(options, context);
      requireProtobuf(context);
      if (fromHeight === 0n) throw invalid("from_height", "must be at least 1");
      const query = { first: safeNumber("from_height", fromHeight), fromEpoch: safeNumber("from_epoch", fromEpoch) };
      try {
        return (
          (await services().blockRange({ ...query, knownDirectory, withEarlierGeneses, withFinalBlocks, balances })) ??
          {}
        );
      } catch (error) {
        throw error instanceof BlockPrunedError ? outOfRange(error) : error;
      }
    }),
  );
}

/** Routes the queries for messages and payments. Each answer says which blocks it covers. */
function routeLookups(router: ConnectRouter, options: ReadOptions): void {
  const { services, calls } = options;
  const { actsFor, readsAll, exists, mayRead, readBundle, readPayment } = createAccessChecks(options);

  router.rpc(
    SettlementService.method.getMessage,
    calls.unary(({ institution, messageIdHash }, context) =>
      withHorizon(services, async () => {
        requireLength("message_id_hash", messageIdHash, 32);
        if (institution === multipleInstitutions) return messageStateMessage(await readBundle(context, messageIdHash));
        if (!exists(institution)) return messageStateMessage({ kind: "unknown" });
        if (!(await mayRead(context, institution, messageIdHash))) throw forbidden("read this message");
        return messageStateMessage(await services().message(institution, messageIdHash));
      }),
    ),
  );

  router.rpc(
    SettlementService.method.findMessages,
    calls.unary(({ institution, messageIdHashes: ids }, context) =>
      withHorizon(services, async () => {
        if (ids.length > maxPrivateQueries) throw invalid("message_id_hashes", `must be at most ${maxPrivateQueries}`);
        for (const id of ids) requireLength("message_id_hashes", id, 32);
        // Each id may cost a reply of thousands of receipts.
        if (new Set(ids.map((id) => toHex(id))).size < ids.length) throw invalid("message_id_hashes", "must differ");
        if (!readsAll(context) && !actsFor(context, [institution])) throw forbidden("read these messages");
        const unknown = () => ids.map(() => ({ kind: "unknown" }) as const);
        const states = exists(institution) ? await services().messages(institution, ids, context.signal) : unknown();
        return { messages: states.map(messageStateMessage) };
      }),
    ),
  );

  router.rpc(
    SettlementService.method.getPayment,
    calls.unary((request, context) =>
      withHorizon(services, async () => {
        const ids = parseIds(request);
        if (!exists(request.institution)) return paymentStateMessage({ kind: "unknown" });
        return paymentStateMessage(await readPayment(context, request.institution, ids));
      }),
    ),
  );

  router.rpc(
    SettlementService.method.getReceivedPayment,
    calls.unary(({ institution, sender, withoutSenders, skipsUnpaid, ...ids }, context) =>
      withHorizon(services, async () => {
        const query = { ...parseIds(ids), sender, withoutSenders: new Set(withoutSenders), skipsUnpaid };
        if (!readsAll(context) && !actsFor(context, [institution])) throw forbidden("read this payment");
        const found = await services().received(institution, query, context.signal);
        // A search that was cut short does not show that there is no such payment.
        if (context.signal.aborted) throw callerGone();
        return found ? { ...paymentStateMessage(found.state), sender: found.sender } : { state: State.UNKNOWN };
      }),
    ),
  );

  router.rpc(
    SettlementService.method.findPayments,
    calls.unary(({ institution, ids, withPending }, context) =>
      withHorizon(services, async () => {
        if (!readsAll(context) && !actsFor(context, [institution])) throw forbidden("read these payments");
        const payments = parseIdPairs(ids);
        // In this order, a payment that is executed meanwhile is found by one of the two searches.
        const pending = withPending ? [...(await services().pending(institution, payments, context.signal))] : [];
        if (context.signal.aborted) throw callerGone();
        const uses = await services().paidAt(institution, payments, context.signal);
        return {
          heights: uses.map(({ height }) => BigInt(height)),
          pending: pending.map((waits, i) => waits || uses[i]?.pendingId !== undefined),
          pendingIds: uses.some((use) => use.pendingId) ? uses.map((use) => use.pendingId ?? new Uint8Array(0)) : [],
          settledHeight: BigInt(services().status().settledHeight),
        };
      }),
    ),
  );
}

const maxNumbersPerCall = 64;

function routeFollowUps(router: ConnectRouter, options: ReadOptions): void {
  const { services, calls } = options;
  const { actsFor, readsAll } = createAccessChecks(options);
  router.rpc(
    SettlementService.method.findFollowUps,
    calls.unary(({ original, occurrence, debtor, creditor, returns, numbers }, context) =>
      withHorizon(services, async () => {
        requireLength("original", original, 16);
        if (numbers.length > maxNumbersPerCall || numbers.some((number) => number < 1 || number > maxFollowUps))
          throw invalid("numbers", `must be at most ${maxNumbersPerCall}, each from 1 to ${maxFollowUps}`);
        const sender = ownerIn(services().directory(), debtor);
        const receiver = ownerIn(services().directory(), creditor);
        if (sender === undefined || receiver === undefined) throw invalid("debtor", "both accounts must exist");
        if (!readsAll(context) && !actsFor(context, [sender, receiver])) throw forbidden("read these payments");
        const sequence = { type: returns ? "return" : "notice", original, occurrence, debtor, creditor } as const;
        const followUps = [];
        for (const number of numbers) {
          if (context.signal.aborted) throw callerGone();
          const found = paymentStateMessage(await services().followUp(sender, referenceOfNumber(sequence, number)));
          // A caller can choose an original that leads to any id of the sender.
          const isOthers = found.record?.length && readRecord(found.record, 0).creditor !== creditor;
          followUps.push(isOthers ? paymentStateMessage({ kind: "unknown" }) : found);
        }
        return { followUps };
      }),
    ),
  );

  router.rpc(
    SettlementService.method.listRecalls,
    calls.unary(({ institution }, context) => {
      if (!readsAll(context) && !actsFor(context, [institution])) throw forbidden("read these recalls");
      const { recalls } = services();
      if (!recalls) throw new ConnectError("only an archive lists recalls", Code.Unimplemented);
      return recalls(institution);
    }),
  );
}

/** An id cannot be guessed, so a caller that has one may read its result. Only the parties get the payment. */
function routeFindPending(router: ConnectRouter, options: ReadOptions): void {
  const { services, calls } = options;
  const { actsFor, readsAll } = createAccessChecks(options);
  const toStatus = (context: HandlerContext, found: PendingState) => {
    if (found.kind === "unknown") return { state: PendingStatus_State.UNKNOWN };
    if (found.kind === "resolved")
      return {
        state: PendingStatus_State.RESOLVED,
        height: BigInt(found.height),
        code: found.code,
        reasonCode: found.reasonCode,
      };
    const { payment, waitState } = found;
    const isParty = payment && (readsAll(context) || actsFor(context, [payment.sender, payment.receiver]));
    const isSender = payment && (readsAll(context) || actsFor(context, [payment.sender]));
    return {
      state: PendingStatus_State.PENDING,
      ...(isParty && { payment: pendingMessage(payment) }),
      ...(isSender && waitState && { waitState: waitStateMessage(waitState) }),
    };
  };
  router.rpc(
    SettlementService.method.findPending,
    calls.unary(({ ids }, context) =>
      withHorizon(services, async () => {
        if (ids.length > maxMessagePayments) throw invalid("ids", `must be at most ${maxMessagePayments}`);
        for (const id of ids) requireLength("ids", id, 16);
        const settledHeight = BigInt(services().status().settledHeight);
        const found = await services().findPending(ids, context.signal);
        return { statuses: found.map((each) => toStatus(context, each)), settledHeight };
      }),
    ),
  );
}

const maxPageSize = 1_000;

function routeListPending(router: ConnectRouter, options: SettlementOptions): void {
  const { services, calls } = options;
  const { actsFor, readsAll } = createAccessChecks(options);
  router.rpc(
    SettlementService.method.listPending,
    calls.unary((request, context) => {
      const { institution, pageToken, withWaitStates } = request;
      if (!readsAll(context) && !actsFor(context, [institution])) throw forbidden("read these payments");
      if (!/^(\d{1,16}\.\d{1,6})?$/.test(pageToken)) throw invalid("page_token", "is not that of an earlier page");
      const { payments, nextPageToken, total } = readPendingPage(services(), request);
      const waitStateOf = (payment: PendingPayment) =>
        payment.sender === institution ? waitStateMessage(services().waitStateOf(payment)) : {};
      return {
        payments: payments.map(pendingMessage),
        nextPageToken,
        settledHeight: BigInt(services().status().settledHeight),
        ...(withWaitStates && { waitStates: payments.map(waitStateOf), total }),
      };
    }),
  );
}

/** A token is the height and position of the next payment. In a queue, it is 0 and the number of payments before it. */
function readPendingPage(services: ValidatorServices, request: ListPendingRequest) {
  const { institution, pageToken, pageSize, toDecide, underReview, toFund, queueOf: account } = request;
  const [height = 0, position = 0] = pageToken.split(".").map(Number);
  const size = Math.min(pageSize || maxPageSize, maxPageSize);
  if (account !== undefined) {
    const { payments, total } = services.listQueue(institution, { account, start: position, count: size });
    return { payments, total, nextPageToken: position + size < total ? `0.${position + size}` : "" };
  }
  const filter = toFund ? "to-fund" : underReview ? "under-review" : toDecide ? "to-decide" : "all";
  const found = services.listPending(institution, { from: { height, position }, count: size + 1, filter });
  const next = found[size];
  return {
    payments: found.slice(0, size),
    total: services.countPending(institution, filter),
    nextPageToken: next ? `${next.origin.height}.${next.position}` : "",
  };
}

/** Adds the blocks that were known throughout the search, during which others may be executed or forgotten. */
async function withHorizon<T extends object>(services: ReadOptions["services"], search: () => Promise<T>) {
  // The caller may wait for the horizon to pass a deadline.
  services().requestBlocks?.();
  const before = services().horizon();
  const answer = await search();
  const after = services().horizon();
  // An archiver may have switched to a destination that is behind.
  const { height, time } = after.height < before.height ? after : before;
  const forgottenUntil = BigInt(Math.max(before.forgottenUntil, after.forgottenUntil));
  return { ...answer, horizon: create(HorizonSchema, { forgottenUntil, height: BigInt(height), time: BigInt(time) }) };
}

const unlessZero = (id: Uint8Array) => (isZero(id) ? undefined : id);

function parseIds({ uetr, reference }: { readonly uetr: Uint8Array; readonly reference: Uint8Array }): PaymentIds {
  if (uetr.length > 0 || reference.length === 0) requireLength("uetr", uetr, 16);
  if (reference.length > 0) requireLength("reference", reference, 16);
  return { uetr: uetr.length > 0 ? uetr : undefined, reference: unlessZero(reference) };
}

function parseIdPairs(ids: Uint8Array): readonly PaymentIds[] {
  if (ids.length % 32 !== 0 || ids.length > 32 * maxMessagePayments)
    throw invalid("ids", `must be 32 bytes for each of at most ${maxMessagePayments} payments, got ${ids.length}`);
  const idAt = (at: number) => unlessZero(ids.subarray(at, at + 16));
  return Array.from({ length: ids.length / 32 }, (_, i) => ({ uetr: idAt(32 * i), reference: idAt(32 * i + 16) }));
}

function requireRangeReader(
  { readers, operators, gateways, archivers = [] }: ReadOptions,
  context: HandlerContext,
): void {
  const caller = context.values.get(callerKey);
  if (!mayOperate(caller, [...readers, ...operators, ...gateways]) && archiverZoneOf(caller, archivers) === undefined)
    throw forbidden("read block ranges");
}

function routeProofs(router: ConnectRouter, options: ReadOptions): void {
  const { services } = options;
  const { unary } = options.calls;
  const { exists, readPayment } = createAccessChecks(options);

  router.rpc(
    SettlementService.method.getProof,
    unary(async ({ institution, uetr, fromEpoch }, context) => {
      requireLength("uetr", uetr, 16);
      const from = safeNumber("from_epoch", fromEpoch);
      if (!exists(institution)) throw new ConnectError("the chain has no such institution", Code.NotFound);
      await readPayment(context, institution, { uetr });
      const proof = await services().proof(institution, uetr, from);
      if (proof.kind === "none") throw new ConnectError(proof.reason, Code.NotFound);
      return { proof: proof.bytes };
    }),
  );

  router.rpc(
    SettlementService.method.refreshProof,
    unary(async (request) => {
      const query = { ...request, from: safeNumber("from_epoch", request.fromEpoch) };
      const height = safeNumber("height", request.height);
      return height === 0 ? refreshPayment(services(), query) : refreshBlock(services(), query, height);
    }),
  );

  router.rpc(
    SettlementService.method.getSeal,
    unary(({ fromEpoch, knownDirectory }, context) => {
      requireProtobuf(context);
      if (knownDirectory.length > 0) requireRangeReader(options, context);
      const root = services().seals?.newest?.(safeNumber("from_epoch", fromEpoch));
      if (!root) return {};
      const isKnown = knownDirectory.length === 0 || Buffer.compare(knownDirectory, root.directory.leaf) === 0;
      return { sealedRoot: encodeSealedRoot(root), ...(!isKnown && { directory: root.directory.bytes }) };
    }),
  );
}

/** Throws `ConnectError` with a time to wait when the message may be accepted later. */
function toSubmitResponse(result: SubmitResult): MessageInitShape<typeof SubmitResponseSchema> {
  switch (result.kind) {
    case "accepted":
      return { outcome: Outcome.ACCEPTED, message: result.messageHash, height: BigInt(result.height ?? 0) };
    case "refused":
      return { outcome: Outcome.REFUSED, reasonCode: result.code, reason: result.reason };
    case "overloaded":
      throw queueFull(result.retryAfterMs);
    case "not-ready":
      throw retryLater(Code.Unavailable, result.reason, 1_000);
  }
}

/** Payloads that are looked up before consensus and other callers get a turn. */
const payloadsPerTurn = 100;
/** Time after which an answer leaves with the payloads that it has, ms. Many large blocks would outlast every deadline. */
const maxCollectingMs = 500;

interface PrivateSource {
  readonly find: (query: PrivateQuery) => Promise<PrivateResult>;
  /** Returns what the caller may see of a result. */
  readonly asAllowed: (found: PrivateResult) => PrivateResult;
}

/** Returns the payloads that exist, as many as fit into an answer. Throws if none does. */
async function collectPrivatePayloads(
  wanted: readonly PrivateQuery[],
  maxBytes: number,
  signal: AbortSignal,
  { find, asAllowed }: PrivateSource,
): Promise<{ readonly contents: Uint8Array[]; readonly signed: Uint8Array[] }> {
  const contents: Uint8Array[] = [];
  const signed: Uint8Array[] = [];
  let bytes = 0;
  let reason = "";
  let erased = 0;
  let previous: PrivateResult | undefined;
  const answerBy = performance.now() + maxCollectingMs;
  for (const [at, query] of wanted.entries()) {
    if (at > 0 && at % payloadsPerTurn === 0) await setImmediate();
    if (signal.aborted) throw callerGone();
    const isSameBlock = query.height !== undefined && query.height === wanted[at - 1]?.height;
    const inSameBundle = isSameBlock && previous?.kind === "found" ? previous.laterEntry?.(query.name) : undefined;
    if (!inSameBundle && signed.length > 0 && performance.now() > answerBy) break;
    previous = inSameBundle ?? (await find(query));
    const found = asAllowed(previous);
    if (found.kind !== "found") {
      if (found.kind === "erased") erased += 1;
      else reason = found.reason;
      continue;
    }
    bytes += found.content.length + found.signed.length;
    if (bytes > maxBytes) throw new ConnectError(`the payloads exceed ${maxBytes} bytes`, Code.OutOfRange);
    if (signed.length > 0 && bytes > maxPrivateResponseBytes) break;
    contents.push(found.content);
    signed.push(found.signed);
  }
  if (signed.length === 0 && erased > 0)
    throw new ConnectError("the personal data is erased, or has expired", Code.FailedPrecondition);
  if (signed.length === 0) throw new ConnectError(reason, Code.NotFound);
  return { contents, signed };
}

const indexesByBic = memoizeWeakly(
  (institutions: Subjects["institutions"]) => new Map(institutions.map(({ bic }, index) => [bic, index])),
);

/** Returns the indexes of those of the institutions that exist; undefined, which stands for all, without any names. */
function indexesOf(bics: ReadonlySet<string> | undefined, { institutions }: Subjects) {
  const indexes = indexesByBic(institutions);
  return bics && new Set([...bics].flatMap((bic) => indexes.get(bic) ?? []));
}

function outOfRange({ message, keptFrom }: BlockPrunedError): ConnectError {
  return new ConnectError(message, Code.OutOfRange, { "kept-from": String(keptFrom) });
}

/** To write a large block as JSON takes half a second, in which the validator does nothing else. */
function requireProtobuf({ requestHeader }: HandlerContext): void {
  if (/json/i.test(requestHeader.get("content-type") ?? "")) throw invalid("content-type", "must be protobuf");
}

function requireLength(field: string, bytes: Uint8Array, length: number): void {
  if (bytes.length !== length) throw invalid(field, `must be ${length} bytes, got ${bytes.length}`);
}

function safeNumber(field: string, value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw invalid(field, "above 2^53 - 1");
  return Number(value);
}
