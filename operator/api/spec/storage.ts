/** Volumes of identities, and checkpoints kept outside them. */

import { z } from "zod";
import { defaultPaymentsPerDay, maxPaymentsPerDay } from "../../../protocol/ledger/state/remembered-ids/capacity.ts";
import { bucket, bucketNamed, recordedBucket, type WithObjectStores } from "./object-stores.ts";
import { podTemplate } from "./pod-template.ts";
import { anyText, integer, objectName, shortName, text, volumeSize } from "./schema-field-builders.ts";

/** `spec.capacity`. */
export const capacity = z
  .strictObject({
    paymentsPerDay: integer(1, maxPaymentsPerDay).default(defaultPaymentsPerDay).meta({
      description:
        "Payments of a busy day, rejected ones included. A new chain divides it into the banks' shares. Later, raise it here before governance does with `set-capacity`.",
    }),
    duplicateWindowDays: integer(3, 30).optional().meta({
      description:
        "Duplicate window for which defaults are computed, days. Raise it before governance raises the window. Default: `genesis.duplicateWindowDays`.",
    }),
  })
  .prefault({});

/** `spec.storage`. */
export const storage = z
  .strictObject({
    size: volumeSize().optional().meta({
      description:
        "Size of each validator's volume. Existing ones grow, but do not shrink. Default: what `capacity` needs, at least 20Gi.",
    }),
    storageClassName: objectName().optional().meta({
      description:
        "StorageClass of the volumes. After a change, seats on another class are replaced one at a time. Default: the cluster's default class.",
    }),
    retainPolicy: z.enum(["Retain", "Delete"]).default("Retain").meta({
      description: "What happens to the volumes of validators and the netting writer when the swarm is deleted.",
    }),
    wrappingKeySecretName: objectName().optional().meta({
      description:
        "Secret of your own with the key that wraps the keys on validators' and archivers' volumes. `wrapping.key`: 64 hexadecimal digits, or the ARN of an ed25519 key in AWS KMS. `wrapping.key.previous`: the former key, during a rotation. Default: `<swarm>-wrapping-key`, which the operator generates for a new swarm and never deletes.",
    }),
  })
  .prefault({});

const volumeDestination = z.strictObject({
  size: volumeSize().default("50Gi").meta({ description: "Size of the volume." }),
  storageClassName: objectName()
    .optional()
    .meta({ description: "StorageClass of that volume. Default: the cluster's default class." }),
});

const pvc = () => volumeDestination.optional().meta({ description: "Volume in the cluster." });

/** Where a swarm writes checkpoints or an archive: exactly one of the two. */
export const namedDestination = () =>
  z.strictObject({
    pvc: pvc(),
    objectStore: shortName().optional().meta({ description: "Name of an entry of `objectStores`." }),
  });

/** A destination that spells out its bucket: exactly one of the two. */
export const destination = z.strictObject({
  pvc: pvc(),
  s3: bucket.optional().meta({ description: "Bucket of an object store." }),
});

/** A destination of either kind, with its bucket spelled out. */
export const resolvedDestination = z.strictObject({
  pvc: pvc(),
  s3: recordedBucket.optional().meta({ description: "Bucket of an object store." }),
});
export type Destination = z.infer<typeof resolvedDestination>;

/** Replaces the name of a store by its bucket. `spec` must be that of the swarm in which `named` stands. */
export function resolveDestination(
  spec: WithObjectStores,
  { pvc, objectStore }: z.infer<ReturnType<typeof namedDestination>>,
): Destination {
  return { pvc, s3: objectStore === undefined ? undefined : bucketNamed(spec, objectStore) };
}

/** Returns where a swarm writes its checkpoints; undefined if it has no `checkpoints`. */
export const checkpointDestination = (
  spec: WithObjectStores & { readonly checkpoints?: z.infer<typeof checkpoints> | undefined },
): Destination | undefined => spec.checkpoints && resolveDestination(spec, spec.checkpoints.destination);

/** A regular expression for one cron field: numbers, ranges and steps, separated by commas. */
const cron = ([number, step]: readonly [string, string]) => {
  const part = `(\\*|(${number})(-(${number}))?)(/(${step}))?`;
  return `${part}(,${part})*`;
};
/** Numbers and steps of each field; a step is never longer than the field. */
const fields = [
  ["[1-5]?[0-9]", "[1-9]|[1-5][0-9]|60"],
  ["1?[0-9]|2[0-3]", "[1-9]|1[0-9]|2[0-4]"],
  ["[1-9]|[12][0-9]|3[01]", "[1-9]|[12][0-9]|3[01]"],
  ["[1-9]|1[0-2]", "[1-9]|1[0-2]"],
  ["[0-7]", "[1-7]"],
] as const;
const schedule = new RegExp(`^${fields.map(cron).join(" ")}$`);
const rangesAscend = "self.findAll('[0-9]+-[0-9]+').all(range, int(range.split('-')[0]) <= int(range.split('-')[1]))";

/** A schedule of five cron fields in UTC. */
export const cronSchedule = () =>
  text(
    schedule,
    100,
    "must be a schedule of five fields in UTC: minute, hour, day of month, month, day of week, such as 0 */6 * * *",
    rangesAscend,
  );

/** `spec.checkpoints`. */
export const checkpoints = z.strictObject({
  schedule: cronSchedule()
    .optional()
    .meta({ description: "When checkpoints are made, as five cron fields in UTC. Default: at no fixed times." }),
  everyBlocks: integer(100, 1_000_000_000).optional().meta({
    description:
      "Number of blocks after which a checkpoint is made, or of seconds if blocks are rarer. Default: not by number of blocks.",
  }),
  destination: namedDestination().meta({
    description: "Where checkpoints are written: exactly one of pvc and objectStore.",
  }),
  retention: integer(1, 10_000).default(14).meta({
    description: "How many checkpoints made by `schedule` or `everyBlocks` are kept. Older ones are deleted.",
  }),
  maxAgeSeconds: integer(300, 31_536_000).default(90_000).meta({
    description:
      "Maximum age of the newest verified checkpoint, seconds. Beyond it the condition CheckpointFresh is False.",
  }),
  verifyByRestore: z.boolean().default(true).meta({
    description:
      "Whether each checkpoint is verified: restored into a scratch validator that replays blocks up to a later certified state root.",
  }),
  podTemplate: podTemplate("checkpoint").meta({
    description:
      "Pods that write, verify and restore checkpoints. Without `resources` they get those of validators. Without `checkpoints` they get the validators' template, except for its sidecars.",
  }),
});

/** `spec.restoreFrom`. */
export const restoreFrom = z.strictObject({
  checkpoint: objectName().optional().meta({ description: "SwarmCheckpoint in the same namespace." }),
  objectStore: shortName().optional().meta({ description: "Entry of `objectStores` that holds the checkpoint." }),
  manifest: anyText(1_024).optional().meta({ description: "Key of the checkpoint's manifest in that store." }),
  height: integer(1, Number.MAX_SAFE_INTEGER).optional().meta({
    description:
      "Highest block to keep, such as the last one before a faulty release. Later payments are undone. Default: the archive's last block.",
  }),
});
