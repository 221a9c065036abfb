/** Banks, delegates, governors, sites and the netting agent all sign with two keys. Governance may come to require that. */
import { hasSecondKey } from "../../../protocol/codec/signature.ts";
import { type Feature, hasReceipt } from "./feature.ts";

export const secondKeys: Feature = {
  name: "second-keys",
  probability: 0.15,
  shape: () => ({ secondKeys: true }),
  create: (dice) => ({
    round({ council, tip }) {
      if (dice.chance(0.1))
        council.propose({ kind: "require-second-keys", required: !tip.state.governance.secondKeysRequired });
    },
    tookEffect: (world) =>
      world.tip.state.institutions.every(({ key }) => hasSecondKey(key)) && hasReceipt(world, (code) => code === 0),
  }),
};
