/** Kinds of executed keys other than payments' UETRs, which have the kind of their message. */

/** Marks the id of a pending payment that has ended (`resolution-keys.ts`). */
export const resolutionKeyKind = 0x83;
/** Bit in a message's kind that marks the second reference of one of its payments. */
export const referenceKind = 0x10;
/** Bit in a message's kind that marks the message's own key, stored beside those of its payments. */
export const messageKeyKind = 0x80;
/**
 * Marks a block's receipts root, stored as two keys of 16 bytes if the block has receipts. Together with the block's
 * other keys it gives the block's leaf in the history (`verification.ts`).
 */
export const receiptsRootKind = 0x20;
