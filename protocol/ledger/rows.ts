/**
 * Executes sheets. Each row is a message with one payment, signed by the delegate of its institution. It has the same
 * result as that message would, adds the same executed keys, and does not affect other rows. This is on the hot path,
 * like `transfers.ts`.
 */
import { bytesEqual, copyWords, toHex, viewOf } from "../codec/bytes.ts";
import { creditTransfer, namesOf, ofMany, type PaymentMessage, rowLength } from "../codec/payment-message.ts";
import { readRow, rowOffset } from "../codec/sheet.ts";
import type { InstitutionState } from "./chain-state.ts";
import { currencyOf } from "./currencies.ts";
import { columnOf } from "./key-column.ts";
import { messageHashKind, messageKeyKind } from "./key-kinds.ts";
import { leavesNothing, receiptCode } from "./receipts.ts";
import {
  amountAt,
  creditorWord,
  currencyAt,
  debtorWord,
  type Judged,
  judge,
  judged,
  move,
  recordWords,
  type TransferContext,
} from "./transfers.ts";
import type { ColumnKeys, ExecutedKeys, MessageOutcome } from "./types.ts";

const settled = receiptCode("settled");
const unknownInstitution = receiptCode("unknown-institution");
const repeatedMessage = receiptCode("repeated-message");
const badSignature = receiptCode("bad-signature");
const suspended = receiptCode("suspended");
const expired = receiptCode("expired");
const delegateLimit = receiptCode("delegate-limit");
const duplicatePayment = receiptCode("duplicate-payment");

/** The payments that an institution lets its delegate sign: limits in minor units, by ISO 4217 number. */
interface Delegation {
  /** Key of the delegate, hexadecimal. */
  readonly key: string;
  /** Sheets signed before this time are void, ms: naming a key again must not revive refused payments. */
  readonly since: number;
  readonly limits: ReadonlyMap<number, { readonly payment: number; readonly day: number }>;
}

/** Delegations by the institution's index; undefined if it has no delegate. */
export type Delegations = readonly (Delegation | undefined)[];

export function delegationsOf(institutions: readonly InstitutionState[]): Delegations {
  return institutions.map(({ delegate, delegatedAt = 0 }) => {
    if (!delegate) return undefined;
    const limits = delegate.limits.map(({ currency, perPaymentLimit, perDayLimit = Number.POSITIVE_INFINITY }) => {
      return [currencyOf(currency)?.numeric ?? 0, { payment: perPaymentLimit, day: perDayLimit }] as const;
    });
    return { key: delegate.key, since: delegatedAt, limits: new Map(limits) };
  });
}

export interface RowsContext extends TransferContext {
  /** Time of the block, ms. `expiryWindow`: how long after it a row may expire. */
  readonly time: number;
  readonly expiryWindow: number;
  /** As in the chain's rules. */
  readonly expiryFirst: boolean;
  readonly delegations: Delegations;
}

const words = rowLength / 4;
const institutionWord = rowOffset.institution / 4;
const expiryWord = rowOffset.expiry / 4;
/** Rows in one step, about a millisecond. */
const rowsAtOnce = 256;

/**
 * Executes the rows of a sheet whose signature is valid, and writes a code for each. `names`: 32 bytes for each row.
 * `position`: position of the first row in its block. Yields between steps, so that votes do not wait for a whole sheet.
 */
