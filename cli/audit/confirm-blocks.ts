/** Checks the blocks that audit trails prove from genesis on against the validator set that is trusted today. */
import type { CertifiedBlock } from "../../protocol/audit/trail/final-blocks.ts";
import { createUnconfirmedBlocks } from "../../protocol/audit/unconfirmed-blocks.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import type { TrustAnchor } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import type { Output } from "../output/output.ts";
import { yellow } from "../output/terminal-formatting.ts";

/** `named`: the anchor of `--anchor`. Without one, genesis confirms every block until it expires, and then none. */
export function createConfirmation(genesis: TrustAnchor, named: TrustAnchor | undefined, options: TrustOptions) {
  const expired = checkExpiry(named ?? genesis, { trustingPeriod: options.trustingPeriod, now: Date.now() });
  const unconfirmed = createUnconfirmedBlocks(expired ? undefined : named?.config);
  return {
    add(blocks: readonly CertifiedBlock[]): void {
      if (named || expired) for (const block of blocks) unconfirmed.add(block);
    },
    /** Warns of blocks that retired keys could have forged, and returns their heights. */
    report(output: Output) {
      const heights = unconfirmed.heights();
      if (!heights) return [];
      const why = expired
        ? `${expired.reason}. ${remedies["anchor-expired"]}`
        : "no unbroken chain of blocks in these trails links them to the anchor's validator set.";
      output.error(
        `${yellow("UNCONFIRMED")}  retired keys could have forged blocks between ${heights.from} and ${heights.to}: ${why}`,
      );
      return [{ chainId: genesis.config.chainId, ...heights }];
    },
  };
}
