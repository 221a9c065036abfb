/** A site: one cluster's operator, seats and gateways, as the chain records it. */
import { z } from "zod";
import type { Member } from "../../../consensus/types.ts";
import { maxMembers } from "./seat-limits.ts";

export const maxSites = maxMembers;
/** Seats that one of several sites may have unless it is granted more. Each costs every member work and every proof bytes. */
export const defaultMaxSeats = 16;
/** Seats that no site may grow into, so that a site admitted later finds room. */
const spareSeats = 16;
/** Cards that a chain remembers, the newest ones. */
export const maxUsedCards = 4 * maxSites;
/** As JSON. The profiles of all sites take at most 8 MiB of a chain report. */
const maxProfileBytes = 32 * 1024;

export const isProfileTooLarge = (profile: object): boolean =>
  new TextEncoder().encode(JSON.stringify(profile)).length > maxProfileBytes;

/** Names are keys of plain objects, which inherit these. */
const inherited = /^(constructor|hasOwnProperty|isPrototypeOf|propertyIsEnumerable|toLocaleString|toString|valueOf)$/;
const name = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/, "must be letters, digits and hyphens, at most 63")
  .refine((text) => !inherited.test(text), "is reserved");
const publicKey = z.string().regex(/^[0-9a-f]{64}$/, "must be 32 bytes as lower-case hexadecimal");
const bic = z.string().regex(/^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{5}$/, "must be a BIC of 11 characters");

const seatEndpointSchema = z.strictObject({
  seat: name,
  /** TCP multiaddresses of the members' port. */
  p2p: z.array(z.string().regex(/^\/(ip4|ip6|dns|dns4|dns6)\/[A-Za-z0-9.:-]{1,253}\/tcp\/\d{1,5}$/)).max(4),
  /** Origin of the RPC port. */
  rpc: z.string().regex(/^https:\/\/([A-Za-z0-9.-]{1,253}|\[[0-9a-f:]{2,39}\]):\d{1,5}$/),
});

/** Room for a site's components, and for two archivers of the site and of each of its eight residency zones. */
export const maxProfileSubjects = 24;

/** What a site's operator publishes without governance. */
export const siteProfileSchema = z
  .strictObject({
    endpoints: z.array(seatEndpointSchema).max(maxMembers).default([]),
    /** Certificate authorities, DER in base64. More than one during a rotation. */
    authorities: z.array(z.base64().max(3_072)).max(3).default([]),
    /** Subjects (RFC 4514) with their roles (`subjectEntry`), because its authority may serve other swarms too. */
    subjects: z.array(z.string().min(1).max(256)).max(maxProfileSubjects).default([]),
    /** The newest protocol version that all of its seats know and will not roll back from. */
    protocolVersion: z.int().min(1).default(1),
  })
  .refine((profile) => !isProfileTooLarge(profile), `must be at most ${maxProfileBytes} bytes`);

export const siteRegionSchema = z.strictObject({
  name,
  /** Voting power that the site splits among its seats in the region. Slashing lowers it. */
  weight: z.int().min(0).max(100_000_000),
  zones: z.array(name).max(8).default([]),
});

/** Fits a transaction. */
export const maxKeysPerApproval = 192;

/** Both by the peer keys of a site's members and learners. */
const keyApprovalSchema = z.strictObject({
  /** The BLS key with which the owner has approved each. */
  approved: z.record(publicKey, z.string().regex(/^[0-9a-f]{96}$/)).default({}),
  /** Block time at which each last gained power without approval, ms. */
  gainedAt: z.record(publicKey, z.int().nonnegative()).default({}),
});

export type KeyApproval = z.output<typeof keyApprovalSchema>;
export type KeyPair = Pick<Member, "blsKey" | "peerKey">;

/** Returns a record in which exactly these keys are approved. */
export function approvalOf(keys: readonly KeyPair[]): KeyApproval {
  return { approved: Object.fromEntries(keys.map(({ peerKey, blsKey }) => [peerKey, blsKey])), gainedAt: {} };
}

export const siteSchema = z.strictObject({
  /** Name of its ValidatorSwarm. */
  name,
  /** Offline ed25519 key that signs the site's card and names its operator. */
  owner: publicKey.optional(),
  /** Online ed25519 key that manages the site's seats and profile. Absent while it is revoked. */
  operator: publicKey.optional(),
  /** Present if the operator needs the owner to give more than F power to new keys in a day (`key-approval.ts`). */
  keyApproval: keyApprovalSchema.optional(),
  regions: z
    .array(siteRegionSchema)
    .min(1)
    .max(32)
    .refine((regions) => new Set(regions.map((each) => each.name)).size === regions.length, "names a region twice"),
  /** Absent: `defaultMaxSeats`. */
  maxSeats: z.int().min(1).max(maxMembers).optional(),
  /** Regions, with their minimum power, that settlement requires once the admitted site has taken its weight. */
  requiredOnceSeated: z.record(name, z.int().min(1)).optional(),
  /** Institutions whose payments its clients may submit and read at other sites. */
  institutions: z.array(bic).max(1_024).default([]),
  profile: siteProfileSchema.prefault({}),
});

export type Site = z.output<typeof siteSchema>;
export type SiteProfile = z.output<typeof siteProfileSchema>;

type Placed = Pick<Member, "id" | "region" | "zones"> & { readonly power: number };
interface Seats<Seat> {
  readonly members: readonly Seat[];
  readonly siteOf: Readonly<Record<string, string>>;
}

