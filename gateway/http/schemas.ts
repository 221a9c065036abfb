/** Parameters and responses of every operation. They validate requests and generate the OpenAPI document. */

import { z } from "zod";
import { priorities } from "../../protocol/codec/record-types.ts";
import { mapAmounts, mapLimits } from "../../protocol/ledger/state/accounts/settings.ts";
import { resources } from "../../protocol/ledger/state/share-limits.ts";
import { ENTRY_KINDS } from "../iso20022/message-table.ts";
import { UETR_KINDS } from "../iso20022/shown-ids.ts";
import { RECALL_RESOLUTIONS } from "../iso20022/writers/recall-resolution.ts";

export const text = (description: string) => z.string().describe(description);
export const time = z.string().meta({ format: "date-time" });
export const amount = z
  .string()
  .regex(/^-?\d+(\.\d+)?$/)
  .meta({ id: "Amount", description: "Decimal, in major units" });
const heights = z.array(z.int()).describe("Heights of the blocks that executed the payments");
const reason = z.object({ code: text("ExternalStatusReason1Code"), message: z.string() }).meta({ id: "Reason" });
const status = z
  .enum(["ACTC", "ACSP", "PDNG", "ACSC", "PART", "RJCT", "RCVD", "CNCL"])
  .describe(
    "ACSC settled, RJCT rejected, PART partly rejected, PDNG held, queued or scheduled, RCVD a notice that was delivered and moves no money, CNCL a recall that has ended its attempt, ACSP netted and waiting for its cycle, ACTC a dry run that has passed",
  );

const type = text("The message reported on, such as pacs.004; absent for pacs.008").optional();

export const shard = text(
  "With shards: the chain of these heights, `hub` or a shard. A proof comes from it, and needs its trust anchor",
).optional();

const problem = z
  .object({
    status: z.int().min(400).max(599),
    code: text("Why a document was not executed, such as DU01 or PENDING").optional(),
    detail: z.string(),
  })
  .meta({ id: "Problem", description: "RFC 9457" });
export const cursorGone = problem
  .extend({ from: text("Cursor to resume from"), restoredHeight: z.int().optional(), shard })
  .meta({ id: "CursorGone" });

export const date = z.string().regex(/^\d{4}-\d\d-\d\d$/);
const pendingId = text("Names an attempt that is or was pending");
const shownIds = {
  uetr: text("The UETR that its document states; for a return or a notice, that of its original").optional(),
  paymentId: text(
    "Only if it has no UETR of its own: 32 hexadecimal digits, which every input takes in place of one",
  ).optional(),
};
const priority = z.enum(priorities);
const waiting = z.object({
  waitsFor: z
    .enum(["funds", "reservation", "payment", "queue", "date", "review", "decision", "funder"])
    .describe(
      "`funds`, the release of a `reservation` that it may not use, or the `payment` in `blockedBy`; its `date` or time; a `review` by the sender's approvers or compliance desk; the `decision` of the creditor's bank, or that of a `funder`. `queue`: it is queued, and the cause is not known here or has just gone",
    ),
  text: text("The same for a person"),
  deadline: time.optional().describe("Block time at which it is rejected or, if it is scheduled, executed"),
  priority: priority.optional().describe("As it is now. Like the following fields, it is only for the sender"),
  place: z.int().optional().describe("In its account's queue, from 1"),
  missing: amount.optional().describe("What its account lacks for this payment alone, beside such reservations"),
  blockedBy: z
    .object({ pendingId, ...shownIds, amount, priority })
    .meta({ id: "Blocker" })
    .optional()
    .describe("The head of its queue, which it may not overtake"),
});
const progress = {
  settlementDate: date.optional().describe("Business date on which it was booked"),
  creditorStatus: z.literal("ACWP").optional().describe("Its receiver has accepted it without posting it"),
  cycle: text("`GROUP/NUMBER` of the netting cycle that settled it").optional(),
  pendingId: pendingId.optional(),
  pending: waiting.optional(),
};

