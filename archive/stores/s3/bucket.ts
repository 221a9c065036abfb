/** Access to a bucket: by the store's own clock, with timeouts and actionable errors. */
import { addAbortSignal, type Readable } from "node:stream";
import {
  GetObjectLockConfigurationCommand,
  ListObjectsV2Command,
  S3Client,
  S3ServiceException,
} from "@aws-sdk/client-s3";
import { awsAgents, workloadCredentials } from "../../../lib/net/outgoing/aws.ts";
import { StoreError } from "../../../protocol/checkpoint/errors.ts";
import { createStoreClock, type StoreClock } from "./clock.ts";

export interface S3Options {
  readonly bucket: string;
  /** Prefix of every key. */
  readonly prefix: string;
  /** URL of a store other than AWS. */
  readonly endpoint?: string | undefined;
  readonly region: string;
  /** Static keys. Without them, the client uses `roleArn`, or else the platform's identity. */
  readonly credentials?: { readonly accessKeyId: string; readonly secretAccessKey: string } | undefined;
  readonly roleArn?: string | undefined;
  readonly objectLock?: { readonly mode: "Governance" | "Compliance"; readonly days: number } | undefined;
  /** Returns this machine's time, ms since the Unix epoch. */
  readonly now: () => number;
  /** After an abort every call rejects. */
  readonly signal?: AbortSignal | undefined;
}

export interface Bucket {
  /** Returns where an object is, for commands. */
  readonly at: (key: string) => { readonly Bucket: string; readonly Key: string };
  /** Sends a command. `permission` is what it requires, for error messages. Rejects with `StoreError`. */
  call<T>(
    permission: string,
    work: (client: S3Client, options: { readonly abortSignal?: AbortSignal }) => Promise<T>,
  ): Promise<T>;
  /** Returns the store's time, ms since the Unix epoch. */
  readonly now: () => number;
  readonly close: () => void;
}

/** Time without an answer after which an attempt fails; a call is tried five times. */
const attemptTimeoutMs = 30_000;
const timeouts = {
  connectionTimeout: attemptTimeoutMs,
  requestTimeout: attemptTimeoutMs,
  socketTimeout: attemptTimeoutMs,
};

export function openBucket(options: S3Options): Bucket {
  const { bucket: Bucket, prefix, endpoint, objectLock, now, signal } = options;
  const region = options.region === "" ? "us-east-1" : options.region;
  const client = new S3Client({
    region,
    // Copied, because the client writes into this object.
    credentials: options.credentials ? { ...options.credentials } : workloadCredentials(region, options.roleArn),
    maxAttempts: 5,
    requestHandler: { ...awsAgents(), ...timeouts, throwOnRequestTimeout: true },
    // Stores other than AWS have no host name for each bucket, so the bucket goes into the path.
    ...(endpoint === undefined ? {} : { endpoint, forcePathStyle: true }),
  });
  const clock = createStoreClock(now);
  client.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      const { headers } = result.response as { readonly headers: Readonly<Record<string, string>> };
      clock.recordDate(headers["date"]);
      return result;
    },
    { step: "deserialize", name: "storeClock", priority: "low" },
  );
  const abort = signal ? { abortSignal: signal } : {};

  async function sendCommand<T>(permission: string, work: Parameters<Bucket["call"]>[1]): Promise<T> {
    try {
      return (await work(client, abort)) as T;
    } catch (error) {
      if (error instanceof StoreError) throw error;
      throw new StoreError(`bucket ${Bucket}: ${describeError(error, permission, signal)}`, { cause: error });
    }
  }

  /** Checks the bucket. Its responses also carry the store's time. */
  async function probeBucket(): Promise<void> {
    await sendCommand("s3:ListBucket", (s3, sendOptions) =>
      s3.send(new ListObjectsV2Command({ Bucket, Prefix: prefix, MaxKeys: 1 }), sendOptions),
    );
    if (objectLock) await sendCommand("s3:GetBucketObjectLockConfiguration", checkLockConfiguration);
  }

  async function checkLockConfiguration(s3: S3Client, sendOptions: object): Promise<void> {
    const refused = await s3.send(new GetObjectLockConfigurationCommand({ Bucket }), sendOptions).then(
      ({ ObjectLockConfiguration: found }) => found?.ObjectLockEnabled !== "Enabled",
      (error: unknown) => {
        if (!isPermanentError(error)) throw error;
        // If the key lacks the permission, or the store does not support the request, each object's lock is checked
        // instead.
        return statusOf(error) === 404 || statusOf(error) === 400;
      },
    );
    if (!refused) return;
    const message = `bucket ${Bucket} has no Object Lock, which most stores give a bucket only when it is made: name one that has it, or take objectLock out of the destination unless the chain demands a lock`;
    throw new StoreError(message, { reason: "NotLocked" });
  }

  let probed: Promise<void> | undefined;
  return {
    at: (key) => ({ Bucket, Key: `${prefix}${key}` }),
    async call(permission, work) {
      // Reads depend on no clock, and a restore must not wait for one to be corrected.
      const isWriting = /^s3:(Put|Delete)/.test(permission);
      // One of the clocks was set since the last check.
      if (isWriting && clock.isSkewed()) probed = undefined;
      probed ??= probeBucket().catch((error: unknown) => {
        probed = undefined;
        throw error;
      });
      await probed;
      const wrong = isWriting && checkClockSkew(clock, now(), objectLock !== undefined);
      if (wrong) throw new StoreError(`bucket ${Bucket}: ${wrong}. Nothing more is written`, { reason: "ClockWrong" });
      return sendCommand(permission, work);
    },
    now: clock.time,
    close: () => client.destroy(),
  };
}

