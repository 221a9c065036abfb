/** Applies archivers, and removes those that the spec no longer has. Their data stays. */

import { deployments, persistentVolumeClaims } from "../kube/kinds.ts";
import { idOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { archiverObjects, certificateOfArchiver, type FollowerInput, zonesWithoutStore } from "../objects/archiver.ts";
import type { WantedObject } from "../objects/extension.ts";
import type { Component } from "../objects/names.ts";
import { readDirectory } from "../sites/records.ts";
import type { ApplyContext } from "./context.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { ensureOwned, removeUnwanted } from "./owned-objects.ts";
import { withRunningTemplate } from "./running-template.ts";
import { resizeStoreVolume } from "./volume-lifecycle.ts";

type Chain = Omit<FollowerInput, "swarm" | "spec">;

/** `withdraw` removes a certificate by the name of its Secret. */
export async function ensureArchivers(
  context: ApplyContext,
  chain: Chain,
  withdraw?: (secret: string) => Promise<EnsureResult> | undefined,
): Promise<EnsureResult> {
  const { swarm, spec, platform, objects } = context;
  if (!spec.archive || chain.genesis === "") return ensured;
  const input = { swarm, spec, archive: spec.archive, ...chain, directory: readDirectory(swarm, objects) };
  // The operator lists no Secrets, so only its Deployment leads to the certificate of a former archiver.
  const withdrawCertificate = async ({ kind, metadata }: StoredObject) =>
    (kind === deployments.kind && withdraw?.(certificateOfArchiver(metadata.name))) || ensured;
  const result = await ensureComponent(context, "archiver", archiverObjects(input, platform), withdrawCertificate);
  const [zone] = zonesWithoutStore(spec);
  if (result.kind !== "ensured" || zone === undefined) return result;
  return {
    kind: "refused",
    message: `Private payments of zone ${zone} are not archived, so validators keep all blocks. Add a bucket inside the zone to spec.archive.zones.`,
  };
}

/** Applies these objects, and removes the component's others, each after `beforeRemoval` has succeeded. */
export async function ensureComponent(
  context: ApplyContext,
  component: Component,
  wanted: readonly WantedObject[],
  beforeRemoval?: (object: StoredObject) => Promise<EnsureResult>,
): Promise<EnsureResult> {
  const { swarm, platform, objects } = context;
  const origin = { operator: platform.image, owner: swarm };
  const results: EnsureResult[] = [];
  for (const { kind, object: built } of wanted) {
    const known = objects.get(kind, idOf(built));
    const object = withRunningTemplate(known, built, origin);
    const isVolume = known && kind === persistentVolumeClaims;
    results.push(await (isVolume ? resizeStoreVolume(context, known, object) : ensureOwned(context, { kind, object })));
  }
  results.push(await removeUnwanted(context, [component], wanted, beforeRemoval));
  return results.find(({ kind }) => kind !== "ensured") ?? ensured;
}
