/** Reads the receipts in a message's outcome. */
import { isRejection, noReceipt, receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";

type Receipts = Pick<MessageOutcome, "reasons">;

export const HELD = receiptCode("held");
export const REFUSED = receiptCode("refused");
export const AWAITS_FUNDER = receiptCode("awaits-funder");

/** True for the reasons of a wait in which the receiver is asked. Of no other wait may it learn. */
export const asksReceiver = (reason: number | undefined): boolean => reason === HELD || reason === AWAITS_FUNDER;
export const UNDER_REVIEW = receiptCode("under-review");
/** Stands for a receipt that moved no money, and is not known otherwise. */
export const NO_RECEIPT = noReceipt;

export const receiptAt = ({ reasons }: Receipts, at: number): number =>
  reasons.length === 0 ? 0 : (reasons[at] ?? NO_RECEIPT);

export const recordCount = ({ reasons, settled }: MessageOutcome): number => reasons.length || settled;

/** True if every record was rejected. */
export const isAllRejected = ({ reasons }: Receipts): boolean => reasons.length > 0 && reasons.every(isRejection);
