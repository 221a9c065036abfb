/** Converts the driver's values to protobuf messages. */

import { hash } from "node:crypto";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { encodeHeader } from "../../../protocol/codec/block.ts";
import { encodeCertificate } from "../../../protocol/codec/certificate.ts";
import { idOf, type PendingPayment } from "../../../protocol/codec/pending-payment.ts";
import type { LeaderSchedule } from "../../../protocol/consensus/leader-election.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { carriedFromRetired } from "../../../protocol/ledger/links/retirement.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import type { WaitState } from "../../../protocol/ledger/payments/pending/wait-state.ts";
import { openLinks } from "../../../protocol/ledger/state/links/state.ts";
import { resources } from "../../../protocol/ledger/state/share-limits.ts";
import { type Notification, notificationKinds } from "../../../protocol/ledger/trees/notifications.ts";
import { countRejected } from "../../../protocol/ledger/trees/receipt-tree.ts";
import {
  type GetAccountsResponseSchema,
  type GetChainReportResponseSchema,
  type GetDirectoryResponseSchema,
  type GetMessageResponseSchema,
  type GetPaymentResponseSchema,
  type GetStatusResponseSchema,
  type MessageOutcomeSchema,
  type NotificationSchema,
  type PendingPaymentSchema,
  GetMessageResponse_State as State,
  type WaitStateSchema,
} from "../../../protocol/proto/validator/v1/validator_pb.js";
import { recordBytes } from "../../driver/queries/pending-queries.ts";
import type {
  AccountStates,
  ChainReport,
  Directory,
  MessageState,
  PaymentState,
  RootMismatch,
  ValidatorStatus,
} from "../../driver/service-interfaces.ts";

export function bytesOf(digest: Digest): Uint8Array {
  return Buffer.from(digest, "hex");
}

export function outcomeMessage(outcome: MessageOutcome): MessageInitShape<typeof MessageOutcomeSchema> {
  const isAllSettled = outcome.settled === outcome.payments;
  return {
    institution: outcome.institution,
    messageIdHash: outcome.messageIdHash,
    message: outcome.messageHash,
    settled: outcome.settled,
    rejected: isAllSettled ? 0 : countRejected(outcome.codes),
    // If all settled, the count says as much as a thousand zero bytes.
    reasons: isAllSettled ? new Uint8Array() : outcome.codes,
    creditors: [...outcome.creditors],
    asked: [...(outcome.asked ?? [])],
  };
}

export function pendingMessage(payment: PendingPayment): MessageInitShape<typeof PendingPaymentSchema> {
  const { sender, receiver, messageIdHash, origin, reason } = payment;
  const numbers = { height: BigInt(origin.height), deadline: BigInt(payment.deadline), time: BigInt(payment.time) };
  return {
    id: idOf(payment),
    record: recordBytes(payment),
    sender,
    receiver,
    messageIdHash,
    reason,
    ...origin,
    ...numbers,
  };
}

export function notificationMessage(notification: Notification): MessageInitShape<typeof NotificationSchema> {
  const { kind, institution, account, amount, reference, bookingIndex, payment } = notification;
  return {
    kind: notificationKinds.indexOf(kind),
    institution,
    account,
    amount: BigInt(amount),
    reference,
    ...(bookingIndex !== undefined && { bookingIndex }),
    ...(payment && { payment: pendingMessage(payment) }),
  };
}

export function waitStateMessage({ blocker, ...waitState }: WaitState): MessageInitShape<typeof WaitStateSchema> {
  return { ...waitState, ...(blocker && { blocker: pendingMessage(blocker), blockerPriority: blocker.priority }) };
}

export function messageStateMessage(state: MessageState): MessageInitShape<typeof GetMessageResponseSchema> {
  switch (state.kind) {
    case "unknown":
      return { state: State.UNKNOWN };
    case "pending":
      return { state: State.PENDING };
    case "ordered":
      return { state: State.ORDERED, height: BigInt(state.height) };
    case "settled":
      return {
        state: State.SETTLED,
        height: BigInt(state.height),
        rejected: state.rejected,
        time: BigInt(state.time ?? 0),
        ...(state.outcome && { outcome: outcomeMessage(state.outcome) }),
      };
  }
}

