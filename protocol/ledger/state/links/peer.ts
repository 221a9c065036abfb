/** The other end of a link: its chain, and the keys that this chain trusts to speak for it. */
import { z } from "zod";
import { digest, type EpochConfig } from "../../../consensus/types.ts";
import { maxMembers } from "../membership/seat-limits.ts";
import { siteSchema } from "../membership/site.ts";

const hex = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));

/** Names the hub as a bank's home. No shard has this name. */
export const hubName = "hub";
export const homeNameSchema = siteSchema.shape.name;
export const shardNameSchema = homeNameSchema.refine((name) => name !== hubName, `must not be "${hubName}"`);

/** Only what a certificate's check needs, so that a proposal has room for the largest set. */
export const peerSchema = z.strictObject({
  chainId: hex(32).transform(digest),
  epoch: z.int().nonnegative(),
  faultModel: z.enum(["Byzantine", "Crash"]),
  members: z
    .array(z.strictObject({ blsKey: hex(48), peerKey: hex(32), power: z.int().min(0).max(1_000_000) }))
    .min(1)
    .max(maxMembers),
  /** Time of a block that this set signed, ms since the Unix epoch. The trusting period counts from it. */
  time: z.int().nonnegative(),
});
export type Peer = z.output<typeof peerSchema>;

/** What a shard's genesis says of it. */
export const shardSchema = z.strictObject({ name: shardNameSchema, hub: peerSchema });
export type Shard = z.output<typeof shardSchema>;

/** Returns a trust anchor as `set-link` and a shard's genesis name it. */
export function peerOf({ config, time }: { readonly config: EpochConfig; readonly time: number }): Peer {
  const { chainId, epoch, faultModel } = config;
  const members = config.members.map(({ blsKey, peerKey, power }) => ({ blsKey, peerKey, power }));
  return { chainId, epoch, faultModel, members, time };
}

/** True for the directory of a shard, and for that of a hub with shards, even retired ones. */
export const hasLinks = (directory: {
  readonly shard: string;
  readonly shards: readonly unknown[];
  readonly retiredShards: readonly unknown[];
}): boolean => directory.shard !== "" || directory.shards.length + directory.retiredShards.length > 0;
