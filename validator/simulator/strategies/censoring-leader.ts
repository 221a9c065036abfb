import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

/** Leads promptly and votes correctly, but orders no payment. Only the feature `roles` draws it. */
export const censoringLeader: Strategy = {
  name: "censoring-leader",
  misbehave: (member) => ({
    onSend: substituteProposals(member, (proposal) =>
      proposal.block.body.batches.length > 0 ? alterProposal(member, proposal, {}, { batches: [] }) : undefined,
    ),
  }),
};
