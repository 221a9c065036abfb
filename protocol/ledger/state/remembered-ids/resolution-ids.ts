/** The remembered id that a resolution leaves under its pending id, so that its result outlives its block. */
import { acceptedWithoutPosting } from "../../../codec/decision-record.ts";
import type { Resolution } from "../../../codec/pending-payment.ts";
import { receiptCode } from "../receipt-codes.ts";

type Result = Pick<Resolution, "code" | "reasonCode">;

/** The codes that may come with a bank's reason. */
const explained = [receiptCode("refused-by-creditor"), receiptCode("cancelled")];

/** Stands for a settlement with `acceptedWithoutPosting`. No receipt has this code. */
const unposted = 255;

/** Returns the id's detail, below 2^22: the code, or from 256 on a reason in base 36 and one bit for its code. */
export function resolutionDetail({ code, reasonCode }: Result): number {
  if (reasonCode === "") return code;
  return code === 0 ? unposted : 256 + 2 * Number.parseInt(reasonCode, 36) + explained.indexOf(code);
}

/** The inverse of `resolutionDetail`. */
export function resultIn(detail: number): Result {
  if (detail === unposted) return { code: 0, reasonCode: acceptedWithoutPosting };
  if (detail < 256) return { code: detail, reasonCode: "" };
  const reasonCode = ((detail - 256) >> 1).toString(36).toUpperCase().padStart(4, "0");
  return { code: explained[detail & 1] as number, reasonCode };
}
