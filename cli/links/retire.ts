/** `swarm link retire`. The ledger decides; this asks first, so that no governor signs what the hub would refuse. */
import { awaitsWord, checkMoneyLeft } from "../../protocol/ledger/links/retirement.ts";
import { homeOf, isLeaving } from "../../protocol/ledger/state/links/homes.ts";
import { openLinks } from "../../protocol/ledger/state/links/state.ts";
import { failed } from "../cluster/api-error-messages.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import type { WaivingOptions } from "./add-and-renew.ts";
import type { ChainView, Family } from "./findings.ts";
import { done, govern, runSteps } from "./steps.ts";

const openLinkOf = ({ links }: ChainView, name: string) => openLinks(links).find((link) => link.name === name);

export function retireShard(
  cluster: ClusterAccess,
  hub: string,
  name: string,
  options: WaivingOptions,
  output: Output,
) {
  const result = `${hub} has no open link ${name}. If the shard's swarm still exists, delete it, and keep its archive and checkpoints.`;
  return runSteps(cluster, options, output, result, async (steps) => {
    const family = await steps.reader.family(hub, name);
    if (family.kind === "failed") return family;
    if (!openLinkOf(family.hub, name)) return done;
    const obstacles = findTies(family, name, options.assumeNothingLost === true);
    if (obstacles.length > 0) return failed(exitCodes.refused, [...obstacles, "Nothing was retired."].join("\n"));
    const action = {
      kind: "retire-link",
      name,
      ...(options.assumeNothingLost && { assumeNothingLost: true as const }),
    } as const;
    return govern(steps, family.hub, action, (now) => !openLinkOf(now, name));
  });
}

/** Returns what ties a shard with an open link to its hub. A shard that answers may know more than a restored hub. */
export function findTies({ hub, shards }: Family, name: string, assumeNothingLost: boolean): string[] {
  const link = openLinkOf(hub, name)!;
  const residents = [hub, ...shards.filter((shard) => shard.name === name)]
    .flatMap(({ banks }) => banks)
    .filter((bank) => homeOf(bank) === name || isLeaving(bank, name));
  const bics = [...new Set(residents.map(({ bic }) => bic))];
  const money = checkMoneyLeft(link);
  const isAwaited = awaitsWord(hub.links, link) && !assumeNothingLost;
  return [
    ...(bics.length > 0 ? [`Move these banks out of ${name} first: ${bics.join(", ")}.`] : []),
    ...(bics.length === 0 && money ? [`Money would be lost: ${money}. See swarm link audit.`] : []),
    ...(isAwaited
      ? [
          `The hub was restored, and ${name} may have what it has lost. Run swarm link renew and audit or, if ${name} is gone for good, add --assume-nothing-lost.`,
        ]
      : []),
  ];
}
