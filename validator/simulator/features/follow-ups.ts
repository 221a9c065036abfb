/** Gateways of one bank race for the numbers of a payment's returns and recalls. `checkers/paid-once.ts` judges them. */
import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { referenceOfNumber } from "../../../protocol/codec/follow-up.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { defaultLifetimeMs, type MessageOptions } from "../../driver/testing/payment-messages.ts";
import { pendingAccountOf } from "../../driver/testing/swarm.ts";
import { banks } from "../parties.ts";
import type { Feature } from "./feature.ts";

export const followUps: Feature = {
  name: "follow-ups",
  probability: 0.3,
  create: (dice) => ({
    round({ submit, submitBundle, anyMember }, round) {
      const institution = dice.pick(banks);
      const sides = { debtor: pendingAccountOf(institution), creditor: pendingAccountOf(dice.pick(banks)) };
      const original = sha256(utf8ToBytes(`original ${round}`)).subarray(0, 16);
      const type = dice.pick(["return", "return", "notice"] as const);
      for (const i of [0, 1, 2]) {
        const number = 1 + dice.below(2);
        const reference = referenceOfNumber({ type, original, occurrence: 0, ...sides }, number);
        const options: MessageOptions = {
          id: `follow-up ${round} ${i}`,
          institution,
          ...sides,
          // The account is small: some wait in its queue, and all-or-none ones are rejected.
          amount: type === "notice" ? 0 : 1 + dice.below(1_200),
          atomic: dice.chance(0.3),
          // The loser of a race is never executed.
          life: defaultLifetimeMs,
          // One that is not covered must leave its number to the others.
          terms: { type, number, reference, ifCovered: i === 0 },
        };
        if (!options.atomic && dice.chance(0.5)) submitBundle(anyMember(), [options]);
        else submit(anyMember(), options);
      }
    },
    tookEffect: ({ recorder }) =>
      recorder.facts.some((fact) => fact.kind === "deferred" && fact.code === receiptCode("number-taken")),
  }),
};
