import type { Body } from "../../../protocol/consensus/types.ts";
import { altered, type Misbehaviour, type Puppet, type Strategy, substitute } from "./strategy.ts";

/** Repeats transactions that ended an epoch long ago in its blocks, so that each would end another. */
export const epochEnding: Strategy = { name: "epoch-ending", misbehave };

function misbehave(puppet: Puppet): Misbehaviour {
  let old: { readonly epoch: number; readonly governance: Body["governance"] } | undefined;
  return {
    speak: substitute(puppet, (proposal) => {
      const { header } = proposal.block;
      if (!old || old.epoch >= header.epoch || header.closing) return undefined;
      return altered(puppet, proposal, { closing: true }, { governance: old.governance });
    }),
    hear(_, message) {
      if (message.kind !== "proposal") return;
      const { header, body } = message.proposal.block;
      if (body.governance.some((transaction) => transaction.closesEpoch))
        old ??= { epoch: header.epoch, governance: body.governance };
    },
  };
}
