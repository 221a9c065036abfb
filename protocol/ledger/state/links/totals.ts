/**
 * Running totals of minor units, by account. They grow for ever, so they count modulo 2^64, and only differences between
 * them mean anything. The state has them as base64 of little-endian words, without a limit on their age.
 */

/** Returns at least `count` totals; those that the text lacks are 0. */
export function decodeTotals(text: string, count = 0): BigInt64Array {
  const bytes = Buffer.from(text, "base64");
  const totals = new BigInt64Array(Math.max(count, Math.ceil(bytes.length / 8)));
  new Uint8Array(totals.buffer).set(bytes);
  return totals;
}

export const encodeTotals = (totals: BigInt64Array): string => Buffer.from(totals.buffer).toString("base64");

/** Returns the value that a sum or difference of totals stands for. */
export const unwrapTotal = (sum: bigint): bigint => BigInt.asIntN(64, sum);
