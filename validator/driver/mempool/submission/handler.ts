/** Handles clients' signed messages. Submission is idempotent: the same message gets the same response again. */
import type { Request } from "../../../../lib/async/cooperative-scheduler.ts";
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { messageIdOf } from "../../../../protocol/codec/payment-message.ts";
import type { State } from "../../../../protocol/consensus/state.ts";
import type { Digest, Height } from "../../../../protocol/consensus/types.ts";
import { archiveHeadroom } from "../../../storage/history/archive-progress.ts";
import { idsIn } from "../../../storage/volume-reserve.ts";
import type { AuditLogger } from "../../audit-logger.ts";
import type { ChainView } from "../../chain/executed-state-view.ts";
import { maxBatchesPerMember } from "../../limits.ts";
import type { DriverContext } from "../../options.ts";
import type { SubmitResult, ValidatorServices } from "../../service-interfaces.ts";
import { measureSteps } from "../../stage-timing.ts";
import { isSignedBy } from "../batches/message-signatures.ts";
import { isTaken } from "../batches/receiver.ts";
import type { BatchStore } from "../batches/store.ts";
import { createAdmission } from "./admission.ts";
import { type Dissemination, tracesOf } from "./dissemination.ts";
import type { MessageIndex } from "./pending-message-index.ts";
import type { PendingSubmission, SubmissionQueue } from "./queue.ts";
import { checkExecutable, qualifyRefusal, type Refusal } from "./refusal.ts";
import { createSealer, maxPaymentBytes, type SealedBatch } from "./sealer.ts";
import { type IngressContext, type Submission, validateSubmission } from "./validation.ts";

export interface SubmitHandler extends Pick<ValidatorServices, "submit" | "shed"> {
  /** Called with the batches of each final block, which may free capacity. */
  ordered(batches: readonly Digest[]): void;
}

export interface SubmitHandlerOptions
  extends Pick<DriverContext, "clock" | "observe" | "runCooperatively" | "membership" | "limits" | "store" | "random"> {
  readonly chain: () => ChainView;
  readonly submissions: SubmissionQueue;
  readonly index: MessageIndex;
  readonly dissemination: Dissemination;
  /** Finds a message that a block already has. Returns the block's height and the message's hash, hexadecimal. */
  readonly executed: (
    institution: number,
    messageIdHash: Uint8Array,
  ) => Promise<{ readonly height: Height; readonly hash: string } | undefined>;
  /** Returns the block whose execution used up the message's id, even if it is no longer kept here. */
  readonly executedAt: (institution: number, messageIdHash: Uint8Array) => Height | undefined;
  readonly paidAt: ValidatorServices["paidAt"];
  readonly auditLogger: Pick<AuditLogger, "logBatch">;
  readonly state: () => Pick<State, "finalBatches" | "payload">;
  /** Returns why nothing can be accepted now; "" if messages can. */
  readonly notReady: () => string;
  /** Returns why no new message of this residency zone can be accepted now; "" if one can. */
  readonly zoneOutage: (zone: string) => string;
  readonly batches: Pick<BatchStore, "isHeld">;
}

/** Thousands of messages may wait to be checked. There are two queues, so that payments do not wait for files. */
const payments = { sender: "clients" };
const files = { sender: "clients" };

const uncovered = { kind: "refused", code: "AM04", reason: "funds do not cover the message now" } as const;

const duplicate = {
  kind: "refused",
  code: "DU01",
  reason: "another message of this institution has this message id",
} as const;

const queueOf = (bytes: number): Request => (bytes > maxPaymentBytes ? files : payments);

function ingressContext({ membership, chain, clock, limits }: SubmitHandlerOptions): IngressContext {
  const { config, self, inZone } = membership();
  return {
    chainId: config.chainId,
    chain: chain(),
    wall: clock.now().wall,
    maxClockDrift: config.parameters.maxClockDrift,
    maxBatchMessageBytes: limits.batchBytes,
    maxBatchPrivateBytes: limits.batchPrivateBytes,
    inZone: (zone) => self !== undefined && inZone(self, zone),
    verifySignature: isSignedBy,
  };
}

