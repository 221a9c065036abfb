/**
 * Compares returns with the payments that they return. The ledger does not: returns come long after it has forgotten
 * a payment, and a bank returns its own money.
 */

import { oncePerValidator, quorumRead } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { type PaymentRecord, readRecord, recordLength } from "../../protocol/codec/payment-message.ts";
import { isPending, isRejection, receiptOf } from "../../protocol/ledger/payments/receipt-codes.ts";
import {
  type GetPaymentResponse,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { archiveScope, type LookupScope } from "../chain/message-lookup.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import { keysOfOriginal } from "../iso20022/messages/camt056.ts";
import { keyOfOriginal } from "../iso20022/messages/pacs004.ts";
import { originalOf } from "../iso20022/original-payment.ts";
import { type Payment, pathOf, type ValidationResult } from "../iso20022/pacs008/validation.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { FileRecord } from "../store/file-record.ts";
import { forEachConcurrently } from "./reconciliation.ts";
import { type PaymentCheck, refusePayments } from "./refuse-payments.ts";

const UNKNOWN_ORIGINAL = "no original payment is known here, so the amount was not compared";
const REFUSALS = {
  AM09: ["RtrdIntrBkSttlmAmt", "the amount is above that of the original payment, or in another currency"],
  AG09: ["OrgnlUETR", "the original payment is still pending or was rejected, so there is nothing to return"],
} as const;

/** "pruned": it settled, but its record is not kept. "unpaid": it is pending or was rejected. */
type Original = PaymentRecord | "pruned" | "unpaid" | "unknown";

/**
 * Refuses the returns whose original has not settled, or that exceed it, alone or with earlier ones of the file, and
 * notes where none is known. Undefined without a quorum. A retry repeats the verdicts of `earlier`, since it must sign
 * the same messages.
 */
export async function checkReturns(
  scope: LookupScope,
  transfer: CreditTransfer,
  checked: ValidationResult,
  earlier: FileRecord | undefined,
): Promise<ValidationResult | undefined> {
  if (checked.kind === "refused") return checked;
  const originals = new Map<number, Original | undefined>();
  let hasQuorum = true;
  await forEachConcurrently(earlier ? [] : checked.payments, async (payment) => {
    const original = hasQuorum ? await findOriginal(scope, transfer, payment) : undefined;
    hasQuorum &&= original !== undefined;
    originals.set(payment.index, original);
  });
  if (!hasQuorum) return undefined;

  const returned = new Map<string, bigint>();
  const judge = ({ index, amount, currency }: Payment): keyof typeof REFUSALS | undefined => {
    const original = originals.get(index);
    const before = earlier?.payments[index]?.refused;
    if (original === "unpaid" || before?.code === "AG09") return "AG09";
    if (typeof original !== "object") return before?.code === "AM09" ? "AM09" : undefined;
    const key = `${original.debtor}/${toHex(original.uetr)}`;
    const sum = (returned.get(key) ?? 0n) + amount;
    if (currency !== original.currency || sum > original.amount) return "AM09";
    returned.set(key, sum);
    return undefined;
  };
  const check: PaymentCheck = (payment) => {
    const { index } = payment;
    const code = judge(payment);
    if (code) {
      const [element, message] = REFUSALS[code];
      return { code, element: pathOf(transfer, index, element), message };
    }
    if (earlier) return { ...payment, reference: earlier.payments[index]?.reference };
    return complete(payment, originals.get(index)!);
  };
  return runCooperatively(refusePayments(checked, check));
}

/** `OrgnlIntrBkSttlmAmt` is optional, so only the original may show that a return is of the whole amount. */
function complete(payment: Payment, original: Original): Payment {
  if (typeof original === "string") return { ...payment, note: UNKNOWN_ORIGINAL };
  return payment.amount < original.amount ? payment : { ...payment, reference: keyOfOriginal(payment.transaction) };
}

/** Finds the payment that the returning institution received from the return's receiver. */
async function findOriginal(scope: LookupScope, { group }: CreditTransfer, { transaction, creditorAccount }: Payment) {
  const sender = scope.directory.accounts.get(creditorAccount)!.institution;
  const { bic } = scope.directory.institutions.get(sender)!;
  const original = { ...originalOf(group, transaction), debtorAgent: transaction.creditorAgent };
  const secondReference = original.transactionId ? "TxId" : "EndToEndId";
  const { uetr, reference } = keysOfOriginal({ bic, secondReference }, { original });
  if (uetr === undefined) return "unknown";
  const byUetr = { sender, uetr: uuidToBytes(uetr) };
  let found = await readReceived(scope, byUetr);
  const archive = archiveScope(scope);
  // An archive that fails must not stop returns.
  if (typeof found === "string" && archive) found = better(found, (await readReceived(archive, byUetr)) ?? "unknown");
  if (typeof found !== "string" || original.uetr !== undefined || reference === undefined) return found;
  const byReference = await readReceived(scope, { sender, reference: uuidToBytes(reference) });
  return byReference && better(found, byReference);
}

/** An attempt that settled outranks any other under its keys. */
function better(a: Original, b: Original): Original {
  const rank = (one: Original) => (typeof one === "string" ? { unknown: 0, unpaid: 1, pruned: 2 }[one] : 3);
  return rank(b) > rank(a) ? b : a;
}

function verdictOf({ state, reason }: GetPaymentResponse): Original {
  if (isPending(reason)) return "unpaid";
  if (state !== State.SETTLED) return "unknown";
  if (reason === 0) return "pruned";
  // A duplicate, or a payment from before the duplicate window, may be a copy of one that settled.
  const name = receiptOf(reason)?.name;
  return isRejection(reason) && name !== "duplicate-payment" && name !== "forgotten-date" ? "unpaid" : "unknown";
}

/** Quorum read of a settled payment's record. Validators that lag or have pruned it do not outvote those that have it. */
async function readReceived(
  { validators, directory, institution, timeoutMs }: LookupScope,
  key: { readonly sender: number; readonly uetr?: Uint8Array; readonly reference?: Uint8Array },
): Promise<Original | undefined> {
  const ask = oncePerValidator((client) => client.getReceivedPayment({ institution, ...key }, { timeoutMs }));
  const recordAt = async (client: Validator["client"]) => {
    const { state, reason, record } = await ask(client);
    return state === State.SETTLED && reason === 0 && record.length === recordLength ? record : undefined;
  };
  const record = await quorumRead(validators, directory, recordAt, toHex);
  if (record !== undefined) return readRecord(record, 0);
  for (const verdict of ["pruned", "unpaid", "unknown"] as const) {
    const agrees = async (client: Validator["client"]) => verdictOf(await ask(client)) === verdict || undefined;
    if (await quorumRead(validators, directory, agrees, String)) return verdict;
  }
  return undefined;
}