export const pendingPayment = waiting
  .extend({
    pendingId,
    type: text("customer-transfer, institution-transfer or return"),
    ...shownIds,
    from: text("BIC"),
    to: text("BIC"),
    amount,
    currency: text("ISO 4217"),
    settlementDate: date.describe("As its sender named it"),
    messageId: text("MsgId of its file, if the caller sent it").optional(),
    instructionId: z.string().optional(),
    endToEndId: z.string().optional(),
    transactionId: z.string().optional(),
    since: time,
    funding: z
      .enum(["fund", "defund"])
      .optional()
      .describe("For a request of `from` to its funder `to`: which way the money goes"),
    requestId: text("For a held payment: the OrgnlMsgId with which the creditor's bank decides it").optional(),
  })
  .meta({ id: "PendingPayment" });

const recallState = z
  .enum(["open", "overdue", "accepted", "refused", "returned", "cancelled"])
  .describe(
    "Of a recall. `accepted`: its addressee has agreed, and no money has come back yet. `cancelled`: the payment has ended unpaid",
  );
const recallDeadline = date.describe("The last business date on which the answer to a recall is in time");

export const openRecall = z
  .object({
    state: recallState.extract(["open", "overdue", "accepted"]),
    direction: z.enum(["sent", "received"]).describe("`received`: you have to answer, or to return the money"),
    from: text("BIC of the payer's bank, which has sent it"),
    to: text("BIC of its addressee"),
    reason: text("ExternalCancellationReason1Code").optional(),
    date: date.describe("The day on which it was created"),
    deadline: recallDeadline,
    answer: text("The status in its newest answer").optional(),
    amount: amount.describe("What has not come back"),
    currency: text("ISO 4217"),
    uetr: text("The payment's, like the following fields").optional(),
    paymentId: text("Stands for a payment without a UETR").optional(),
    type: text("Its message, such as pacs.008"),
    messageId: text("MsgId of its sender's file").optional(),
    deliveryId: text("MsgId under which you received it").optional(),
    instructionId: z.string().optional(),
    endToEndId: z.string().optional(),
    transactionId: z.string().optional(),
  })
  .meta({ id: "OpenRecall" });

export const followUps = z
  .array(
    z
      .object({
        kind: z
          .enum(["recall", "answer", "confirmation", "return"])
          .describe("`answer`: a camt.029 of its receiver. `confirmation`: a pacs.002 of its receiver"),
        state: recallState.optional(),
        deadline: recallDeadline.optional(),
        paymentId: text("Names it for a status or a proof"),
        code: text("The reason of a recall or return; the status in an answer or confirmation").optional(),
        amount: amount.optional(),
        currency: text("ISO 4217").optional(),
        status: status.extract(["PDNG", "ACSC", "RJCT", "RCVD"]),
        reason: reason.optional(),
        date: date.optional().describe("Business date"),
        height: z.int(),
        shard,
      })
      .meta({ id: "FollowUp" }),
  )
  .optional()
  .describe(
    "What has followed a settled transfer, oldest first; with shards, by date and kind. Absent if that is not known",
  );

const OWN_EVENTS = [
  "received",
  "held",
  "queued",
  "scheduled",
  "under-review",
  "awaits-funder",
  "settled",
  "delivered",
  "rejected",
  "cancelled",
] as const;
const LATER_EVENTS = ["recall", "answer", "return", "credited", "confirmation"] as const;

export const timeline = z
  .array(
    followUps
      .unwrap()
      .element.omit({ kind: true })
      .partial()
      .extend({
        event: z
          .enum([...OWN_EVENTS, ...LATER_EVENTS])
          .describe(
            "From `recall` on, a step has the fields of its follow-up. `credited`: its receiver has confirmed ACCC",
          ),
        time: time.optional().describe("Absent if its block is no longer kept, or no block records the step"),
        code: text("The reason of a rejection, recall or return; the status in an answer").optional(),
      })
      .meta({ id: "TimelineStep" }),
  )
  .describe("Steps of one payment, oldest first. Those after its settlement are missing if `followUps` is absent");

