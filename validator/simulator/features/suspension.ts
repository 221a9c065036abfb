/** Governance suspends a bank and lets it resume, while it and the others go on paying each other. */
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { Motion } from "../council.ts";
import { bicOf, troubledBanks } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import { type Feature, hasReceipt } from "./feature.ts";

const hasRejected = (world: HostileWorld) => hasReceipt(world, (code) => code === receiptCode("suspended"));

export const suspension: Feature = {
  name: "suspension",
  probability: 0.25,
  create(dice) {
    const bank = dice.pick(troubledBanks);
    const isSuspended = ({ tip }: HostileWorld) => tip.state.institutions[bank]?.suspended;
    let motion: Motion | undefined;

    function toggle(world: HostileWorld): void {
      const kind = isSuspended(world) ? "resume-institution" : "suspend-institution";
      if (motion?.outcome !== "open") motion = world.council.demand({ kind, bic: bicOf(bank) });
    }

    return {
      round(world) {
        if (dice.chance(0.3)) toggle(world);
      },
      async finish(world) {
        if (hasRejected(world)) return;
        if (!isSuspended(world)) toggle(world);
        await world.until(world.council.isIdle);
        await world.decide([{ id: `to the suspended ${world.generation}`, creditor: bank }]);
      },
      tookEffect: hasRejected,
    };
  },
};
