/** The type, flags and times of a payment record (docs/reference/formats.md, Payment record). */

/** By their number in a record. */
export const recordTypes = [
  "customer-transfer",
  "institution-transfer",
  "return",
  "liquidity-transfer",
  "notice",
  "accept",
  "reject",
  "cancel",
  "reorder",
  "liquidity-order",
] as const;
export type RecordType = (typeof recordTypes)[number];

/** The types that decide about a pending payment. `reorder` changes its priority or place, and the others end it. */
export type Verdict = "accept" | "reject" | "cancel" | "reorder";

export const isVerdict = (type: RecordType | undefined): type is Verdict =>
  type === "accept" || type === "reject" || type === "cancel" || type === "reorder";

/** The settlement priorities of ISO 20022, by their number in a record. A higher number goes first. */
export const priorities = ["NORM", "HIGH", "URGT"] as const;
export type Priority = (typeof priorities)[number];

/** How a record is executed. Decoding leaves out the fields that have their default. */
export interface RecordTerms {
  /** Absent: a customer transfer. */
  readonly type?: RecordType | undefined;
  /** Is never queued or scheduled, and is held if the credited account has `confirmInstant`. */
  readonly instant?: boolean | undefined;
  /** It goes before the payments of lower priority in its account's queue. Absent: `NORM`. */
  readonly priority?: Priority | undefined;
  /** Waits until the debtor's bank releases or rejects it. */
  readonly review?: boolean | undefined;
  /** The sender asks for its rejection, which then holds for every copy of the message. */
  readonly refused?: boolean | undefined;
  /** The message's id is kept for the whole horizon, because its file may have later dates than its records. */
  readonly keep?: boolean | undefined;
  /** In a message's first record: where funds are short, the message gets `not-covered` in place of a rejection. */
  readonly ifCovered?: boolean | undefined;
  /** Earliest settlement, whole seconds since the Unix epoch, within `recordTimeRange`. Absent or 0: none. */
  readonly notBefore?: number | undefined;
  /** The payment settles only in a block dated before this, in the same unit and range. Absent or 0: no such limit. */
  readonly rejectAt?: number | undefined;
  /**
   * Returns and notices have these three fields in place of the times. This is its place among the follow-ups of one
   * payment, up to `maxFollowUps`. Absent or 0: it is tied to none.
   */
  readonly number?: number | undefined;
  /** Its reason or status, as a position in `followUpCodes`. Absent or 0: none of those. */
  readonly codeIndex?: number | undefined;
  /** Below `occurrences`. Tells its original from other payments with the same id: see `FollowUpSequence`. */
  readonly occurrence?: number | undefined;
}

/**
 * Offsets in a record. A time has 20 bits: its low 8 in a byte, and its high 12 above an account's index. That keeps a
 * bundle entry at two chunks of the hash function.
 */
export const termsOffset = {
  priority: 33,
  flags: 34,
  notBefore: { low: 31, high: 16 },
  rejectAt: { low: 35, high: 20 },
} as const;
/** The bits of an account's index. No account has all of them. */
export const accountMask = 0xf_ffff;
export const recordFlag = { type: 0x0f, refused: 0x10, instant: 0x20, review: 0x40, keep: 0x80 } as const;
/** The bits of a currency's number, which has three digits. */
export const currencyMask = 0x3ff;
/** The bits of the currency's 16 that mean nothing. The ledger rejects a payment with any of them. */
export const unusedBits = 0xe000;
/** The bit of those 16 that stands for `ifCovered`. */
export const ifCoveredBit = 0x1000;
/** The priority has the two bits above the currency. This is their position in the byte at `termsOffset.priority`. */
const priorityShift = 2;

/** Sets the priority of the record at byte `start`, as a position in `priorities`. */
export function writePriority(view: DataView, start: number, priority: number): void {
  const others = view.getUint8(start + termsOffset.priority) & ~(3 << priorityShift);
  view.setUint8(start + termsOffset.priority, others | (priority << priorityShift));
}

/** Sets `ifCovered` in the record at byte `start`. */
export function writeIfCovered(view: DataView, start: number): void {
  view.setUint8(start + termsOffset.priority, view.getUint8(start + termsOffset.priority) | (ifCoveredBit >> 8));
}

/** A number and a code index have ten bits each. */
const numberBits = 10;
export const maxFollowUps = 2 ** numberBits - 1;
export const occurrences = 2 ** 20;

const returnType = recordTypes.indexOf("return");
const noticeType = recordTypes.indexOf("notice");
const isFollowUpType = (type: number): boolean => type === returnType || type === noticeType;

const daySeconds = 86_400;

/**
 * Returns the times, seconds since the Unix epoch, that a record with this date, yyyymmdd, can hold: about six days on
 * either side of its beginning. After Easter, a business day opens five days before its date.
 */
