/**
 * The head of a governance transaction, the only part that consensus reads (docs/reference/formats.md). The ledger reads the
 * rest.
 */

/** "VSG1" */
export const governanceMagic = Uint8Array.of(0x56, 0x53, 0x47, 0x31);
/** "VSE1" */
export const evidenceMagic = Uint8Array.of(0x56, 0x53, 0x45, 0x31);
/**
 * The authority that a transaction claims, by its code: the governance set, a site, the institution that it names,
 * single keys of the governance set that approve a proposal, the agent of a netting group, or one governance key
 * that withdraws its approval.
 */
export const authorities = ["governance", "site", "institution", "approval", "agent", "governor"] as const;

export function authorityOf(transaction: Uint8Array): (typeof authorities)[number] | undefined {
  return sameBytes(transaction.subarray(0, 4), governanceMagic) ? authorities[transaction[6] ?? -1] : undefined;
}

/** Returns whether these bytes claim to suspend, revoke or undo something. The ledger refuses a false claim. */
export const isUrgent = (transaction: Uint8Array): boolean =>
  authorityOf(transaction) !== undefined && transaction[7] === 1;

/** Returns whether these bytes claim to be signed by keys of the governance set. */
export const isByGovernors = (transaction: Uint8Array): boolean =>
  ["governance", "approval", "governor"].includes(authorityOf(transaction) ?? "");

/** Returns the transaction's lane. Each has its own room in pools and its own quota in blocks. */
export const laneOf = (transaction: Uint8Array): string =>
  isEvidence(transaction) ? "evidence" : `${isUrgent(transaction) ? "urgent" : "routine"} ${authorityOf(transaction)}`;

/** Returns whether these bytes claim to be an order that an institution signed itself, or a netting cycle. */
export const isOrder = (transaction: Uint8Array): boolean =>
  authorityOf(transaction) === "institution" || authorityOf(transaction) === "agent";

/** Returns whether these bytes have the format of evidence, which takes the place of a transaction. */
export function isEvidence(transaction: Uint8Array): boolean {
  return sameBytes(transaction.subarray(0, 4), evidenceMagic);
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
