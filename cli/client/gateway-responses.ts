/** A gateway's JSON responses, which the commands of `swarm bank` and `swarm balance` print as they read them. */
import { z } from "zod";
import { mapAmounts, mapLimits } from "../../protocol/ledger/state/accounts/settings.ts";
import { count, text } from "../output/schema-fields.ts";

export const reason = z.object({
  code: text("ISO 20022 reason, e.g. `AM04`."),
  message: text("Reason in words."),
});

export const balanceResultSchema = z.object({
  height: count("Height of the block after which these were the balances."),
  time: text("Time of that block."),
  accounts: z
    .array(
      z.object({
        currency: text("ISO 4217."),
        name: text("Name of the account; none for the main one.").nullish(),
        iban: text("IBAN of the account, if it has one.").nullish(),
        businessDate: text("The open business day of its currency."),
        balance: text("Balance, a decimal number as all amounts here; below zero while the bank is in debt."),
        ...mapAmounts((_, description) => text(description)),
        held: text("Part of the balance that is reserved for instant payments that await a decision."),
        queued: text("Sum of the payments that wait for funds."),
        available: text("Amount that the bank can still pay: balance plus debit cap, minus what is held."),
        ...mapLimits((_, description) => text(`${description} Null: no limit.`).nullable().default(null)),
        paidToday: text("Amount paid, held or queued on that business day."),
      }),
    )
    .readonly()
    .meta({ description: "Accounts, one for each currency." }),
  shares: z
    .array(
      z.object({
        resource: text("What the banks share, such as `ids`."),
        used: count("What this bank uses of it."),
        share: count("What no other bank can take from it."),
      }),
    )
    .readonly()
    .meta({ description: "The bank's shares of the ledger." }),
});
/** JSON output of `swarm balance`, and a gateway's answer at `/accounts`. */
export type BalanceResult = Readonly<z.infer<typeof balanceResultSchema>>;

const optional = (description: string) => text(description).optional();
const followUp = z.object({
  kind: text("`recall`, `return`, or an `answer` of the payment's receiver."),
  code: optional("Reason of a recall or return; status in an answer."),
  amount: optional("Decimal."),
  currency: optional("ISO 4217."),
  status: text("`ACSC` settled or delivered, `PDNG` pending, `RJCT` rejected."),
  reason: reason.optional().meta({ description: "Why it was rejected." }),
  date: optional("Business date."),
});
export const paymentsResultSchema = z.object({
  payments: z
    .array(
      z.object({
        direction: text("`sent` or `received`."),
        type: text("The message, e.g. `pacs.008`."),
        uetr: text("Its id in the ledger, which `swarm proof fetch` takes."),
        statedUetr: optional("The UETR that statements and exports show."),
        messageId: optional("MsgId of its sender's file."),
        instructionId: optional("`InstrId`."),
        endToEndId: optional("`EndToEndId`."),
        transactionId: optional("`TxId`, `RtrId` or `CxlId`."),
        from: text("BIC of the sender."),
        to: optional("BIC of the receiver."),
        amount: optional("Decimal."),
        currency: optional("ISO 4217."),
        status: text("`ACSC` settled or delivered, `ACSP` or `PDNG` open, `RJCT` rejected."),
        reason: reason.optional().meta({ description: "Why it was rejected." }),
        creditorStatus: optional("`ACWP` if its receiver accepted it without posting it."),
        date: optional("Business date of its status."),
        settlementDate: optional("Business date on which it was booked."),
        cycle: optional("The netting cycle that settled it."),
        original: optional("Id of the payment that it returns or recalls."),
        returnReason: optional("Reason of a return."),
        followUps: z.array(followUp).optional().meta({ description: "Its history; absent if that is not known." }),
      }),
    )
    .meta({ description: "Newest first." }),
  next: optional("Value for `--after`, if there may be older ones."),
  note: optional("What could not be searched."),
});
/** JSON output of `swarm bank payments`, and a gateway's answer at `/payments`. */
export type PaymentsResult = z.infer<typeof paymentsResultSchema>;

const screeningResult = {
  verdict: text("`clear`, `refuse`, `hold`, or `outage` if the service gave no verdict."),
  caseReference: text("The service's case.").optional(),
  listVersion: text("Version of the service's lists.").optional(),
};

export const holdsSchema = z.object({
  holds: z
    .array(
      z.object({
        pendingId: text("Names the hold in `release` and `reject`."),
        uetr: text("The payment's UETR."),
        messageId: text("MsgId of its file.").optional(),
        to: text("BIC of the credited bank."),
        amount: text("Amount, a decimal number."),
        currency: text("ISO 4217 code."),
        since: text("When it was held."),
        deadline: text("When it is rejected without a decision."),
        details: text("XML of its parties and remittance.").optional(),
        originalDetails: text("The same of the payment that a return sends back.").optional(),
        screening: z.object(screeningResult).optional().meta({ description: "What the service answers now." }),
      }),
    )
    .meta({ description: "Oldest first." }),
  participants: z
    .object({
      screenedAt: text("Time of the last complete run.").optional(),
      overdue: z.boolean().meta({ description: "True without a complete run in the last 24 hours." }),
      hits: z
        .array(z.object({ bic: text("Its BIC."), lei: text("Its LEI.").optional(), ...screeningResult }))
        .optional()
        .meta({ description: "The participants that the run did not clear." }),
    })
    .meta({ description: "The screening of the chain's institutions." }),
});

export const holdDecisionSchema = z.object({
  pendingId: text("The hold."),
  action: text("`release` or `reject`."),
  officer: text("Subject of the deciding officer's certificate."),
  time: text("Time of the decision."),
  height: count("Block that applied it."),
  outcome: text("The payment's receipt now, such as `settled`, `queued` or `review-rejected`.").optional(),
});

const webhookError = z.object({
  time: text("When it happened, RFC 3339."),
  reason: text("E.g. `HTTP 413` or `ECONNREFUSED`."),
  from: text("BIC of the entry's sender.").optional(),
  messageId: text("MsgId of the entry.").optional(),
});
const webhookBacklog = z.object({
  entries: count("Entries that have been read, and are not acknowledged."),
  blocks: count("Blocks since the oldest entry that may be unacknowledged."),
  since: text("When the oldest of the entries settled, RFC 3339.").optional(),
});
export const webhookReplaySchema = z.object({
  feed: text("Name of the feed."),
  cursor: text("The webhook continues after this cursor."),
});
const pushedFeed = webhookReplaySchema.partial({ cursor: true }).extend({
  state: text("`current`, `behind`, `failing`, or `unknown` while no gateway is known to send it."),
  backlog: webhookBacklog.optional().describe("What waits for the bank."),
  lastError: webhookError.optional().describe("It stays after a recovery."),
});
export const webhookStatusSchema = z.object({
  maxEntryBytes: count("Largest body of a request."),
  feeds: z.array(pushedFeed).describe("The feeds that are pushed."),
  lastRequestError: webhookError.optional().describe("Of the decision requests that this gateway has posted."),
});