export function recordTimeRange(date: number): { readonly first: number; readonly last: number } {
  // A record may hold any number as its date, and the result must still be a time after the epoch.
  const year = Math.min(Math.max(Math.floor(date / 10_000), 1971), 9999);
  const zero = Date.UTC(year, (Math.floor(date / 100) % 100) - 1, date % 100) / 1_000 - 6 * daySeconds;
  return { first: zero + 1, last: zero + 0xf_ffff };
}

function encodeTime(date: number, seconds = 0): number {
  if (seconds === 0) return 0;
  const { first, last } = recordTimeRange(date);
  if (Number.isInteger(seconds) && seconds >= first && seconds <= last) return seconds - first + 1;
  throw new RangeError(`a record dated ${date} cannot hold the time ${seconds}`);
}

type TimeOffsets = (typeof termsOffset)["notBefore" | "rejectAt"];

function writeTime(view: DataView, start: number, { low, high }: TimeOffsets, time: number): void {
  view.setUint8(start + low, time);
  view.setUint32(start + high, view.getUint32(start + high, true) | ((time >>> 8) << 20), true);
}

const readTime = (view: DataView, start: number, { low, high }: TimeOffsets): number =>
  ((view.getUint32(start + high, true) >>> 20) << 8) | view.getUint8(start + low);

function encodeFollowUp({ notBefore, rejectAt, number = 0, codeIndex = 0, occurrence = 0 }: RecordTerms): number {
  if (notBefore || rejectAt || Math.max(number, codeIndex) > maxFollowUps || occurrence >= occurrences)
    throw new RangeError(`a follow-up has no times, and a number of at most ${maxFollowUps}`);
  return (codeIndex << numberBits) | number;
}

/** Returns whether the record at byte `start` is a follow-up with a number, which a refused one never has. */
export const isNumberedAt = (view: DataView, start: number): boolean =>
  isFollowUpType(view.getUint8(start + termsOffset.flags) & (recordFlag.type | recordFlag.refused)) &&
  (readTime(view, start, termsOffset.notBefore) & maxFollowUps) !== 0;

/** Completes the record at byte `start`, after its other fields. Throws `RangeError` for terms that it cannot hold. */
export function writeTerms(view: DataView, start: number, date: number, terms: RecordTerms): void {
  const type = terms.type ? recordTypes.indexOf(terms.type) : 0;
  const flags = (terms.instant ? recordFlag.instant : 0) | (terms.review ? recordFlag.review : 0);
  const finality = (terms.refused ? recordFlag.refused : 0) | (terms.keep ? recordFlag.keep : 0);
  view.setUint8(start + termsOffset.flags, type | flags | finality);
  if (terms.priority) writePriority(view, start, priorities.indexOf(terms.priority));
  if (terms.ifCovered) writeIfCovered(view, start);
  const first = isFollowUpType(type) ? encodeFollowUp(terms) : encodeTime(date, terms.notBefore);
  const second = isFollowUpType(type) ? (terms.occurrence ?? 0) : encodeTime(date, terms.rejectAt);
  writeTime(view, start, termsOffset.notBefore, first);
  writeTime(view, start, termsOffset.rejectAt, second);
}

/** Returns undefined if all terms have their default. */
export function readTerms(view: DataView, start: number, date: number): RecordTerms | undefined {
  const flags = view.getUint8(start + termsOffset.flags);
  const notBefore = readTime(view, start, termsOffset.notBefore);
  const rejectAt = readTime(view, start, termsOffset.rejectAt);
  const priority = (view.getUint8(start + termsOffset.priority) >> priorityShift) & 3;
  const ifCovered = view.getUint8(start + termsOffset.priority) & (ifCoveredBit >> 8);
  if ((flags | priority | ifCovered | notBefore | rejectAt) === 0) return undefined;
  const terms: { -readonly [Field in keyof RecordTerms]: RecordTerms[Field] } = {};
  if (flags & recordFlag.type) terms.type = recordTypes[flags & recordFlag.type];
  if (flags & recordFlag.instant) terms.instant = true;
  if (priority) terms.priority = priorities[priority];
  if (flags & recordFlag.review) terms.review = true;
  if (flags & recordFlag.refused) terms.refused = true;
  if (flags & recordFlag.keep) terms.keep = true;
  if (ifCovered) terms.ifCovered = true;
  if (isFollowUpType(flags & recordFlag.type)) {
    if (notBefore & maxFollowUps) terms.number = notBefore & maxFollowUps;
    if (notBefore >> numberBits) terms.codeIndex = notBefore >> numberBits;
    if (rejectAt > 0) terms.occurrence = rejectAt;
    return terms;
  }
  if (notBefore > 0) terms.notBefore = recordTimeRange(date).first + notBefore - 1;
  if (rejectAt > 0) terms.rejectAt = recordTimeRange(date).first + rejectAt - 1;
  return terms;
}