export function* transferRows(
  context: RowsContext,
  message: PaymentMessage,
  names: Uint8Array,
  position: number,
  codes: Uint8Array,
): Generator<void, void> {
  const { keys, height } = context;
  const row = recordWords(message);
  const rules = judged(context);
  const signed = { by: toHex(message.header.messageKey), at: message.header.expiry };
  const known = keysOf(keys, message.records, row, names);
  const transferRow = (i: number) => {
    const at = i * words;
    const isKnown = (row[at + institutionWord] as number) < context.delegations.length;
    let code = isKnown && wasRowExecuted(known, i) ? repeatedMessage : judgeRow(context, rules, signed, row, at);
    // A payment's key comes last, because only an executed payment may consume it.
    if (code === settled && !known.payments.add(i, height, position + i)) code = duplicatePayment;
    if (code === settled) {
      move(rules, context, row, at);
      const debtor = row[at + debtorWord] as number;
      rules.columns.dayDelegated[debtor] = (rules.columns.dayDelegated[debtor] as number) + amountAt(row, at);
      known.ids.add(i, height, position + i);
    } else if (!leavesNothing(code)) known.rejections.add(i, height, position + i);
    codes[i] = code;
  };
  for (let i = 0; i < codes.length; i++) {
    if (i > 0 && i % rowsAtOnce === 0) yield;
    transferRow(i);
  }
}

interface RowKeys {
  readonly payments: ColumnKeys;
  readonly ids: ColumnKeys;
  /** Names of rows that were rejected. */
  readonly rejections: ColumnKeys;
}

function keysOf(keys: ExecutedKeys, rows: Uint8Array, row: Uint32Array, names: Uint8Array): RowKeys {
  const institutions = new Uint32Array(row.length / words);
  for (let i = 0; i < institutions.length; i++) institutions[i] = row[i * words + institutionWord] as number;
  const inRows = { institutions, source: rows, stride: rowLength };
  const inNames = { institutions, source: names, stride: 32 };
  return {
    payments: columnOf(keys, { kind: creditTransfer, ...inRows, offset: 0 }),
    ids: columnOf(keys, { kind: creditTransfer | messageKeyKind, ...inRows, offset: rowOffset.messageKey }),
    rejections: columnOf(keys, { kind: creditTransfer | messageHashKind, ...inNames, offset: 0 }),
  };
}

/** Returns whether the row was executed before, in another sheet or as a message signed by its institution. */
const wasRowExecuted = ({ ids, rejections }: RowKeys, i: number): boolean =>
  ids.find(i) !== undefined || rejections.find(i) !== undefined;

/** Returns whether every row is in a block up to the keys' height, or has expired at this time. */
export function areRowsOver(keys: ExecutedKeys, message: PaymentMessage, time: number): boolean {
  const { header, records } = message;
  const known = keysOf(keys, records, recordWords(message), namesOf(message));
  for (let i = 0; i < header.count; i++)
    if (readRow(records, i).expiry > time && !wasRowExecuted(known, i)) return false;
  return true;
}

function judgeRow(
  context: RowsContext,
  rules: Judged,
  signed: { readonly by: string; readonly at: number },
  row: Uint32Array,
  at: number,
): number {
  const { delegations, time, expiryWindow, expiryFirst } = context;
  const institution = row[at + institutionWord] as number;
  if (institution >= delegations.length) return unknownInstitution;
  const delegation = delegations[institution];
  if (delegation?.key !== signed.by || signed.at < delegation.since) return badSignature;
  const expiry = (row[at + expiryWord + 1] as number) * 0x1_0000_0000 + (row[at + expiryWord] as number);
  const isExpired = expiry <= time || expiry > time + expiryWindow;
  if (context.suspended[institution] === 1 && !(isExpired && expiryFirst)) return suspended;
  if (isExpired) return expired;
  const code = judge(rules, institution, row, at);
  return code === settled && isAboveLimits(delegation, rules, row, at) ? delegateLimit : code;
}

function isAboveLimits({ limits }: Delegation, { columns, day }: Judged, row: Uint32Array, at: number): boolean {
  const limit = limits.get(currencyAt(row, at));
  const amount = amountAt(row, at);
  if (!limit || amount > limit.payment) return true;
  const debtor = row[at + debtorWord] as number;
  const signed = columns.day[debtor] === day ? (columns.dayDelegated[debtor] as number) : 0;
  return signed + amount > limit.day;
}

/** Length of a row's outcome in bytes. */
export const rowOutcomeLength = 72;
/** Offsets in a row's outcome, after its institution. */
export const outcomeOffset = { credited: 4, messageKey: 8, name: 40 } as const;

