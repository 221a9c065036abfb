/** Real object stores for tests. The first is versitygw, which implements S3 with versions and Object Lock. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { CreateBucketCommand, S3Client } from "@aws-sdk/client-s3";
import { patientNow } from "../../lib/testing/cpu-speed-clock.ts";
import { install } from "../programs/programs.ts";

const region = "us-east-1";
const startTimeoutMs = 20_000;

interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

export interface ObjectStoreServer {
  readonly endpoint: string;
  readonly region: string;
  readonly credentials: Credentials;
  /** Credentials that may read and write objects, but not list them. */
  readonly withoutList?: Credentials;
  /** Creates a bucket, with versions and Object Lock unless `locked` is false. */
  readonly createBucket: (name: string, locked?: boolean) => Promise<void>;
  /** Suspends the store's process, or resumes it. */
  readonly signal: (name: "SIGSTOP" | "SIGCONT") => void;
  readonly close: () => Promise<void>;
}

/** Listens on the loopback address; all data is below the directory. `createOwner` needs `hasUsers`. */
export async function startObjectStore(directory: string, port: number, hasUsers = false) {
  const folder = (name: string) => {
    const path = join(directory, name);
    mkdirSync(path, { recursive: true });
    return path;
  };
  const credentials = { accessKeyId: "backup", secretAccessKey: randomBytes(24).toString("hex") };
  const storageArgs = ["--sidecar", folder("meta"), "--versioning-dir", folder("versions"), folder("objects")];
  const program = install("versitygw");
  const env = { ROOT_ACCESS_KEY: credentials.accessKeyId, ROOT_SECRET_KEY: credentials.secretAccessKey };
  const server = await startStoreProcess({
    directory,
    program,
    args: [
      "--port",
      `127.0.0.1:${port}`,
      "--quiet",
      // By default it closes each connection after one answer, which would hide a client that keeps none.
      "--keep-alive",
      ...(hasUsers ? ["--iam-dir", folder("users")] : []),
      "posix",
      ...storageArgs,
    ],
    env,
    port,
    credentials,
  });
  const asRoot = ["--access", credentials.accessKeyId, "--secret", credentials.secretAccessKey];
  const admin = (...args: readonly string[]) =>
    promisify(execFile)(program, ["admin", ...asRoot, "--endpoint-url", server.endpoint, ...args]);
  /** Creates a user who may use these buckets, and no other. */
  async function createOwner({ accessKeyId, secretAccessKey }: Credentials, buckets: readonly string[]): Promise<void> {
    await admin("create-user", "--access", accessKeyId, "--secret", secretAccessKey, "--role", "user");
    for (const bucket of buckets) await admin("change-bucket-owner", "--bucket", bucket, "--owner", accessKeyId);
  }
  return { ...server, createOwner };
}

export interface StoreProcessOptions {
  /** For the program's log. */
  readonly directory: string;
  readonly program: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly port: number;
  readonly credentials: Credentials;
}

/** Starts a store's program. Resolves once it answers. */
export async function startStoreProcess(options: StoreProcessOptions): Promise<ObjectStoreServer> {
  const { directory, program, args, env, port, credentials } = options;
  const log = openSync(join(directory, "log"), "a");
  const server = spawn(program, args, { env: { PATH: process.env["PATH"], ...env }, stdio: ["ignore", log, log] });
  closeSync(log);
  const endpoint = `http://127.0.0.1:${port}`;
  await waitUntilListening(server, endpoint);
  const client = new S3Client({ endpoint, region, credentials: { ...credentials }, forcePathStyle: true });
  return {
    endpoint,
    region,
    credentials,
    async createBucket(Bucket, locked = true) {
      await client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: locked }));
    },
    signal: (name) => void server.kill(name),
    async close() {
      client.destroy();
      // The data is not needed any more, and SeaweedFS would wait 15 seconds for parts of itself.
      server.kill("SIGKILL");
      if (server.exitCode === null && server.signalCode === null) await once(server, "exit");
    },
  };
}

async function waitUntilListening(server: ChildProcess, endpoint: string): Promise<void> {
  const until = patientNow() + startTimeoutMs;
  while (patientNow() < until) {
    if (server.exitCode !== null) throw new Error(`the object store ended with ${server.exitCode}`);
    try {
      // Any answer shows that the server is ready, even a refusal of the unsigned request.
      await fetch(endpoint);
      return;
    } catch {
      await delay(50);
    }
  }
  throw new Error(`the object store does not listen after ${startTimeoutMs} ms`);
}
