/** Detects duplicate payments: those already made under another message id. */
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { readSettledByDeadline } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { readSentPayment } from "../chain/payment-lookup.ts";
import { readFromAny, type Validator } from "../chain/validator-client.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import type { CreditTransfer } from "../iso20022/pacs008-types.ts";
import type { Payment, ValidationResult } from "../iso20022/pacs008-validation.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import type { Store } from "../store/idempotency-store.ts";

/** Maximum payments of a file that are looked up on chain, and the concurrency of the lookups. */
const MAX_LOOKUPS = 1_000;
const LOOKUP_CONCURRENCY = 16;

/** The file being submitted, and where to look for earlier submissions of its payments. */
interface DuplicateQuery {
  readonly options: {
    readonly validators: readonly Validator[];
    readonly store: Store;
    readonly submitTimeoutMs: number;
  };
  readonly directory: Directory;
  readonly institution: number;
  readonly messageId: string;
  readonly transfer: CreditTransfer;
}

/** Thrown while it is unknown whether a now-late payment settled in time, or still will. */
export class OutcomePendingError extends Error {}

/**
 * Returns the positions of payments that were submitted under another message id and have settled or still will. For
 * late payments, `deadlineOf` returns the time after which they can no longer settle, if any; while one may still
 * settle, this rejects with `OutcomePendingError`.
 */
export async function findDuplicates(
  { options, directory, institution, messageId }: DuplicateQuery,
  payments: readonly Payment[],
  maxLookups = MAX_LOOKUPS,
  deadlineOf?: (payment: Payment) => number | undefined,
): Promise<ReadonlySet<number>> {
  const { validators, store, submitTimeoutMs: timeoutMs } = options;
  const executed = new Set<number>();
  const isExecuted = async (payment: Payment, at: number): Promise<boolean> => {
    const { uetr } = payment;
    const stored = store.findByUetr(uetr);
    const isInOtherFile = stored?.institution === institution && stored.messageId !== messageId;
    if (isInOtherFile && store.isOpen(institution, stored.messageId)) return true;
    const bytes = uuidToBytes(uetr);
    const deadline = deadlineOf?.(payment);
    if (deadline !== undefined) {
      const settled = await readSettledByDeadline({ validators, directory, institution, timeoutMs }, bytes, deadline);
      if (settled === undefined) throw new OutcomePendingError();
      return settled;
    }
    const hint = await readFromAny(validators, at, ({ client }) =>
      client.getPayment({ institution, uetr: bytes }, { timeoutMs }),
    );
    if (deadlineOf && (hint?.state === State.PENDING || hint?.state === State.ORDERED)) throw new OutcomePendingError();
    // Most payments are new, so one validator is asked first; only a positive answer has to be confirmed by others.
    if (hint?.state !== State.SETTLED) return false;
    return (await readSentPayment(validators, directory, institution, bytes))?.reason === 0;
  };
  let next = 0;
  const worker = async (): Promise<void> => {
    for (let at = next++; at < Math.min(payments.length, maxLookups); at = next++)
      if (await isExecuted(payments[at]!, at)) executed.add(at);
  };
  await Promise.all(Array.from({ length: LOOKUP_CONCURRENCY }, worker));
  return executed;
}

/**
 * Marks late payments that were already made as duplicates: a sender that gets "late" assumes that the payment failed,
 * and repeats it elsewhere. `withDates` is the file validated with its dates, `withoutDates` without them. Rejects with
 * `OutcomePendingError`.
 */
export async function markLateDuplicates(
  attempt: DuplicateQuery,
  withDates: ValidationResult,
  withoutDates: ValidationResult,
): Promise<ValidationResult> {
  if (withoutDates.kind === "refused") return withDates;
  const payments = withDates.kind === "checked" ? withDates.payments : [];
  const valid = new Set(payments.map(({ index }) => index));
  const late = withoutDates.payments.filter(({ index }) => !valid.has(index));
  const fileDeadline = withDates.kind === "refused" ? parseDateTime(attempt.transfer.group.expiry ?? "") : undefined;
  const deadlines = new Map(
    withDates.kind === "refused" ? [] : withDates.refused.map(({ index, deadline }) => [index, deadline]),
  );
  const deadlineOf = ({ index }: Payment) => deadlines.get(index) ?? fileDeadline;
  const first = await findDuplicates(attempt, late, MAX_LOOKUPS, deadlineOf);
  if (first.size === 0) return withDates;
  const executed = late.length > MAX_LOOKUPS ? await findDuplicates(attempt, late, late.length, deadlineOf) : first;
  const duplicates = new Set([...executed].map((at) => late[at]!.index));
  const [tooLate] = withDates.kind === "refused" ? withDates.findings : [];
  const refused =
    withDates.kind === "checked"
      ? withDates.refused
      : [...withoutDates.refused, ...late.map(({ index }) => ({ index, finding: tooLate! }))].sort(
          (one, other) => one.index - other.index,
        );
  return {
    ...withoutDates,
    payments,
    refused: refused.map((each) =>
      duplicates.has(each.index) ? { ...each, finding: duplicateFinding(each.index) } : each,
    ),
  };
}

const duplicateFinding = (index: number): Finding => ({
  code: "DU03",
  element: `CdtTrfTxInf[${index + 1}]/PmtId/UETR`,
  message: "the payment was made before",
});
