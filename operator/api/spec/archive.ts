/** `spec.archive` (docs/operations/archive.md). */

import { z } from "zod";
import { type Bucket, bucketNamed, type WithObjectStores } from "./object-stores.ts";
import { podTemplate } from "./pod-template.ts";
import { integer, listMap, objectName, residencyZone, shortName } from "./schema-field-builders.ts";
import { namedDestination } from "./storage.ts";

const stores = () => ({
  destination: namedDestination().meta({
    description: "Where the archive is written: exactly one of pvc and objectStore.",
  }),
  keyStore: shortName().optional().meta({
    description:
      "Entry of `objectStores` for the keys of personal data and the signing key, required with an object store. Give it credentials of its own. Erasure deletes from it, so it must have no `objectLock` and no default retention. With pvc the keys are on the volume by default.",
  }),
  second: z
    .strictObject({
      objectStore: shortName().meta({ description: "Entry of `objectStores` for a second complete archive." }),
      keyStore: shortName().meta({ description: "Entry of `objectStores` for its keys." }),
    })
    .optional()
    .meta({
      description:
        "Second destination, which keeps payments going while the first is away, and fills it afterwards. It has an archiver of its own, unless the first is a pvc. It gets the same personal data, so a zone's must be inside the zone. Default: none.",
    }),
});

const zone = z.strictObject({
  name: residencyZone().meta({ description: "Name of the residency zone." }),
  ...stores(),
  serviceAccountName: objectName().optional().meta({
    description:
      "ServiceAccount of the zone's archiver, so that only it can assume the roles of the zone's stores. Default: that of `archive.podTemplate`.",
  }),
});

export const archive = z.strictObject({
  ...stores(),
  zones: listMap(zone, ["name"], 8).default([]).meta({
    description:
      "Stores inside residency zones, for their private payloads. Each gets an archiver in the zone's regions. With an object store, every zone of an institution needs an entry; with pvc, it gets a volume by default.",
  }),
  intervalSeconds: integer(1, 300).default(45).meta({
    description:
      "Time between two writes of new blocks, seconds. The default leaves a write 15 seconds, so that a restore loses less than a minute.",
  }),
  auditGigabytes: integer(1, 20).optional().meta({
    description:
      "Size beyond which a filed audit trail loses its oldest records, for a store without lifecycle rules. At least one more than `audit.gigabytes` is kept, and what the chain's control `trailGigabytes` demands, which begins with this value. Default: no limit.",
  }),
  podTemplate: podTemplate("archiver").meta({
    description:
      "Pods of the archivers. That of a zone runs in the zone's regions, whatever `nodeSelector` and `affinity` say.",
  }),
});

/**
 * Returns the buckets of the main archive, whose blocks a restore executes. A volume is not among them: it belongs to
 * the lost swarm, and only one node can mount it.
 */
export function replayedBuckets(
  spec: WithObjectStores & { readonly archive?: z.infer<typeof archive> | undefined },
): readonly Bucket[] {
  const names = [spec.archive?.destination.objectStore, spec.archive?.second?.objectStore];
  return names
    .filter((name) => name !== undefined)
    .map((name) => {
      // A restore only reads, so it needs no lock.
      const { objectLock: _, ...bucket } = bucketNamed(spec, name);
      return bucket;
    });
}
