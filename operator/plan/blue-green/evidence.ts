/**
 * Says what the greens have proven, and what is still missing. Three things speak for a release: it gets the certified
 * results for the chain's last payments, it gets the blues' result for the reference payments, and it keeps up with
 * live blocks. The first two need no traffic.
 */
import { countOf } from "../../api/wording.ts";
import type { Facts, Identity } from "../derived-facts.ts";
import type { Report, Shadow } from "../observed-state-types.ts";
import { type GreenRollout, isBlue, type ShadowEvidence } from "../rollout-state.ts";
import { formatTime } from "../time.ts";

type Green = Pick<Identity, "report"> | undefined;

export const shadowOf = (report: Report | undefined): Shadow | undefined =>
  report?.shadow?.kind === "verified" ? report.shadow.value : undefined;

/** The fewest blocks and payments, live and replayed, that any green has proven; undefined while one has proven none. */
export function minShadowEvidence(greens: readonly Green[]): ShadowEvidence | undefined {
  const reports = greens.map((green) => green?.report);
  if (reports.length === 0 || !reports.every(shadowOf)) return undefined;
  const minOf = (what: keyof ShadowEvidence) =>
    Math.min(...reports.map((report) => shadowOf(report)![what] + (report?.replay?.[what] ?? 0)));
  return { blocks: minOf("blocks"), payments: minOf("payments") };
}

/**
 * Smallest rate of defective payments, per million and rounded up, that this many payments without a defect exclude
 * with 95 % confidence.
 */
export function excludedPerMillion(payments: number): number {
  return payments < 1 ? 1_000_000 : Math.ceil(1e6 * -Math.expm1(Math.log(0.05) / payments));
}

/**
 * The result of the reference payments that most of the power of this site's blues reports; undefined while there is
 * none. So a minority can neither condemn a release nor clear it.
 */
export function referenceOfBlues({ seats, memory }: Facts): Report["reference"] {
  const claims = seats.flatMap(({ member, identities }) => {
    const blue = identities.find((each) => isBlue(memory, each));
    return member && blue ? [{ power: member.power, result: blue.report?.reference }] : [];
  });
  const powerIn = (some: typeof claims) => some.reduce((sum, { power }) => sum + power, 0);
  const groups = Map.groupBy(claims, ({ result }) => `${result?.input} ${result?.root}`);
  return groups.values().find((group) => 2 * powerIn(group) > powerIn(claims))?.[0]?.result;
}

/** How long the shadow waits for the blues' result of the reference payments, ms. They need less than a second. */
const bluesPatienceMs = 120_000;

/** Whether a green is still at work on recent history or the reference payments, or the blues are. */
function isChecking(facts: Facts, { since }: GreenRollout, greens: readonly Green[]): boolean {
  const reporting = greens.flatMap((green) => (green?.report?.replay ? green.report : []));
  const awaitsBlues = referenceOfBlues(facts) === undefined && facts.now - since < bluesPatienceMs;
  return reporting.some(({ replay, reference }) => !replay?.isDone || !reference || awaitsBlues);
}

function isReferenceCompared(facts: Facts, greens: readonly Green[]): boolean {
  const { input } = referenceOfBlues(facts) ?? {};
  return greens.every((green) => !green?.report?.reference || green.report.reference.input === input);
}

/** Whether the greens' results could be compared for no payment at all, real or made up. */
const isUntested = (facts: Facts, greens: readonly Green[]): boolean =>
  minShadowEvidence(greens)?.payments === 0 && !isReferenceCompared(facts, greens);

/** Whether the greens have shown all that the spec asks for, or all that a person has not waived. */
export function isProven(facts: Facts, rollout: GreenRollout, greens: readonly Green[]): boolean {
  // A quarantined green has yet to show the proof of a difference.
  if (greens.some((green) => green?.report?.role !== "learner")) return false;
  const proven = minShadowEvidence(greens);
  if (!proven || isChecking(facts, rollout, greens)) return false;
  const { minDuration, minBlocks, minPayments } = facts.desired.rollout;
  const isEnough = proven.blocks >= minBlocks && proven.payments >= minPayments && !isUntested(facts, greens);
  return rollout.waived === true || (isEnough && facts.now - rollout.since >= minDuration);
}

