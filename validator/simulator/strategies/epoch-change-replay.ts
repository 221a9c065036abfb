import type { Block, Body } from "../../../protocol/consensus/types.ts";
import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

/** Repeats transactions that ended an epoch long ago in its blocks, so that each would end another. */
export const epochEnding: Strategy = {
  name: "epoch-ending",
  misbehave(member) {
    let old: { readonly epoch: number; readonly governance: Body["governance"] } | undefined;
    function remember({ header, body }: Block): void {
      if (body.governance.some((transaction) => transaction.closesEpoch))
        old ??= { epoch: header.epoch, governance: body.governance };
    }
    return {
      onSend: substituteProposals(member, (proposal) => {
        remember(proposal.block);
        const { header } = proposal.block;
        if (!old || old.epoch >= header.epoch || header.closing) return undefined;
        return alterProposal(member, proposal, { closing: true }, { governance: old.governance });
      }),
      onReceive(_, message) {
        if (message.kind === "proposal") remember(message.proposal.block);
      },
    };
  },
};
