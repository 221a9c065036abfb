/** How a configuration names a store, and how that store is opened. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { path, url } from "../../lib/service/config-fields.ts";
import { openDirectoryStore } from "./directory-store.ts";
import type { ObjectStore } from "./object-store.ts";
import { openS3Store } from "./s3/store.ts";

export const destinationSchema = z
  .strictObject({
    directory: path.optional().describe("A folder as the store."),
    s3: z
      .strictObject({
        bucket: z.string().min(3).max(63).describe("The bucket's name."),
        // A proxy in front of the store may resolve `allowed/../other` to another bucket.
        prefix: z
          .string()
          .max(512)
          .refine((prefix) => !prefix.includes(".."), 'must not contain ".."')
          .default("")
          .describe("Prefix of every object's name."),
        endpoint: url.optional(),
        region: z.string().max(63).default("").describe("The bucket's region."),
        credentials: path.optional().describe("Folder with the files `accessKeyId` and `secretAccessKey`."),
        roleArn: z
          .string()
          .optional()
          .describe(
            "Role to assume instead, with the pod's token. Without both, the usual places of AWS are searched.",
          ),
        objectLock: z
          .strictObject({
            mode: z.enum(["Governance", "Compliance"]).describe("S3's mode of retention."),
            days: z.int().min(1).max(36_500).describe("How long an object is locked."),
          })
          .optional()
          .describe("Protects written objects from deletion."),
      })
      .optional()
      .describe("An S3 bucket as the store."),
  })
  .refine(
    ({ directory, s3 }) => (directory === undefined) !== (s3 === undefined),
    "set exactly one of directory and s3",
  );

/** Opens the store. Throws when the credentials cannot be read. After an abort every call to a bucket rejects. */
export function openDestination(
  { destination: { directory, s3 } }: { readonly destination: z.output<typeof destinationSchema> },
  signal?: AbortSignal,
): ObjectStore {
  if (!s3) return openDirectoryStore(directory ?? "");
  const credentials = s3.credentials === undefined ? undefined : readStaticKeys(s3.credentials);
  return openS3Store({ ...s3, credentials, now: Date.now, signal });
}

function readStaticKeys(folder: string) {
  const read = (name: string) => readFileSync(join(folder, name), "utf8").trim();
  return { accessKeyId: read("accessKeyId"), secretAccessKey: read("secretAccessKey") };
}
