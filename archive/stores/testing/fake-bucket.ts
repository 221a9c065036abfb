/** An S3 bucket in memory, with versions and Object Lock, for tests that need answers which real stores seldom give. */
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import type { S3Options } from "../s3/bucket.ts";
import { openS3Store } from "../s3/store.ts";

interface Version {
  readonly id: string;
  readonly bytes: Uint8Array;
  /** Time of writing, ms since the Unix epoch. */
  readonly modified: number;
  /** End of the lock, ms since the Unix epoch; 0 without a lock. */
  until: number;
}

interface Request {
  readonly method: string;
  readonly query: URLSearchParams;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
}

interface BucketResponse {
  readonly status?: number;
  /** Code of a refusal. */
  readonly error?: string;
  readonly body?: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface BucketOptions {
  /** False: an object that is written again replaces the earlier one. */
  readonly versioned?: boolean;
  /** Answers in place of the bucket. With undefined the bucket answers, once the promise resolves. */
  readonly intercept?: (request: Request) => Promise<BucketResponse | undefined> | BucketResponse | undefined;
}

/** Serves a bucket for objects of one key until the test ends. */
export async function startBucket({ versioned = true, intercept }: BucketOptions = {}) {
  /** Newest first. */
  const versions: Version[] = [];
  let written = 0;
  const write = (bytes: Uint8Array, { until = 0, modified = Date.now() } = {}): Version => {
    const version = { id: versioned ? String(++written) : "null", bytes, modified, until };
    if (!versioned) versions.length = 0;
    versions.unshift(version);
    return version;
  };

  function handleRequest({ method, query, headers, body }: Request): BucketResponse {
    if (query.has("object-lock"))
      return xml("ObjectLockConfiguration", "<ObjectLockEnabled>Enabled</ObjectLockEnabled>");
    if (query.has("list-type")) return xml("ListBucketResult", "");
    if (query.has("versions")) return pageOf(versions, query);
    if (method === "PUT" && !query.has("retention"))
      return describe(write(body, { until: Date.parse(String(headers["x-amz-object-lock-retain-until-date"])) || 0 }));
    const id = query.get("versionId");
    const version = id === null ? versions[0] : versions.find((each) => each.id === id);
    if (!version) return { status: 404, error: "NoSuchKey" };
    if (method === "DELETE") {
      if (version.until > Date.now()) return { status: 403, error: "AccessDenied" };
      versions.splice(versions.indexOf(version), 1);
      return { status: 204 };
    }
    if (!query.has("retention")) return { ...describe(version), body: version.bytes };
    if (method === "PUT") version.until = Date.parse(/<RetainUntilDate>([^<]*)/.exec(String(body))?.[1] ?? "");
    const until = new Date(version.until).toISOString();
    return xml("Retention", `<Mode>GOVERNANCE</Mode><RetainUntilDate>${until}</RetainUntilDate>`);
  }

  const server = createServer(async (incoming, response) => {
    const { method = "", url = "", headers } = incoming;
    const query = new URL(url, "http://store").searchParams;
    const request = { method, query, headers, body: await buffer(incoming) };
    const { status = 200, error, body = "", ...rest } = (await intercept?.(request)) ?? handleRequest(request);
    const content = error === undefined ? body : `<Error><Code>${error}</Code></Error>`;
    response.writeHead(status, { "content-length": Buffer.byteLength(content), ...rest.headers }).end(content);
  });
  const port = await listenLocally(server);
  onTestFinished(() => void server.close());

  const endpoint = `http://127.0.0.1:${port}`;
  const credentials = { accessKeyId: "key", secretAccessKey: "secret" };
  return {
    versions,
    write,
    server,
    endpoint,
    open(options: Partial<S3Options> = {}) {
      const store = openS3Store({
        ...{ bucket: "bucket", prefix: "", endpoint, region: "", credentials, now: Date.now },
        ...options,
      });
      onTestFinished(store.close);
      return store;
    },
  };
}

const xml = (name: string, content: string): BucketResponse => ({ body: `<${name}>${content}</${name}>` });

const describe = ({ id, modified, until }: Version): BucketResponse => ({
  headers: {
    "last-modified": new Date(modified).toUTCString(),
    ...(id !== "null" && { "x-amz-version-id": id }),
    ...(until > 0 && { "x-amz-object-lock-retain-until-date": new Date(until).toISOString() }),
  },
});

/** Lists up to a thousand versions, as S3 does. */
function pageOf(versions: readonly Version[], query: URLSearchParams): BucketResponse {
  const key = query.get("prefix") ?? "";
  const from = versions.findIndex(({ id }) => id === query.get("version-id-marker")) + 1;
  const page = versions.slice(from, from + 1_000);
  const entries = page.map(
    ({ id, modified }) =>
      `<Version><Key>${key}</Key><VersionId>${id}</VersionId><LastModified>${new Date(modified).toISOString()}</LastModified></Version>`,
  );
  const rest = from + page.length < versions.length;
  const next = `<NextKeyMarker>${key}</NextKeyMarker><NextVersionIdMarker>${page.at(-1)?.id}</NextVersionIdMarker>`;
  return xml("ListVersionsResult", `<IsTruncated>${rest}</IsTruncated>${rest ? next : ""}${entries.join("")}`);
}
