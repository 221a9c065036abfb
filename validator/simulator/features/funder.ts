/**
 * Governance names a funder with a small limit. Banks ask it to fund and defund, and it answers at any time, also late,
 * twice or beyond its limit. Banks and delegates try to confirm in its place.
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { pendingId } from "../../../protocol/codec/pending-payment.ts";
import type { MessageOptions } from "../../driver/testing/payment-messages.ts";
import { pendingAccountOf } from "../../driver/testing/swarm.ts";
import { accountNamed, banks, funderAccount, funderLimit, ownerOf } from "../parties.ts";
import { resendOf } from "../simulated-banks.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

const funderBank = ownerOf(funderAccount);
const askers = banks.filter((bank) => bank !== funderBank);

const hasAsked = ({ recorder }: HostileWorld): boolean =>
  recorder.facts.some((fact) => fact.kind === "notified" && fact.about === "funding-request");

export const funder: Feature = {
  name: "funder",
  probability: 0.25,
  create(dice) {
    const asked: { readonly hash: string; readonly request: MessageOptions }[] = [];

    function drawRequest(id: string): MessageOptions {
      const institution = dice.pick(askers);
      const own = pendingAccountOf(institution);
      const [debtor, creditor] = dice.chance(0.7) ? [funderAccount, own] : [own, funderAccount];
      const amount = 1 + dice.below(funderLimit);
      return { id, institution, debtor, creditor, amount, terms: { type: "liquidity-transfer" }, private: "T2-0001" };
    }

    function drawAnswer(id: string, { hash, request }: (typeof asked)[number]): MessageOptions {
      const { institution: asker = 0, debtor = 0, creditor = 0, amount = 1 } = request;
      const type = dice.pick(["accept", "accept", "accept", "reject", "cancel"] as const);
      const institution = type === "cancel" || dice.chance(0.15) ? asker : funderBank;
      return { id, institution, debtor, creditor, amount, terms: { type, uetr: pendingId(hexToBytes(hash), 0) } };
    }

    return {
      prepare({ council }) {
        council.propose({ kind: "relimit", ...accountNamed(funderAccount), debitCap: funderLimit });
        council.propose({ kind: "configure-account", ...accountNamed(funderAccount), funding: true });
      },
      round({ submit, submitBundle, anyMember }, round) {
        for (const [i, one] of asked.slice(-6).entries()) {
          const answer = drawAnswer(`answer ${round} ${i}`, one);
          if (dice.chance(0.5)) submit(anyMember(), answer);
          else if (dice.chance(0.2)) submitBundle(anyMember(), [answer]);
          if (dice.chance(0.1)) submit(anyMember(), resendOf(one.request, `asks again ${round} ${i}`, dice.random));
        }
        for (const i of [0, 1]) {
          const request = drawRequest(`asks ${round} ${i}`);
          const hash = submit(anyMember(), request);
          if (hash) asked.push({ hash, request });
        }
      },
      tookEffect: hasAsked,
    };
  },
};
