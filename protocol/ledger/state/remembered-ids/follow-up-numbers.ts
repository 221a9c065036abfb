/**
 * Compare-and-set for follow-ups (`codec/follow-up.ts`). A number is its record's second reference. Unlike other ids
 * it stays used if the record is rejected: a free number before a used one would hide that return from the next signer.
 */
import { hasReference } from "../../../codec/payment-message.ts";
import { isNumberedAt } from "../../../codec/record-types.ts";
import { consumesMessageId, isRejection } from "../receipt-codes.ts";

/** Returns whether the record that begins at byte `start` claims a number. */
export const claimsNumber = (records: DataView, start: number): boolean =>
  isNumberedAt(records, start) && hasReference(records, start);

/** Returns whether a record with this receipt code uses up its number, and no other id. */
export const usesOnlyNumber = (records: DataView, start: number, code: number): boolean =>
  code !== 0 && claimsNumber(records, start) && isRejection(code) && consumesMessageId(code);