export const paymentStatus = z
  .object({
    instructionId: z.string().optional(),
    endToEndId: z.string().optional(),
    transactionId: z.string().optional(),
    ...shownIds,
    note: text("What could not be checked").optional(),
    status: status.exclude(["PART"]),
    resolution: z.enum(RECALL_RESOLUTIONS).optional().describe("Of a valid recall"),
    ...progress,
    reason: reason.optional(),
  })
  .meta({ id: "PaymentStatus" });

export const statusReport = z
  .object({
    messageId: text("MsgId of the file; absent if it could not be read, or is another bank's").optional(),
    type,
    status,
    time,
    reasons: z.array(reason).describe("Why the whole file was rejected"),
    note: text("What the status does not cover").optional(),
    payments: z.array(paymentStatus),
    uetr: text("In a report on one payment: its UETR, if it has one").optional(),
    paymentId: shownIds.paymentId,
    from: text("BIC of the sender, in a report without its references, such as on a received payment").optional(),
    heights: heights.optional(),
    shard,
    timeline: timeline.optional(),
    followUps,
  })
  .meta({ id: "StatusReport" });

const reservation = z
  .object({
    amount: amount.describe("What each business day begins with"),
    remaining: amount.describe("What today's payments have left of it. Funds may not cover all of that"),
  })
  .meta({ id: "Reservation" });

export const account = z
  .object({
    currency: text("ISO 4217"),
    name: text("Absent for the main account in the currency").optional(),
    iban: z.string().optional(),
    businessDate: date.describe("The open business day, which a payment has to name to settle now"),
    closesAt: z.iso.datetime().describe("When that day closes"),
    customerCutOff: z.iso.datetime().optional().describe("From then on a pacs.008 is late. Absent without a cut-off"),
    nextBusinessDate: date.describe("The business day that opens at that close"),
    balance: amount.optional().describe("Absent only while there are `silentChains`"),
    inTransit: amount
      .optional()
      .describe("With shards: the part of `balance` that is not at the bank's home. Absent when `balance` is"),
    ...mapAmounts((_, description) => amount.describe(description)),
    held: amount,
    available: amount,
    queued: amount,
    queuedPayments: z.int(),
    ...mapLimits((_, description) => amount.optional().describe(`${description} Absent without a limit`)),
    paidToday: amount,
    reservations: z.object({ urgent: reservation, instant: reservation }).meta({ id: "Reservations" }),
    availableFor: z
      .object({ urgent: amount, instant: amount, other: amount })
      .meta({ id: "AvailableFor", description: "`available` without what is reserved for the other kinds of payment" }),
    floor: amount.optional().describe("You get a notice when the balance falls below this"),
    ceiling: amount.optional().describe("You get a notice when the balance rises above this"),
    dueToday: z
      .object({
        queued: amount,
        scheduled: amount.describe("Payments that wait for a time before the day's close"),
        underReview: amount.describe("Payments that wait for a person, unless they are dated later"),
        outgoing: amount.describe("The sum of these three"),
        incoming: amount
          .optional()
          .describe(
            "Instant payments that wait for your decision. Other banks' queues are not shown. Absent when `balance` is",
          ),
      })
      .meta({ id: "DueToday" }),
  })
  .meta({ id: "Account", description: "`available` is `balance` plus `debitCap` minus `held` and `inTransit`" });

export const shareUse = z
  .object({ resource: z.enum(resources), used: z.int(), share: z.int() })
  .meta({ id: "ShareUse", description: "What the bank uses of the ledger. At its share, it is told to retry" });

export const institution = z
  .object({
    bic: z.string(),
    lei: z.string().optional(),
    currencies: z.array(z.string()),
    funds: z.array(z.string()).optional().describe("The currencies in which it is a funder; absent if it is none"),
    suspended: z.boolean(),
    reachableParties: z.array(z.string()),
    home: text("With shards: the chain on which it pays, `hub` or a shard").optional(),
    moving: z.boolean().optional().describe("It is on its way to `home`, and cannot pay until it is there"),
  })
  .meta({ id: "Institution" });

