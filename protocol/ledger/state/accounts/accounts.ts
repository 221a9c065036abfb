/**
 * Keeps settlement accounts (institution × currency) in flat arrays, with a Merkle tree over them. Each account is one
 * 64-byte leaf, and only leaves that a block touched are hashed again.
 */
import { bytesEqual, copyWords, readU64, viewOf, writeU64 } from "../../../codec/binary-reader-writer.ts";
import { hashChunks, mixedRoot } from "../../../codec/merkle.ts";
import {
  type AmountName,
  type FlagName,
  flagSettings,
  type LimitName,
  mapAmounts,
  mapFlags,
  mapLimits,
  moneySettings,
  type SettingName,
} from "./settings.ts";

/** An account's settings (`settings.ts`) as the ledger has them. Money is in minor units, and no limit is Infinity. */
type Settings = Readonly<Record<AmountName | LimitName, number> & { [Flag in FlagName]?: boolean | undefined }>;

export interface AccountFields extends Settings {
  readonly institution: number;
  /** ISO 4217 numeric code. */
  readonly currency: number;
  /** Minor units. May go down to −debitCap. */
  readonly balance: number;
  /** Business day of `dayTotal`: its date in days since the Unix epoch. */
  readonly day: number;
  /** Amount paid, held or queued on that day. */
  readonly dayTotal: number;
  /** Amount that the institution's delegate signed on that day, without rejected payments. */
  readonly dayDelegated: number;
}

/** A flag's column has 1 if it is on. */
type SettingColumns = Readonly<Record<AmountName | LimitName, Float64Array> & Record<FlagName, Uint8Array>>;

/** One array for each field of `AccountFields`. The arrays are longer than the number of accounts. */
export interface AccountColumns extends SettingColumns {
  readonly institution: Uint32Array;
  readonly currency: Uint16Array;
  readonly balance: Float64Array;
  readonly day: Uint32Array;
  readonly dayTotal: Float64Array;
  readonly dayDelegated: Float64Array;
  /** The part of the balance that holds reserve. `PendingTable` keeps it, and no leaf has it. */
  readonly held: Float64Array;
  /** The part of `held` that is for instant payments, likewise. */
  readonly heldForPayments: Float64Array;
  /** What is left of the reservations for urgent and for instant payments. `LiquidityTable` has them under its root. */
  readonly urgentLeft: Float64Array;
  readonly instantLeft: Float64Array;
}

export interface Accounts {
  readonly count: number;
  /** `open` may replace these arrays. */
  readonly columns: AccountColumns;
  /** Marks a leaf for the next `root`. */
  touch(index: number): void;
  open(fields: AccountFields): number;
  fields(index: number): AccountFields;
  /** Returns an account as of the newest root, without changes by the current block. */
  committed(index: number): AccountFields;
  /** Returns a copy of the first leaves as of the newest root. */
  committedLeaves(count: number): Uint8Array;
  /** Returns a copy of the leaves that the next `root` overwrites. */
  touchedLeaves(): { readonly indexes: Uint32Array; readonly before: Uint8Array };
  /** Hashes the touched leaves and returns the root, 32 bytes. */
  root(): Uint8Array;
}

/** Largest balance of any account, so that balances stay safe integers. */
export const maxBalance = Number.MAX_SAFE_INTEGER;

