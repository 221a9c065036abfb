/** Checks that no party can use up what the others need. */
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import { bicOf, troubledBanks } from "../parties.ts";
import { type History, listReceipts, type Violation } from "../run-history-types.ts";

/** Whatever the others have sent, a bystander's messages get the receipts that they are owed within the bound (virtual ms). */
export function checkStarvation({ facts, submitted }: History, boundMs: number): readonly Violation[] {
  const receipts = Map.groupBy(listReceipts(facts), ({ hash }) => submitted.get(hash)?.id);
  return facts.flatMap((fact) => {
    if (fact.kind !== "owed") return [];
    const deadline = fact.at + boundMs;
    const given = receipts.get(fact.id)?.filter(({ at, isResolution }) => at <= deadline && !isResolution) ?? [];
    const names = [...new Set(given.map(({ code }) => receiptOf(code)?.name))].join(" and ");
    if (names === fact.receipt) return [];
    const detail = `"${fact.id}" should be ${fact.receipt}, and is ${names || `not executed in ${boundMs} ms`}`;
    return [{ rule: "no starvation", detail, at: given[0]?.at ?? deadline }];
  });
}

/**
 * A retry counts as an answer, so it needs a cause: only troubled banks flood, only netting members have a fence, and
 * bank 0 is always at home, unless days have made its shard's directory old.
 */
export function checkRetries({ facts, submitted }: History): readonly Violation[] {
  const netting = new Set(
    facts.flatMap((fact) => (fact.kind === "netting-orders" ? fact.members.map(({ bic }) => bic) : [])),
  );
  const isShard = facts.some((fact) => fact.kind === "linked" && fact.here !== hubName);
  const oldFrom =
    (isShard ? facts.find(({ kind }) => kind === "time-passed")?.at : undefined) ?? Number.POSITIVE_INFINITY;
  return facts.flatMap((fact) => {
    if (fact.kind !== "deferred") return [];
    const sent = submitted.get(fact.message);
    if (!sent) return [];
    const name = receiptOf(fact.code)?.name;
    const isGroundless =
      (name === "share-full" && !troubledBanks.includes(sent.institution)) ||
      (name === "not-home" && sent.institution === 0 && fact.at < oldFrom) ||
      (name === "fenced" && !netting.has(bicOf(sent.institution)));
    return isGroundless
      ? [{ rule: "no starvation", detail: `"${sent.id}" is ${name} without cause`, at: fact.at }]
      : [];
  });
}
