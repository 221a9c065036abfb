/** Applies archivers, and removes those that the spec no longer has. Their data stays. */

import { configMaps, deployments, persistentVolumeClaims, services } from "../kube/kinds.ts";
import { idOf, type Kind, type KubeObject } from "../kube/object-types-and-accessors.ts";
import { archiverObjects, type FollowerInput, zonesWithoutStore } from "../objects/archiver.ts";
import { type Component, componentOf } from "../objects/names.ts";
import { withErasuresOfHub } from "../observe/hub-and-shards.ts";
import { readDirectory } from "../sites/records.ts";
import { contains } from "./compare.ts";
import type { ApplyContext } from "./context.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { trackWrite } from "./pending-write-expectations.ts";
import { removeObject } from "./remove-object.ts";
import { withRunningTemplate } from "./running-template.ts";
import { resizeStoreVolume } from "./volume-lifecycle.ts";

type Chain = Omit<FollowerInput, "swarm" | "spec">;

export async function ensureArchivers(context: ApplyContext, chain: Chain): Promise<EnsureResult> {
  const { swarm, spec, platform, objects } = context;
  if (!spec.archive || chain.genesis === "") return ensured;
  const archive = withErasuresOfHub(objects, swarm, spec.archive);
  const input = { swarm, spec, archive, ...chain, directory: readDirectory(swarm, objects) };
  const result = await ensureComponent(context, "archiver", archiverObjects(input, platform));
  const [zone] = zonesWithoutStore(spec);
  if (result.kind !== "ensured" || zone === undefined) return result;
  return {
    kind: "refused",
    message: `Private payments of zone ${zone} are not archived, so validators keep all blocks. Add a bucket inside the zone to spec.archive.zones.`,
  };
}

/** Applies these objects, and removes the component's others. */
export async function ensureComponent(
  context: ApplyContext,
  component: Component,
  wanted: readonly { readonly kind: Kind; readonly object: KubeObject }[],
): Promise<EnsureResult> {
  const { swarm, platform, objects, writer, writes } = context;
  const origin = { operator: platform.image, owner: swarm };
  const results: EnsureResult[] = [];
  for (const { kind, object: built } of wanted) {
    const known = objects.get(kind, idOf(built));
    const object = withRunningTemplate(known, built, origin);
    if (known && kind === persistentVolumeClaims) {
      results.push(await resizeStoreVolume(context, known, object));
      continue;
    }
    if (known && contains(known, object)) continue;
    results.push(
      trackWrite(writes, idOf(swarm), kind, await writer.apply(kind, object, { force: known !== undefined })),
    );
  }
  const names = new Set(wanted.map(({ object }) => object.metadata.name));
  for (const kind of [deployments, configMaps, services])
    for (const found of objects.childrenOf(kind, idOf(swarm)))
      if (
        componentOf(found) === component &&
        !names.has(found.metadata.name) &&
        found.metadata.deletionTimestamp === undefined
      )
        results.push(await removeObject(context, kind, found));
  return results.find(({ kind }) => kind !== "ensured") ?? ensured;
}