/** Returns the answer that follows from executed blocks, which takes precedence over `refusal`. */
async function checkExecuted(
  { executed, executedAt, paidAt, chain }: SubmitHandlerOptions,
  { message, hash }: Submission,
  refusal?: Refusal,
): Promise<SubmitResult | undefined> {
  const { institution } = message.header;
  const id = messageIdOf(message.header, hash);
  const done = await executed(institution, id);
  if (done?.hash === toHex(hash)) return { kind: "accepted", messageHash: hash, height: done.height };
  if (done) return duplicate;
  const height = executedAt(institution, id);
  const cause =
    height === undefined
      ? refusal
      : { ...duplicate, reason: `block ${height}, which is no longer kept here, has a message with this id` };
  return cause && qualifyRefusal(cause, message, { paidAt, horizon: chain().horizon });
}

/**
 * Resolves to "accepted" when the function that it adds to `waiting` is called, or after the time to `not-ready`. No
 * client waits for a zone that is known to be unable to sign.
 */
async function awaitAcceptance(
  { clock, limits, zoneOutage }: SubmitHandlerOptions,
  waiting: (() => void)[],
  { hash: messageHash, zone }: Submission,
  timeoutReason: string,
): Promise<SubmitResult> {
  const outage = zoneOutage(zone);
  if (outage !== "") return { kind: "not-ready", reason: outage };
  return new Promise((resolve) => {
    const cancel = clock.after(limits.acceptTimeoutMs, () => {
      waiting.splice(waiting.indexOf(accept), 1);
      resolve({ kind: "not-ready", reason: zoneOutage(zone) || timeoutReason });
    });
    const accept = () => {
      cancel();
      resolve({ kind: "accepted", messageHash });
    };
    waiting.push(accept);
  });
}

