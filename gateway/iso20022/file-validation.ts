/**
 * Validates a file before anything is signed (docs/integration/gateway.md). A fault in the group header refuses the file; a fault
 * in a payment refuses that payment only.
 */

import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { mapSliced, type Work } from "../../lib/async/slices.ts";
import type { Decision } from "../../protocol/codec/decision-record.ts";
import type { FollowUpSequence } from "../../protocol/codec/follow-up.ts";
import { priorities, type RecordTerms } from "../../protocol/codec/record-types.ts";
import { type Currency, currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { checkHeaderSender, type Participants } from "./agent-routing.ts";
import type { GroupHeader, Transaction } from "./document.ts";
import { parseDate, parseDateTime } from "./field-validation.ts";
import { checkMarket } from "./market-profiles.ts";
import type { CreditTransfer } from "./message-type.ts";
import { idsAt } from "./message-type.ts";
import { parseDecimal, type Scaled, toMinorUnits } from "./money.ts";
import type { IdProfile } from "./payment-ids.ts";
import type { PrivateFields } from "./private-fields.ts";
import type { Finding, ReasonCode } from "./reason-codes.ts";
import { marketOf } from "./rulebook.ts";
import { checkTimes, type TimeContext, timeContextAt } from "./settlement-times.ts";

/** A payment that may be signed. */
export interface Payment extends RecordTerms {
  /** Position in the file, from 0. */
  readonly index: number;
  readonly uetr: string;
  /** The id derived from its second reference, a UUID. */
  readonly reference: string | undefined;
  readonly debtorAccount: number;
  readonly creditorAccount: number;
  /** Minor units. */
  readonly amount: bigint;
  /** ISO 4217 numeric. */
  readonly currency: number;
  /** yyyymmdd. */
  readonly valueDate: number;
  /** ms since the Unix epoch, after which the payment may not settle; undefined when only the file's expiry applies. */
  readonly expiry: number | undefined;
  readonly transaction: Transaction;
  /** Name of the market whose rules it follows. */
  readonly scheme?: string | undefined;
  /** What could not be checked, for the response. */
  readonly note?: string;
  /** Of an entry that waits for approval. */
  readonly heldFor?: PrivateFields["heldFor"];
  /** Present once a camt.007 has found its payment. Its record is then this decision. */
  readonly decision?: Decision | undefined;
  /** Present once a follow-up's original is found. `followUps`: how many of its kind that has had, unless forgotten. */
  readonly tie?:
    | {
        readonly sequence: FollowUpSequence;
        readonly fields: PrivateFields | undefined;
        readonly followUps?: number | undefined;
      }
    | undefined;
}

/** A payment that is refused, with its first fault. */
export interface RefusedPayment {
  readonly index: number;
  readonly finding: Finding;
  /** Deadline of a payment that came too late, ms since the Unix epoch. */
  readonly deadline?: number | undefined;
}

export type ValidationResult =
  | { readonly kind: "refused"; readonly findings: readonly Finding[] }
  | { readonly kind: "checked"; readonly payments: readonly Payment[]; readonly refused: readonly RefusedPayment[] };

/**
 * Validates a file that the institution with the BIC `sender` sent. `fits` says whether a payment's details fit a
 * private payload. Dates are checked against `now` (ms since the Unix epoch), or not at all without it.
 */
export function validateTransfer(...file: Parameters<typeof validateIncrementally>): ValidationResult {
  return runToCompletion(validateIncrementally(...file));
}

/** Like `validateTransfer`, but yields for cooperative scheduling. */
export function validateIncrementally(
  transfer: CreditTransfer,
  sender: string,
  participants: Participants,
  fits: (transaction: Transaction) => boolean = () => true,
  now?: number,
  { secondReference, profile, rulebook }: Omit<IdProfile, "bic"> = { secondReference: "TxId" },
): Work<ValidationResult> {
  const { group } = transfer;
  const context: Context = {
    transfer,
    group,
    bank: { bic: sender, secondReference, profile, rulebook },
    sender: participants.institution(sender),
    participants,
    fits,
    groupDate: group.settlementDate === undefined ? undefined : parseDate(group.settlementDate),
    times: timeContextAt(now),
    sum: 0n,
  };
  const check = (index: number) => checkTransaction(context, transfer.transactions[index]!, index);
  return mapSliced(transfer.transactions.length, check, (all) => {
    const findings = transfer.findings.length > 0 ? transfer.findings : checkGroup(context);
    if (findings.length > 0) return { kind: "refused", findings };
    if (all.every(isValid)) return { kind: "checked", payments: all, refused: [] };
    return { kind: "checked", payments: all.filter(isValid), refused: all.filter((one) => "finding" in one) };
  });
}

const isValid = (one: Payment | RefusedPayment): one is Payment => !("finding" in one);

interface Context {
  readonly transfer: CreditTransfer;
  readonly group: GroupHeader;
  readonly bank: IdProfile;
  readonly sender: number | undefined;
  readonly participants: Participants;
  readonly fits: (transaction: Transaction) => boolean;
  readonly groupDate: number | undefined;
  readonly times: TimeContext;
  /** Of the amounts so far, whatever their currencies; undefined once one is unreadable. */
  sum: Scaled | undefined;
}

/** Checks what the schema cannot express about a group header; all its required elements are present. */
function checkGroup(context: Context): Finding[] {
  const { group, transfer } = context;
  const wrongSender = checkHeaderSender(context.participants, context.sender, transfer.header.sender);
  const findings = wrongSender === undefined ? [] : [wrongSender];
  const addFinding = (code: ReasonCode, element: string, message: string): void => {
    findings.push({ code, element: `GrpHdr/${element}`, message });
  };

  const { paths } = transfer.type;
  if (transfer.transactions.length === 0)
    return [{ code: "CH21", element: paths.transaction, message: "the element is missing" }];
  // The other rules are about the group header of a pacs message, whose schema demands this element.
  if (group.settlementMethod === undefined) return findings;
  if (group.settlementMethod !== "CLRG")
    addFinding(
      "AG03",
      "SttlmInf/SttlmMtd",
      `${group.settlementMethod} is not supported here as a settlement method, only CLRG`,
    );
  if (group.expiry !== undefined && (parseDateTime(group.expiry) ?? 0) <= context.times.now)
    addFinding("TM01", "XpryDtTm", "the expiry has passed");
  const declared = Number(group.numberOfTransactions);
  const count = transfer.transactions.length;
  if (declared !== count) addFinding("AM18", "NbOfTxs", `the header says ${declared}, the file has ${count} payments`);
  checkSums(context, addFinding);
  if (group.instructingAgent !== undefined && context.participants.agent(group.instructingAgent) !== context.sender)
    addFinding("AGNT", "InstgAgt/FinInstnId", "the instructing agent is not the institution that sent the file");
  return findings;
}

type AddFinding = (code: ReasonCode, element: string, message: string) => void;

function checkSums({ group, transfer, sum }: Context, addFinding: AddFinding): void {
  // Payments with unreadable amounts are refused by themselves, but the correct sums are unknown then.
  if (sum === undefined) return;

  if (group.controlSum !== undefined && parseDecimal(group.controlSum) !== sum)
    addFinding("AM10", "CtrlSum", "the control sum is not the sum of the payments");
  if (group.totalAmount === undefined) return;
  const total = `Ttl${transfer.type.paths.amount}`;
  if (transfer.transactions.some(({ currency = "" }) => currency !== group.totalCurrency)) {
    addFinding("AM03", total, "the total is not in the currency of the payments");
  } else if (parseDecimal(group.totalAmount) !== sum) {
    addFinding("AM09", total, "the total is not the sum of the payments");
  }
}

type Amount = { readonly minor: bigint; readonly currency: Currency };

/** Checks one payment; the first fault is the one reported. */
function checkTransaction(context: Context, transaction: Transaction, index: number): Payment | RefusedPayment {
  const { group, transfer, bank } = context;
  const { type } = transfer;
  const refuse: Refuse = (code, element, message) => ({
    index,
    finding: { code, element: pathOf(transfer, index, element), message },
  });
  const amount =
    type.paths.amount === undefined ? undefined : readAmount(context, transaction, type.paths.amount, refuse);
  const schemaFinding = transaction.findings[0];
  if (schemaFinding !== undefined) return { index, finding: schemaFinding };

  if (amount !== undefined && "finding" in amount) return amount;
  const market = marketOf(bank, transfer, transaction);
  const rule = type.check?.(transaction, group) ?? checkMarket(market, transaction, transfer.transactions.length);
  if (rule !== undefined) return refuse(rule.code, rule.element, rule.message);
  if (!context.fits(transaction)) return refuse("CH16", "RmtInf", "the payment's details are too long");

  const { uetr, reference } = idsAt(bank, transfer, index);
  if (uetr === undefined) {
    const other = bank.secondReference === "none" ? "" : `, and ${bank.secondReference} too`;
    return refuse("CH21", "PmtId/UETR", `the element is missing${other}`);
  }

  const { settlementDate } = transaction;
  const valueDate = settlementDate === undefined ? context.groupDate : parseDate(settlementDate);
  if (valueDate === undefined)
    return refuse("CH21", type.paths.date, "neither the payment nor the group has a settlement date");
  const openDate = amount ? context.participants.openDate(context.times.now, amount.currency.numeric) : 0;
  const times = checkTimes(context.times, transfer, transaction, valueDate, market?.timeLimit, openDate);
  if ("code" in times) return { ...refuse(times.code, times.element, times.message), deadline: times.deadline };
  const route = type.route(context.participants, context.sender, transaction, amount?.currency.code);
  if ("code" in route)
    return refuse(route.code, route.code === "AM03" ? `${type.paths.amount}/@Ccy` : route.element, route.message);
  return {
    index,
    uetr,
    reference,
    debtorAccount: route.debtor,
    creditorAccount: route.creditor,
    amount: amount?.minor ?? 0n,
    currency: (amount?.currency ?? currencyOf(route.currency))?.numeric ?? 0,
    valueDate,
    type: type.recordType,
    scheme: market?.name,
    instant: market?.timeLimit !== undefined,
    priority: priorities.find((each) => each === transaction.priority),
    notBefore: times.notBefore,
    rejectAt: times.rejectAt,
    expiry: times.expiry,
    transaction,
  };
}

/** Returns the path of an element of the transaction at a position. One of the document's own header stays as it is. */
export function pathOf({ type: { paths } }: CreditTransfer, index: number, element: string): string {
  const isInHeader = element.split("/")[0] === paths.messageId.split("/")[0];
  return isInHeader ? element : `${paths.transaction}[${index + 1}]${element && "/"}${element}`;
}

type Refuse = (code: Finding["code"], element: string, message: string) => RefusedPayment;

const MAX_MINOR_UNITS = 2n ** 53n - 1n;

function readAmount(
  context: Context,
  transaction: Transaction,
  element: string,
  refuse: Refuse,
): Amount | RefusedPayment {
  const scaled = transaction.amount === undefined ? undefined : parseDecimal(transaction.amount);
  if (scaled === undefined) {
    context.sum = undefined;
    return refuse("AM12", element, "the amount cannot be read");
  }
  if (context.sum !== undefined) context.sum += scaled;
  const currency = currencyOf(transaction.currency ?? "");
  if (currency === undefined || currency.isFormer)
    return refuse("AM03", `${element}/@Ccy`, "there is no such currency");
  const minor = toMinorUnits(scaled, currency);
  if (minor === undefined)
    return refuse("CH20", element, `the amount is finer than the minor unit of ${currency.code}`);
  if (minor === 0n) return refuse("AM01", element, "the amount is zero");
  if (minor > MAX_MINOR_UNITS) return refuse("AM02", element, "the amount is above what can be settled at once");
  return { minor, currency };
}
