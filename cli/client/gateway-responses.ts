/** The parts of a gateway's JSON responses that `swarm balance` and the commands of `swarm bank` read and print. */
import { z } from "zod";
import * as bodies from "../../gateway/http/response-bodies.ts";
import { account, accountList, followUps, shareUse } from "../../gateway/http/schemas.ts";
import { mapAmounts, mapLimits } from "../../protocol/ledger/state/accounts/settings.ts";
import { fieldsOf } from "../output/derived-fields.ts";
import { text } from "../output/schema-fields.ts";

const shownAccount = z.object({
  ...fieldsOf(account, {
    currency: true,
    name: true,
    iban: "IBAN of the account, if it has one.",
    businessDate: "The open business day of its currency.",
    closesAt: "When that day closes.",
    customerCutOff: "When that day stops taking customer payments, if it has a cut-off.",
    nextBusinessDate: "The business day that opens at that close.",
    balance:
      "Balance, a decimal number as all amounts here; below zero while the bank is in debt. Absent while there are `silentChains`.",
    ...mapAmounts((_, description) => description),
    held: "Part of the balance that is reserved for instant payments that await a decision.",
    queued: "Sum of the payments that wait for funds.",
    available:
      "Amount that the bank can still pay: balance plus debit cap, minus what is held. With shards, what is in transit is subtracted too.",
  }),
  // A gateway leaves out a limit that is not set, and the command writes null for it.
  ...mapLimits((_, description) => text(`${description} Null: no limit.`).nullable().default(null)),
  ...fieldsOf(account, { paidToday: "Amount paid, held or queued on that business day." }),
  ...fieldsOf(account, {
    reservations: "What the bank keeps for `urgent` and for `instant` payments.",
    availableFor: "What is available to `urgent`, to `instant` and to `other` payments.",
    floor: true,
    ceiling: true,
    dueToday: "Pending payments of this business day.",
  }),
});
const share = fieldsOf(shareUse, {
  resource: "What the banks share.",
  used: "What this bank uses of it.",
  share: "What no other bank can take from it.",
});
export const balanceResultSchema = z.object({
  ...fieldsOf(accountList, {
    height: "Height of the block after which these were the balances.",
    time: "Its time.",
    silentChains: true,
  }),
  accounts: z.array(shownAccount).describe("The bank's accounts."),
  shares: z.array(z.object(share)).describe("The bank's shares of the ledger."),
});
/** JSON output of `swarm balance`. */
export type BalanceResult = Readonly<z.infer<typeof balanceResultSchema>>;

const followUp = fieldsOf(followUps.unwrap().element, {
  kind: true,
  code: true,
  state: true,
  deadline: true,
  amount: true,
  currency: true,
  status: "`ACSC` settled, `RCVD` delivered, `PDNG` pending, `RJCT` rejected.",
  reason: "Why it was rejected.",
  date: true,
});
const payment = z.object({
  ...fieldsOf(bodies.foundPayment, {
    direction: true,
    funding: true,
    type: true,
    uetr: true,
    paymentId: true,
    messageId: true,
    enteredBy: true,
    instructionId: "`InstrId`.",
    endToEndId: "`EndToEndId`.",
    transactionId: "`TxId`, `RtrId` or `CxlId`.",
    from: "BIC of the sender.",
    to: "BIC of the receiver.",
    amount: true,
    currency: true,
    debtor: true,
    debtorAccount: true,
    creditor: true,
    creditorAccount: true,
    remittance: true,
    status:
      "`ACSC` settled, `RCVD` a delivered notice, `CNCL` a recall that cancelled its payment, `ACSP` or `PDNG` open, `RJCT` rejected.",
    reason: "Why it was rejected.",
    pendingId: "Id for `swarm bank approvals`, if the payment is or was pending.",
    pending: "What it waits for, and until when.",
    creditorStatus: "`ACWP` if its receiver accepted it without posting it.",
    date: true,
    settlementDate: true,
    cycle: true,
    originalId: true,
    returnReason: true,
  }),
  followUps: z.array(z.object(followUp)).optional().describe("Its history; absent if that is not known."),
});
export const paymentsResultSchema = z.object({
  payments: z.array(payment).describe("Newest first."),
  ...fieldsOf(bodies.searchPage, { next: "Value for `--after`, if there may be older ones.", note: true }),
});
/** JSON output of `swarm bank payments`. */
export type PaymentsResult = z.infer<typeof paymentsResultSchema>;

const screening = fieldsOf(bodies.screeningResult, {
  verdict: "`outage` if the service gave no verdict.",
  caseReference: "The service's case.",
  listVersion: "Version of the service's lists.",
});
const hold = z.object({
  ...fieldsOf(bodies.hold, {
    pendingId: "Names it in `approve`, `release` and `reject`.",
    uetr: true,
    paymentId: true,
    type: "Kind of payment.",
    messageId: "MsgId of its file.",
    height: "The block that has put it under review.",
    to: "BIC of the credited bank.",
    amount: true,
    currency: true,
    since: "When it was held.",
  }),
  // Some pending payments have no deadline, but every hold has one.
  deadline: text("When it is rejected without a decision."),
  ...fieldsOf(bodies.hold, {
    details: true,
    originalDetails: true,
    funding: true,
    fromAccount: true,
    toAccount: "The same of the credited account.",
    entry: "Who entered it; absent if a system sent it.",
    steps: true,
    awaits: true,
  }),
  screening: z.object(screening).optional().describe("What the service answers now."),
});
const hit = z.object({ ...fieldsOf(bodies.participantHit, { bic: "Its BIC.", lei: "Its LEI." }), ...screening });
const participants = z.object({
  ...fieldsOf(bodies.screenedParticipants, { screenedAt: "Time of the last complete run.", overdue: true }),
  hits: z.array(hit).optional().describe("The participants that the run did not clear."),
});
export const holdsSchema = z.object({
  holds: z.array(hold).describe("Oldest first."),
  participants: participants.describe("The screening of the chain's institutions."),
});

export const holdDecisionSchema = z.object(
  fieldsOf(bodies.holdDecision, {
    pendingId: "The hold.",
    action: true,
    officer: true,
    time: "Time of the decision.",
    entry: "Who entered it; absent if a system sent it.",
    earlier: true,
    height: "Block that applied it; absent while other people are missing.",
    outcome: true,
    awaits: true,
  }),
);

export const approvalsSchema = z.object({ entries: z.array(hold.omit({ screening: true })).describe("Oldest first.") });
export const fileDecisionsSchema = z.object(
  fieldsOf(bodies.fileDecisions, {
    results: "One for each entry of the file that waited.",
    unreadable: "Payments whose file is not known, because their details are not served.",
  }),
);

export const webhookReplaySchema = z.object(
  fieldsOf(bodies.webhookReplay, { feed: "Name of the feed.", cursor: "The webhook continues after this cursor." }),
);
const pushedFeed = fieldsOf(bodies.pushedFeed, {
  feed: true,
  cursor: true,
  state: true,
  backlog: "What waits for the bank.",
  lastError: "It stays after a recovery.",
});
export const webhookStatusSchema = z.object({
  ...fieldsOf(bodies.webhookStatus, { maxEntryBytes: "Largest body of a request." }),
  feeds: z.array(z.object(pushedFeed)).describe("The feeds that are pushed."),
  ...fieldsOf(bodies.webhookStatus, { lastRequestError: "Of the decision requests that this gateway has posted." }),
});
