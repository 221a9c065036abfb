/** The steps that advance generations. Money is released only in a step that voids what was signed against it. */
import type { NettingGroup, NettingMember } from "./group.ts";

/** Voids the member's signatures. Its writer signs again the open payments that can still settle. */
export const renewed = (member: NettingMember): NettingMember => ({ ...member, generation: member.generation + 1 });

/** Voids its signatures, and ends its open payments. */
export const fenced = (member: NettingMember): NettingMember => ({
  ...renewed(member),
  renewableFrom: member.generation + 1,
});

/** Marks a fenced member as retired at this block time, ms, and releases its prefunding. */
export const retire = (member: NettingMember, time: number): NettingMember => ({
  ...member,
  retired: true,
  retiredAt: member.retiredAt ?? time,
  balance: 0,
  notice: undefined,
});

/** Ends the member's open payments, notice and prefunding. */
export const stopped = (member: NettingMember): NettingMember => fenced({ ...member, balance: 0, notice: undefined });

/** Replaces a member and stops it. The other journals are renewed: a payment to it would block all that follow. */
export function stopMember(group: NettingGroup, member: NettingMember): NettingGroup {
  const wasRetired = group.members.some(({ bic, retired }) => bic === member.bic && retired);
  const others = wasRetired ? group.members : group.members.map(renewed);
  return { ...group, members: others.map((each) => (each.bic === member.bic ? stopped(member) : each)) };
}

/** Retires a member at once. Terms that wait for their notice period do not bring it back. */
export function retireMember(group: NettingGroup, member: NettingMember, time: number): NettingGroup {
  const { change } = group;
  const next = stopMember(group, retire(member, time));
  if (!change?.terms) return next;
  const members = change.terms.members.map((each) =>
    each.bic === member.bic ? { ...each, retired: true as const } : each,
  );
  return { ...next, change: { ...change, terms: { ...change.terms, members } } };
}