export function createSubmitHandler(options: SubmitHandlerOptions): SubmitHandler {
  const { clock, observe, runCooperatively, membership, submissions, index, dissemination, limits } = options;
  const admission = createAdmission(options);
  /** Clients whose message is in another member's batch, by batch. */
  const foreignBatchWaiters = new Map<Digest, (() => void)[]>();
  const sealer = createSealer({
    ...limits,
    clock,
    random: options.random,
    inFlight: limits.batchesInFlight,
    hasCapacity: () => dissemination.size < maxBatchesPerMember(membership().seats.length) / 2,
    sealed: (sealed) => void publishBatch(sealed),
  });

  async function publishBatch(sealed: SealedBatch): Promise<void> {
    const { digest, messages, payments, bytes } = sealed.batch;
    const traceparents = tracesOf(sealed);
    observe({ kind: "batch-sealed", digest, messages: messages.length, payments, bytes: bytes.length, traceparents });
    options.auditLogger.logBatch(sealed.batch);
    index.add(sealed.batch);
    await dissemination.disseminate(sealed);
    for (const entry of sealed.entries) submissions.accept(entry, clock.now().monotonic);
    sealer.releaseSlot(sealed);
  }

  /** Resolves when the message is accepted, or after the time allowed; the message stays queued. */
  async function whenAccepted({ acceptedAt, waiting, submission }: PendingSubmission): Promise<SubmitResult> {
    if (acceptedAt !== undefined) return { kind: "accepted", messageHash: submission.hash };
    return awaitAcceptance(options, waiting, submission, "too few members have reported the message's batch durable");
  }

  /**
   * Resolves when a final block has another member's batch, or on timeout. Members acknowledge a batch only to its
   * author, and one member's claim about others proves nothing.
   */
  async function whenOrdered(batch: Digest, submission: Submission): Promise<SubmitResult> {
    if (options.state().finalBatches.has(batch)) return { kind: "accepted", messageHash: submission.hash };
    const waiting = foreignBatchWaiters.get(batch) ?? [];
    foreignBatchWaiters.set(batch, waiting);
    const timeoutReason = "the message came by another member, and no block has it yet";
    const answer = await awaitAcceptance(options, waiting, submission, timeoutReason);
    if (waiting.length === 0) foreignBatchWaiters.delete(batch);
    return answer;
  }

  /** Returns the answer for a message that is already known or cannot execute; undefined if it is to be queued. */
  async function checkDuplicate(submission: Submission): Promise<SubmitResult | undefined> {
    const { message, hash } = submission;
    const refusal = checkExecutable(message, ingressContext(options));
    if (refusal) return checkExecuted(options, submission, refusal);
    const { institution } = message.header;
    const id = messageIdOf(message.header, hash);
    const name = toHex(hash);
    const pending = submissions.find(institution, id);
    if (pending) return toHex(pending.submission.hash) === name ? whenAccepted(pending) : duplicate;
    const held = index.find(institution, id);
    const answer = await checkExecuted(options, submission);
    if (answer) return answer;
    // Another message under this id that only waits refuses nothing: a faulty member may have forged it, and would forge
    // the next one once it is executed. Whichever the chain executes first uses the id up.
    // A batch that this member stored before it joined the zone may never be certified.
    // Nobody may ever propose one that is only borrowed.
    return held?.hash === name && isTaken(options, held.batch) ? whenOrdered(held.batch, submission) : undefined;
  }

  return {
    ordered(digests) {
      sealer.sealDue();
      for (const digest of digests) for (const accept of foreignBatchWaiters.get(digest)?.splice(0) ?? []) accept();
    },
    shed: (header) => (options.notReady() === "" ? admission.shed(header) : undefined),
    async submit(bytes, privatePayload, traceparents) {
      const reason = options.notReady();
      if (reason !== "") return { kind: "not-ready", reason };
      const size = bytes.length + (privatePayload?.length ?? 0);
      const free = admission.reserve(bytes, size);
      if (!free) return admission.refuse(size);
      const check = validateSubmission(bytes, privatePayload, traceparents, ingressContext(options));
      const measured = measureSteps(clock, observe, "ingress-check", check);
      const checked = await runCooperatively(queueOf(size), measured).finally(free);
      if (checked.kind === "refused") return checked;
      const known = await checkDuplicate(checked.submission);
      if (known) return known;
      if (archiveHeadroom(options.store.history) < 0) return refuseUntilArchived(options);
      const shortage = checkRoom(options, checked.submission);
      if (shortage !== "") return { kind: "not-ready", reason: shortage };
      if (options.chain().lacksCover(checked.submission.message)) return uncovered;
      // Another call with the same id may have arrived during the lookup in the log.
      const { message, hash } = checked.submission;
      if (submissions.find(message.header.institution, messageIdOf(message.header, hash)))
        return (await checkDuplicate(checked.submission)) ?? admission.refuse(size);
      const outage = options.zoneOutage(checked.submission.zone);
      if (outage !== "") return { kind: "not-ready", reason: outage };
      const entry = submissions.add(checked.submission);
      if (!entry) return admission.refuse(size);
      sealer.add(entry);
      return whenAccepted(entry);
    },
  };
}

/** Returns why the volume or its bank's share has no room for the message now; "" if both have. */
function checkRoom({ store, chain }: SubmitHandlerOptions, { message }: Submission): string {
  const { left, reserve } = store.space;
  if (left < reserve) return "the volume is full, except for its reserve for governance";
  return chain().checkShare(message) || chain().checkIdRoom(message, idsIn(store.history.capacityBytes - reserve));
}

/** Measures the free space again for the client's next attempt, because the volume may have been expanded. */
async function refuseUntilArchived({ store }: SubmitHandlerOptions): Promise<SubmitResult> {
  // A failing disk is reported by the next write.
  await store.history.reclaimSpace(0).catch(() => {});
  return { kind: "not-ready", reason: "the volume is full of blocks that are not archived yet" };
}
