/**
 * Bodies of the responses on searches, webhooks and the compliance desk. The CLI derives its output from them, so they
 * stand apart from their operations, whose modules would load the gateway's clients of validators into it.
 */
import { z } from "zod";
import { webhookError } from "../delivery/webhooks/error-schema.ts";
import { reviewDecision, reviewStep } from "../review/schema.ts";
import { amount, date, followUps, paymentStatus, pendingPayment, shard, text, time } from "./schemas.ts";

export const foundPayment = paymentStatus
  .omit({ note: true, resolution: true })
  .extend({
    direction: z.enum(["sent", "received"]),
    type: text("The message, such as pacs.008"),
    messageId: text("MsgId of its sender's file").optional(),
    enteredBy: text("The person of your bank who entered it; absent if a system sent it").optional(),
    deliveryId: text("MsgId under which you received it").optional(),
    from: text("BIC"),
    to: text("BIC. A refused payment may name another agent, or none").optional(),
    funding: z
      .enum(["fund", "defund"])
      .optional()
      .describe("For a request of `from` to its funder `to`: which way the money goes"),
    amount: amount.optional(),
    currency: text("ISO 4217").optional(),
    debtor: text(
      "Name of who pays, or a bank's BIC. A refused payment keeps no names, accounts or remittance",
    ).optional(),
    debtorAccount: text("IBAN or other account number of who pays").optional(),
    creditor: text("Name of who is paid, or a bank's BIC").optional(),
    creditorAccount: text("IBAN or other account number of who is paid").optional(),
    remittance: z.array(z.string()).optional().describe("Its first 20 remittance lines or creditor's references"),
    date: date
      .optional()
      .describe("Its own business day: the one that booked it or, if none has, the one for which it was meant"),
    height: z.int().optional(),
    shard,
    originalId: text("For a return or notice whose original has no UETR: the `paymentId` of that").optional(),
    returnReason: text("ExternalReturnReason1Code").optional(),
    followUps,
  })
  .meta({ id: "FoundPayment" });

export const searchPage = z
  .object({
    payments: z.array(foundPayment),
    next: text("Absent on the last page. A page may be empty and still have a next one").optional(),
    note: text("Present if older payments that may match are no longer kept").optional(),
  })
  .meta({ id: "SearchPage" });

const error = webhookError.extend({ time }).meta({ id: "WebhookError" });
const backlog = z
  .object({
    entries: z.int().describe("Read from the feed, and not acknowledged"),
    blocks: z.int().describe("Since the oldest entry that may be unacknowledged"),
    since: time.optional().describe("When the oldest of the entries settled"),
  })
  .meta({ id: "WebhookBacklog" });
export const pushedFeed = z
  .object({
    feed: text("`feed`, `reports` or `netting`"),
    state: z
      .enum(["current", "behind", "failing", "stopped", "unknown"])
      .describe(
        "`stopped`: it has no cursor or has met a gap, and waits for a replay. `unknown`: no gateway is known to send it",
      ),
    cursor: text("All entries up to here are acknowledged").optional(),
    backlog: backlog.optional(),
    lastError: error.optional(),
  })
  .meta({ id: "WebhookFeed" });
export const webhookStatus = z
  .object({ maxEntryBytes: z.int(), feeds: z.array(pushedFeed), lastRequestError: error.optional() })
  .meta({ id: "WebhookStatus" });
export const webhookReplay = z.object({ feed: z.string(), cursor: z.string() }).meta({ id: "WebhookReplay" });

export const screeningResult = z
  .object({
    verdict: z.enum(["clear", "refuse", "hold", "outage"]),
    listVersion: z.string().optional(),
    caseReference: z.string().optional(),
    reasonCode: z.string().optional(),
  })
  .meta({ id: "ScreeningResult" });

export const paymentVerdict = screeningResult
  .extend({ ...paymentStatus.pick({ uetr: true, paymentId: true }).shape, time })
  .meta({ id: "PaymentVerdict" });
export const participantHit = screeningResult
  .extend({ bic: z.string(), lei: z.string().optional() })
  .meta({ id: "ParticipantHit" });

const awaits = z
  .array(z.enum(["approval", "release"]))
  .optional()
  .describe("One entry for each person who is still missing");

export const hold = pendingPayment
  .extend({
    messageId: z.string().optional(),
    height: z.int().describe("Of the block that has put it under review"),
    details: z
      .string()
      .optional()
      .describe("XML of references, parties and remittance; absent while no validator serves it"),
    originalDetails: z.string().optional().describe("The same of the payment that a return sends back"),
    screening: screeningResult.optional().describe("What the service answers now. Only the desk gets it"),
    fromAccount: text(
      "Of a liquidity transfer: the account's name, which is empty for the main one, or `funder` and its BIC",
    ).optional(),
    toAccount: z.string().optional(),
    entry: reviewDecision.shape.entry,
    steps: z.array(reviewStep).optional().describe("The approval and releases so far"),
    awaits,
  })
  .meta({ id: "Hold" });

export const holdDecision = reviewDecision
  .extend({
    pendingId: z.string(),
    height: z.int().optional().describe("Of the decision's block; absent while the payment is under review"),
    outcome: z.string().optional().describe("The payment's receipt now, such as settled, queued or review-rejected"),
    awaits,
  })
  .meta({ id: "HoldDecision" });

export const fileDecisions = z
  .object({
    results: z.array(
      z.object({
        pendingId: z.string(),
        status: z.int().describe("The HTTP status that a request for this payment alone would have"),
        outcome: holdDecision.shape.outcome,
        detail: text("Why nothing was recorded, or that is not known").optional(),
      }),
    ),
    unreadable: z.int().describe("Payments of this page whose file is not known, because their details are not served"),
    next: z.string().optional(),
  })
  .meta({ id: "FileDecisions" });

export const screenedParticipants = z
  .object({
    screenedAt: time.optional(),
    overdue: z.boolean().describe("True without a complete run in the last 24 hours"),
    hits: z.array(participantHit).optional(),
  })
  .meta({ id: "ScreenedParticipants" });
