/** Kinds of remembered ids other than payments' UETRs, which have the kind of their message. */

/** Marks the id of a pending payment that has ended (`resolution-ids.ts`). */
export const resolutionIdKind = 0x83;
/** Bit in a message's kind that marks the second reference of one of its payments. */
export const referenceKind = 0x10;
/** Bit in a message's kind that marks the message's own id, stored beside those of its payments. */
export const messageIdKind = 0x80;
/**
 * Marks a block's receipts root, stored as two ids of 16 bytes if the block has receipts. Together with the block's
 * other ids it gives the block's leaf in the history (`verification.ts`).
 */
export const receiptsRootKind = 0x20;
