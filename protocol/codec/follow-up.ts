/**
 * Follow-ups: the returns of a payment, its recalls, and the answers of its receiver (docs/reference/formats.md,
 * Follow-up). Each kind is numbered from 1, and the ledger executes a number once. So a signer who has read the
 * numbers up to a free one knows all that can precede its own.
 *
 * A notice moves no money, so its amount relates it to the other kinds, whose blocks may be on another chain. In a recall
 * it is the sum of the returns that had settled, and in an answer the number of its recall.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import type { PaymentRecord } from "./payment-message.ts";

/** The records of one sequence share these. `debtor`: the sender's account. */
export interface FollowUpSequence extends Pick<PaymentRecord, "debtor" | "creditor"> {
  readonly type: "return" | "notice";
  /** The original's id in the ledger, 16 bytes. */
  readonly original: Uint8Array;
  /** A payer may use an id again after the duplicate window. Each such payment has its own value here, and own numbers. */
  readonly occurrence: number;
}

/** The high half of this byte is a UUID's version. No other second reference has one above 7. */
const versionByte = 6;
const versionMark = 0x80;

function masked(id: Uint8Array, sequence: Omit<FollowUpSequence, "original">, number: number) {
  const { type, debtor, creditor, occurrence } = sequence;
  const mask = sha256(
    utf8ToBytes(["validator-swarm/v1/follow-up", type, debtor, creditor, occurrence, number].join("/")),
  );
  return Uint8Array.from(id, (byte, at) => byte ^ mask[at]!);
}

/** Returns the second reference that stands for a number. The mask can be undone, so that books name the original. */
export function referenceOfNumber(sequence: FollowUpSequence, number: number): Uint8Array {
  const reference = masked(sequence.original, sequence, number);
  reference[versionByte]! |= versionMark;
  return reference;
}

/** Returns the id of the payment that a record follows up; undefined if it is tied to none. */
export function originalIdOf(record: PaymentRecord): Uint8Array | undefined {
  const { type, number, reference, debtor, creditor, occurrence = 0 } = record;
  if (!number || !reference || (type !== "return" && type !== "notice")) return undefined;
  const id = masked(reference, { type, debtor, creditor, occurrence }, number);
  id[versionByte]! &= ~versionMark;
  return id;
}

/**
 * A record names a code by its position here, from 1, so codes are only ever appended. Sources: ISO 20022's external
 * code sets of 2Q2026 for returns and cancellations, then the statuses with which a payment's receiver answers.
 */
export const followUpCodes: readonly string[] = `
  AC01 AC02 AC03 AC04 AC06 AC07 AC13 AC14 AC15 AC16 AC17 AG01 AG02 AG07 AGNT AM01 AM02 AM03 AM04 AM05 AM06 AM07 AM09
  AM10 ARDT BE01 BE04 BE05 BE06 BE07 BE08 BE10 BE11 BE16 BE17 CN01 CNOR CNPC CURR CUST DC04 DNOR DS28 DT01 DT02 DT04
  DUPL ED01 ED03 ED05 EMVL ERIN FF03 FF04 FF05 FF06 FF07 FOCR FR01 FRTR G004 MD01 MD02 MD05 MD06 MD07 MS02 MS03 NARR
  NOAS NOCM NOOR PINL RC01 RC03 RC04 RC07 RC08 RC11 RF01 RR01 RR02 RR03 RR04 RR05 RR06 RR07 RR08 RR09 RR11 RR12 RUTA
  SL01 SL02 SL11 SL12 SL13 SL14 SP01 SP02 SVNR TM01 TRAC UPAY
  BIAS COVR CUTA DRTP DS24 ECAG ENUE FRAD FRNA INCR INDM MODT NFNA PAID PPRC SYAD TECH UAPA WNTB
  ACCC BLCK PDNG RJCT ACCR CNCL PDCR PECR RJCR ACWP`
  .trim()
  .split(/\s+/);

/** Returns a record's `codeIndex`; 0 for a code that is not listed. */
export const codeIndexOf = (code = ""): number => followUpCodes.indexOf(code) + 1;

export const followUpCodeOf = ({ codeIndex = 0 }: Pick<PaymentRecord, "codeIndex">): string | undefined =>
  followUpCodes[codeIndex - 1];

/** The statuses of a camt.029, and those with which a pacs.002 says whether a customer has been credited. */
export const answerStatuses: readonly string[] = ["ACCR", "CNCL", "PDCR", "PECR", "RJCR"];
export const confirmationStatuses: readonly string[] = ["ACCC", "ACWP", "BLCK", "PDNG", "RJCT"];

/** Tells notices apart by their code. Between two agents behind one account, all of them share their numbers. */
export function noticeRoleOf(record: Pick<PaymentRecord, "codeIndex">): "recall" | "answer" | "confirmation" {
  const code = followUpCodeOf(record) ?? "";
  if (answerStatuses.includes(code)) return "answer";
  return confirmationStatuses.includes(code) ? "confirmation" : "recall";
}

/** A list of unfinished recalls has room for so many of each sender. */
export const maxListedRecalls = 10_000;
