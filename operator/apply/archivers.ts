/** Applies the archivers' objects, and removes those of zones that the spec no longer has. Their stores stay. */

import { configMaps, deployments, persistentVolumeClaims } from "../kube/kinds.ts";
import { keyOf } from "../kube/object-types-and-accessors.ts";
import { type ArchiverInput, archiverObjects, zonesWithoutStore } from "../objects/archiver.ts";
import { componentOf } from "../objects/names.ts";
import { readDirectory } from "../sites/records.ts";
import { contains } from "./compare.ts";
import type { ApplyContext } from "./context.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { trackWrite } from "./pending-write-expectations.ts";
import { removeObject } from "./remove-object.ts";
import { isSmaller, sizeOf } from "./volume-expansion-and-retention.ts";

export async function ensureArchivers(
  context: ApplyContext,
  chain: Pick<ArchiverInput, "genesis" | "anchor" | "identities">,
): Promise<EnsureResult> {
  const { swarm, spec, platform, objects, writer, writes } = context;
  if (!spec.archive || chain.genesis === "") return ensured;
  const wanted = archiverObjects(
    { swarm, spec, archive: spec.archive, ...chain, directory: readDirectory(swarm, objects) },
    platform,
  );
  const results: EnsureResult[] = [];
  for (const { kind, object } of wanted) {
    const known = objects.get(kind, keyOf(object));
    if (known && (kind === persistentVolumeClaims ? !isSmaller(known, sizeOf(object)) : contains(known, object)))
      continue;
    results.push(
      trackWrite(writes, keyOf(swarm), kind, await writer.apply(kind, object, { force: known !== undefined })),
    );
  }
  const names = new Set(wanted.map(({ object }) => object.metadata.name));
  for (const kind of [deployments, configMaps])
    for (const found of objects.childrenOf(kind, keyOf(swarm)))
      if (
        componentOf(found) === "archiver" &&
        !names.has(found.metadata.name) &&
        found.metadata.deletionTimestamp === undefined
      )
        results.push(await removeObject(context, kind, found));
  for (const zone of zonesWithoutStore(spec))
    results.push({
      kind: "refused",
      message: `Private payloads of zone ${zone} are not archived, so validators keep all blocks. Add a bucket inside the zone to spec.archive.zones.`,
    });
  return results.find(({ kind }) => kind !== "ensured") ?? ensured;
}
