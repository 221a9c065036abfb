/**
 * Executes bundles. Each entry is a message with one payment, signed by the delegate of its institution. It has the
 * same result as that message would, adds the same remembered ids, and does not affect other entries. This is on the hot
 * path, like `transfers.ts`.
 */

import { copyWords, matchesAt, toHex, viewOf } from "../../codec/binary-reader-writer.ts";
import { entryOffset, readEntry, readEntryFields } from "../../codec/payment-bundle.ts";
import { creditTransfer, entryLength, multipleInstitutions, type PaymentMessage } from "../../codec/payment-message.ts";
import { type Fence, isFenced } from "../../netting/fence.ts";
import { currencyOf } from "../state/accounts/currencies.ts";
import type { InstitutionState } from "../state/chain-state.ts";
import { consumesMessageId, consumesNoId, isPending, isReceived, receiptCode } from "../state/receipt-codes.ts";
import { usesOnlyNumber } from "../state/remembered-ids/follow-up-numbers.ts";
import type { KeptIds } from "../state/remembered-ids/kept-ids.ts";
import { messageIdKind } from "../state/remembered-ids/kinds.ts";
import { openIdColumn } from "../state/remembered-ids/lookup.ts";
import { openPaymentColumns, type PaymentColumns } from "../state/remembered-ids/payment-ids.ts";
import type { ColumnIds, RememberedIds } from "../state/remembered-ids/store.ts";
import { beyondHorizon, keptDateOf } from "./id-lifetime.ts";
import type { MessageOutcome } from "./message-outcome.ts";
import { admitPending, applyDecision } from "./pending/execution.ts";
import {
  amountAt,
  creditorAt,
  currencyAt,
  debtorAt,
  decodeAt,
  isCustomerTransferAt,
  isDecisionAt,
  isIfCoveredAt,
  isRequestAt,
  isShortOfFunds,
  type ValidationInputs,
  validatePayment,
} from "./rules.ts";
import { recordsOfEntry } from "./shares/demand.ts";
import type { ShareMeter } from "./shares/meter.ts";
import { hasTakenNumber } from "./taken-numbers.ts";
import { applyTransfer, findDuplicate, recordWords, type TransferContext } from "./transfers.ts";

const settled = receiptCode("settled");
const unknownInstitution = receiptCode("unknown-institution");
const repeatedMessage = receiptCode("repeated-message");
const badSignature = receiptCode("bad-signature");
const expired = receiptCode("expired");
const delegateLimit = receiptCode("delegate-limit");
const fenced = receiptCode("fenced");
const notHome = receiptCode("not-home");
const shareFull = receiptCode("share-full");
const numberTaken = receiptCode("number-taken");
const notCovered = receiptCode("not-covered");
const held = receiptCode("held");
const applied = receiptCode("applied");

/** The payments that an institution lets its delegate sign: limits in minor units, by ISO 4217 number. */
interface Delegation {
  /** Key of the delegate, hexadecimal. */
  readonly key: string;
  /** Bundles signed before this time are void, ms: naming a key again must not revive refused payments. */
  readonly since: number;
  readonly decides: boolean;
  readonly limits: ReadonlyMap<number, { readonly payment: number; readonly day: number }>;
}

/** Delegations by the institution's index; undefined if it has no delegate. */
export type Delegations = readonly (Delegation | undefined)[];

export function delegationsOf(institutions: readonly InstitutionState[]): Delegations {
  /** One string for equal keys. */
  const shared = new Map(institutions.map(({ delegate }) => [delegate?.key, delegate?.key]));
  return institutions.map(({ delegate, delegatedAt = 0 }) => {
    if (!delegate) return undefined;
    const limits = delegate.limits.map(({ currency, perPaymentLimit, perDayLimit = Number.POSITIVE_INFINITY }) => {
      return [currencyOf(currency)?.numeric ?? 0, { payment: perPaymentLimit, day: perDayLimit }] as const;
    });
    return {
      key: shared.get(delegate.key) ?? delegate.key,
      since: delegatedAt,
      decides: delegate.decides === true,
      limits: new Map(limits),
    };
  });
}

