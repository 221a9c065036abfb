/** Checks that a stolen key cannot prevent its revocation, and that nothing of it works afterwards. */
import { bicOf } from "../parties.ts";
import {
  type FactOf,
  grantedActions,
  type History,
  settledBlocks,
  shortHash,
  type Violation,
} from "../run-history-types.ts";

interface Effect {
  readonly height: number;
  readonly what: string;
}

/** After the block that revokes it, a key has no effect, also on a chain that is restored from an earlier block. */
export function checkRevokedKeys(history: History): readonly Violation[] {
  const granted = grantedActions(history.facts);
  return history.facts.flatMap((revocation) => {
    if (revocation.kind !== "revocation") return [];
    const broken = (detail: string) => [{ rule: "revocation", detail: `a stolen key ${detail}`, at: revocation.at }];
    const revoked = granted.find(({ nonce }) => nonce === revocation.nonce);
    if (!revoked) return broken("was never revoked");
    const requests = granted
      .filter(({ signers }) => signers.some((key) => revocation.keys.includes(key)))
      .map(({ height, action }) => ({ height, what: `its ${action.kind} is granted` }));
    const late =
      [...requests, ...paymentsOf(history, revocation)].find(({ height }) => height > revoked.height) ??
      standingOrdersOf(history, revocation).find(({ height }) => height >= revoked.height);
    return late ? broken(`was revoked in block ${revoked.height}, and ${late.what} in block ${late.height}`) : [];
  });
}

/** Even a rejection is an effect, because it uses up an id of the bank. A waiting payment may only end unpaid. */
function paymentsOf({ facts, submitted }: History, { keys, institution }: FactOf<"revocation">): readonly Effect[] {
  const isSigned = ({ hash }: { readonly hash: string }) => {
    const sent = submitted.get(hash);
    return sent !== undefined && sent.institution === institution && keys.includes(sent.signer);
  };
  return settledBlocks(facts).flatMap(({ height, messages, resolutions = [] }) =>
    [...messages, ...resolutions.filter(({ code }) => code === 0)]
      .filter(isSigned)
      .map(({ hash }) => ({ height, what: `its message ${shortHash(hash)} executes` })),
  );
}

/** Returns when the bank had a netting writer, a notice, a system or an announced change whose newest order the key had signed. */
function standingOrdersOf({ facts }: History, { keys, institution = -1 }: FactOf<"revocation">): readonly Effect[] {
  const bic = bicOf(institution);
  const orders = grantedActions(facts).filter(({ action }) => "bic" in action && action.bic === bic);
  return facts.flatMap((fact) => {
    if (fact.kind !== "netting-orders" && fact.kind !== "own-policies") return [];
    const { height } = fact;
    const isSigned = (kind: string) =>
      orders
        .findLast((each) => each.action.kind === kind && each.height <= height)
        ?.signers.some((key) => keys.includes(key));
    if (fact.kind === "own-policies") {
      const bank = fact.banks.find((each) => each.bic === bic);
      if (bank?.hasAccess && isSigned("grant-access")) return [{ height, what: "its system has access" }];
      return bank?.hasAnnounced && isSigned("set-controls") ? [{ height, what: "its change is announced" }] : [];
    }
    const member = fact.members.find((each) => each.bic === bic);
    if (member?.hasWriter && isSigned("register-netting-writer")) return [{ height, what: "its writer is registered" }];
    return member?.hasNotice && isSigned("give-netting-notice") ? [{ height, what: "its notice runs" }] : [];
  });
}
