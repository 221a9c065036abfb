/** Object Lock of versions in a bucket: what the configuration asks for, and whether the store confirms it. */
import {
  GetObjectLockConfigurationCommand,
  GetObjectRetentionCommand,
  type ObjectLockRetention,
  PutObjectRetentionCommand,
} from "@aws-sdk/client-s3";
import { StoreError } from "../../../protocol/checkpoint/errors.ts";
import { type Bucket, isPermanentError, type S3Options } from "./bucket.ts";

const dayMs = 86_400_000;
/** A retention is left as it is if it ends less than this too early, since an extension costs a request a chunk. */
const slackMs = 3_600_000;

interface Lock {
  readonly Mode: "COMPLIANCE" | "GOVERNANCE";
  readonly RetainUntilDate: Date;
}

export type Locks = ReturnType<typeof createLocks>;

export function createLocks({ objectLock }: Pick<S3Options, "objectLock">, { at, call, now }: Bucket) {
  /** Returns the configured lock, counted from now by the store's clock. */
  const desiredLock = (): Lock | undefined =>
    objectLock && {
      Mode: objectLock.mode === "Compliance" ? "COMPLIANCE" : "GOVERNANCE",
      RetainUntilDate: new Date(now() + objectLock.days * dayMs),
    };

  /** Returns undefined when the object or the bucket has no lock, or the store does not report it. */
  const retentionOf = (key: string, VersionId: string | undefined): Promise<ObjectLockRetention | undefined> =>
    call("s3:GetObjectRetention", async (client, sendOptions) => {
      try {
        return (await client.send(new GetObjectRetentionCommand({ ...at(key), VersionId }), sendOptions)).Retention;
      } catch (error) {
        if (isPermanentError(error)) return undefined;
        throw error;
      }
    });

  const extend = (
    key: string,
    VersionId: string | undefined,
    before: ObjectLockRetention | undefined,
    { Mode, RetainUntilDate }: Lock,
  ): Promise<void> =>
    call("s3:PutObjectRetention", async (client, sendOptions) => {
      // A stricter mode is kept, because it cannot be removed.
      const Retention = { Mode: before?.Mode === "COMPLIANCE" ? before.Mode : Mode, RetainUntilDate };
      const stricter = before?.Mode === "GOVERNANCE" && Mode === "COMPLIANCE";
      const bypass = stricter ? { BypassGovernanceRetention: true } : {};
      try {
        await client.send(new PutObjectRetentionCommand({ ...at(key), VersionId, Retention, ...bypass }), sendOptions);
      } catch (error) {
        if (!isPermanentError(error)) throw error;
      }
    });

  return {
    desiredLock,
    retentionOf,
    hasDefaultRetention: (): Promise<boolean> =>
      call("s3:GetBucketObjectLockConfiguration", async (client, sendOptions) => {
        try {
          const found = await client.send(
            new GetObjectLockConfigurationCommand({ Bucket: at("").Bucket }),
            sendOptions,
          );
          return found.ObjectLockConfiguration?.Rule?.DefaultRetention?.Mode !== undefined;
        } catch (error) {
          if (isPermanentError(error)) return false;
          throw error;
        }
      }),
    /** Locks a version. False if the lock that the store then reports is weaker: some accept a lock and ignore it. */
    async lock(key: string, version: string | undefined): Promise<boolean> {
      const retention = desiredLock();
      if (!retention) return true;
      const before = await retentionOf(key, version);
      if (satisfiesLock(before, retention)) return true;
      await extend(key, version, before, retention);
      return satisfiesLock(await retentionOf(key, version), retention);
    },
  };
}

/** True when the retention is at least as strong as the wanted one. */
const satisfiesLock = (found: ObjectLockRetention | undefined, { Mode, RetainUntilDate }: Lock): boolean =>
  (found?.Mode === "COMPLIANCE" || found?.Mode === Mode) &&
  (found?.RetainUntilDate?.getTime() ?? 0) >= RetainUntilDate.getTime() - slackMs;

export const notLockedError = (bucket: string, key: string, cause?: unknown): StoreError =>
  new StoreError(
    `bucket ${bucket} does not hold ${key} as objectLock asks: anyone with the store's credentials can delete it. Does the store have Object Lock, and do the credentials have the permissions s3:GetObjectRetention and s3:PutObjectRetention?`,
    { reason: "NotLocked", cause },
  );
