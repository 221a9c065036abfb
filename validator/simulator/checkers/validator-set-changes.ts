/** Checks that power changes hands only by agreement, a little at a time, and never away from a correct member. */
import { faultPower } from "../epoch-voting-power.ts";
import { siteOf } from "../parties.ts";
import { grantedActions, type History, type Violation } from "../run-history-types.ts";

/** All correct members have one set in an epoch. Besides expelled sites, the next removes at most F power, only from proven offenders. */
export function checkElectorates({ facts, electorates, correct }: History): readonly Violation[] {
  const violations: Violation[] = [];
  const expelled = grantedActions(facts).flatMap(({ action }) => (action.kind === "expel-site" ? [action.site] : []));
  for (const fact of facts) {
    if (fact.kind !== "epoch") continue;
    const { at, node, epoch, powers } = fact;
    const breaks = (detail: string) => violations.push({ rule: "electorate", detail: `${node}: ${detail}`, at });
    const agreed = electorates.get(epoch)?.powers ?? [];
    if (String(agreed) !== String(powers)) breaks(`epoch ${epoch} has powers ${powers}, elsewhere ${agreed}`);
    const before = electorates.get(epoch - 1);
    const lost = (before?.powers ?? []).map((units, seat) =>
      expelled.includes(siteOf(seat)) ? 0 : Math.max(0, units - (powers[seat] ?? 0)),
    );
    const moved = lost.reduce((sum, units) => sum + units, 0);
    if (before && moved > before.fault) breaks(`epoch ${epoch} moves ${moved} power, F is ${before.fault}`);
    if (moved > 0 && Math.max(...powers) > faultPower(powers)) breaks(`epoch ${epoch} can no longer lose any one seat`);
    const wronged = correct.find((seat) => (lost[seat] ?? 0) > 0);
    if (wronged !== undefined) breaks(`${wronged} lost power with epoch ${epoch} and did nothing wrong`);
  }
  return violations;
}