/**
 * Encodes each row's institution and creditor, for readers of settlements: institution u32, credited institution u32
 * (0xffffffff: none), messageKey 32, the row's name 32.
 */
export function rowOutcomes(
  message: PaymentMessage,
  names: Uint8Array,
  codes: Uint8Array,
  institutionOf: (account: number) => number,
): Uint8Array {
  const row = recordWords(message);
  const outcomes = new Uint8Array(rowOutcomeLength * codes.length);
  const [view, records, hashes] = [outcomes, message.records, names].map(viewOf) as [DataView, DataView, DataView];
  for (let i = 0; i < codes.length; i++) {
    const at = rowOutcomeLength * i;
    const credited = codes[i] === settled ? institutionOf(row[i * words + creditorWord] as number) : ofMany;
    view.setUint32(at, row[i * words + institutionWord] as number, true);
    view.setUint32(at + outcomeOffset.credited, credited, true);
    copyWords(records, i * rowLength + rowOffset.messageKey, view, at + outcomeOffset.messageKey, 8);
    copyWords(hashes, 32 * i, view, at + outcomeOffset.name, 8);
  }
  return outcomes;
}

/** Returns the outcome of the message that row `i` of a sheet stands for. */
export function outcomeOfRow(rows: Uint8Array, codes: Uint8Array, i: number): MessageOutcome {
  const bytes = rows.subarray(i * rowOutcomeLength, (i + 1) * rowOutcomeLength);
  const view = viewOf(bytes);
  const credited = view.getUint32(outcomeOffset.credited, true);
  return {
    institution: view.getUint32(0, true),
    messageKey: bytes.subarray(outcomeOffset.messageKey, outcomeOffset.name),
    messageHash: bytes.subarray(outcomeOffset.name),
    payments: 1,
    settled: codes[i] === settled ? 1 : 0,
    codes: codes.subarray(i, i + 1),
    creditors: credited === ofMany ? [] : [credited],
  };
}

/**
 * Returns whether a row with this code leaves its message open: anybody could have submitted the row, or the
 * institution has to sign the payment itself.
 */
export const saysNothing = (code: number): boolean => leavesNothing(code) || code === delegateLimit;

/**
 * Returns whether a block leaves a message open that is no sheet: any member could have put a copy with a false
 * signature there, and the institution's own may follow.
 */
export const isOpen = ({ rows, codes }: Pick<MessageOutcome, "rows" | "codes">): boolean =>
  !rows && leavesNothing(codes[0] as number);

/** Returns the outcomes of the messages that a block's message decides: itself, or those that its rows stand for. */
export function outcomesOf(message: MessageOutcome): readonly MessageOutcome[] {
  const { rows, codes } = message;
  if (!rows) return isOpen(message) ? [] : [message];
  const outcomes: MessageOutcome[] = [];
  for (let i = 0; i < codes.length; i++)
    if (!saysNothing(codes[i] as number)) outcomes.push(outcomeOfRow(rows, codes, i));
  return outcomes;
}

/** Returns the index of the row with this name, or else with this message key; −1 if none decides its outcome. */
export function findRowOutcome(
  { rows, codes }: Pick<MessageOutcome, "rows" | "codes">,
  sought: { readonly institution?: number; readonly messageKey?: Uint8Array; readonly name?: Uint8Array },
): number {
  if (!rows) return -1;
  const view = viewOf(rows);
  const { institution, messageKey, name } = sought;
  const at = name ? outcomeOffset.name : outcomeOffset.messageKey;
  const bytes = name ?? messageKey;
  if (!bytes) return -1;
  const first = viewOf(bytes).getUint32(0, true);
  for (let i = 0; i < codes.length; i++) {
    const start = i * rowOutcomeLength;
    if (view.getUint32(start + at, true) !== first || saysNothing(codes[i] as number)) continue;
    if (institution !== undefined && view.getUint32(start, true) !== institution) continue;
    if (bytesEqual(rows.subarray(start + at, start + at + 32), bytes)) return i;
  }
  return -1;
}
