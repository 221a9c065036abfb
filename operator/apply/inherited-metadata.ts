/**
 * Brings a change of `spec.inheritedMetadata` to the objects that are not applied in every reconcile. Many are written
 * only once, such as volumes and the genesis, and a StatefulSet's templates of claims cannot change.
 */
import {
  configMaps,
  extensionKinds,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  swarmCheckpoints,
  validatorSwarms,
} from "../kube/kinds.ts";
import { idOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { userMetadataPatch } from "../objects/metadata.ts";
import { swarmOf } from "../objects/names.ts";
import type { ApplyContext } from "./context.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { trackWrite } from "./pending-write-expectations.ts";

/**
 * Call it before the plan's actions: an apply of the lock replaces its list of inherited names, but does not remove
 * what a patch has added. A refusal for one object does not stop the rest.
 */
export async function ensureInheritedMetadata({ swarm, objects, writer, writes }: ApplyContext): Promise<EnsureResult> {
  const id = idOf(swarm);
  let refused: EnsureResult = ensured;
  for (const kind of [pods, persistentVolumeClaims, configMaps, podDisruptionBudgets, swarmCheckpoints])
    for (const object of objects.childrenOf(kind, id)) {
      // People create checkpoints too.
      if (swarmOf(object) === undefined || object.metadata.deletionTimestamp !== undefined) continue;
      const metadata = userMetadataPatch(swarm, object);
      if (!metadata) continue;
      // Their controllers replace such pods, and add to other objects without patches.
      if (hasOtherController(object) && (kind === pods || !removesAny(metadata))) continue;
      const written = await writer.merge(kind, object, { metadata });
      if (written.kind === "gone" || written.kind === "conflict") continue;
      const result = trackWrite(writes, id, kind, written);
      if (result.kind === "failed") return result;
      if (result.kind === "refused")
        refused = { kind: "refused", message: `${kind.kind} ${object.metadata.name}: ${result.message}` };
    }
  return refused;
}

const reconciledHere = [validatorSwarms, swarmCheckpoints, ...extensionKinds].map(({ kind }) => kind);

const hasOtherController = ({ metadata }: StoredObject): boolean =>
  metadata.ownerReferences?.some(({ controller, kind }) => controller && !reconciledHere.includes(kind)) ?? false;

const removesAny = (patch: Readonly<Record<string, object>>): boolean =>
  Object.values(patch).some((values) => Object.values(values).includes(null));
