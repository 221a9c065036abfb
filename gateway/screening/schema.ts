/** The screening hook's request and answer. The OpenAPI document publishes both as the webhook `screening`. */

import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";

export const MAX_SUBJECTS = 500;

const text = (description: string) => z.string().describe(description);

const payment = z.object({
  kind: z.enum(["payment", "notice"]).describe("A notice, such as a recall, moves no money and cannot be held"),
  id: text("Digest of its UETR, amount, banks and details: the same at every gateway, and for every resend"),
  uetr: text("Its UETR; for a return or notice, that of its original. Absent if there is none").optional(),
  message: text("Such as pacs.008.001.08; also pacs.009, pacs.004, camt.050, camt.056 and camt.029"),
  scheme: text("Such as SCT or FedNow, where the payment names one. Absent in a review").optional(),
  endToEndId: z.string().optional(),
  amount: text("Decimal, in major units; zero for a notice"),
  currency: text("ISO 4217"),
  from: text("BIC of the debited participant"),
  to: text("BIC of the credited participant"),
  instructingAgent: z.string().optional(),
  instructedAgent: z.string().optional(),
  details: text("Every text that its receiver can get, as sent: XML elements without a root or namespace"),
  originalDetails: text("For a return: the same of the payment that it returns, while that is kept").optional(),
});

const institution = z.object({
  kind: z.literal("institution"),
  id: z.string(),
  bic: z.string(),
  lei: text("ISO 17442").optional(),
});

export const screeningRequest = z.object({
  institution: text("BIC of the institution that asks"),
  purpose: z
    .enum(["submission", "review", "directory"])
    .describe("`review`: the desk lists held payments; the answer is shown to it, and decides nothing"),
  subjects: z
    .array(z.discriminatedUnion("kind", [payment, institution]))
    .min(1)
    .max(MAX_SUBJECTS),
});

/** These are stored, so free text is not admitted. */
const token = z.string().regex(/^[\w.:/+-]{1,64}$/);

export const screeningAnswer = z.object({
  listVersion: token,
  results: z
    .array(
      z.object({
        id: text("The subject's id"),
        verdict: z.enum(["clear", "refuse", "hold"]),
        caseReference: token.optional(),
        reasonCode: z.enum(["RR04", "MS03"]).optional().describe("Reported with a refusal; default: RR04"),
      }),
    )
    .describe("One for each subject, in the same order"),
});

export type ScreeningRequest = z.infer<typeof screeningRequest>;
export type PaymentSubject = z.infer<typeof payment>;
export type Subject = ScreeningRequest["subjects"][number];

/** Returns a result for each subject, without any other fields; undefined unless the whole answer is valid. */
export function readAnswer(body: string, subjects: readonly Subject[]): readonly ScreeningResult[] | undefined {
  const { listVersion, results } = screeningAnswer.safeParse(tryParseJson(body)).data ?? {};
  if (results?.length !== subjects.length || results.some(({ id }, at) => id !== subjects[at]!.id)) return undefined;
  // Results live as long as their files' records, and nearly all are this one.
  const clear = { verdict: "clear", listVersion } as const;
  return results.map(({ verdict, caseReference, reasonCode }) =>
    verdict === "clear" && !caseReference ? clear : { verdict, listVersion, caseReference, reasonCode },
  );
}
