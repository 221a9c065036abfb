/**
 * Finds an intermediate spec when no single step reaches the desired one. Four seats of 1 cannot become seats of 2, for
 * instance, because the first of them would hold more than F; with more seats in between they can. The status reports
 * how many.
 */
import { type Desired, seatName, seatsOf, splitPower } from "../desired-state.ts";
import type { SetMember } from "../observed-state-types.ts";
import { solveLayout } from "../placement.ts";
import { stepTowards } from "./steps.ts";

/** Maximum extra seats in the intermediate spec. */
const maxExtraSeats = 64;
/** Maximum steps in a path worth suggesting. */
const maxSteps = 64;

/** Says in a sentence how to get from these members to the spec when no single step leads there. */
export function suggestIntermediateSpec(members: readonly SetMember[], desired: Desired): string {
  const { replicas } = desired;
  for (const each of [desired, { ...desired, surviveRegionLoss: false }]) {
    const relaxed = each === desired ? "" : "Set placement.surviveRegionLoss to false until the change is done. ";
    if (simulateSteps(members, each))
      return relaxed.trimEnd() || "The operator makes it once the new seats have caught up.";
    for (let more = replicas + 1; more <= replicas + maxExtraSeats; more += 1) {
      const between = simulateSteps(members, { ...each, replicas: more });
      if (between && simulateSteps(between, each))
        return `${relaxed}Set replicas to ${more} first, and to ${replicas} once all of them vote.`;
    }
  }
  return "Choose weights that are closer to the current ones.";
}

/** The members after all steps; undefined when one of them cannot be taken. */
function simulateSteps(from: readonly SetMember[], desired: Desired): readonly SetMember[] | undefined {
  if (solveLayout(desired, undefined).kind === "refused") return undefined;
  let members = from;
  for (let steps = 0; steps < maxSteps; steps += 1) {
    const step = stepTowards(members, goalOf(members, desired), desired);
    if (step.kind === "none") return undefined;
    if (step.changes.length === 0) return members;
    ({ members } = step);
  }
  return undefined;
}

/**
 * The members that the spec asks for: every seat of the layout with its share, and members run elsewhere as they are.
 */
function goalOf(members: readonly SetMember[], { seatPrefix, regions, replicas }: Desired): readonly SetMember[] {
  const own = regions.flatMap(({ name: region, weight }, i) =>
    splitPower(weight, seatsOf(i, replicas, regions.length)).map((power, n): SetMember => {
      const id = seatName(seatPrefix, region, n);
      const known = members.find((member) => member.id === id);
      return { blsKey: id, peerKey: id, zones: [], managed: true, ...known, id, region, power };
    }),
  );
  return [...own, ...members.filter(({ managed }) => !managed)];
}