export interface EntriesContext extends TransferContext {
  /** How long after the block's time an entry may expire, ms. */
  readonly expiryWindow: number;
  readonly delegations: Delegations;
  readonly keptIds: KeptIds;
  readonly meter: ShareMeter;
  /** By the institution's index; undefined if it has no netting writer. */
  readonly fences: readonly (Fence | undefined)[];
}

const words = entryLength / 4;
const institutionWord = entryOffset.institution / 4;
const tokenWord = entryOffset.fencingToken / 4;
const expiryWord = entryOffset.expiry / 4;
/** Entries in one step, about a millisecond. */
const entriesPerStep = 256;

/**
 * Executes the entries of a bundle whose signature is valid, and writes a code for each. `entryHashes`: 32 bytes each.
 * `position`: that of the first entry in its block. Yields between steps, so that votes do not wait for a whole bundle.
 */
export function* transferEntries(
  context: EntriesContext,
  message: PaymentMessage,
  entryHashes: Uint8Array,
  position: number,
  codes: Uint8Array,
): Generator<void, void> {
  const { ids, keptIds, height, rules, meter } = context;
  const entry = recordWords(message);
  // A bundle has no id, so this field of its header holds the key that signed it.
  const signer = toHex(message.header.messageIdHash);
  // The delegations' own string, so that each entry compares a reference instead of 64 characters.
  const by = context.delegations.find((each) => each?.key === signer)?.key ?? signer;
  const signed = { by, at: message.header.expiry };
  const known = idsOf(ids, message, entry);
  const transferEntry = (i: number) => {
    const at = i * words;
    const sender = entry[at + institutionWord] as number;
    const isKnown = sender < context.delegations.length;
    const idAt = i * entryLength + entryOffset.messageIdHash;
    const isRepeated = isKnown && (wasEntryExecuted(known, i) || keptIds.find(sender, message.records, idAt));
    const keptDate = keptDateOf(rules, entry, at, at + 1);
    let code = isRepeated ? repeatedMessage : validateEntry(context, rules, signed, entry, at);
    if (keptDate === beyondHorizon && consumesMessageId(code)) code = receiptCode("beyond-horizon");
    if (consumesMessageId(code) && hasTakenNumber(context, sender, known.payments, i, i + 1)) code = numberTaken;
    const records = recordsOfEntry(sender, entry, at, keptDate);
    if (consumesMessageId(code) && meter.findShortage(records)) code = shareFull;
    if (code === applied) code = applyDecision(context, sender, decodeAt(entry, at), true);
    // A payment that has settled is a duplicate before anything else, but only its institution is told so.
    else if (consumesMessageId(code)) code = findDuplicate(context, known.payments, sender, i) || code;
    if (isShortOfFunds(code) && isIfCoveredAt(entry, at)) code = notCovered;
    if (isReceived(code)) {
      known.payments.use(i, height, position + i, code);
      applyTransfer(context, entry, at, code);
    } else if (isPending(code))
      code = admitPending(context, decodeAt(entry, at), code, envelopeOf(message, entryHashes, i, position + i));
    if (usesOnlyNumber(known.payments.view, i * entryLength, code)) known.payments.useNumber(i, height, position + i);
    if (code === settled || isPending(code)) {
      const debtor = debtorAt(entry, at);
      const sum = (rules.columns.dayDelegated[debtor] as number) + amountAt(entry, at);
      rules.columns.dayDelegated[debtor] = Math.min(sum, Number.MAX_SAFE_INTEGER);
    }
    if (consumesMessageId(code)) {
      known.messageIds.insert(i, height, position + i, code === settled ? 0 : 1);
      if (keptDate > 0)
        keptIds.keep(sender, message.records.subarray(idAt), keptDate, height, code === settled ? 0 : 1);
      meter.executed(records);
    }
    codes[i] = code;
  };
  for (let i = 0; i < codes.length; i++) {
    if (i > 0 && i % entriesPerStep === 0) yield;
    transferEntry(i);
  }
}

