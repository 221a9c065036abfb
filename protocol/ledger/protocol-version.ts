/**
 * The protocol versions: which rules of state transition are in force, and which come next. Governance names the next
 * version, and it comes into force only if members with a quorum have declared in their blocks that they know it.
 */
import { z } from "zod";
import type { EpochConfig, Header } from "../consensus/types.ts";
import { computeThresholds } from "../consensus/voting-power.ts";

export interface Protocol {
  /** The version in force. */
  readonly version: number;
  /** The next version, already granted, with its first height. */
  readonly next?: { readonly version: number; readonly height: number } | undefined;
  /** The version that each member declared in its newest block, by BLS key. Only those above `version`; absent if none. */
  readonly declared?: Readonly<Record<string, number>> | undefined;
}

const number = z.int().min(1);
export const protocolSchema = z.strictObject({
  version: number,
  next: z.strictObject({ version: number, height: number }).optional(),
  declared: z.record(z.string().regex(/^[0-9a-f]{96}$/), number).optional(),
});

/** Returns the protocol version for the block at this height. */
export function versionAt({ version, next }: Protocol, height: number): number {
  return next && height >= next.height ? next.version : version;
}

type Electorate = Pick<EpochConfig, "members" | "faultModel">;

/** Returns why the version after the one in force may not be activated yet; "" if a quorum has declared it. */
export function checkDeclared({ version, declared = {} }: Protocol, { members, faultModel }: Electorate): string {
  const { quorum } = computeThresholds(members, faultModel);
  const power = members.reduce((sum, member) => sum + ((declared[member.blsKey] ?? 0) > version ? member.power : 0), 0);
  return power >= quorum
    ? ""
    : `members with ${power} power have declared version ${version + 1}, a quorum is ${quorum}`;
}

/**
 * Returns the versions after a block, the same object if no upgrade is under way. A granted version lapses if it has no quorum
 * right before its height, because members may have gone back to another release. `before`, `after`: the validator
 * sets around the block.
 */
export function recordDeclaration(protocol: Protocol, header: Header, before: Electorate, after: Electorate): Protocol {
  const { version, next } = protocol;
  if (!next && !protocol.declared && header.protocol === undefined) return protocol;
  const proposer = before.members[header.proposer]?.blsKey;
  const entries = after.members
    .map(({ blsKey }) => [blsKey, (blsKey === proposer ? header.protocol : protocol.declared?.[blsKey]) ?? 0] as const)
    .filter(([, known]) => known > version);
  const recorded = { version, ...(entries.length > 0 && { declared: Object.fromEntries(entries) }) };
  const lapses = next?.height === header.height + 1 && checkDeclared(recorded, after) !== "";
  return next && !lapses ? { ...recorded, next } : recorded;
}