export function createAccounts(initial: readonly AccountFields[]): Accounts {
  let capacity = 16;
  while (capacity < initial.length) capacity *= 2;
  let count = 0;
  let columns = allocate(capacity);
  let leaves = new Uint8Array(64 * capacity);
  /** All levels, leaf hashes first. */
  let nodes = new Uint8Array((2 * capacity - 1) * 32);
  let dirty = new Uint8Array(capacity);
  let dirtyList: number[] = [];

  function touch(index: number): void {
    if (dirty[index]) return;
    dirty[index] = 1;
    dirtyList.push(index);
  }

  function grow(): void {
    const old = columns;
    capacity *= 2;
    columns = allocate(capacity);
    for (const key of Object.keys(columns) as (keyof AccountColumns)[]) columns[key].set(old[key]);
    const oldLeaves = leaves;
    leaves = new Uint8Array(64 * capacity);
    leaves.set(oldLeaves);
    nodes = new Uint8Array((2 * capacity - 1) * 32);
    dirty = new Uint8Array(capacity);
    dirtyList = [];
    for (let i = 0; i < capacity; i++) touch(i);
  }

  function open(fields: AccountFields): number {
    if (count === capacity) grow();
    const index = count++;
    setFields(columns, index, fields);
    touch(index);
    return index;
  }

  function root(): Uint8Array {
    if (dirtyList.length > 0) rehash();
    return mixedRoot(nodes.subarray(nodes.length - 32), count);
  }

  /** Updates the tree level by level, each with one call of the hashing library. */
  function rehash(): void {
    let level = Uint32Array.from(dirtyList).sort();
    const accounts = viewOf(leaves);
    for (const index of level) {
      dirty[index] = 0;
      if (index < count) writeFields(accounts, accountLength * index, fieldsOf(columns, index));
    }
    dirtyList = [];
    hashLevel(level, leaves, 0, nodes, 0);
    let from = 0;
    for (let width = capacity; width > 1; width /= 2) {
      level = parentsOf(level);
      const below = from;
      from += width * 32;
      hashLevel(level, nodes, below, nodes, from);
    }
  }

  for (let i = 0; i < capacity; i++) touch(i);
  for (const fields of initial) open(fields);
  return {
    get count() {
      return count;
    },
    get columns() {
      return columns;
    },
    touch,
    open,
    fields: (index) => fieldsOf(columns, index),
    committed(index) {
      const fields = readAccount(leaves.subarray(accountLength * index, accountLength * (index + 1)));
      if (!fields) throw new RangeError(`no root has account ${index}`);
      return fields;
    },
    committedLeaves: (first) => leaves.slice(0, accountLength * first),
    touchedLeaves: () => copyLeaves(leaves, Uint32Array.from(dirtyList)),
    root,
  };
}

function copyLeaves(leaves: Uint8Array, indexes: Uint32Array) {
  const before = new Uint8Array(accountLength * indexes.length);
  const from = viewOf(leaves);
  const to = viewOf(before);
  for (const [i, index] of indexes.entries()) copyWords(from, accountLength * index, to, accountLength * i, 16);
  return { indexes, before };
}

/** Returns the ascending indexes of the nodes above these, each once. */
function parentsOf(level: Uint32Array): Uint32Array<ArrayBuffer> {
  const parents = new Uint32Array(level.length);
  let count = 0;
  for (const index of level) if (count === 0 || parents[count - 1] !== index >> 1) parents[count++] = index >> 1;
  return parents.subarray(0, count);
}

/** Hashes the chunks with these indexes, which begin at `start`, to the nodes with the same indexes from `into` on. */
function hashLevel(indexes: Uint32Array, chunks: Uint8Array, start: number, nodes: Uint8Array, into: number): void {
  const { length } = indexes;
  const first = indexes[0] as number;
  const end = (indexes[length - 1] as number) + 1;
  // A large block changes nearly all accounts. To hash the few others again takes less time than to copy the changed.
  if (end - first <= 1.5 * length) {
    hashChunks(chunks.subarray(start + 64 * first, start + 64 * end), nodes.subarray(into + 32 * first));
    return;
  }
  const input = new Uint8Array(64 * length);
  const chunkView = viewOf(chunks);
  const inputView = viewOf(input);
  const nodeView = viewOf(nodes);
  for (let i = 0; i < length; i++) copyWords(chunkView, start + 64 * (indexes[i] as number), inputView, 64 * i, 16);
  const hashes = viewOf(hashChunks(input));
  for (let i = 0; i < length; i++) copyWords(hashes, 32 * i, nodeView, into + 32 * (indexes[i] as number), 8);
}

function allocate(capacity: number): AccountColumns {
  return {
    institution: new Uint32Array(capacity),
    currency: new Uint16Array(capacity),
    balance: new Float64Array(capacity),
    ...mapAmounts(() => new Float64Array(capacity)),
    ...mapLimits(() => new Float64Array(capacity)),
    ...mapFlags(() => new Uint8Array(capacity)),
    day: new Uint32Array(capacity),
    dayTotal: new Float64Array(capacity),
    dayDelegated: new Float64Array(capacity),
    held: new Float64Array(capacity),
    heldForPayments: new Float64Array(capacity),
    urgentLeft: new Float64Array(capacity),
    instantLeft: new Float64Array(capacity),
  };
}

function setFields(columns: AccountColumns, index: number, fields: AccountFields): void {
  columns.institution[index] = fields.institution;
  columns.currency[index] = fields.currency;
  columns.balance[index] = fields.balance;
  columns.day[index] = fields.day;
  columns.dayTotal[index] = fields.dayTotal;
  columns.dayDelegated[index] = fields.dayDelegated;
  changeSettings(columns, index, fields);
}

