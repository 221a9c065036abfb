/** JSON output of the commands that send and check files. */
import { z } from "zod";
import { amount, count, flag, text } from "../output/schema-fields.ts";

const reason = z.object({ code: text("ISO 20022 reason, e.g. `AM04`."), message: text("Reason in words.") });
export const submitResultSchema = z.object({
  messageId: text("MsgId of the file."),
  status: text(
    "Status of the whole file: `ACSC` settled, `ACSP` waits for its netting cycle, `PDNG` pending, `PART` payments differ, `RCVD` a delivered notice, `CNCL` a recall that cancelled its payment, `RJCT` rejected.",
  ),
  reasons: z.array(reason).meta({ description: "Why the whole file was rejected." }),
  payments: z
    .array(
      z.object({
        uetr: text("The UETR that the document states.").optional(),
        paymentId: text("Stands in for the UETR of a payment that has none of its own.").optional(),
        from: text("BIC of the instructing agent."),
        to: text("BIC of the instructed agent."),
        amount: text("Decimal."),
        currency: text("ISO 4217."),
        status: text("Status of the payment, as above."),
        reason: reason.nullable().meta({ description: "Why the payment was rejected; null if it was not." }),
        pendingId: text("Id for `swarm bank approvals`, if the payment is or was pending.").optional(),
        pending: z
          .object({
            waitsFor: text(
              "`funds`, a `reservation`, another `payment`, its `date`, a `review` at its own bank, the `decision` of the creditor's bank, or `queue` if the cause is not known.",
            ),
            text: text("The same for a person, with the missing amount or the UETR of the other payment."),
            deadline: text("When it is rejected or, if it waits for its date, executed.").optional(),
          })
          .nullable()
          .meta({ description: "Why the payment is pending; null if it is not." }),
      }),
    )
    .meta({ description: "Payments in the file's order; empty if the file cannot be read." }),
  heights: z.array(z.int()).meta({ description: "Heights of the blocks that settled the payments." }),
  milliseconds: amount(
    "Time from sending to settlement, ms; null if payments are still open, or the file was sent before.",
  ).nullable(),
});
/** JSON output of `swarm submit` and `swarm bank withdraw`. */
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
