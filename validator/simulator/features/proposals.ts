/**
 * Three of four keys govern, so every feature's motions collect approvals on the chain. The governors also take back
 * mistakes, and replace their last key, which opens proposals that they do not want.
 */
import {
  buildProposalTransaction,
  buildWithdrawal,
  proposalId,
} from "../../../protocol/ledger/state/governance/transaction.ts";
import { accountNamed, bicOf } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

export const proposals: Feature = {
  name: "proposals",
  probability: 0.25,
  shape: () => ({ governors: { threshold: 3, keys: 4 } }),
  create(dice) {
    let mistakes: readonly ReturnType<typeof makeMistake>[] = [];
    return {
      async prepare(world) {
        mistakes = [makeMistake(world, "withdrawn"), makeMistake(world, "cancelled")];
        for (const mistake of mistakes) await mistake.approve();
      },
      async round({ swarm, tip, keys, council, request }, round) {
        const { keys: governors, threshold } = tip.state.governance;
        const unwanted = council.draft({ kind: "suspend-institution", bic: bicOf(0) });
        const replaced = governors.with(-1, keys.named(`governor of round ${round}`).key);
        if (dice.chance(0.5))
          await request(
            buildProposalTransaction(swarm.chain.chainId, "approval", unwanted, [keys.holderOf(governors.at(-1))]),
          );
        if (dice.chance(0.07)) council.propose({ kind: "set-governance", threshold, keys: replaced });
        if (dice.chance(0.1)) await dice.pick(mistakes).undo();
        if (dice.chance(0.05)) await dice.pick(mistakes).complete();
      },
      async finish({ tip, until }) {
        const { height } = tip;
        for (const mistake of mistakes) await mistake.undo();
        await until(() => tip.height > height + 1, 100);
        for (const mistake of mistakes) await mistake.complete();
      },
      tookEffect: ({ recorder }) =>
        recorder.facts.some((fact) => fact.kind === "governed" && fact.authority === "approval" && fact.refusal === ""),
    };
  },
};

/** Two governors approve a wrong funding and take it back. The third uses their signatures all the same. */
function makeMistake(
  { swarm, keys, dice, council, request, generation }: HostileWorld,
  fate: "withdrawn" | "cancelled",
) {
  const { chainId } = swarm.chain;
  const proposal = council.draft({
    kind: "fund",
    ...accountNamed(0),
    amount: 1_000_000,
    reference: `${fate} ${generation}`,
  });
  const id = proposalId(chainId, proposal);
  const signers = [0, 1, 2].map((i) => keys.named(`governor ${i}`));
  return {
    approve: () => request(buildProposalTransaction(chainId, "approval", proposal, signers.slice(0, 2))),
    async undo(): Promise<void> {
      if (fate === "cancelled") council.propose({ kind: "cancel-proposal", proposal: id });
      else await request(buildWithdrawal(chainId, { ...proposal, id }, dice.pick(signers.slice(0, 2))));
    },
    async complete(): Promise<void> {
      await request(buildProposalTransaction(chainId, dice.pick(["approval", "governance"]), proposal, signers));
    },
  };
}
