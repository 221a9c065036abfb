/** Governance lowers and raises the limits of accounts while their payments are on their way or waiting. */
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { pendingAccountOf } from "../../driver/testing/swarm.ts";
import { accountNamed, troubledBanks } from "../parties.ts";
import { type Feature, hasReceipt } from "./feature.ts";

const accounts = troubledBanks.flatMap((bank) => [bank, pendingAccountOf(bank)]);

export const limits: Feature = {
  name: "limits",
  probability: 0.25,
  create: (dice) => ({
    prepare({ council }) {
      for (const bank of troubledBanks)
        council.propose({ kind: "relimit", ...accountNamed(bank), perPaymentLimit: 500 });
    },
    round({ council, submit, anyMember }, round) {
      const drawn = { perPaymentLimit: dice.pick([5, 500, 5_000]), perDayLimit: dice.pick([500, 5_000, 1_000_000]) };
      if (dice.chance(0.25)) council.propose({ kind: "relimit", ...accountNamed(dice.pick(accounts)), ...drawn });
      submit(anyMember(), { id: `large ${round}`, institution: dice.pick(troubledBanks), creditor: 0, amount: 501 });
    },
    tookEffect: (world) =>
      hasReceipt(world, (code) => code === receiptCode("payment-limit") || code === receiptCode("day-limit")),
  }),
};