function envelopeOf({ header: { zone }, records }: PaymentMessage, hashes: Uint8Array, i: number, position: number) {
  const { messageIdHash, institution: sender, expiry } = readEntryFields(records.subarray(i * entryLength));
  const message = hashes.subarray(32 * i, 32 * i + 32);
  return { sender, messageIdHash, expiry, zone, delegated: true, message, index: 0, position };
}

interface EntryIds {
  readonly payments: PaymentColumns;
  readonly messageIds: ColumnIds;
}

function idsOf(ids: RememberedIds, message: PaymentMessage, entry: Uint32Array): EntryIds {
  const institutions = new Uint32Array(entry.length / words);
  for (let i = 0; i < institutions.length; i++) institutions[i] = entry[i * words + institutionWord] as number;
  const inEntries = { institutions, source: message.records, stride: entryLength };
  return {
    payments: openPaymentColumns(ids, message, institutions),
    messageIds: openIdColumn(ids, {
      kind: creditTransfer | messageIdKind,
      ...inEntries,
      offset: entryOffset.messageIdHash,
    }),
  };
}

/** Returns whether the entry was executed before, in another bundle or as a message signed by its institution. */
const wasEntryExecuted = ({ messageIds }: EntryIds, i: number): boolean => messageIds.find(i) !== undefined;

/** Returns whether every entry is in a block up to the ids' height, or has expired at this time. */
export function areEntriesExecutedOrExpired(ids: RememberedIds, message: PaymentMessage, time: number): boolean {
  const { header, records } = message;
  const known = idsOf(ids, message, recordWords(message));
  for (let i = 0; i < header.count; i++)
    if (readEntry(records, i).expiry > time && !wasEntryExecuted(known, i)) return false;
  return true;
}

/** Returns `applied` for a decision that the delegate may sign, which the caller then executes. */
function validateEntry(
  context: EntriesContext,
  rules: ValidationInputs,
  signed: { readonly by: string; readonly at: number },
  entry: Uint32Array,
  at: number,
): number {
  const { delegations, expiryWindow, fences } = context;
  const { time } = rules;
  const institution = entry[at + institutionWord] as number;
  if (institution >= delegations.length) return unknownInstitution;
  const delegation = delegations[institution];
  if (delegation?.key !== signed.by || signed.at < delegation.since) return badSignature;
  const expiry = (entry[at + expiryWord + 1] as number) * 0x1_0000_0000 + (entry[at + expiryWord] as number);
  if (expiry <= time || expiry > time + expiryWindow) return expired;
  if (isDecisionAt(entry, at)) return delegation.decides ? applied : delegateLimit;
  if (!rules.paysHere(institution)) return notHome;
  // Money enters and leaves the ledger only on the word of the bank itself.
  if (isRequestAt(rules.columns, institution, entry, at)) return delegateLimit;
  if (isFenced(fences[institution], entry[at + tokenWord] as number, time) && isCustomerTransferAt(entry, at))
    return fenced;
  const code = validatePayment(rules, institution, entry, at, false);
  return (code === settled || isPending(code)) && isAboveLimits(delegation, rules, entry, at) ? delegateLimit : code;
}

function isAboveLimits(
  { limits }: Delegation,
  { columns, days }: ValidationInputs,
  entry: Uint32Array,
  at: number,
): boolean {
  const limit = limits.get(currencyAt(entry, at));
  const amount = amountAt(entry, at);
  if (!limit || amount > limit.payment) return true;
  const debtor = debtorAt(entry, at);
  const signed = columns.day[debtor] === days.day[currencyAt(entry, at)] ? (columns.dayDelegated[debtor] as number) : 0;
  return signed + amount > limit.day;
}

/** Length of an entry's outcome in bytes. */
export const entryOutcomeLength = 72;
/** Offsets in an entry's outcome, after its institution. */
export const outcomeOffset = { credited: 4, messageIdHash: 8, name: 40 } as const;

