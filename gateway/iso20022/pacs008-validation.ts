/**
 * Validates a file before anything is signed (docs/integration/gateway.md). A fault in the group header refuses the file; a fault
 * in a payment refuses that payment only.
 */
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { type Currency, currencyOf } from "../../protocol/ledger/currencies.ts";
import { checkHeaderSender, type Participants, routePayment } from "./agent-routing.ts";
import { checkCrossElementRules } from "./cross-element-rules.ts";
import { daysOf, endOfDate, formatDate, parseDate, parseDateTime } from "./field-validation.ts";
import { checkProfile, profileOf, type TimeLimit } from "./market-profiles.ts";
import { parseDecimal, type Scaled, toMinorUnits } from "./money.ts";
import type { CreditTransfer, GroupHeader, Transaction } from "./pacs008-types.ts";
import { keysOf, type SecondReference } from "./payment-keys.ts";
import type { Finding, ReasonCode } from "./reason-codes.ts";

/** A payment that may be signed. */
export interface Payment {
  /** Position in the file, from 0. */
  readonly index: number;
  readonly uetr: string;
  /** The key derived from its second reference, a UUID. */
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
}

/** A payment that is refused, with its first fault. */
export interface RefusedPayment {
  readonly index: number;
  readonly finding: Finding;
  /** Deadline of a payment that came too late, ms since the Unix epoch. */
  readonly deadline?: number;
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
export function* validateIncrementally(
  transfer: CreditTransfer,
  sender: string,
  participants: Participants,
  fits: (transaction: Transaction) => boolean = () => true,
  now?: number,
  secondReference: SecondReference = "TxId",
): Generator<void, ValidationResult> {
  const { group } = transfer;
  const context: Context = {
    transfer,
    group,
    senderBic: sender,
    sender: participants.institution(sender),
    participants,
    fits,
    groupDate: group.settlementDate === undefined ? undefined : parseDate(group.settlementDate),
    dates: new Map(),
    now: now ?? 0,
    latest: now === undefined ? Number.POSITIVE_INFINITY : now + MAX_CLOCK_SKEW_MS,
    days: now === undefined ? [0, Number.POSITIVE_INFINITY] : daysOf(now),
    sums: [],
    unreadableAmounts: 0,
    secondReference,
  };
  const payments: Payment[] = [];
  const refused: RefusedPayment[] = [];
  for (const [index, transaction] of transfer.transactions.entries()) {
    const outcome = checkTransaction(context, transaction, index);
    if ("finding" in outcome) refused.push(outcome);
    else payments.push(outcome);
    yield;
  }
  const findings = transfer.findings.length > 0 ? transfer.findings : checkGroup(context);
  if (findings.length > 0) return { kind: "refused", findings };
  return { kind: "checked", payments, refused };
}

interface Sum {
  readonly currency: string;
  total: Scaled;
}

interface Context {
  readonly transfer: CreditTransfer;
  readonly group: GroupHeader;
  readonly senderBic: string;
  readonly sender: number | undefined;
  readonly participants: Participants;
  readonly fits: (transaction: Transaction) => boolean;
  readonly groupDate: number | undefined;
  readonly secondReference: SecondReference;
  readonly dates: Map<string, number | undefined>;
  readonly now: number;
  /** The latest time that a time stamp may name, ms: a later one comes from a wrong clock or a missing time zone. */
  readonly latest: number;
  /** The days on which a payment may settle, yyyymmdd. */
  readonly days: readonly [first: number, last: number];
  readonly sums: Sum[];
  /** Number of payments with unreadable amounts; with any, the sums cannot be checked. */
  unreadableAmounts: number;
}

/** How far a bank's clock may be ahead of this one, ms. An instant payment can gain that much time. */
const MAX_CLOCK_SKEW_MS = 1_000;

/** Checks what the schema cannot express about a group header; all its required elements are present. */
function checkGroup(context: Context): Finding[] {
  const { group, transfer } = context;
  const wrongSender = checkHeaderSender(context.participants, context.sender, transfer.header.sender);
  const findings = wrongSender === undefined ? [] : [wrongSender];
  const addFinding = (code: ReasonCode, element: string, message: string): void => {
    findings.push({ code, element: `GrpHdr/${element}`, message });
  };

  if (group.messageId?.trim() === "") addFinding("CH16", "MsgId", "the message id is empty");
  if (group.settlementMethod !== "CLRG")
    addFinding(
      "AG03",
      "SttlmInf/SttlmMtd",
      `${group.settlementMethod} is not supported here as a settlement method, only CLRG`,
    );
  if (group.expiry !== undefined && (parseDateTime(group.expiry) ?? 0) <= context.now)
    addFinding("TM01", "XpryDtTm", "the expiry has passed");
  const [declared, count] = [Number(group.numberOfTransactions), transfer.transactions.length];
  if (declared !== count) addFinding("AM18", "NbOfTxs", `the header says ${declared}, the file has ${count} payments`);
  checkSums(context, addFinding);
  if (group.instructingAgent !== undefined && context.participants.agent(group.instructingAgent) !== context.sender)
    addFinding("AGNT", "InstgAgt/FinInstnId", "the instructing agent is not the institution that sent the file");
  return findings;
}

type AddFinding = (code: ReasonCode, element: string, message: string) => void;

function checkSums(context: Context, addFinding: AddFinding): void {
  const { group, sums } = context;
  // Payments with unreadable amounts are refused by themselves, but the correct sums are unknown then.
  if (context.unreadableAmounts > 0) return;

  const sum = sums.reduce((all, { total: one }) => all + one, 0n);
  if (group.controlSum !== undefined && parseDecimal(group.controlSum) !== sum)
    addFinding("AM10", "CtrlSum", "the control sum is not the sum of the payments");
  if (group.totalAmount === undefined) return;
  if (sums.length !== 1 || sums[0]!.currency !== group.totalCurrency) {
    addFinding("AM03", "TtlIntrBkSttlmAmt", "the total is not in the currency of the payments");
  } else if (parseDecimal(group.totalAmount) !== sum) {
    addFinding("AM09", "TtlIntrBkSttlmAmt", "the total is not the sum of the payments");
  }
}

type Amount = { readonly minor: bigint; readonly currency: Currency };

/** Checks one payment; the first fault is the one reported. */
function checkTransaction(context: Context, transaction: Transaction, index: number): Payment | RefusedPayment {
  const refuse = (code: ReasonCode, element: string, message: string): RefusedPayment => ({
    index,
    finding: {
      code,
      element: element.startsWith("GrpHdr/") ? element : `CdtTrfTxInf[${index + 1}]/${element}`,
      message,
    },
  });
  const amount = readAmount(context, transaction, refuse);
  const [schemaFinding] = transaction.findings;
  if (schemaFinding !== undefined) return { index, finding: schemaFinding };

  if ("finding" in amount) return amount;
  const { group, transfer } = context;
  const profile = profileOf(group, transaction);
  const rule = checkCrossElementRules(transaction) ?? checkProfile(profile, transaction, transfer.transactions.length);
  if (rule !== undefined) return refuse(rule.code, rule.element, rule.message);
  if (!context.fits(transaction)) return refuse("CH16", "RmtInf", "the payment's details are too long");

  const { senderBic: bic, secondReference } = context;
  const { uetr, reference } = keysOf({ bic, secondReference }, transaction);
  if (uetr === undefined) {
    const other = secondReference === "none" ? "" : `, and ${secondReference} too`;
    return refuse("CH21", "PmtId/UETR", `the element is missing${other}`);
  }

  const valueDate = dateOf(context, transaction.settlementDate);
  if (valueDate === undefined)
    return refuse("CH21", "IntrBkSttlmDt", "neither the payment nor the group has a settlement date");
  const [first, last] = context.days;
  if (valueDate > last)
    return refuse("DT04", "IntrBkSttlmDt", "the date is in the future, and payments are not kept until then");
  if (valueDate < first)
    return { ...refuse("DT05", "IntrBkSttlmDt", "the date has passed"), deadline: endOfDate(valueDate) };
  const { earliestTime } = transaction;
  if (earliestTime !== undefined && timeOn(valueDate, earliestTime) > context.latest)
    return refuse("DT04", "SttlmTmReq/FrTm", "the time is in the future, and payments are not kept until then");
  const timer = profile?.timeLimit && timerOf(profile.timeLimit, group, transaction);
  if (timer !== undefined && timer.start > context.latest)
    return refuse("DT04", timer.element, "the time stamp is in the future: check the clock and the time zone");
  const deadline = deadlineOf(transaction, timer, valueDate);
  if (deadline !== undefined && deadline.time <= context.now)
    return { ...refuse("TM01", deadline.element, deadline.passed), deadline: deadline.time };
  const accounts = routePayment(context.participants, context.sender, transaction, amount.currency.code);
  if ("code" in accounts) return refuse(accounts.code, accounts.element, accounts.message);
  return {
    index,
    uetr,
    reference,
    debtorAccount: accounts.debtor,
    creditorAccount: accounts.creditor,
    amount: amount.minor,
    currency: amount.currency.numeric,
    valueDate,
    expiry: deadline?.time,
    transaction,
  };
}

type Refuse = (code: ReasonCode, element: string, message: string) => RefusedPayment;

const MAX_MINOR_UNITS = 2n ** 53n - 1n;

function readAmount(context: Context, transaction: Transaction, refuse: Refuse): Amount | RefusedPayment {
  const scaled = transaction.amount === undefined ? undefined : parseDecimal(transaction.amount);
  if (scaled === undefined) {
    context.unreadableAmounts += 1;
    return refuse("AM12", "IntrBkSttlmAmt", "the amount cannot be read");
  }
  addToSums(context.sums, transaction.currency ?? "", scaled);
  const currency = currencyOf(transaction.currency ?? "");
  if (currency === undefined || currency.isFormer)
    return refuse("AM03", "IntrBkSttlmAmt/@Ccy", "there is no such currency");
  const minor = toMinorUnits(scaled, currency);
  if (minor === undefined)
    return refuse("CH20", "IntrBkSttlmAmt", `the amount is finer than the minor unit of ${currency.code}`);
  if (minor === 0n) return refuse("AM01", "IntrBkSttlmAmt", "the amount is zero");
  if (minor > MAX_MINOR_UNITS)
    return refuse("AM02", "IntrBkSttlmAmt", "the amount is above what can be settled at once");
  return { minor, currency };
}

function addToSums(sums: Sum[], currency: string, amount: Scaled): void {
  for (const sum of sums) {
    if (sum.currency !== currency) continue;
    sum.total += amount;
    return;
  }
  // Real files have a handful of currencies; in a hostile one, those beyond the 63rd share a slot.
  if (sums.length < 64) sums.push({ currency, total: amount });
  else sums[63]!.total += amount;
}

interface Deadline {
  /** ms since the Unix epoch. */
  readonly time: number;
  /** The element that sets the deadline. */
  readonly element: string;
  readonly passed: string;
}

/** Returns a time of day on a date (yyyymmdd) in ms since the Unix epoch. */
const timeOn = (date: number, time: string): number => parseDateTime(`${formatDate(date)}T${time}`) ?? 0;

/** Returns the earliest of the times after which a payment may not settle. */
function deadlineOf(transaction: Transaction, timer: Timer | undefined, valueDate: number): Deadline | undefined {
  const { expiry, rejectionTime } = transaction;
  const deadlines: Deadline[] = [];
  const add = (element: string, time: number, passed = "the time has passed") =>
    void deadlines.push({ element, time, passed });
  if (expiry !== undefined) add("XpryDtTm", parseDateTime(expiry) ?? 0);
  if (rejectionTime !== undefined) add("SttlmTmReq/RjctTm", timeOn(valueDate, rejectionTime));
  if (timer !== undefined)
    add(
      timer.element,
      timer.start + timer.ms,
      `an instant payment must settle within ${timer.ms / 1_000} s of this time, and that has passed`,
    );
  return deadlines.sort((one, other) => one.time - other.time)[0];
}

/** An instant payment's time limit of `ms`, from `start` (ms since the Unix epoch), the time stamp in `element`. */
type Timer = { readonly element: string; readonly start: number; readonly ms: number };

function timerOf({ from, ms }: TimeLimit, { creationTime = "" }: GroupHeader, { acceptanceTime }: Transaction): Timer {
  return from === "acceptance" && acceptanceTime !== undefined
    ? { element: "AccptncDtTm", start: parseDateTime(acceptanceTime) ?? 0, ms }
    : { element: "GrpHdr/CreDtTm", start: parseDateTime(creationTime) ?? 0, ms };
}

function dateOf(context: Context, text: string | undefined): number | undefined {
  if (text === undefined) return context.groupDate;
  const { dates } = context;
  if (dates.has(text)) return dates.get(text);
  const date = parseDate(text);
  if (dates.size < 1024) dates.set(text, date);
  return date;
}
