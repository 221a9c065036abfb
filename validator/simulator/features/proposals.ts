/**
 * Three of four keys govern, so every feature's motions collect approvals on the chain. The governors also take back
 * mistakes, and replace their last key, which opens proposals that they do not want. In the end they mistype a key.
 */
import {
  buildProposalTransaction,
  buildWithdrawal,
  proposalId,
} from "../../../protocol/ledger/state/governance/transaction.ts";
import { keyProofOf } from "../../../protocol/ledger/testing/chain.ts";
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
        const next = keys.named(`governor of round ${round}`);
        if (dice.chance(0.5))
          await request(
            buildProposalTransaction(swarm.chain.chainId, "approval", unwanted, [keys.holderOf(governors.at(-1))]),
          );
        if (dice.chance(0.07)) {
          const proofs = [keyProofOf(swarm.chain.chainId, next.key, next.sign)];
          council.propose({ kind: "set-governance", threshold, keys: governors.with(-1, next.key), proofs });
        }
        if (dice.chance(0.1)) await dice.pick(mistakes).undo();
        if (dice.chance(0.05)) await dice.pick(mistakes).complete();
      },
      async finish({ tip, until }) {
        const { height } = tip;
        for (const mistake of mistakes) await mistake.undo();
        await until(() => tip.height > height + 1, 100);
        for (const mistake of mistakes) await mistake.complete();
      },
      finale: mistypeGovernor,
      tookEffect: ({ recorder }) =>
        recorder.facts.some((fact) => fact.kind === "governed" && fact.authority === "approval" && fact.refusal === ""),
    };
  },
};

/** Asks that all keys must sign, among them a mistyped one. The chain must not grant its own lockout. */
async function mistypeGovernor({ swarm, tip, keys, dice, council, until }: HostileWorld): Promise<void> {
  const meant = keys.named("mistyped governor");
  const mistyped = meant.key.replace(/.$/, (digit) => (digit === "0" ? "1" : "0"));
  const proofs = [keyProofOf(swarm.chain.chainId, dice.pick([meant.key, mistyped]), meant.sign)];
  const all = tip.state.governance.keys.with(-1, mistyped);
  council.propose({ kind: "set-governance", threshold: all.length, keys: all, proofs });
  await until(council.isIdle);
}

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
