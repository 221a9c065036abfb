/**
 * `spec.objectStores`: each bucket is described once, and checkpoints, archivers and a restore refer to it by name.
 * `rules/object-store-rules.ts` checks those references.
 */
import { z } from "zod";
import { roleArn } from "./outgoing.ts";
import { anyText, integer, listMap, objectName, shortName, text, withFieldRules } from "./schema-field-builders.ts";

const bucketFields = {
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
  region: anyText(63).default("").meta({ description: "Region of the store. Required without `endpoint`." }),
  credentialsSecret: objectName().optional().meta({
    description: "Secret in the swarm's namespace, with the static keys `accessKeyId` and `secretAccessKey`.",
  }),
  roleArn: roleArn().optional().meta({
    description:
      "Role that pods assume with a token of their ServiceAccount, instead of `credentialsSecret`. Without both, they use the identity that the platform gives that account.",
  }),
  objectLock: z
    .strictObject({
      mode: z.enum(["Governance", "Compliance"]).default("Compliance").meta({ description: "Object Lock mode." }),
      days: integer(1, 36_500).meta({ description: "How long a written object is protected from deletion, days." }),
    })
    .optional()
    .meta({ description: "Object Lock of the written objects. Default: none." }),
};

const hasAddress = {
  field: "",
  cel: "has(self.endpoint) || (has(self.region) && self.region != '')",
  message: "The store has no address. Set region for AWS, or endpoint for another store.",
};

const hasOneIdentity = {
  field: "roleArn",
  cel: "!has(self.roleArn) || !has(self.credentialsSecret)",
  message: "A store takes either a role or static keys. Remove roleArn or credentialsSecret.",
};

/**
 * Stores write only into these folders below their prefix. So if no prefix contains one, no store can write into
 * another's or delete from it, even if that belongs to another swarm or is no longer in any spec.
 */
const staysOutsideOthers = {
  field: "prefix",
  cel: "!has(self.prefix) || !self.prefix.matches('(archive/v1|data-keys|erased|begun|chunks|manifests|verified|[./]|audit/[0-9a-f]{64})/')",
  message:
    "This prefix could lead into an archive, a key store, an audit trail or a checkpoint. Choose one without archive/v1/, data-keys/, erased/, begun/, chunks/, manifests/, verified/, audit/CHAIN/, ./ and //.",
};

/** A bucket as the operator records it, once a spec's rules have admitted it. */
export const recordedBucket = z.strictObject(bucketFields);
export type Bucket = z.infer<typeof recordedBucket>;

const { roleArn: _role, ...withoutRole } = bucketFields;

/**
 * A bucket without a name, for a SwarmCheckpoint, which must still say where it is once its swarm is gone. It takes no
 * role, because its run would assume that with the token of the swarm's own ServiceAccount.
 */
export const bucket = withFieldRules(
  z.strictObject({
    ...withoutRole,
    credentialsSecret: objectName().meta({
      description: "Secret with the static keys `accessKeyId` and `secretAccessKey`. No swarm may use it.",
    }),
  }),
  [hasAddress, staysOutsideOthers],
);

const objectStore = withFieldRules(
  z.strictObject({
    name: shortName().meta({ description: "Name by which other fields refer to the store." }),
    ...bucketFields,
  }),
  [hasAddress, hasOneIdentity, staysOutsideOthers],
);

/** The largest spec refers to 38: one each for checkpoints and a restore, and four for each of nine archivers. */
const maxObjectStores = 40;

/** `spec.objectStores`. */
export const objectStores = listMap(objectStore, ["name"], maxObjectStores).default([]);

/** The part of a swarm's spec against which references are resolved. */
export interface WithObjectStores {
  readonly objectStores: readonly z.infer<typeof objectStore>[];
}

/** Returns the bucket that a reference names. Throws if there is none, because admission refuses such a spec. */
export function bucketNamed({ objectStores }: WithObjectStores, reference: string): Bucket {
  const found = objectStores.find(({ name }) => name === reference);
  if (found === undefined) throw new Error(`no object store ${reference}`);
  const { name: _, ...named } = found;
  return named;
}
