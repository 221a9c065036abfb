/** Applies what has waited for the notice period. Each such change advances generations, which voids signatures. */
import { fenced, retire } from "./generations.ts";
import { fieldToHex, type GroupTerms, type NettingGroup, type NettingMember } from "./group.ts";

/** Returns the index of a bank's main account in a currency, with the controls that apply to it. */
export type AccountOf = (
  bic: string,
  currency: string,
) => Pick<NettingMember, "account" | "accountLimit" | "paidTotal" | "suspended">;

/** Returns the members under new terms, which list the present ones first. */
export function membersUnder(
  terms: GroupTerms,
  group: Pick<NettingGroup, "members" | "currency">,
  accountOf: AccountOf,
  time: number,
): NettingMember[] {
  const initial = { balance: 0, head: fieldToHex(0n), generation: 0, renewableFrom: 0, sequence: 0, notBefore: 0 };
  return terms.members.map((next, index) => {
    const present = group.members[index];
    const kept = present ? fenced(present) : { ...initial, ...accountOf(next.bic, group.currency) };
    const member = { ...kept, ...next, retired: undefined };
    return next.retired ? retire(member, time) : { ...member, retiredAt: undefined };
  });
}

const isDue = (pending: { readonly maturesAt: number } | undefined, time: number) =>
  pending !== undefined && pending.maturesAt <= time;

function matureMember(member: NettingMember, time: number): NettingMember {
  const { notice, ...rest } = member;
  if (!notice || !isDue(notice, time)) return member;
  return fenced({ ...rest, balance: Math.max(0, rest.balance - notice.withdraw) });
}

/** Returns the group at this block time, ms: the same object if nothing is due. */
export function matureNotices(group: NettingGroup, time: number, accountOf: AccountOf): NettingGroup {
  const noticed = group.members.some(({ notice }) => isDue(notice, time))
    ? { ...group, members: group.members.map((member) => matureMember(member, time)) }
    : group;
  if (!isDue(group.change, time)) return noticed;
  const { change, verifyingKey: _, ...kept } = noticed;
  return change?.terms
    ? { ...kept, ...change.terms, members: membersUnder(change.terms, kept, accountOf, time) }
    : { ...kept, closedAt: time, members: kept.members.map((member) => retire(fenced(member), time)) };
}

/** Drops the writers of members that retired up to this time, ms. Returns the same object if there are none. */
export function releaseRetired(group: NettingGroup, until: number): NettingGroup {
  const isReleased = ({ writer, writerRevoked, retiredAt }: NettingMember) =>
    (writer || writerRevoked) && retiredAt !== undefined && retiredAt <= until;
  if (!group.members.some(isReleased)) return group;
  return {
    ...group,
    members: group.members.map((each) =>
      isReleased(each) ? { ...each, writer: undefined, writerRevoked: undefined } : each,
    ),
  };
}

/** Returns the group on a restored chain, where no earlier signature counts. */
export const restoredGroup = (group: NettingGroup): NettingGroup => ({ ...group, members: group.members.map(fenced) });
