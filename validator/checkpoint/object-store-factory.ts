/** Opens the store that a configuration names. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { CheckpointConfig } from "./config.ts";
import { openDirectoryStore } from "./directory-store.ts";
import type { ObjectStore } from "./object-store.ts";
import { openS3Store } from "./s3/store.ts";

/** Opens the store. Throws when the credentials cannot be read. After an abort every call to a bucket rejects. */
export function openDestination(
  { destination: { directory, s3 } }: Pick<CheckpointConfig, "destination">,
  signal?: AbortSignal,
): ObjectStore {
  if (!s3) return openDirectoryStore(directory ?? "");
  const secret = (name: string) => readFileSync(join(s3.credentials, name), "utf8").trim();
  const credentials = { accessKeyId: secret("accessKeyId"), secretAccessKey: secret("secretAccessKey") };
  return openS3Store({ ...s3, credentials, now: Date.now, signal });
}