export const feedEntry = z
  .object({
    cursor: text("Pass it as `from` to continue after this entry, at any gateway"),
    kind: z
      .enum(ENTRY_KINDS)
      .describe(
        "`request`: the pacs.008 of a held payment. `outcome`: its final pacs.002. `notification`: the camt.054 of a funding or defunding. `funding-request`: a camt.050 that waits for you as a funder. `floor`, `ceiling`: a camt.052 with a balance that has crossed one. `batch`: several messages under the root `Batch`. `erased`: the content is no longer kept",
      ),
    shard,
    height: z.int(),
    position: z.int().describe("Of the entry's last payment among those of its block"),
    name: text("Name and version of the XML, such as pacs.008.001.08"),
    messageId: text("MsgId of the XML"),
    from: text("BIC of the instructing institution"),
    settled: time.describe("Time of the block"),
    deadline: time.optional().describe("When a request times out"),
    cycle: progress.cycle,
    traceparent: text("W3C Trace Context of a traced delivery or request, from which you can continue").optional(),
    uetrs: z.array(z.string()).describe("The UETRs that its payments state; for returns and notices, their originals'"),
    ids: z
      .array(z.string())
      .optional()
      .describe(
        "Only if a payment has no UETR of its own: for each payment in order, its `paymentId` or else its UETR",
      ),
    xml: z.string(),
  })
  .meta({ id: "FeedEntry" });

const feedPage = z
  .object({
    entries: z.array(feedEntry),
    next: text("Pass it as `from` for the next page, at any gateway. An empty page advances it too"),
    delayedSenders: z.int().optional().describe("So many senders may have earlier entries, which come on later pages"),
    delayedChains: z
      .array(z.string())
      .optional()
      .describe("Shards, or `hub`, that are slow or down. `next` keeps their place"),
  })
  .meta({ id: "FeedPage" });

/** A flag without a value is set. */
const FLAG_VALUES = new Map<unknown, boolean>([
  ["", true],
  ["true", true],
  ["false", false],
]);
const flag = (description: string) =>
  z
    .preprocess((value) => FLAG_VALUES.get(value) ?? value, z.boolean("must be true or false"))
    .optional()
    .describe(description);

/** A whole number in a query. Coercion would take an empty value for 0. */
export const wholeNumber = (min: number, max: number) =>
  z.preprocess(
    (value) => (/^-?\d+$/.test(String(value)) ? Number(value) : value),
    z.int(`must be a whole number from ${min} to ${max}`).min(min).max(max),
  );

export const FEED_LIMITS = {
  /** Proxies commonly end a request that is silent for 60 s. */
  waitSeconds: 45,
  heartbeatSeconds: 5,
  /** Characters after which a page takes no further entry: its reader holds all of it in memory. */
  pageLength: 4 * 2 ** 20,
};

const feedQuery = z.object({
  from: z.string().default("0").describe("A page's `next` or an entry's `cursor`; 0 starts at the oldest entry"),
  limit: wholeNumber(1, 1000).prefault(1000).describe("Maximum number of entries. A page may have fewer"),
  wait: wholeNumber(0, 60)
    .prefault(0)
    .describe(`Seconds to wait for a first entry; an empty page comes after ${FEED_LIMITS.waitSeconds} at most`),
  follow: flag("Stream the entries"),
});
export type FeedQuery = z.output<typeof feedQuery>;

const JSON_TYPE = "application/json";
const PROBLEM_TYPE = "application/problem+json";

/** Describes a response by the schema of each media type, the default first, and the description of each header. */
export function describeResponse(
  description: string,
  bodies: Record<string, z.ZodType>,
  headers?: Record<string, string>,
) {
  return {
    description,
    content: mapValues(bodies, (schema) => ({ schema })),
    headers: headers && mapValues(headers, (description) => ({ type: "string", description })),
  };
}