export const hasPrefixOf = (site: Pick<Site, "name">, id: string): boolean => id.startsWith(`${site.name}-`);

export const seatsOfSite = <Seat extends Placed>({ members, siteOf }: Seats<Seat>, site: string): readonly Seat[] =>
  members.filter(({ id }) => siteOf[id] === site);

/** Returns the site that holds the seat or, if there is no such seat yet, that may create it. */
export function siteOfSeat(sites: readonly Site[] = [], set: Seats<Placed>, seat: string): Site | undefined {
  const exists = set.members.some(({ id }) => id === seat);
  return sites.find((site) => (exists ? set.siteOf[seat] === site.name : hasPrefixOf(site, seat)));
}

/** Returns the chain's only site if it holds every seat. Its keys also govern weights and parameters. */
export function soleSite([site, ...others]: readonly Site[] = [], set: Seats<Placed>): Site | undefined {
  return site && others.length === 0 && seatsOfSite(set, site.name).length === set.members.length ? site : undefined;
}

/**
 * Returns how many seats one of several sites may hold. The sites' `maxSeats` may add up to more than a chain holds, so
 * each has one seat reserved for each granted region. `holders`: the site of each seat of the chain, if it has one.
 */
export function seatAllowance(sites: readonly Site[], holders: readonly (string | undefined)[], site: Site): number {
  const bySite = Map.groupBy(holders, (holder) => holder);
  const held = (of: Site) => bySite.get(of.name)?.length ?? 0;
  const reserved = (of: Site) => Math.max(0, of.regions.filter(({ weight }) => weight > 0).length - held(of));
  const taken = sites.reduce((sum, each) => sum + reserved(each), holders.length);
  const room = reserved(site) + Math.max(0, maxMembers - spareSeats - taken);
  return Math.max(held(site), Math.min(site.maxSeats ?? defaultMaxSeats, held(site) + room));
}

/** Returns the seats' voting power, in one region or in all. */
export const powerIn = (seats: readonly Placed[], region?: string): number =>
  seats.reduce((sum, seat) => (seat.region === (region ?? seat.region) ? sum + seat.power : sum), 0);

/** Returns the voting power that these regions grant together. */
export const weightOf = (regions: readonly { readonly weight: number }[]): number =>
  regions.reduce((sum, { weight }) => sum + weight, 0);

/** Returns the regions that grant exactly what these seats hold. */
export function regionsOf(seats: readonly Placed[]): Site["regions"] {
  return [...Map.groupBy(seats, ({ region }) => region)].map(([region, own]) => ({
    name: region,
    weight: powerIn(own),
    zones: [...(own[0]?.zones ?? [])],
  }));
}

export const sameZones = (a: readonly string[], b: readonly string[]): boolean =>
  a.toSorted().join() === b.toSorted().join();

/** Returns how the seats differ from the site's regions; "" if they do not. A higher weight would be hidden power. */
export function checkSeatsAsGranted(site: Site, seats: readonly Placed[]): string {
  const misplaced = seats.find(
    ({ region, zones }) => !site.regions.some((each) => each.name === region && sameZones(each.zones, zones)),
  );
  if (misplaced) return `the region or the zones of ${misplaced.id} are not those of site ${site.name}`;
  // Neither would appear in a summary of power, and both would take effect with a later request.
  const empty = site.regions.find(({ weight }) => weight === 0);
  if (empty) return `site ${site.name} has no seat in ${empty.name}`;
  if (site.requiredOnceSeated) return `site ${site.name} has requiredOnceSeated, which only its admission sets`;
  const uneven = site.regions.find((region) => powerIn(seats, region.name) !== region.weight);
  return uneven
    ? `site ${site.name} has the weight ${uneven.weight} in ${uneven.name}, but its seats hold ${powerIn(seats, uneven.name)}`
    : "";
}

/** Returns why these sites cannot be on one chain; "" if they can. */
export function checkSitesDisjoint(sites: readonly Site[]): string {
  const served = new Map<string, Site>();
  for (const [i, site] of sites.entries()) {
    const rival = sites.find((other, j) => i !== j && hasPrefixOf(site, `${other.name}-`));
    if (rival?.name === site.name) return `there is already a site ${site.name}`;
    if (rival)
      return `the name ${rival.name} begins with that of site ${site.name}, so their seats' names could collide`;
    for (const institution of site.institutions) {
      const other = served.get(institution) ?? site;
      if (other !== site && (site.owner === undefined || other.owner !== site.owner))
        return `${institution} cannot belong to both ${other.name} and ${site.name}, which have different owners`;
      served.set(institution, site);
    }
  }
  return "";
}

export const sortSites = (sites: readonly Site[]): readonly Site[] =>
  sites.toSorted((a, b) => (a.name < b.name ? -1 : 1));

/** What a subject of a site is to the other sites: a seat's server, or one kind of client. */
export type SubjectRole = "server" | "gateway" | "archiver" | "agent" | "operator";

/** Returns the entry of `profile.subjects` that gives a subject one role. No certificate's subject begins like a role. */
export const subjectEntry = (role: SubjectRole, subject: string) =>
  role === "gateway" ? subject : `${role}:${subject}`;

/** Returns the certificates under which a site's seats answer. Those of its clients are not among them. */
export function serverTrustOf({ authorities, subjects }: SiteProfile) {
  const prefix = subjectEntry("server", "");
  return {
    authorities,
    subjects: subjects.flatMap((each) => (each.startsWith(prefix) ? each.slice(prefix.length) : [])),
  };
}
