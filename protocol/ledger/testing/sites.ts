/** Builds the sites of a test genesis. */
import type { GenesisDocument } from "../state/genesis.ts";
import { regionsOf, type Site } from "../state/membership/site.ts";

export type SiteKeys = Pick<Site, "name" | "owner" | "operator">;

/** Returns the members with their sites, and a governance set with those sites. `siteOf`: by the member's position. */
export function inSites(
  members: GenesisDocument["members"],
  governance: GenesisDocument["governance"],
  siteOf: (seat: number) => SiteKeys | undefined = () => undefined,
): Pick<GenesisDocument, "members" | "governance"> {
  const placed = members.map((member, i) => ({ ...member, zones: member.zones ?? [], site: siteOf(i)?.name }));
  const sites = placed.flatMap((member, i) => {
    const [keys, seats] = [siteOf(i), placed.filter(({ site }) => site === member.site)];
    return keys && seats[0] === member ? [{ ...keys, regions: regionsOf(seats) }] : [];
  });
  return sites.length > 0 ? { members: placed, governance: { ...governance, sites } } : { members, governance };
}