const mapValues = <From, To>(record: Record<string, From>, convert: (value: From) => To) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, convert(value)]));
export const describeProblem = (description: string, headers?: Record<string, string>) =>
  describeResponse(description, { [PROBLEM_TYPE]: problem }, headers);
const describeEmpty = (description: string, headers: Record<string, string>) =>
  Object.assign(z.null().describe(description), { headers: describeResponse(description, {}, headers).headers });
const describeText = (description: string) => describeResponse(description, { "text/plain": z.string() });

const xml = { "application/xml": text("An ISO 20022 document").meta({ format: "binary" }) };
const report = { [JSON_TYPE]: statusReport, ...xml };
const rejection = { [PROBLEM_TYPE]: problem, ...xml };
const retryAfter = { "retry-after": "Seconds to wait before a retry" };
const repeated = { "x-repeated": "`true` for an idempotent replay: nothing was executed again" };

const publicErrors = {
  403: describeProblem("The caller, its Host or its Origin is not allowed"),
  500: describeProblem("The gateway failed; a retry is safe"),
};
const errors = {
  ...publicErrors,
  400: describeProblem("A parameter is unknown or invalid, or a cursor is beyond the chain"),
  401: describeProblem("The request does not identify one institution"),
  503: describeProblem("Temporarily unavailable; retry here or at another gateway", retryAfter),
};
export const lookupErrors = {
  ...errors,
  404: describeProblem("Not found among the caller's records"),
  429: describeProblem("The caller's quota or the validators' queues are full", retryAfter),
};
const statusErrors = {
  ...lookupErrors,
  404: describeProblem("No block has executed it so far. That is no verdict: resend the file, or withdraw it"),
  410: describeProblem("What became of it is no longer known. That is no rejection"),
};

const submitted = { location: "Path of the file's status", "x-message-id": "MsgId of the file, percent-encoded" };

export const submitFile = {
  operationId: "submitFile",
  tags: ["Payments"],
  summary: "Send a payment, a decision, a return or another document",
  description:
    "The body is one ISO 20022 document as XML in UTF-8, alone or with its business application header. The response is its outcome. After 429, 503 or no response, send it again unchanged, to any gateway.",
  consumes: ["application/xml"],
  querystring: z.object({
    "dry-run": flag("Check the file as if it were sent, and make no payment"),
    wait: wholeNumber(0, 30)
      .optional()
      .describe("Seconds to wait for the decision on an instant payment, after its block"),
  }),
  headers: z.object({
    "x-atomicity": z.enum(["payment", "message"]).optional().describe("`message`: settle all payments or none"),
    prefer: text(
      "`respond-async`: get 202 as soon as a validator has the file, and its outcome in `reports`",
    ).optional(),
    traceparent: text("W3C Trace Context: the trace that this document's payments continue").optional(),
  }),
  response: {
    ...lookupErrors,
    200: describeResponse(
      "The file's outcome: ACSC, PDNG or PART, and RCVD for a notice. Also the pacs.002 for a pacs.028, a decision or a dry run, and the camt.029 of a cancellation",
      report,
      { ...repeated, ...submitted },
    ),
    202: z.null().describe("Only with `respond-async`. It promises nothing: send the file again unless a report comes"),
    400: describeResponse(
      "Nothing was executed, which is no verdict on a payment; admi.002 if the document is at fault",
      rejection,
    ),
    404: describeResponse(
      "No verdict. admi.002: the pacs.028 or pacs.002 refers to an unknown payment, file or request. camt.029 NOOR: the recall has found nothing, and stops nothing",
      rejection,
    ),
    410: describeResponse(
      "admi.002: what became of the file, or of the subject of the pacs.028, is no longer known",
      rejection,
    ),
    415: describeProblem("The body is not uncompressed XML"),
    422: describeResponse("Rejected for good: pacs.002 RJCT", report, repeated),
  },
};

