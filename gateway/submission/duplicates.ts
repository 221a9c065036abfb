/** Finds payments that were made before under another message id. */
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { askAny } from "../chain/client.ts";
import { settledBefore } from "../chain/message-lookup.ts";
import { agreedPayment } from "../http/status.ts";
import { parseDateTime } from "../iso20022/fields.ts";
import type { Finding } from "../iso20022/reasons.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import type { Checked, Payment } from "../iso20022/validate.ts";
import type { Attempt } from "./validate.ts";

/** Most payments of a file that are looked up on the chain, and how many at once. */
const MOST_LOOKED_FOR = 1_000;
const PARALLEL = 16;

/** Thrown while it is unknown whether a payment that is late now was made in time, or still will be. */
export class NotKnownYet extends Error {}

/**
 * Returns the positions of payments that were sent before under another message id and have settled or still will.
 * `deadlineOf` is for payments that are late now, and returns a time after which they can no longer settle, if there is
 * one: while one of them may still settle, this rejects with `NotKnownYet`.
 */
export async function executedBefore(
  { options, directory, institution, messageId }: Attempt,
  payments: readonly Payment[],
  most = MOST_LOOKED_FOR,
  deadlineOf?: (payment: Payment) => number | undefined,
): Promise<ReadonlySet<number>> {
  const { validators, intake } = options;
  const executed = new Set<number>();
  const isExecuted = async (payment: Payment, at: number): Promise<boolean> => {
    const { uetr } = payment;
    const told = intake.findByUetr(uetr);
    if (told?.institution === institution && told.messageId !== messageId && intake.isOpen(institution, told.messageId))
      return true;
    const bytes = uuidToBytes(uetr);
    const deadline = deadlineOf?.(payment);
    if (deadline !== undefined) {
      const settled = await settledBefore(validators, directory, institution, bytes, deadline, options.submitTimeout);
      if (settled === undefined) throw new NotKnownYet();
      return settled;
    }
    const hint = await askAny(validators, at, ({ client }) =>
      client.getPayment({ institution, uetr: bytes }, { timeoutMs: options.submitTimeout }),
    );
    if (deadlineOf && (hint?.state === State.PENDING || hint?.state === State.ORDERED)) throw new NotKnownYet();
    // Most payments are new, so one validator is asked first; only a positive answer has to be confirmed by others.
    if (hint?.state !== State.SETTLED) return false;
    return (await agreedPayment({ validators }, directory, institution, bytes))?.reason === 0;
  };
  let next = 0;
  const look = async (): Promise<void> => {
    for (let at = next++; at < Math.min(payments.length, most); at = next++)
      if (await isExecuted(payments[at]!, at)) executed.add(at);
  };
  await Promise.all(Array.from({ length: PARALLEL }, look));
  return executed;
}

/**
 * Marks late payments that were in fact made before as duplicates: a sender who is told "late" believes that the
 * payment was never made, and makes it again elsewhere. `inTime` is the file checked with its dates, `atAnyTime`
 * without them. Rejects with `NotKnownYet`.
 */
export async function withDuplicates(attempt: Attempt, inTime: Checked, atAnyTime: Checked): Promise<Checked> {
  if (atAnyTime.kind === "refused") return inTime;
  const payments = inTime.kind === "checked" ? inTime.payments : [];
  const fine = new Set(payments.map(({ index }) => index));
  const late = atAnyTime.payments.filter(({ index }) => !fine.has(index));
  const ofFile = inTime.kind === "refused" ? parseDateTime(attempt.transfer.group.expiry ?? "") : undefined;
  const deadlines = new Map(
    inTime.kind === "refused" ? [] : inTime.refused.map(({ index, deadline }) => [index, deadline]),
  );
  const deadlineOf = ({ index }: Payment) => deadlines.get(index) ?? ofFile;
  const first = await executedBefore(attempt, late, MOST_LOOKED_FOR, deadlineOf);
  if (first.size === 0) return inTime;
  const executed = late.length > MOST_LOOKED_FOR ? await executedBefore(attempt, late, late.length, deadlineOf) : first;
  const made = new Set([...executed].map((at) => late[at]!.index));
  const [tooLate] = inTime.kind === "refused" ? inTime.findings : [];
  const refused =
    inTime.kind === "checked"
      ? inTime.refused
      : [...atAnyTime.refused, ...late.map(({ index }) => ({ index, finding: tooLate! }))].sort(
          (one, other) => one.index - other.index,
        );
  return {
    ...atAnyTime,
    payments,
    refused: refused.map((each) => (made.has(each.index) ? { ...each, finding: madeBefore(each.index) } : each)),
  };
}

const madeBefore = (index: number): Finding => ({
  code: "DU03",
  element: `CdtTrfTxInf[${index + 1}]/PmtId/UETR`,
  message: "the payment was made before",
});
