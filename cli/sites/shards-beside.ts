/** Finds the shards that a restored hub has to wait for. Its checkpoint lacks those that were linked later. */
import { linkOf } from "../../operator/api/spec/links.ts";
import { type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import type { RestorePoint } from "../../protocol/ledger/state/genesis.ts";

/**
 * Returns the restore point with the names of the shards among `swarms`, which are those of one namespace. `hub`: the name
 * of the swarm that is being restored. A shard is left out only if its hub is there, and runs another chain.
 */
export function withShardsBeside(point: RestorePoint, hub: string, swarms: readonly StoredObject[]): RestorePoint {
  const others = swarms.filter(({ metadata }) => metadata.name !== hub);
  const isOfOtherChain = (name: string) =>
    others.some((swarm) => {
      const chainId = textAt(swarm["status"], "chainId");
      return swarm.metadata.name === name && chainId !== "" && chainId !== point.chainId;
    });
  const found = others.flatMap((swarm) => {
    const link = linkOf(swarm);
    return link && !isOfOtherChain(link.hub.swarm) ? link.name : [];
  });
  const shards = [...new Set([...(point.shards ?? []), ...found])].sort();
  return shards.length > 0 ? { ...point, shards } : point;
}
