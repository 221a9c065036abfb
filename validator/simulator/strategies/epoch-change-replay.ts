import type { Body } from "../../../protocol/consensus/types.ts";
import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

/** Repeats transactions that ended an epoch long ago in its blocks, so that each would end another. */
export const epochEnding: Strategy = {
  name: "epoch-ending",
  misbehave(member) {
    let old: { readonly epoch: number; readonly governance: Body["governance"] } | undefined;
    return {
      onSend: substituteProposals(member, (proposal) => {
        const { header } = proposal.block;
        if (!old || old.epoch >= header.epoch || header.closing) return undefined;
        return alterProposal(member, proposal, { closing: true }, { governance: old.governance });
      }),
      onReceive(_, message) {
        if (message.kind !== "proposal") return;
        const { header, body } = message.proposal.block;
        if (body.governance.some((transaction) => transaction.closesEpoch))
          old ??= { epoch: header.epoch, governance: body.governance };
      },
    };
  },
};
