/**
 * Replaces `protocol/ledger/state/era-length.ts` in the simulator (`signatures/install.ts`). The ledger forgets ids only in
 * whole eras, and no seed reaches 4,096 blocks.
 */
export const eraDepth = 4;
