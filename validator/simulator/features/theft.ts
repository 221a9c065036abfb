/**
 * A thief has the keys of a bank, of one site's owner and of another's operator. Governance revokes them during the
 * faults, and the thief keeps trying. `checkers/revoked-keys.ts` judges the result.
 */

import type { ActionDocument, SiteRole } from "../../../protocol/ledger/state/governance/action.ts";
import {
  buildInstitutionTransaction,
  buildSiteTransaction,
} from "../../../protocol/ledger/state/governance/transaction.ts";
import { trueTime } from "../../driver/testing/swarm.ts";
import { bicOf, siteOf, troubledBanks } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import { type Feature, wasGranted } from "./feature.ts";
import { drawOrder } from "./netting.ts";
import { drawWaitingPayment } from "./pending.ts";

export const theft: Feature = {
  name: "theft",
  probability: 0.2,
  shape: () => ({ sites: true }),
  create(dice) {
    const bank = dice.pick(troubledBanks);
    let isNoticed = false;

    function notice(world: HostileWorld): void {
      if (!isNoticed) revoke(world, bank);
      isNoticed = true;
    }

    return {
      async prepare(world) {
        const [key, ...delegates] = signersFor(bank).map((name) => world.keys.named(name).key);
        world.recorder.record({ kind: "stolen", institution: bank, key: key!, delegates });
        await steal(world, bank, `first ${world.generation}`, 0.7);
      },
      async round(world, round) {
        await steal(world, bank, String(round), 0.3);
        if (dice.chance(0.15)) notice(world);
      },
      async finish(world) {
        notice(world);
        await world.until(world.council.isIdle);
        await steal(world, bank, `last ${world.generation}`, 1);
      },
      tookEffect: (world) => wasGranted(world, "rotate-institution"),
    };
  },
};

/** Names the keys that end with the bank's: its delegate's may be the thief's. */
const signersFor = (bank: number) => [`institution ${bank}`, "delegate", "thief"];

/** Returns the node whose site has lost the key of this role. An expelled site would have none to revoke. */
function robbed({ scenario }: HostileWorld, role: SiteRole): number {
  const staying = [...scenario.powers.keys()].filter((node) => node !== scenario.leaver);
  return staying[role === "owner" ? 0 : 1]!;
}

function revoke(world: HostileWorld, bank: number): void {
  const keyNamed = (name: string) => world.keys.named(name).key;
  function demand(action: ActionDocument, names: readonly string[], institution?: number): void {
    const { nonce } = world.council.demand(action);
    world.recorder.record({ kind: "revocation", nonce, keys: names.map(keyNamed), institution });
  }
  const [owner, operator] = [robbed(world, "owner"), robbed(world, "operator")];
  const rotation = { kind: "rotate-institution", bic: bicOf(bank), key: keyNamed("next"), overlapSeconds: 0 } as const;
  demand(rotation, signersFor(bank), bank);
  demand({ kind: "change-site", site: siteOf(owner), owner: keyNamed("next owner") }, [`owner ${owner}`, "accomplice"]);
  demand({ kind: "change-site", site: siteOf(operator), operator: null }, [`operator ${operator}`]);
}

/** Tries each way to pay, to outlast or forestall the revocation, or to end the chain, with this probability. */
async function steal(world: HostileWorld, bank: number, id: string, probability: number): Promise<void> {
  const { swarm, tip, keys, dice, request, submit, submitBundle, anyMember } = world;
  const { chainId } = swarm.chain;
  const { epoch } = tip.state.set;
  const [signer, thief] = [keys.named(`institution ${bank}`), keys.named("thief")];
  const [owned, operated] = [robbed(world, "owner"), robbed(world, "operator")];
  const bic = bicOf(bank);
  const asBank = (action: ActionDocument) => request(buildInstitutionTransaction(chainId, action, signer.sign));
  function asSite(node: number, role: SiteRole, action: ActionDocument, name = `${role} ${node}`) {
    const { sign } = keys.named(name);
    return request(buildSiteTransaction(chainId, epoch + dice.below(2), action, { site: siteOf(node), role, sign }));
  }
  const profileOf = (node: number) =>
    ({ kind: "set-site-profile", site: siteOf(node), profile: { protocolVersion: 2 + epoch } }) as const;
  const delegate = { key: thief.key, limits: [{ currency: "EUR", perPaymentLimit: 1e9 }] };
  const system = { name: "thief", roles: ["pay" as const], subjects: ["CN=thief"] };
  const rotation = { bic, currentKey: signer.key, key: keys.named("next").key, overlapSeconds: 86_400 };
  const attacks = [
    () => submit(anyMember(), { id: `stolen ${id}`, institution: bank, signer }),
    () => submit(anyMember(), { ...drawWaitingPayment(world, `stolen later ${id}`, bank), signer }),
    () => submitBundle(anyMember(), [{ id: `delegated ${id}`, institution: bank, delegate: thief }]),
    () => request(drawOrder(world, bank, signer, "register-netting-writer")),
    () => request(drawOrder(world, bank, signer)),
    () => asBank({ kind: "delegate-institution", bic, delegate, signedAt: trueTime(swarm.world) - 2_000 }),
    () => asBank({ kind: "grant-access", bic, principals: [system], signedAt: trueTime(swarm.world) - 2_000 }),
    () =>
      asBank({ kind: "set-controls", bic, controls: { personalDataDays: 1 }, signedAt: trueTime(swarm.world) - 1_000 }),
    () => dice.chance(0.3) && asBank({ kind: "rotate-institution", ...rotation }),
    () =>
      asSite(owned, "owner", {
        kind: "set-site-operator",
        site: siteOf(owned),
        operator: keys.named("accomplice").key,
      }),
    () => asSite(owned, "operator", profileOf(owned), "accomplice"),
    () => asSite(operated, "operator", profileOf(operated)),
    () => asSite(operated, "operator", { kind: "set-seats", site: siteOf(operated), remove: [`seat-${operated}`] }),
  ];
  for (const attack of attacks) if (dice.chance(probability)) await attack();
}