export const withdrawFile = {
  operationId: "withdrawFile",
  tags: ["Payments"],
  summary: "Get a final yes or no on a file, without paying it",
  description:
    "The body is the document that was sent. Whatever of it the ledger has not executed is rejected with DS02, so that no copy can pay it later. The response is the file's outcome.",
  consumes: submitFile.consumes,
  headers: submitFile.headers.pick({ traceparent: true }),
  response: {
    ...lookupErrors,
    200: describeResponse("It was executed first, in whole or in part: ACSC, PDNG or PART", report, {
      ...repeated,
      ...submitted,
    }),
    400: submitFile.response[400],
    410: describeResponse("admi.002: what became of the file is no longer known", rejection),
    415: submitFile.response[415],
    422: describeResponse("It will never be paid: pacs.002 RJCT", report, repeated),
  },
};

export const getFile = {
  operationId: "getFileStatus",
  tags: ["Payments"],
  summary: "Status of a file",
  params: z.object({ messageId: text("MsgId of the file, or its BizMsgIdr if that is NONREF") }),
  response: { ...statusErrors, 200: describeResponse("pacs.002", report) },
};

export const getPayment = {
  operationId: "getPaymentStatus",
  tags: ["Payments"],
  summary: "Status of a payment that the caller sent or received",
  params: z.object({ uetr: text("UETR of the payment or, if it has none of its own, its `paymentId`") }),
  querystring: z.object({
    type: z
      .enum(UETR_KINDS)
      .optional()
      .describe("Tells a cover from its pacs.008. Default: the first of these that is known"),
  }),
  response: {
    ...getFile.response,
    422: describeProblem("The caller both received and sent this UETR, and its own attempt is not known"),
  },
};

/** Generated clients ask for JSON wherever there is a choice, so the XML has operations of its own. */
const asDocument = <Operation extends { summary: string; response: object }>(operationId: string, of: Operation) => ({
  ...of,
  operationId,
  summary: `${of.summary}, as XML`,
  response: { ...of.response, 200: describeResponse("pacs.002", xml) },
});

export const getFileDocument = asDocument("getFileStatusDocument", getFile);
export const getPaymentDocument = asDocument("getPaymentStatusDocument", getPayment);

export const getNettedProof = {
  operationId: "getNettedProof",
  tags: ["Payments"],
  summary: "Proof that a netted payment of the caller was in a settled cycle",
  params: getPayment.params,
  querystring: z.object({
    "from-epoch": wholeNumber(0, 0xffff_ffff).prefault(0).describe("Epoch of the verifier's trust anchor; 0: genesis"),
  }),
  response: {
    ...statusErrors,
    200: describeResponse("The file for `swarm netting verify`", { [JSON_TYPE]: z.looseObject({}) }),
  },
};

const silentChains = z
  .array(z.string())
  .optional()
  .describe("Shards, or `hub`, that do not answer this gateway. What only they know is left out");

export const accountList = z
  .object({ shard, height: z.int(), time, accounts: z.array(account), shares: z.array(shareUse), silentChains })
  .meta({ id: "AccountList" });

export const listAccounts = {
  operationId: "listAccounts",
  tags: ["Accounts"],
  summary: "The caller's balances and limits after the newest block, and what was paid on the business day",
  response: {
    ...errors,
    200: describeResponse("Accounts", {
      [JSON_TYPE]: accountList,
    }),
  },
};

export const listPending = {
  operationId: "listPendingPayments",
  tags: ["Payments"],
  summary: "Pending payments that the caller has sent or has to decide, oldest first in each shard",
  querystring: z.object({
    queue: z
      .string()
      .regex(/^[A-Z]{3}$/)
      .optional()
      .describe("A currency: lists only the queue of your main account in it, in the order in which it settles"),
    after: z.string().max(200).default("").describe("`next` of the previous page"),
    limit: wholeNumber(1, 1000).prefault(100),
  }),
  response: {
    ...lookupErrors,
    200: describeResponse("One page", {
      [JSON_TYPE]: z
        .object({
          payments: z.array(pendingPayment),
          total: z.int().describe("Of all pages, without what waits on `silentChains`"),
          silentChains,
          note: text("Says so if references are missing because their private data cannot be read now").optional(),
          next: text("Absent on the last page").optional(),
        })
        .meta({ id: "PendingPage" }),
    }),
  },
};

