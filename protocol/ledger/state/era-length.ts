/** Depth of an era's tree in the history of receipts. The simulator replaces this module to get shorter eras. */
export const eraDepth = 12;
