/** The sections of chain state that belong to extensions, and all that the ledger needs to know of them. */

import { groupsSchema, type NettingGroup, needsWriter } from "../../netting/group.ts";
import { restoredGroup } from "../../netting/notices.ts";
import { hubIdOf } from "./links/homes.ts";
import type { Peer, Shard } from "./links/peer.ts";
import { type Links, linksOfShard, linksRoot, linksSchema, noLinks, restoredLinks, withShards } from "./links/state.ts";

/** A section is absent while its extension is unused. */
export interface Sections {
  readonly netting?: readonly NettingGroup[] | undefined;
  readonly links?: Links | undefined;
}

export const sectionSchemas = { netting: groupsSchema.min(1).optional(), links: linksSchema.optional() };

export const initialSections = (shard: Shard | undefined): Sections => (shard ? { links: linksOfShard(shard) } : {});

export const sectionNames = Object.keys(sectionSchemas) as readonly (keyof Sections)[];

/** Returns the values that the state root commits to, in its order. */
export const committedValues = ({ netting = [] }: Sections): readonly object[] => netting;

/** Returns the roots that follow those values: of the sections whose parts are proven one by one. */
export const committedRoots = ({ links }: Sections): readonly Uint8Array[] => (links ? [linksRoot(links)] : []);

type Founding = Pick<Peer, "faultModel" | "members"> & {
  readonly restored?: { readonly shards?: readonly string[] | undefined } | undefined;
};

/** Returns the sections with which a restored chain begins. `genesis`: its own. */
export function restoredSections(state: Sections & { readonly chainId: string }, genesis: Founding): Sections {
  const { netting, links } = state;
  const { shards = [] } = genesis.restored ?? {};
  // A chain with netting groups could neither renew nor retire a link, and would wait for ever.
  const all = shards.length > 0 && !netting && !links?.shard ? withShards(links ?? noLinks, shards, genesis) : links;
  return {
    ...(netting && { netting: netting.map(restoredGroup) }),
    ...(all && { links: restoredLinks(all, hubIdOf(state)) }),
  };
}

/** Returns the public keys that may sign transactions, each with its holder's name for messages. */
export const sectionSigners = ({ netting = [] }: Sections) =>
  netting
    .filter(({ closedAt }) => closedAt === undefined)
    .map(({ name, agent }) => ({ holder: `the netting agent of ${name}`, key: agent.key }));

/** Returns the public key of the agent that the action names; undefined if there is none. */
export const agentKeyOf = ({ netting }: Sections, action: object): string | undefined =>
  netting?.find(({ name }) => "group" in action && name === action.group)?.agent.key;

/** Returns the BICs of the banks whose gateways must check each payment with a writer. A BIC may repeat. */
export const banksWithWriter = ({ netting = [] }: Sections): readonly string[] =>
  netting.flatMap(({ members }) => members.filter(needsWriter).map(({ bic }) => bic));
