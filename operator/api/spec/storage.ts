/** Volumes of identities, and checkpoints kept outside them. */

import { z } from "zod";
import { defaultPaymentsPerDay, maxPaymentsPerDay } from "../../../protocol/ledger/state/remembered-ids/capacity.ts";
import { podTemplate } from "./pod-template.ts";
import { anyText, integer, objectName, text, volumeSize } from "./schema-field-builders.ts";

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
    retainPolicy: z
      .enum(["Retain", "Delete"])
      .default("Retain")
      .meta({ description: "What happens to the volumes of validators and gateways when the swarm is deleted." }),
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

export const bucketDestination = z.strictObject({
  bucket: text(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/, 63, "must be the name of a bucket").meta({
    description: "Name of the bucket.",
  }),
  prefix: anyText(512).default("").meta({ description: "Prefix of every object's key." }),
  // Unencrypted HTTP is allowed only on the loopback address.
  endpoint: text(
    /^(https:\/\/[!-~]+|http:\/\/(127\.0\.0\.1|localhost)(:[0-9]{1,5})?\/?)$/,
    512,
    "must be an https URL, or http on the loopback address",
  )
    .optional()
    .meta({
      description: "URL of a store other than AWS that is compatible with S3. Default: the AWS endpoint of `region`.",
    }),
  region: anyText(63).default("").meta({ description: "Region of the store." }),
  credentialsSecret: objectName().meta({
    description: "Secret in the swarm's namespace, with `accessKeyId` and `secretAccessKey`.",
  }),
  objectLock: z
    .strictObject({
      mode: z.enum(["Governance", "Compliance"]).default("Compliance").meta({ description: "Object Lock mode." }),
      days: integer(1, 36_500).meta({ description: "How long a written object is protected from deletion, days." }),
    })
    .optional()
    .meta({ description: "Object Lock of the written objects. Default: none." }),
});

/** Destination of checkpoints: exactly one of the two. */
export const destination = () =>
  z.strictObject({
    pvc: volumeDestination.optional().meta({ description: "Volume in the cluster." }),
    s3: bucketDestination.optional().meta({ description: "Bucket of an object store." }),
  });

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
  destination: destination().meta({ description: "Where checkpoints are written: exactly one of pvc and s3." }),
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
  s3: bucketDestination
    .omit({ objectLock: true })
    .extend({ manifest: anyText(1_024).meta({ description: "Key of the checkpoint's manifest in the bucket." }) })
    .optional()
    .meta({ description: "Checkpoint in an object store." }),
});
