/** JSON output of the payment commands. As in `output/schemas.ts`, fields may be added, and nothing else changes. */
import { z } from "zod";
import { amount, count, flag, text } from "../output/schema-fields.ts";

const reason = z.object({
  code: text("ISO 20022 reason, e.g. `AM04`."),
  message: text("Reason in words."),
});
export const submitResultSchema = z.object({
  messageId: text("MsgId of the file."),
  status: text(
    "Status of the whole file: `ACSC` settled, `ACSP` ordered, `ACTC` accepted, `PDNG` pending, `PART` payments differ, `RJCT` rejected.",
  ),
  reasons: z.array(reason).meta({ description: "Why the whole file was rejected." }),
  payments: z
    .array(
      z.object({
        uetr: text("UETR of the payment."),
        from: text("BIC of the instructing agent."),
        to: text("BIC of the instructed agent."),
        amount: text("Decimal."),
        currency: text("ISO 4217."),
        status: text("Status of the payment, as above."),
        reason: reason.nullable().meta({ description: "Why the payment was rejected; null if it was not." }),
        pending: z
          .object({
            waitsFor: text("`decision` of the creditor's bank, `funds`, `date`, or `review` by the sender's desk."),
            deadline: text("When it is rejected or, if it waits for its date, executed.").optional(),
          })
          .nullable()
          .meta({ description: "Why the payment is pending; null if it is not." }),
      }),
    )
    .meta({ description: "Payments in the file's order; empty if the file cannot be read." }),
  heights: z.array(z.int()).meta({ description: "Heights of the blocks that settled the payments." }),
  milliseconds: amount(
    "Time from sending to settlement, ms; null if the payments did not settle, or with --no-wait.",
  ).nullable(),
});
/** JSON output of `swarm submit`. */
export type SubmitResult = Readonly<z.infer<typeof submitResultSchema>>;

const fault = z.object({
  element: text(
    "Path of the element below `Document`, e.g. `CdtTrfTxInf[3]/CdtrAcct/Id/IBAN`; empty if the whole file is meant.",
  ),
  code: text("ISO 20022 reason, e.g. `AC01`."),
  message: text("What is wrong."),
  advice: text("What to do about it."),
});
export const checkResultSchema = z.object({
  files: z
    .array(
      z.object({
        file: text("Name of the file, as given."),
        by: z.enum(["gateway", "offline"]).meta({
          description:
            "Who checked the file. `offline`: only this command, by schemas and rules, without participants, limits and balances.",
        }),
        messageId: text("MsgId of the file; empty if the file cannot be read."),
        status: text("Status that the file would get: `ACTC` accepted, `PART` accepted in part, `RJCT` rejected."),
        repeated: flag("Whether the file was sent before. Sending it again changes nothing."),
        payments: count("Payments in the file; 0 if the check did not get that far."),
        faults: z.array(fault).readonly().meta({ description: "Faults, in the file's order." }),
      }),
    )
    .readonly()
    .meta({ description: "Files in the given order, without those that cannot be read." }),
});
/** JSON output of `swarm bank check`. */
export type CheckResult = Readonly<z.infer<typeof checkResultSchema>>;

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
        debitCap: text("How far the balance may go below zero."),
        held: text("Part of the balance that is reserved for instant payments that await a decision."),
        queued: text("Sum of the payments that wait for funds."),
        available: text("Amount that the bank can still pay: balance plus debit cap, minus what is held."),
        paymentLimit: text("Largest single payment; null: no limit.").nullable().default(null),
        dayLimit: text("Maximum that the bank may pay in one business day; null: no limit.").nullable().default(null),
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

export const proofResultSchema = z.object({
  uetr: text("The payment's UETR; absent if a netted payment's proof was refreshed.").optional(),
  file: text("File with the proof."),
  bytes: count("Size of the proof."),
});
/** JSON output of `swarm proof fetch`. */
export type ProofResult = Readonly<z.infer<typeof proofResultSchema>>;

export const verifyResultSchema = z.object({
  valid: flag("Whether the proof is valid under the trust anchor."),
  reason: text("Why the proof is not valid; absent if it is.").optional(),
  undecided: z
    .enum(["anchor-expired", "signers-not-trusted", "ahead-of-clock"])
    .optional()
    .meta({ description: "Present if the proof may be genuine, but cannot be verified with this anchor and clock." }),
  chainId: text("ID of the trust anchor's chain, hexadecimal."),
  uetr: text("UETR of the payment; like all fields below, absent if the proof is not valid.").optional(),
  from: text("BIC of the institution that sent the payment and was debited.").optional(),
  to: text("BIC of the institution that was credited.").optional(),
  amount: text("Decimal.").optional(),
  currency: text("ISO 4217.").optional(),
  height: count("Height of the block that settled the payment.").optional(),
  time: text("Time of that block.").optional(),
  steps: z
    .array(z.object({ name: text("What was checked."), detail: text("What was found.") }))
    .readonly()
    .optional()
    .meta({ description: "Checks, in order." }),
});
/** JSON output of `swarm proof verify`. */
export type VerifyResult = Readonly<z.infer<typeof verifyResultSchema>>;

export const anchorOutputSchema = z.object({
  chainName: text("Name of the chain."),
  chainId: text("ID of the chain, hexadecimal."),
  epoch: count("Epoch of the trusted validator set."),
  height: count("Height of the newest block known to be of that set."),
  time: text("Time of that block."),
  expires: text("End of the trusting period."),
  expired: flag("Whether the trusting period has ended by this machine's clock."),
  fingerprint: text("Digest of the set's keys and powers, to compare with other members', hexadecimal."),
  seats: z.array(z.string()).readonly().meta({ description: "Seats of the set." }),
});
/** JSON output of the `swarm proof anchor` commands. */
export type AnchorOutput = Readonly<z.infer<typeof anchorOutputSchema>>;

export const archiveResultSchema = z.object({
  from: count("First archived height."),
  height: count("Last archived height."),
  payments: count("Settled payments in the blocks that verified."),
  signer: z.string().meta({ description: "Public key that signed the newest head." }),
  missingPayloads: count("Payments whose details no validator has supplied."),
  missing: z
    .array(z.object({ height: count("Its block."), position: count("Its position there, from 0.") }))
    .readonly()
    .meta({ description: "The first 1,000 of them." }),
  unchecked: z.array(z.string()).readonly().meta({ description: "What could not be checked without validators." }),
  faults: z
    .array(z.string())
    .readonly()
    .meta({ description: "One sentence for each fault; empty if the archive is valid." }),
});

export const archiveStateSchema = z
  .object({ state: text("Current, Behind, Failing or Unknown."), message: text("The state in a sentence.") })
  .optional()
  .meta({ description: "State of the archive; absent if the swarm has none." });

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
