/** Gathers what is known of payments under review, from the chain and from the bank's screening service. */

import { originalIdOf } from "../../protocol/codec/follow-up.ts";
import { type PaymentRecord, readRecord } from "../../protocol/codec/payment-message.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { formatTime } from "../iso20022/field-validation.ts";
import type { PrivateFields } from "../iso20022/private-fields.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { forEachConcurrently } from "../runtime/concurrent-lookups.ts";
import { paymentSubject } from "../screening/payment-subject.ts";
import type { PaymentSubject } from "../screening/schema.ts";
import { sequenceOf } from "../search/follow-ups.ts";
import { homesOf, ownerOf, type SearchScope } from "../search/known-payment.ts";
import { findOnAnyChain } from "../search/originals.ts";
import { withFields, withPayloads } from "../search/scan.ts";
import type { ClientInstitution } from "../submission/attempt.ts";
import type { Writer } from "../submission/own-records.ts";
import type { Steps } from "./records.ts";
import type { Review } from "./rules.ts";
import type { ReviewDecision } from "./schema.ts";

export interface Case {
  readonly payment: PendingPayment;
  /** Undefined while its private data cannot be read. */
  readonly fields: PrivateFields | undefined;
  /** Undefined without the fields, and for a return whose original cannot be read now. */
  readonly subject?: PaymentSubject | undefined;
  /** What the service answers now; undefined without a subject or a service. */
  readonly screening?: ScreeningResult | undefined;
}

export async function openCases(scope: SearchScope, payments: readonly PendingPayment[]): Promise<readonly Case[]> {
  const fields = new Map((await withPayloads(scope, payments)).map(({ pending, fields }) => [pending, fields]));
  return payments.map((payment) => ({ payment, fields: fields.get(payment) }));
}

/** Asks the service again, since lists change and a payment that was held in an outage has had no verdict. */
export async function screenCases({ view, client }: Writer, cases: readonly Case[]): Promise<readonly Case[]> {
  const subjects = new Map<Case, PaymentSubject>();
  await forEachConcurrently(cases, async (one) => {
    const subject = await describe(view, one);
    if (subject) subjects.set(one, subject);
  });
  const results = await client.screening?.ask("review", [...subjects.values()]);
  const verdicts = new Map(subjects.keys().map((one, at) => [one, results?.[at]]));
  return cases.map((one) => ({ ...one, subject: subjects.get(one), screening: verdicts.get(one) }));
}

async function describe(scope: SearchScope, { payment, fields }: Case): Promise<PaymentSubject | undefined> {
  if (fields === undefined) return undefined;
  const record = readRecord(payment.record, 0);
  const tie = await readTie(scope, record);
  if (tie === "unknown") return undefined;
  const { uetr, amount, currency, debtor: debtorAccount, creditor: creditorAccount } = record;
  const terms = { uetr: uuidFromBytes(uetr), amount: BigInt(amount), currency, debtorAccount, creditorAccount, tie };
  return paymentSubject(scope.directory, terms, fields);
}

/** Finds the original of a return, which was screened with it. */
async function readTie(scope: SearchScope, record: PaymentRecord) {
  const id = originalIdOf(record);
  if (id === undefined) return undefined;
  const payer = ownerOf(scope, record.creditor)!;
  const found = await findOnAnyChain(homesOf(scope, payer), "received", { uetr: uuidFromBytes(id) }, payer);
  if (typeof found === "string") return undefined;
  const original = found && (await withFields(scope, found));
  return original ? { sequence: sequenceOf(original, "return"), fields: original.fields } : "unknown";
}

/** Returns the facts that the rules need; undefined if one is not known, since it could be the one that forbids. */
export function reviewOf(client: ClientInstitution, one: Case, read: Steps | undefined): Review | undefined {
  const { fields, subject, screening } = one;
  if (fields === undefined || subject === undefined || read === undefined) return undefined;
  return {
    enteredBy: fields.enteredBy,
    entererSince: fields.entererSince,
    heldFor: fields.heldFor ?? ["release"],
    verdict: screening?.verdict ?? "clear",
    holdsInOutage: client.screening?.config.onOutage === "Hold",
    steps: read.steps,
  };
}

export const entryOf = ({ payment, fields }: Case): ReviewDecision["entry"] =>
  fields?.enteredBy === undefined ? undefined : { by: fields.enteredBy, time: formatTime(Number(payment.time)) };
