/** The chain's sites, members and governors at one epoch: what the operator must know before any validator answers. */
import { z } from "zod";
import type { ProvableState } from "../../protocol/ledger/state/chain-state.ts";
import { genesisSchema, memberSchema } from "../../protocol/ledger/state/genesis.ts";
import { maxMembers } from "../../protocol/ledger/state/membership/seat-limits.ts";
import { maxSites, siteSchema } from "../../protocol/ledger/state/membership/site.ts";

const member = memberSchema.pick({ id: true, site: true, region: true, zones: true }).extend({ power: z.int().min(0) });

export const directorySchema = z.strictObject({
  chainId: z.string().length(64),
  epoch: z.int().min(0),
  sites: z.array(siteSchema).max(maxSites).readonly(),
  members: z.array(member).max(maxMembers),
  governors: genesisSchema.shape.governance.pick({ threshold: true, keys: true }),
});

export type Directory = z.output<typeof directorySchema>;

export function directoryOf({
  chainId,
  set,
  governance,
}: Pick<ProvableState, "chainId" | "set" | "governance">): Directory {
  const { threshold, keys, sites = [] } = governance;
  const members = set.members.map(({ id, power, region, zones }) => {
    return { id, power, region, zones: [...zones], site: set.siteOf[id] };
  });
  return { chainId, epoch: set.epoch, sites, members, governors: { threshold, keys: [...keys] } };
}

/** Returns the directory of the latest epoch among those of the first one's chain; of equals, the last. */
export const newestDirectory = (first: Directory, ...others: readonly (Directory | undefined)[]): Directory =>
  others.reduce<Directory>(
    (best, each) => (each?.chainId === best.chainId && each.epoch >= best.epoch ? each : best),
    first,
  );