/**
 * Encodes each entry's institution and creditor, for readers of settlements: institution u32, institution u32 that
 * receives it or is asked (0xffffffff: none), messageIdHash 32, the entry's hash 32.
 */
export function encodeEntryOutcomes(
  message: PaymentMessage,
  entryHashes: Uint8Array,
  codes: Uint8Array,
  institutionOf: (account: number) => number,
): Uint8Array {
  const entry = recordWords(message);
  const outcomes = new Uint8Array(entryOutcomeLength * codes.length);
  const view = viewOf(outcomes);
  const records = viewOf(message.records);
  const hashes = viewOf(entryHashes);
  for (let i = 0; i < codes.length; i++) {
    const at = entryOutcomeLength * i;
    const credited =
      isReceived(codes[i] as number) || codes[i] === held
        ? institutionOf(creditorAt(entry, i * words))
        : multipleInstitutions;
    view.setUint32(at, entry[i * words + institutionWord] as number, true);
    view.setUint32(at + outcomeOffset.credited, credited, true);
    copyWords(records, i * entryLength + entryOffset.messageIdHash, view, at + outcomeOffset.messageIdHash, 8);
    copyWords(hashes, 32 * i, view, at + outcomeOffset.name, 8);
  }
  return outcomes;
}

/** Returns the outcome of the message that entry `i` of a bundle stands for. */
export function readEntryOutcome(entries: Uint8Array, codes: Uint8Array, i: number): MessageOutcome {
  const bytes = entries.subarray(i * entryOutcomeLength, (i + 1) * entryOutcomeLength);
  const view = viewOf(bytes);
  const credited = view.getUint32(outcomeOffset.credited, true);
  return {
    institution: view.getUint32(0, true),
    messageIdHash: bytes.subarray(outcomeOffset.messageIdHash, outcomeOffset.name),
    messageHash: bytes.subarray(outcomeOffset.name),
    payments: 1,
    settled: codes[i] === settled ? 1 : 0,
    codes: codes.subarray(i, i + 1),
    creditors: isReceived(codes[i] as number) ? [credited] : [],
    ...(codes[i] === held && { asked: [credited] }),
  };
}

/**
 * Returns whether a block leaves a message other than a bundle undecided: any member could have included a copy with a
 * bad signature, and the institution's own may follow. So may the copy of a message that is to be retried.
 */
export const isUndecided = ({ entries, codes }: Pick<MessageOutcome, "entries" | "codes">): boolean =>
  !entries && codes.every(consumesNoId);

/** Returns the outcomes of the messages that a block's message decides: itself, or those that its entries stand for. */
export function outcomesOf(message: MessageOutcome): readonly MessageOutcome[] {
  const { entries, codes } = message;
  if (!entries) return isUndecided(message) ? [] : [message];
  const outcomes: MessageOutcome[] = [];
  for (let i = 0; i < codes.length; i++)
    if (!consumesNoId(codes[i] as number)) outcomes.push(readEntryOutcome(entries, codes, i));
  return outcomes;
}

/** Returns the index of the entry with this hash (`name`), or else this message id; −1 if none decides its outcome. */
export function findEntryOutcome(
  { entries, codes }: Pick<MessageOutcome, "entries" | "codes">,
  sought: { readonly institution?: number; readonly messageIdHash?: Uint8Array; readonly name?: Uint8Array },
  from = 0,
): number {
  if (!entries) return -1;
  const view = viewOf(entries);
  const { institution, messageIdHash, name } = sought;
  const at = name ? outcomeOffset.name : outcomeOffset.messageIdHash;
  const bytes = name ?? messageIdHash;
  if (!bytes) return -1;
  const first = viewOf(bytes).getUint32(0, true);
  for (let i = from; i < codes.length; i++) {
    const start = i * entryOutcomeLength;
    if (view.getUint32(start + at, true) !== first || consumesNoId(codes[i] as number)) continue;
    if (institution !== undefined && view.getUint32(start, true) !== institution) continue;
    if (bytes.length === 32 && matchesAt(entries, start + at, bytes, 32)) return i;
  }
  return -1;
}
