/**
 * Fits volumes to the sizes in the spec (`plan/storage/resize.ts`), and applies the retain policy to the netting
 * writer's volume when the swarm is deleted.
 */
import { validatorVolumeSize } from "../api/capacity.ts";
import { persistentVolumeClaims } from "../kube/kinds.ts";
import { idOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { checkpointVolume, componentOf, requestedSizeAnnotation, writerName } from "../objects/names.ts";
import { readClaim, readVolume } from "../objects/volume.ts";
import { formatSize, howToWithdraw, parseSize, planResize, type WantedClaims } from "../plan/storage/resize.ts";
import type { ApplyContext } from "./context.ts";
import { combineResults, type EnsureResult, ensured } from "./ensure-result.ts";
import { trackWrite } from "./pending-write-expectations.ts";
import { removeObject } from "./remove-object.ts";

export interface VolumesContext extends ApplyContext {
  /** PersistentVolumeClaims of the swarm. */
  readonly claims: readonly StoredObject[];
}

type ClaimWriter = Pick<ApplyContext, "swarm" | "writer" | "writes">;

const bytesOf = (size: string) => parseSize(size) ?? 0;

/** Fits the volumes of seats, the netting writer and checkpoints. */
export async function resizeVolumes(context: VolumesContext): Promise<EnsureResult> {
  const { claims, swarm, spec } = context;
  const { name } = swarm.metadata;
  const { storage, gateway } = spec;
  // The planner replaces the others.
  const seats = claims.filter((claim) => {
    const volume = readVolume(claim);
    if (!volume || volume.unboundSize !== undefined) return false;
    return volume.storageClass === (storage.storageClassName ?? volume.storageClass);
  });
  const writers = claims.filter((claim) => componentOf(claim) === "netting-writer");
  const journals = gateway.netting?.storage;
  const checkpoints = claims.filter(({ metadata }) => metadata.name === checkpointVolume(name));
  const store = spec.checkpoints?.destination.pvc;
  return combineResults([
    await resizeClaims(context, seats, {
      size: bytesOf(validatorVolumeSize(spec)),
      storageClass: undefined,
      defaults: { size: storage.size === undefined },
      howToReplace: "Run `kubectl swarm replace` for each seat.",
    }),
    journals
      ? await resizeClaims(context, writers, {
          size: bytesOf(journals.size),
          storageClass: journals.storageClassName ?? storage.storageClassName,
          defaults: { storageClass: !journals.storageClassName },
          howToReplace: `Wait until no netted payment is open, because one that the agent lacks would never settle. Then run \`kubectl delete statefulset ${writerName(name)} --cascade=orphan\`, and delete its claim and its pod. Netting banks get 503 until the writer has rebuilt its journals from the agent.`,
        })
      : ensured,
    store
      ? await resizeClaims(context, checkpoints, {
          size: bytesOf(store.size),
          storageClass: store.storageClassName,
          howToReplace:
            "Delete the claim, its checkpoint pods and the SwarmCheckpoints on it: the next run makes a new one.",
        })
      : ensured,
  ]);
}

/** Fits the volume of a Deployment, whose data nothing else has, to the claim that would be created now. */
export function resizeStoreVolume(context: ClaimWriter, known: StoredObject, wanted: Parameters<typeof readClaim>[0]) {
  const { requested, storageClass } = readClaim(wanted);
  return resizeClaims(context, [known], {
    size: requested,
    storageClass: storageClass || undefined,
    howToReplace:
      "Hibernate the swarm, pause it, and copy any data to a new claim of the same name and labels. If you only delete the claim, an empty one is made.",
  });
}

async function resizeClaims(
  { swarm, writer, writes }: ClaimWriter,
  all: readonly StoredObject[],
  wanted: WantedClaims,
): Promise<EnsureResult> {
  const claims = all.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const { requests, obstacles } = planResize(claims.map(readClaim), wanted);
  const refusals: string[] = [];
  for (const claim of claims) {
    const { name, capacity = 0 } = readClaim(claim);
    const request = requests.get(name);
    if (request === undefined) continue;
    const storage = formatSize(request);
    const written = await writer.merge(persistentVolumeClaims, claim, {
      metadata: { annotations: { [requestedSizeAnnotation]: storage } },
      spec: { resources: { requests: { storage } } },
    });
    const result = trackWrite(writes, idOf(swarm), persistentVolumeClaims, written);
    if (result.kind === "failed") return result;
    if (result.kind !== "refused") continue;
    const advice = wanted.size > capacity ? ` ${howToWithdraw(capacity)}` : "";
    refusals.push(`${name} cannot be resized to ${storage}: ${result.message}.${advice}`);
  }
  // The claims of one field are refused alike, and a status has no room for each.
  const message = [...refusals.slice(0, 1), ...obstacles].join(" ");
  return message === "" ? ensured : { kind: "refused", message };
}

/**
 * Deletes the netting writer's volume with its swarm, or keeps it, as the spec says by now. The StatefulSet cannot do
 * that: it also goes when netting is turned off.
 */
export async function applyWriterRetainPolicy(context: VolumesContext): Promise<EnsureResult> {
  const { claims, spec } = context;
  if (spec.storage.retainPolicy !== "Delete") return ensured;
  const results: EnsureResult[] = [];
  for (const claim of claims)
    if (componentOf(claim) === "netting-writer" && claim.metadata.deletionTimestamp === undefined)
      results.push(await removeObject(context, persistentVolumeClaims, claim));
  return combineResults(results);
}