export function paymentStateMessage(state: PaymentState): MessageInitShape<typeof GetPaymentResponseSchema> {
  if (state.kind === "unknown") return { state: State.UNKNOWN };
  const { messageIdHash, record } = state;
  const pending = state.kind !== "ordered" && state.pending && { pending: pendingMessage(state.pending) };
  if (state.kind === "pending")
    return { state: State.PENDING, reason: state.pending?.reason ?? 0, messageIdHash, record, ...pending };
  const height = BigInt(state.height);
  if (state.kind === "ordered") return { state: State.ORDERED, height, messageIdHash, record };
  return {
    state: State.SETTLED,
    height,
    reason: state.code,
    reasonCode: state.reasonCode ?? "",
    messageIdHash,
    record,
    ...pending,
  };
}

/** `showsPolicy` gets an institution's index. */
export function directoryMessage(
  directory: Directory,
  showsPolicy = (_institution: number) => true,
): MessageInitShape<typeof GetDirectoryResponseSchema> {
  const { restored, links, leaders } = directory;
  const carried = carriedFromRetired(links, directory.accounts.length);
  return {
    chainId: bytesOf(directory.chainId),
    policiesDigest: policiesDigestOf(directory),
    institutions: directory.institutions.map(
      ({
        access: _,
        delegate,
        home,
        firstHome,
        moves = 0,
        formerHomes = [],
        formerReferences = [],
        ...institution
      }) => ({
        ...institution,
        ...(!showsPolicy(institution.index) && { policy: "" }),
        policyRevision: BigInt(institution.policyRevision ?? 0),
        formerReferences: formerReferences.map(({ name, until }) => ({ name, until: BigInt(until) })),
        ...(home && { home }),
        ...(firstHome && { firstHome }),
        moves,
        formerHomes: formerHomes.map(({ name, leftAt, height }) => ({
          name,
          leftAt: BigInt(leftAt),
          height: BigInt(height),
        })),
        reachableParties: [...institution.reachableParties],
        ...(delegate && { delegate: { ...delegate, limits: [...delegate.limits] } }),
      }),
    ),
    accounts: directory.accounts.map(({ balance: _, debitCap: __, ...account }) => ({
      ...account,
      carried: carried[account.index] ?? 0n,
    })),
    calendars: Object.entries(directory.calendars ?? {})
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([currency, { closed, ...plan }]) => ({
        currency,
        plan: canonicalJson(plan),
        closed: closed.map(({ date, closesAt, height }) => ({
          date,
          closesAt: BigInt(closesAt),
          height: BigInt(height),
        })),
      })),
    shard: links?.shard ?? "",
    shards: links?.shard ? [] : openLinks(links).map(({ name }) => name),
    retiredShards: (links?.all ?? []).flatMap(({ name, retired }) =>
      retired ? { name, paidUntil: BigInt(retired.paidUntil) } : [],
    ),
    awaitsHub: directory.awaitsHub === true,
    zones: [...directory.zones],
    nettingMembers: [...new Set(directory.banksWithWriter)],
    expiryWindow: BigInt(directory.expiryWindow),
    duplicateWindow: BigInt(directory.duplicateWindow),
    members: directory.members.map((member) => ({ ...member, power: BigInt(member.power), zones: [...member.zones] })),
    faultPower: BigInt(directory.faultPower),
    ...(leaders && { leaders: scheduleMessage(leaders) }),
    ...(restored && { restored: { chainId: bytesOf(restored.chainId), height: BigInt(restored.height) } }),
  };
}

function scheduleMessage({ epoch, beacon, drawn = 0, preferred = [], convicted = [], demoted = [] }: LeaderSchedule) {
  const seats = { preferred: [...preferred], convicted: [...convicted], demoted: [...demoted] };
  return { epoch: BigInt(epoch), beacon: bytesOf(beacon), drawn: BigInt(drawn), ...seats };
}

export function accountsMessage(states: AccountStates): MessageInitShape<typeof GetAccountsResponseSchema> {
  const { height, time, accounts, shareUse } = states;
  const shares = resources.flatMap((resource) =>
    shareUse ? { resource, used: BigInt(shareUse.used[resource]), share: BigInt(shareUse.share[resource]) } : [],
  );
  return {
    shares,
    height: BigInt(height),
    time: BigInt(time),
    accounts: accounts.map((account) => ({
      ...account,
      available: atLeastZero(account.balance + account.debitCap - account.held),
    })),
  };
}

