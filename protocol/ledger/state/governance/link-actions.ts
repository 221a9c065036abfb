/** The governance actions of links. */
import { z } from "zod";
import { accountSchema, institutionSchema } from "../genesis.ts";
import { homeNameSchema, peerSchema, shardNameSchema } from "../links/peer.ts";

/** Lets a restored hub go on without the shard's word on what it has lost. For a shard that will never answer. */
const assumeNothingLost = z.literal(true).optional();

/** Opens one end of a link, or renews it after expiry, a restore or its retirement. Its totals stay. */
const setLink = z.strictObject({
  kind: z.literal("set-link"),
  name: shardNameSchema,
  /** The chain to trust. If absent, the link must be open, and keeps its chain. */
  peer: peerSchema.optional(),
  /** The chain that the link must trust until now, so that a late approval undoes no newer decision. Needed to replace it. */
  trusting: peerSchema.shape.chainId.optional(),
  /** Minor units that the shard may take out beyond what it was given. At least its banks' debit caps. */
  credit: z.record(accountSchema.shape.currency, z.int().nonnegative()).optional(),
  assumeNothingLost,
});

/** Ends the link to a shard that has no banks and no money any more. */
const retireLink = z.strictObject({ kind: z.literal("retire-link"), name: shardNameSchema, assumeNothingLost });

/** Moves banks in two steps: first with `moving`, which stops their payments, and then without. */
const setHome = z.strictObject({
  kind: z.literal("set-home"),
  bics: z.array(institutionSchema.shape.bic).min(1).max(1_024),
  home: homeNameSchema,
  moving: z.literal(true).optional(),
});

export const linkActions = [setLink, retireLink, setHome] as const;
export type LinkAction = z.output<(typeof linkActions)[number]>;
export type RetireLink = z.output<typeof retireLink>;
export type SetLink = z.output<typeof setLink>;
export type SetHome = z.output<typeof setHome>;

export const linkRows = {
  "set-link": {
    signer: "governance",
    summary: ({ name, peer }: SetLink) =>
      peer ? `Trust chain ${peer.chainId.slice(0, 16)} on the link ${name}` : `Change the link ${name}`,
  },
  "retire-link": { signer: "governance", summary: ({ name }: RetireLink) => `Retire the shard ${name}` },
  "set-home": {
    signer: "governance",
    summary: ({ bics, home, moving }: SetHome) =>
      `${moving ? "Begin" : "Finish"} the move of ${bics.length === 1 ? bics[0] : `${bics.length} banks`} to ${home}`,
  },
} as const;

export const isLinkAction = (action: { readonly kind: string }): action is LinkAction =>
  Object.hasOwn(linkRows, action.kind);