/** Returns why the clocks make writing unsafe (a lock with a wrong date cannot be removed), or undefined. */
function checkClockSkew(clock: StoreClock, now: number, locks: boolean): string | undefined {
  if (locks && !clock.isKnown())
    return "its answers do not say what time it is there (the header Date), from which a lock's end is counted";
  if (!clock.isSkewed()) return undefined;
  const [own, its] = [now, clock.time()].map((time) => new Date(time).toISOString());
  return `it is ${its} there and ${own} on this machine: set the clock that is wrong`;
}

/** Returns the HTTP status, even of an answer that the client cannot parse; undefined without an answer. */
export function statusOf(error: unknown): number | undefined {
  if (error instanceof S3ServiceException) return error.$metadata.httpStatusCode;
  return (error as { readonly $response?: { readonly statusCode?: number } } | undefined)?.$response?.statusCode;
}

/** True when the store rejected the request and a retry cannot help. */
export function isPermanentError(error: unknown): boolean {
  const status = statusOf(error);
  return status !== undefined && (status === 501 || (status < 500 && status !== 429));
}

/** Turns "not found" into undefined. */
export const ignoreNotFound = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => {
    if (statusOf(error) === 404 && (error as Error).name !== "NoSuchBucket") return undefined;
    throw error;
  });

/** Reads up to `maxBytes` of a response body. */
export async function readBody(body: unknown, maxBytes: number, signal: AbortSignal | undefined): Promise<Uint8Array> {
  const stream = signal ? addAbortSignal(signal, body as Readable) : (body as Readable);
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream as AsyncIterable<Uint8Array>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= maxBytes) break;
  }
  return Uint8Array.from(Buffer.concat(chunks).subarray(0, maxBytes));
}

/** Describes an error without the request, whose headers are confidential. */
function describeError(error: unknown, permission: string, signal: AbortSignal | undefined): string {
  if (signal?.aborted) return "it did not answer until this was ended";
  if (!(error instanceof Error)) return String(error);
  if (error.name === "TimeoutError") return `it does not answer: ${error.message}`;
  const status = statusOf(error);
  if (status === undefined) return error.message || error.name;
  if (error.name === "NoSuchBucket") return "there is no such bucket";
  const detail = /^Unknown/.test(error.message) || error.message === "" ? "" : `: ${error.name}: ${error.message}`;
  if (status === 403) return `it refuses (403): does the key have the right ${permission}?${detail}`;
  return `it answers ${status} to what needs ${permission}${detail}`;
}