const mismatchField = (mismatch: RootMismatch | undefined) =>
  mismatch && {
    mismatch: {
      height: BigInt(mismatch.height),
      expected: bytesOf(mismatch.expected),
      computed: bytesOf(mismatch.computed),
    },
  };

function releaseCheckFields({ replay, reference }: ValidatorStatus["releaseChecks"]) {
  const { isDone: done, blocks, payments, mismatch, ...words } = replay;
  return {
    replay: { done, blocks: BigInt(blocks), payments: BigInt(payments), ...words, ...mismatchField(mismatch) },
    ...(reference && { reference: { input: bytesOf(reference.input), root: bytesOf(reference.root) } }),
  };
}

export function chainReportMessage(report: ChainReport): MessageInitShape<typeof GetChainReportResponseSchema> {
  const { final, components, handovers, outcomes, shadow, rehearsed } = report;
  const { compared, blocks, payments, mismatch } = shadow;
  return {
    ...(final && { header: encodeHeader(final.header), finalization: encodeCertificate(final.finalization) }),
    ...components,
    handovers: [...handovers],
    outcomes: outcomes.map(({ hash, granted, reason, receipt }) => ({ transaction: hash, granted, reason, receipt })),
    shadow: {
      ...(compared && { height: BigInt(compared.height), root: bytesOf(compared.root) }),
      blocks: BigInt(blocks),
      payments: BigInt(payments),
      ...mismatchField(mismatch),
      rehearsed: rehearsed.map(({ version, height, root, failure }) => ({
        version,
        height: BigInt(height),
        root: root ? bytesOf(root) : new Uint8Array(0),
        failure,
      })),
    },
  };
}

/** `latency`: percentiles of the messages settled here, ms. */
export function statusMessage(
  status: ValidatorStatus,
  latency: { readonly p50: number; readonly p99: number },
): MessageInitShape<typeof GetStatusResponseSchema> {
  return {
    seat: status.seat,
    region: status.region,
    epoch: BigInt(status.epoch),
    view: BigInt(status.view),
    finalizedHeight: BigInt(status.finalizedHeight),
    settledHeight: BigInt(status.settledHeight),
    executedHeight: BigInt(status.executedHeight),
    stateRoot: bytesOf(status.stateRoot),
    role: status.role,
    voting: status.voting,
    notReady: status.notReady,
    dateProblem: status.dateProblem ?? "",
    awaitsSeal: status.awaitsSeal,
    ...releaseCheckFields(status.releaseChecks),
    queuedPayments: status.queuedPayments,
    settledPayments: BigInt(status.settledPayments),
    standings: status.standings.map(({ id, ...standing }) => ({ seat: id, ...standing })),
    degradedRegions: [...status.degradedRegions],
    zones: [...status.zones],
    peers: status.peers.map((peer) => ({ ...peer, dialErrors: [...(peer.dialErrors ?? [])] })),
    leader: status.leader,
    timeouts: BigInt(status.timeouts),
    settlementP50: latency.p50,
    settlementP99: latency.p99,
    blockTime: BigInt(status.blockTime),
    restedMs: status.restedMs,
    stallMs: status.stallMs,
    block: bytesOf(status.block),
    blockPayments: status.blockPayments,
    blockView: BigInt(status.blockView),
    liveMembers: [...status.liveMembers],
    historyFrom: BigInt(status.historyFrom),
    ...(status.archive && {
      archive: {
        ...status.archive,
        height: BigInt(status.archive.height),
        firstHeight: BigInt(status.archive.firstHeight),
        time: BigInt(status.archive.time),
      },
    }),
    duplicateWindow: BigInt(status.duplicateWindow),
    paymentsPerDay: status.paymentsPerDay,
    awaitsHub: status.awaitsHub === true,
    governanceHeight: BigInt(status.governanceHeight),
    changedHeight: BigInt(status.changedHeight),
  };
}

const policiesDigests = new WeakMap<Directory["institutions"], Uint8Array>();

/** Every gateway asks each second, and the list is replaced only when governance changes an institution. */
export function policiesDigestOf({ institutions }: Directory): Uint8Array {
  if (!policiesDigests.has(institutions))
    policiesDigests.set(institutions, hash("sha256", institutions.map(({ policy }) => policy).join("\n"), "buffer"));
  return policiesDigests.get(institutions)!;
}

/** On a linked chain a debt can exceed the debit cap. */
const atLeastZero = (amount: bigint) => (amount > 0n ? amount : 0n);
