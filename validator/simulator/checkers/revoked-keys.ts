/** Checks that a stolen key cannot prevent its revocation, and that nothing of it works afterwards. */
import { parseTransaction } from "../../../protocol/ledger/governance/transaction.ts";
import type { History, Violation } from "../run-history-types.ts";

/** In a world with a theft, only the thief signs for sites. */
export function checkRevokedKeys({ facts, blocks, submitted }: History): readonly Violation[] {
  const revocations = facts.filter((fact) => fact.kind === "revocation");
  if (revocations.length === 0) return [];
  const final = new Map(facts.flatMap((fact) => (fact.kind === "final" ? [[fact.block, fact.height] as const] : [])));
  const ordered = [...final].flatMap(([hash, height]) =>
    (blocks.get(hash)?.body.governance ?? []).flatMap(({ bytes }) => {
      const parsed = parseTransaction(bytes);
      return parsed.kind === "ok" ? [{ ...parsed.value, height }] : [];
    }),
  );
  const paymentsFrom = (account: number) =>
    facts
      .filter((fact) => fact.kind === "settled")
      .filter(({ messages }) =>
        messages.some(({ hash, codes }) => codes.includes(0) && submitted.get(hash)?.payments[0]?.debtor === account),
      );
  return revocations.flatMap(({ of, nonce, account, at }) => {
    const broken = (detail: string) => [{ rule: "revocation", detail: `the stolen ${of} key ${detail}`, at }];
    const revoked = ordered.find(
      (each) => each.authority === "governance" && each.action.kind !== "activate-protocol" && each.nonce === nonce,
    )?.height;
    if (revoked === undefined) return broken("was never revoked");
    const acts =
      account === undefined
        ? ordered.filter((each) => each.authority === "site" && each.role === of)
        : paymentsFrom(account);
    const late = acts.find(({ height }) => height > revoked);
    return late ? broken(`was revoked in block ${revoked}, and had an effect in block ${late.height}`) : [];
  });
}
