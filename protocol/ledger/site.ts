/** A site: one cluster's operator, seats and gateways, as the chain records it. */
import { z } from "zod";

export const maxSites = 256;
export const maxSeatsOfSite = 100;

const name = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/, "must be letters, digits and hyphens, at most 63");
const publicKey = z.string().regex(/^[0-9a-f]{64}$/, "must be 32 bytes as lower-case hexadecimal");
const bic = z.string().regex(/^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{5}$/, "must be a BIC of 11 characters");

const seatEndpointSchema = z.strictObject({
  seat: name,
  /** TCP multiaddresses of the members' port. */
  p2p: z.array(z.string().regex(/^\/(ip4|ip6|dns|dns4|dns6)\/[A-Za-z0-9.:-]{1,253}\/tcp\/\d{1,5}$/)).max(4),
  /** Origin of the RPC port. */
  rpc: z.string().regex(/^https:\/\/([A-Za-z0-9.-]{1,253}|\[[0-9a-f:]{2,39}\]):\d{1,5}$/),
});

/** What a site's operator publishes without governance. */
export const siteProfileSchema = z.strictObject({
  endpoints: z.array(seatEndpointSchema).max(maxSeatsOfSite).default([]),
  /** Certificate authorities, DER in base64. More than one during a rotation. */
  authorities: z.array(z.base64().max(3_072)).max(3).default([]),
  /** Subjects (RFC 4514) that may use the site's rights, because its authority may serve other swarms too. */
  subjects: z.array(z.string().min(1).max(256)).max(16).default([]),
  /** The newest protocol version that all of its seats know and will not roll back from. */
  protocolVersion: z.int().min(1).default(1),
});

export const siteRegionSchema = z.strictObject({
  name,
  /** Voting power that the site splits among its seats in the region. */
  weight: z.int().min(1).max(100_000_000),
  zones: z.array(name).max(8).default([]),
});

export const siteSchema = z.strictObject({
  /** Name of its ValidatorSwarm. */
  name,
  /** Offline ed25519 key that signs the site's card and names its operator. */
  owner: publicKey.optional(),
  /** Online ed25519 key that manages the site's seats and profile. Absent while it is revoked. */
  operator: publicKey.optional(),
  regions: z.array(siteRegionSchema).min(1).max(32),
  /** Institutions whose payments its clients may submit and read at other sites. */
  institutions: z.array(bic).max(1_024).default([]),
  profile: siteProfileSchema.prefault({}),
});

export type Site = z.output<typeof siteSchema>;
export type SiteProfile = z.output<typeof siteProfileSchema>;