const nextCursor = { "x-cursor": "Pass it as `from` for the notifications that follow" };
const describeStatement = <Query extends z.ZodRawShape>(
  operationId: string,
  summary: string,
  query: Query,
  more = {},
) => ({
  operationId,
  summary,
  tags: ["Accounts"],
  params: z.object({ currency: text("ISO 4217") }),
  querystring: z.object({
    account: text("Name of the account; default: the main one").optional(),
    details: flag("`false` leaves out personal data, and all references but the UETR"),
    ...query,
  }),
  response: {
    ...lookupErrors,
    200: describeResponse("The document, streamed. It is complete only with its closing tag", xml, nextCursor),
    410: describeProblem("The blocks are not kept, or the cursor is of another chain"),
    501: describeProblem("The site has no archive"),
    ...more,
  },
});

export const statements = {
  statement: describeStatement(
    "getStatement",
    "camt.053: an account's bookings and balances of a closed business day",
    { date: z.iso.date().optional().describe("Business date; default: the newest that has closed") },
    { 409: describeProblem("The day has not closed yet") },
  ),
  report: describeStatement("getIntradayReport", "camt.052: the open business day, as far as it is archived", {}),
  notifications: describeStatement(
    "getNotifications",
    "camt.054: an account's next bookings",
    { from: text("Cursor to continue after; default: the start of the open day").optional() },
    { 204: describeEmpty("No bookings up to the cursor", nextCursor) },
  ),
};

export const listInstitutions = {
  operationId: "listInstitutions",
  tags: ["Institutions"],
  summary: "Participants, their currencies, and the agents that are paid through each",
  response: {
    ...errors,
    200: describeResponse("Institutions", {
      [JSON_TYPE]: z.object({ institutions: z.array(institution) }).meta({ id: "InstitutionList" }),
    }),
  },
};

const feed = {
  tags: ["Feeds"],
  description: `With \`follow=true\`, which generated clients lack, the response is a stream: one \`FeedEntry\` in a line, and an empty line every ${FEED_LIMITS.heartbeatSeconds} s.`,
  params: z.object({ bic: text("The caller's own BIC, 11 characters") }),
  querystring: feedQuery,
  response: {
    ...lookupErrors,
    200: describeResponse("One page", { [JSON_TYPE]: feedPage, "application/x-ndjson": feedEntry }),
    410: describeResponse("The feed cannot continue from this cursor", { [PROBLEM_TYPE]: cursorGone }),
  },
};

export const feeds = {
  feed: { ...feed, operationId: "readFeed", summary: "Settled payments to the institution, as pacs.008" },
  reports: {
    ...feed,
    operationId: "readReports",
    summary: "Reports on what the institution sent or decided, and notifications",
  },
  netting: { ...feed, operationId: "readNetting", summary: "Deliveries and final reports of netted payments" },
  requests: { ...feed, operationId: "readRequests", summary: "Held payments that wait for the institution's pacs.002" },
};

function describePublic(operationId: string, summary: string, response: object) {
  return { operationId, summary, tags: ["Service"], security: [], response: { ...publicErrors, ...response } };
}

export const probes = {
  "/healthz": describePublic("getLiveness", "Liveness", { 200: describeText("Alive") }),
  "/readyz": describePublic("getReadiness", "Readiness", { 200: describeText("Ready"), 503: describeText("Why not") }),
};

export const getOpenApi = describePublic("getOpenApi", "This document", {
  200: describeResponse("OpenAPI 3.1", { [JSON_TYPE]: z.looseObject({}) }),
});

export const getReference = describePublic("getReference", "This document, for a browser", {
  200: describeResponse("One page", { "text/html": z.string().meta({ format: "binary" }) }),
});
