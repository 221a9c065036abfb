/**
 * Compares own execution with certified roots: the root computed here after a block, and the one that a final header
 * names for it. At the first difference the process stops executing, because its ledger is no longer the swarm's.
 */

import type { Block, Certificate, Digest, Header, Height } from "../../../protocol/consensus/types.ts";
import { isOfPacket } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import type { RootMismatch, ShadowState } from "../service-interfaces.ts";

interface FinalHeader {
  readonly header: Header;
  readonly finalization: Certificate;
}

export interface DivergenceDetector {
  readonly state: ShadowState;
  /** The header that names the newest compared root, or the one that differs. */
  readonly evidence: FinalHeader | undefined;
  /** Takes a finalization with its block. One of another block is ignored: it proves nothing about this header. */
  finalized(block: Block, finalization: Certificate): void;
  executed(result: Pick<ExecutedBlock, "height" | "root" | "messages">): void;
  /** Called when execution continues from a state that was not computed here. */
  resetComputed(): void;
}

/** Counts a block's payments, settled or not. The packets of links are none. */
export const paymentsIn = ({ messages }: Pick<ExecutedBlock, "messages">): number =>
  messages.reduce((sum, { codes, payments }) => (isOfPacket(codes[0] ?? 0) ? sum : sum + payments), 0);

/** Number of heights that wait for the other half of the comparison. Later comparisons cover dropped ones. */
const maxPendingHeights = 1_024;

/** `onDiverged` is called once, at the first mismatch. */
export function createDivergenceDetector(onDiverged: (mismatch: RootMismatch) => void): DivergenceDetector {
  const computed = new Map<Height, { readonly root: Digest; readonly blocks: number; readonly payments: number }>();
  const certified = new Map<Height, FinalHeader>();
  let blocks = 0;
  let payments = 0;
  let state: ShadowState = { compared: undefined, blocks: 0, payments: 0, mismatch: undefined };
  let evidence: FinalHeader | undefined;

  function compare(height: Height): void {
    const own = computed.get(height);
    const final = certified.get(height);
    if (!own || !final || state.mismatch) return;
    const expected = final.header.root;
    evidence = final;
    if (own.root === expected) {
      state = { ...state, compared: { height, root: own.root }, blocks: own.blocks, payments: own.payments };
      forgetUpTo(computed, height);
      forgetUpTo(certified, height);
      return;
    }
    state = { ...state, mismatch: { height, expected, computed: own.root } };
    onDiverged({ height, expected, computed: own.root });
  }

  return {
    get state() {
      return state;
    },
    get evidence() {
      return evidence;
    },
    finalized(block, finalization) {
      const { rootHeight } = block.header;
      if (finalization.block !== block.hash || rootHeight <= (state.compared?.height ?? -1)) return;
      if (certified.has(rootHeight)) return;
      certified.set(rootHeight, { header: block.header, finalization });
      evictOldest(certified);
      compare(rootHeight);
    },
    executed({ height, root, messages }) {
      blocks += 1;
      payments += paymentsIn({ messages });
      computed.set(height, { root, blocks, payments });
      evictOldest(computed);
      compare(height);
    },
    resetComputed() {
      computed.clear();
    },
  };
}

function forgetUpTo(waiting: Map<Height, unknown>, height: Height): void {
  for (const at of waiting.keys()) if (at <= height) waiting.delete(at);
}

function evictOldest(waiting: Map<Height, unknown>): void {
  const oldest = waiting.keys().next();
  if (waiting.size > maxPendingHeights && !oldest.done) waiting.delete(oldest.value);
}