const settingNames = [...moneySettings, ...flagSettings];

/** Writes the settings that are given, and leaves the others. The caller has to `touch` the account. */
export function changeSettings(
  columns: AccountColumns,
  index: number,
  changes: { readonly [Name in SettingName]?: Settings[Name] | undefined },
): void {
  for (const name of settingNames) if (changes[name] !== undefined) columns[name][index] = Number(changes[name]);
}

/** Spells out each field, because it runs for every account that a block changes. */
function fieldsOf(columns: AccountColumns, index: number): AccountFields {
  return {
    institution: columns.institution[index] ?? 0,
    currency: columns.currency[index] ?? 0,
    balance: columns.balance[index] ?? 0,
    debitCap: columns.debitCap[index] ?? 0,
    perPaymentLimit: columns.perPaymentLimit[index] ?? 0,
    perDayLimit: columns.perDayLimit[index] ?? 0,
    day: columns.day[index] ?? 0,
    dayTotal: columns.dayTotal[index] ?? 0,
    dayDelegated: columns.dayDelegated[index] ?? 0,
    confirmInstant: columns.confirmInstant[index] === 1 || undefined,
    queue: columns.queue[index] === 1 || undefined,
    funding: columns.funding[index] === 1 || undefined,
  };
}

export const accountLength = 64;

/**
 * Writes the 64 bytes of an account's leaf: institution u32, currency u16, flags u16 (bit 0 negative balance, bit 1 no
 * payment limit, bit 2 no day limit, bit 3 confirmInstant, bit 4 queue, bit 5 funding), |balance| u64, debitCap u64,
 * limits u64 and u64, day u32, zero u32, dayTotal u64, dayDelegated u64.
 */
export function writeAccount(target: Uint8Array, fields: AccountFields): void {
  writeFields(viewOf(target), 0, fields);
}

function writeFields(view: DataView, at: number, fields: AccountFields): void {
  const finite = (limit: number) => (limit === Number.POSITIVE_INFINITY ? 0 : limit);
  const flags =
    (fields.balance < 0 ? 1 : 0) |
    (Number.isFinite(fields.perPaymentLimit) ? 0 : 2) |
    (Number.isFinite(fields.perDayLimit) ? 0 : 4) |
    (fields.confirmInstant ? 8 : 0) |
    (fields.queue ? 16 : 0) |
    (fields.funding ? 32 : 0);
  view.setUint32(at, fields.institution, true);
  view.setUint16(at + 4, fields.currency, true);
  view.setUint16(at + 6, flags, true);
  writeU64(view, at + 8, Math.abs(fields.balance));
  writeU64(view, at + 16, fields.debitCap);
  writeU64(view, at + 24, finite(fields.perPaymentLimit));
  writeU64(view, at + 32, finite(fields.perDayLimit));
  view.setUint32(at + 40, fields.day, true);
  writeU64(view, at + 48, fields.dayTotal);
  writeU64(view, at + 56, fields.dayDelegated);
}

/** Decodes an account of 64 bytes; undefined for anything that `writeAccount` would not write. */
export function readAccount(bytes: Uint8Array): AccountFields | undefined {
  const view = viewOf(bytes);
  const flags = view.getUint16(6, true);
  const numbers = [8, 16, 24, 32, 48, 56].map((offset) => readU64(view, offset) ?? Number.NaN);
  const [balance = 0, debitCap = 0, perPaymentLimit = 0, perDayLimit = 0, dayTotal = 0, dayDelegated = 0] = numbers;
  const fields = {
    institution: view.getUint32(0, true),
    currency: view.getUint16(4, true),
    balance: flags & 1 ? -balance : balance,
    debitCap,
    perPaymentLimit: flags & 2 ? Number.POSITIVE_INFINITY : perPaymentLimit,
    perDayLimit: flags & 4 ? Number.POSITIVE_INFINITY : perDayLimit,
    day: view.getUint32(40, true),
    dayTotal,
    dayDelegated,
    confirmInstant: (flags & 8) !== 0 || undefined,
    queue: (flags & 16) !== 0 || undefined,
    funding: (flags & 32) !== 0 || undefined,
  };
  if (numbers.some(Number.isNaN)) return undefined;
  const again = new Uint8Array(accountLength);
  writeAccount(again, fields);
  return bytesEqual(again, bytes) ? fields : undefined;
}
