/**
 * Computes the steps from one set of members to another: each moves at most F power, and no guarantee lapses on the
 * way.
 */
import { tolerableLoss } from "../../api/wording.ts";
import type { Desired } from "../desired-state.ts";
import type { SetMember } from "../observed-state-types.ts";
import { faultPower, findLostGuarantee } from "../placement.ts";

/** A seat's power before and after. */
export interface Change {
  readonly id: string;
  readonly region: string;
  readonly from: number;
  readonly to: number;
}

export function diffPowers(from: readonly SetMember[], to: readonly SetMember[]): readonly Change[] {
  const all = new Map([...from, ...to].map((member) => [member.id, member]));
  return [...all.values()]
    .map(({ id, region }) => ({ id, region, from: powerIn(from, id), to: powerIn(to, id) }))
    .filter((change) => change.from !== change.to);
}
const powerIn = (members: readonly SetMember[], id: string) => members.find((member) => member.id === id)?.power ?? 0;

/** Power that changes hands: the larger of what is added and what is removed. */
export function movedPower(from: readonly SetMember[], to: readonly SetMember[]): number {
  const gain = (a: readonly SetMember[], b: readonly SetMember[]) =>
    b.reduce((sum, member) => sum + Math.max(0, member.power - keyPower(a, member.blsKey)), 0);
  return Math.max(gain(from, to), gain(to, from));
}
const keyPower = (members: readonly SetMember[], key: string) =>
  members.find(({ blsKey }) => blsKey === key)?.power ?? 0;

export type Step =
  | { readonly kind: "taken"; readonly members: readonly SetMember[]; readonly changes: readonly Change[] }
  /** Obstacle of the first region, as a sentence without its full stop. */
  | { readonly kind: "none"; readonly obstacle: string };

/** The largest acceptable step of the first region that has one. */
export function stepTowards(members: readonly SetMember[], goal: readonly SetMember[], desired: Desired): Step {
  const changes = diffPowers(members, goal);
  const fault = faultPower(members, desired.faultModel);
  let obstacle = "";
  for (const region of [...new Set(changes.map((change) => change.region))].sort()) {
    const own = changes.filter((change) => change.region === region);
    for (let amount = fault; amount >= 1; amount = Math.floor(amount / 2)) {
      const next = shiftPower(members, goal, own, amount);
      const refusal = refusalOf(members, next, desired);
      if (refusal === undefined) return { kind: "taken", members: next, changes: own };
      obstacle ||= refusal;
    }
  }
  if (changes.length === 0) return { kind: "taken", members, changes };
  return {
    kind: "none",
    obstacle: obstacle || "the swarm is too small to lose any voting power, so none can change hands",
  };
}

/** Moves at most `amount` down and at most `amount` up among the changes, in their order. */
function shiftPower(
  members: readonly SetMember[],
  goal: readonly SetMember[],
  changes: readonly Change[],
  amount: number,
): readonly SetMember[] {
  let down = amount;
  let up = amount;
  const powers = new Map<string, number>();
  for (const { id, from, to } of changes) {
    const lost = Math.min(down, Math.max(0, from - to));
    const won = Math.min(up, Math.max(0, to - from));
    down -= lost;
    up -= won;
    powers.set(id, from - lost + won);
  }
  const joining = goal.filter(({ id }) => powers.has(id) && !members.some((member) => member.id === id));
  return [...members, ...joining]
    .map((member) => ({ ...member, power: powers.get(member.id) ?? member.power }))
    .filter(({ power, managed }) => power > 0 || !managed);
}

function refusalOf(members: readonly SetMember[], next: readonly SetMember[], desired: Desired): string | undefined {
  const maxMoved = Math.min(faultPower(members, desired.faultModel), faultPower(next, desired.faultModel));
  const moved = movedPower(members, next);
  if (moved > maxMoved) return `it would move ${moved} voting power, more than ${tolerableLoss(maxMoved)}`;
  return findLostGuarantee(members, next, desired);
}
