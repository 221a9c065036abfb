/** Checks that a member which sends conflicting things is convicted once correct members can reach each other. */
import { type Ballot, epoch } from "../../../protocol/consensus/types.ts";
import type { Fact, History, Violation } from "../run-history-types.ts";

/** Virtual time in which members of a healed world compare what they received, ms. */
export const detectionBoundMs = 500;

const proofs: readonly string[] = ["conflicting-votes", "conflicting-proposals", "evidence"];
const conflictsWith = (one: Ballot, other: Ballot) =>
  one.kind === other.kind
    ? one.kind !== "nullify" && one.block !== other.block
    : isSkip(one, other) || isSkip(other, one);
const isSkip = (one: Ballot, other: Ballot) => one.kind === "nullify" && other.kind === "finalize";

/**
 * Finds two votes of one member that the rules never allow together, each received by a correct member, in a view that
 * became final after the world had healed. Some member must then have proof.
 */
export function checkConvictions({ facts, blocks, electorates }: History): readonly Violation[] {
  const healed = facts.find(({ kind }) => kind === "healed")?.at ?? Number.POSITIVE_INFINITY;
  const end = (facts.findLast(({ kind }) => kind === "caught-up")?.at ?? 0) - detectionBoundMs;
  const viewKey = ({ epoch, view }: Pick<Ballot, "epoch" | "view">) => `${epoch}/${view}`;
  const finalBetween = (from: number, until: number) =>
    facts.flatMap((fact) => {
      const header = fact.kind === "final" ? blocks.get(fact.block)?.header : undefined;
      return header && fact.at >= from && fact.at < until ? [viewKey(header)] : [];
    });
  // Of views that were final before, members may have forgotten what they heard, in a restart or with their epoch.
  const final = new Set(finalBetween(healed, Number.POSITIVE_INFINITY));
  for (const each of finalBetween(0, healed)) final.delete(each);
  const convicted = new Set(
    facts.flatMap((fact) => (fact.kind === "accused" && proofs.includes(fact.why) ? [fact.of] : [])),
  );
  const received = new Map<string, readonly Ballot[]>();
  return facts.flatMap((fact) => {
    const vote = fact.at >= healed && fact.at <= end ? voteOf(fact) : undefined;
    if (!vote || convicted.has(vote.signer) || !final.has(viewKey(vote.ballot))) return [];
    const { signer, ballot } = vote;
    if (!electorates.get(ballot.epoch)?.powers[signer]) return [];
    // The chain has already convicted the member by other evidence, so its statements are no longer compared.
    if (electorates.get(epoch(ballot.epoch + 1))?.powers[signer] === 0) return [];
    const key = `${signer} ${viewKey(ballot)}`;
    const before = received.get(key) ?? [];
    received.set(key, [...before, ballot]);
    const other = before.find((each) => conflictsWith(each, ballot));
    if (!other) return [];
    convicted.add(signer);
    const detail = `${signer} said ${other.kind} and ${ballot.kind} in ${viewKey(ballot)}, and no member has proof`;
    return [{ rule: "equivocation is detected", detail, at: fact.at }];
  });
}

function voteOf(fact: Fact) {
  if (fact.kind !== "reached" || fact.signers.length !== 1) return undefined;
  const [signer = -1] = fact.signers;
  return { signer, ballot: fact.ballot };
}
