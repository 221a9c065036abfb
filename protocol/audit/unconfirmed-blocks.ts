/**
 * Finds the blocks in audit trails that rest on retired keys alone. An old block is confirmed if an unbroken chain of
 * parent hashes leads to it from a block that the keys of the auditor's trust anchor finalized.
 */
import type { EpochConfig } from "../consensus/types.ts";
import { fingerprintOf } from "../ledger/proofs/trust-anchor.ts";
import type { CertifiedBlock } from "./trail/final-blocks.ts";

interface Heights {
  readonly from: number;
  readonly to: number;
}

/** Number of unconfirmed chains that can still be extended. Older ones stay unconfirmed. */
const maxOpenChains = 1_024;

const span = (a: Heights | undefined, b: Heights): Heights =>
  a ? { from: Math.min(a.from, b.from), to: Math.max(a.to, b.to) } : b;

/** `trusted`: the set of an anchor that has not expired; undefined if there is none. */
export function createUnconfirmedBlocks(trusted: EpochConfig | undefined) {
  const fingerprint = trusted && fingerprintOf(trusted);
  /** Unconfirmed chains by the hash of their newest block. */
  const open = new Map<string, Heights>();
  let abandoned: Heights | undefined;
  let last: { readonly set: EpochConfig; readonly isTrusted: boolean } | undefined;
  let previous: CertifiedBlock | undefined;
  return {
    /** Takes the blocks in the order of the chain. */
    add(block: CertifiedBlock): void {
      const { hash, header, signedBy } = block;
      // The next epoch builds on a closing block, and not on the empty carriers that follow it at the same height.
      const isCarrier =
        previous?.header.closing && previous.hash === header.parent && previous.header.height === header.height;
      previous = block;
      if (isCarrier) return;
      if (last?.set !== signedBy) last = { set: signedBy, isTrusted: fingerprintOf(signedBy) === fingerprint };
      const heights = span(open.get(header.parent), { from: header.height, to: header.height });
      open.delete(header.parent);
      if (!last.isTrusted) open.set(hash, heights);
      for (const [tip, oldest] of open) {
        if (open.size <= maxOpenChains) break;
        abandoned = span(abandoned, oldest);
        open.delete(tip);
      }
    },
    /** Returns the heights between which the unconfirmed blocks lie; undefined if there are none. */
    heights: (): Heights | undefined => open.values().reduce<Heights | undefined>(span, abandoned),
  };
}
