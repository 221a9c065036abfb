/**
 * Three of four keys govern, so every feature's motions collect approvals on the chain. The governors also take back
 * mistakes, and replace their last key, which opens proposals that they do not want.
 */
import {
  buildProposalTransaction,
  buildWithdrawal,
  proposalId,
} from "../../../protocol/ledger/governance/transaction.ts";
import { accountNamed, bicOf } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

export const proposals: Feature = {
  name: "proposals",
  probability: 0.25,
  shape: () => ({ governors: { threshold: 3, keys: 4 } }),
  create(dice) {
    let mistake: ReturnType<typeof makeMistake>;
    return {
      async prepare(world) {
        mistake = makeMistake(world);
        await mistake.approve();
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
        if (dice.chance(0.1)) await mistake.undo();
        if (dice.chance(0.05)) await mistake.complete();
      },
      async finish({ tip, until }) {
        const { height } = tip;
        await mistake.undo();
        await until(() => tip.height > height + 1, 100);
        await mistake.complete();
      },
      tookEffect: ({ recorder }) =>
        recorder.facts.some((fact) => fact.kind === "governed" && fact.authority === "approval" && fact.refusal === ""),
    };
  },
};

/** Two governors approve a wrong funding and take it back. The third uses their signatures all the same. */
function makeMistake({ swarm, keys, dice, council, request, generation }: HostileWorld) {
  const { chainId } = swarm.chain;
  const proposal = council.draft({
    kind: "fund",
    ...accountNamed(0),
    amount: 1_000_000,
    reference: `wrong ${generation}`,
  });
  const id = proposalId(chainId, proposal);
  const signers = [0, 1, 2].map((i) => keys.named(`governor ${i}`));
  const cancels = dice.chance(0.5);
  return {
    approve: () => request(buildProposalTransaction(chainId, "approval", proposal, signers.slice(0, 2))),
    async undo(): Promise<void> {
      if (cancels) council.propose({ kind: "cancel-proposal", proposal: id });
      else await request(buildWithdrawal(chainId, { ...proposal, id }, dice.pick(signers.slice(0, 2))));
    },
    async complete(): Promise<void> {
      await request(buildProposalTransaction(chainId, dice.pick(["approval", "governance"]), proposal, signers));
    },
  };
}