/** Time between two notes of the counts, ms. If every block were noted, each status write would cause another. */
const sampleIntervalMs = 10_000;

/** Notes the counts from time to time. The first note after the replay is the one that the pace is measured from. */
export function withEvidence(facts: Facts, rollout: GreenRollout, greens: readonly Green[]): GreenRollout {
  const { evidence: before, firstEvidence: first } = rollout;
  const counts = minShadowEvidence(greens);
  if (!counts) return rollout;
  const isSame = before?.blocks === counts.blocks && before.payments === counts.payments;
  if (isSame || (before && facts.now - before.at < sampleIntervalMs)) return rollout;
  const evidence = { ...counts, at: facts.now };
  // A green that restarts counts anew.
  const isStart = !first || counts.blocks < first.blocks;
  return {
    ...rollout,
    evidence,
    firstEvidence: isChecking(facts, rollout, greens) ? undefined : isStart ? evidence : first,
  };
}

/**
 * When the spec's terms will be met at the pace so far, ms since the Unix epoch. Undefined while the pace is unknown,
 * and infinite if the chain does not bring what is missing.
 */
export function estimateProof(
  { desired }: Facts,
  { since, evidence, firstEvidence }: GreenRollout,
): number | undefined {
  const { minDuration, minBlocks, minPayments } = desired.rollout;
  const reachedAt = (what: keyof ShadowEvidence, wanted: number) => {
    const missing = wanted - (evidence?.[what] ?? 0);
    if (missing <= 0) return since;
    if (!evidence || !firstEvidence || evidence.at === firstEvidence.at) return Number.NaN;
    const gained = Math.max(0, evidence[what] - firstEvidence[what]);
    return evidence.at + Math.ceil((missing * (evidence.at - firstEvidence.at)) / gained);
  };
  const end = Math.max(since + minDuration, reachedAt("blocks", minBlocks), reachedAt("payments", minPayments));
  return Number.isNaN(end) ? undefined : end;
}

/** Says in sentences how far the greens have come, and when they will be done. */
export function describeProgress(facts: Facts, rollout: GreenRollout, greens: readonly Green[]): string {
  const { name, rollout: terms } = facts.desired;
  const { blocks = 0, payments = 0 } = rollout.evidence ?? {};
  const counted = (done: number, wanted: number, noun: string) =>
    wanted > done ? `${done} of ${countOf(wanted, noun)}` : countOf(done, noun);
  const counts = `So far every green (new) validator has got the same results as the chain for ${counted(blocks, terms.minBlocks, "block")} with ${counted(payments, terms.minPayments, "payment")}.`;
  if (isChecking(facts, rollout, greens))
    return `${counts} They still execute recent history and the reference payments.`;
  const promote = `\`kubectl swarm rollout promote ${name} --now\``;
  if (isUntested(facts, greens) && !rollout.waived)
    return `${counts}${describeGaps(facts, greens)} Send a payment, or go on without one with ${promote}.`;
  const end = rollout.waived ? undefined : estimateProof(facts, rollout);
  const outlook =
    end === undefined
      ? ""
      : end < rollout.startedAt + terms.deadline
        ? ` At this pace they are done at ${formatTime(end)}.`
        : ` At this pace they will not be done before the deadline, ${formatTime(rollout.startedAt + terms.deadline)}. Lower rollout.shadow, or go on with ${promote}.`;
  return `${counts}${describeGaps(facts, greens)}${outlook}`;
}

/** Returns a sentence, with a leading space, for each check that could not be made; "" if all could. */
export function describeGaps(facts: Facts, greens: readonly Green[]): string {
  const reports = greens.flatMap((green) => green?.report ?? []);
  const { replay, identity } = reports.find((report) => report.replay?.problem) ?? {};
  const isCompared = isReferenceCompared(facts, greens);
  const why = referenceOfBlues(facts)
    ? "the two releases have different ones"
    : "most blue (old) validators report no common result";
  return [
    replay ? ` ${identity} could not replay all recent history: ${replay.problem}.` : "",
    isCompared ? "" : ` The reference payments say nothing, because ${why}.`,
  ].join("");
}
