/**
 * The protocol versions: which rules of state transition are in force, and which come next. Governance approves the
 * next version. It gets a height once every site's profile knows it, and members with a quorum have declared it in
 * their blocks.
 */
import { z } from "zod";
import type { EpochConfig, Header } from "../../consensus/types.ts";
import { computeThresholds } from "../../consensus/voting-power.ts";
import { maxSites, powerIn, type Site, seatsOfSite, siteSchema } from "./membership/site.ts";

/** Blocks between scheduling a version and its first block. Releases without its rules warn meanwhile. */
export const activationDelayBlocks = 64;

export interface Protocol {
  /** The version in force. */
  readonly version: number;
  /** The next version from its approval until it is in force, with the sites that it does not wait for. */
  readonly approved?: { readonly version: number; readonly leaveBehind: readonly string[] } | undefined;
  /** The approved version once it is scheduled, with its first height. */
  readonly next?: { readonly version: number; readonly height: number } | undefined;
  /** The version that each member declared in its newest block, by BLS key. Only those above `version`; absent if none. */
  readonly declared?: Readonly<Record<string, number>> | undefined;
}

const number = z.int().min(1);
export const protocolSchema = z.strictObject({
  version: number,
  approved: z.strictObject({ version: number, leaveBehind: z.array(siteSchema.shape.name).max(maxSites) }).optional(),
  next: z.strictObject({ version: number, height: number }).optional(),
  declared: z.record(z.string().regex(/^[0-9a-f]{96}$/), number).optional(),
});

/** Returns the protocol version for the block at this height. */
export function versionAt({ version, next }: Protocol, height: number): number {
  return next && height >= next.height ? next.version : version;
}

type Electorate = Pick<EpochConfig, "members" | "faultModel">;

interface Chain {
  readonly governance: { readonly protocol: Protocol; readonly sites?: readonly Site[] | undefined };
  readonly set: Electorate & { readonly siteOf: Readonly<Record<string, string>> };
}

/** Returns why the version after the one in force may not be activated yet; "" if a quorum has declared it. */
export function checkDeclared({ version, declared = {} }: Protocol, { members, faultModel }: Electorate): string {
  const { quorum } = computeThresholds(members, faultModel);
  const power = members.reduce((sum, member) => sum + ((declared[member.blsKey] ?? 0) > version ? member.power : 0), 0);
  return power >= quorum
    ? ""
    : `members with ${power} power have declared version ${version + 1}, a quorum is ${quorum}`;
}

/** Returns the versions after an approval or its withdrawal, or why it is refused. */
export function approveVersion(
  { governance: { protocol, sites = [] }, set }: Chain,
  { version, leaveBehind = [] }: { readonly version: number; readonly leaveBehind?: readonly string[] | undefined },
): Protocol | string {
  if (version === protocol.version) return { version, declared: protocol.declared };
  if (version !== protocol.version + 1)
    return `version ${protocol.version} is in force, and ${protocol.version + 1} the next`;
  const unknown = leaveBehind.find((site) => !sites.some(({ name }) => name === site));
  if (unknown !== undefined) return `no site ${unknown}`;
  const left = powerIn([...new Set(leaveBehind)].flatMap((site) => seatsOfSite(set, site)));
  const { fault } = computeThresholds(set.members, set.faultModel);
  return left > fault
    ? `it would leave ${left} voting power behind, more than the ${fault} that the chain can lose`
    : { ...protocol, approved: { version, leaveBehind } };
}

/** Returns the names of the sites for which the approved version waits. */
export function awaitedSites({ approved }: Protocol, sites: readonly Site[] = []): readonly string[] {
  const behind = sites.filter(({ profile }) => profile.protocolVersion < (approved?.version ?? 0));
  return behind.map(({ name }) => name).filter((name) => !approved?.leaveBehind.includes(name));
}

/**
 * Returns the versions after a block, the same object if they stay. A version loses its height if it has no quorum
 * right before it, because members may have gone back to another release. `before`: the set at the start of the block.
 */
export function recordDeclaration(
  { governance: { protocol, sites }, set: after }: Chain,
  header: Header,
  before: Electorate,
): Protocol {
  const { version, next, approved } = protocol;
  if (!next && !protocol.declared && header.protocol === undefined) return protocol;
  const proposer = before.members[header.proposer]?.blsKey;
  const entries = after.members
    .map(({ blsKey }) => [blsKey, (blsKey === proposer ? header.protocol : protocol.declared?.[blsKey]) ?? 0] as const)
    .filter(([, known]) => known > version);
  const recorded = { version, approved, ...(entries.length > 0 && { declared: Object.fromEntries(entries) }) };
  const lapses = next?.height === header.height + 1 && checkDeclared(recorded, after) !== "";
  const isKnown = approved && awaitedSites(protocol, sites).length === 0 && checkDeclared(recorded, after) === "";
  const scheduled = isKnown ? { version: approved.version, height: header.height + activationDelayBlocks } : undefined;
  const result = { ...recorded, next: next && !lapses ? next : scheduled };
  // An upgrade takes days, and each new object has the whole governance component hashed again.
  return JSON.stringify(result) === JSON.stringify(protocol) ? protocol : result;
}
