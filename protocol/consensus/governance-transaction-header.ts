/**
 * The head of a governance transaction, the only part that consensus reads (docs/reference/formats.md). The ledger reads the
 * rest.
 */

/** "VSG1" */
export const governanceMagic = Uint8Array.of(0x56, 0x53, 0x47, 0x31);
/** "VSE1" */
export const evidenceMagic = Uint8Array.of(0x56, 0x53, 0x45, 0x31);
/**
 * The authority that a transaction claims, by its code: the governance set, a site, or the institution that it names.
 */
export const authorities = ["governance", "site", "institution"] as const;

/** Magic, version u16, authority u16, chainId 32, sequence u64. */
const headBytes = 48;

/** Returns the number of a transaction of the governance set, which are granted in order; undefined for any other. */
export function sequenceOf(transaction: Uint8Array): number | undefined {
  if (transaction.length < headBytes || !sameBytes(transaction.subarray(0, 4), governanceMagic)) return undefined;
  const head = new DataView(transaction.buffer, transaction.byteOffset, headBytes);
  if (head.getUint16(4, true) !== 1 || authorities[head.getUint16(6, true)] !== "governance") return undefined;
  const sequence = Number(head.getBigUint64(40, true));
  return Number.isSafeInteger(sequence) ? sequence : undefined;
}

/** Returns whether these bytes claim to be an order that an institution signed itself. */
export function isOrder(transaction: Uint8Array): boolean {
  return sameBytes(transaction.subarray(0, 4), governanceMagic) && authorities[transaction[6] ?? 0] === "institution";
}

/** Returns whether these bytes have the format of evidence, which takes the place of a transaction. */
export function isEvidence(transaction: Uint8Array): boolean {
  return sameBytes(transaction.subarray(0, 4), evidenceMagic);
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
