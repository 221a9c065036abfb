/** Tests what the API server keeps, also through a crash, and what happens to objects whose owners are gone. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import type { ApiClient, ApiResponse, ContentType } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { configMaps, pods } from "../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  type Kind,
  pathOf,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { createManualTime } from "../../operator/kube/testing/manual-clock.ts";
import { type ApiServer, createApiServer } from "./api-server.ts";

const root = sharedFolder();
let directories = 0;

async function open(directory: string, compactBytes?: number): Promise<ApiServer> {
  const opened = await createApiServer({ directory, clock: systemClock, compactBytes });
  if (opened.kind === "failed") throw new Error(opened.message);
  return opened.server;
}

type Method = "GET" | "POST" | "PATCH" | "DELETE";

function send(api: ApiClient, method: Method, kind: Kind, name?: string, value?: JsonRecord, type?: ContentType) {
  return api.request({
    method,
    path: pathOf(kind, "default", name),
    query: { fieldManager: "test" },
    ...(value === undefined ? {} : { body: { type: type ?? "application/json", value } }),
    signal: new AbortController().signal,
    deadlineMs: 10_000,
  });
}

const configMap = (name: string, data: JsonRecord, metadata: JsonRecord = {}): JsonRecord => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { ...metadata, name },
  data,
});
const apply = (api: ApiClient, name: string, data: JsonRecord) =>
  send(api, "PATCH", configMaps, name, configMap(name, data), "application/apply-patch+yaml");

function bodyOf(answer: ApiResponse): JsonRecord {
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  return answer.body;
}

/** Returns all objects with their versions and owners, as text. */
async function dumpObjects(server: ApiServer): Promise<string> {
  return JSON.stringify(arrayAt(bodyOf(await send(server.client("test"), "GET", configMaps)), "items"));
}

test("a change is kept for watches for five minutes, however few there are", async () => {
  const time = createManualTime();
  const opened = await createApiServer({ clock: time.clock() });
  if (opened.kind === "failed") throw new Error(opened.message);
  const { server } = opened;
  const keptAfter = (minutes: number) => {
    time.advance(minutes * 60_000);
    return server.stats().historyBytes;
  };
  bodyOf(await apply(server.client("test"), "a", {}));
  const first = keptAfter(0);
  expect(keptAfter(5)).toBe(first);
  bodyOf(await apply(server.client("test"), "b", {}));
  const both = keptAfter(0);
  expect([keptAfter(1), keptAfter(5)]).toEqual([both - first, 0]);
  await server.close();
});

const operation = fc.record({
  act: fc.constantFrom("apply", "apply", "apply", "delete", "finalize", "release"),
  name: fc.constantFrom("a", "b", "c"),
  data: fc.dictionary(fc.constantFrom("x", "y", "z"), fc.string({ maxLength: 3 })),
});

test("a crash after any write restores every object with its version, field managers and finalizers", async () => {
  await fc.assert(
    fc.property(fc.array(operation, { minLength: 1, maxLength: 12 }), fc.boolean(), async (operations, small) => {
      const directory = join(root, String(directories++));
      const server = await open(directory, small ? 64 : undefined);
      const api = server.client("test");
      const file = join(directory, "journal.ndjson");
      /** The state after each write, with the file's contents at that time. */
      const moments: { readonly bytes: Buffer; readonly state: string }[] = [];
      for (const { act, name, data } of operations) {
        if (act === "apply") await apply(api, name, data);
        else if (act === "delete") await send(api, "DELETE", configMaps, name);
        else {
          const finalizers = act === "finalize" ? ["validatorswarm.io/test"] : null;
          await send(api, "PATCH", configMaps, name, { metadata: { finalizers } }, "application/merge-patch+json");
        }
        moments.push({ bytes: readFileSync(file), state: await dumpObjects(server) });
      }
      await server.close();
      for (const { bytes, state } of moments) {
        const copy = join(root, String(directories++));
        mkdirSync(copy);
        // Half of an unacknowledged write follows the acknowledged ones.
        writeFileSync(join(copy, "journal.ndjson"), Buffer.concat([bytes, Buffer.from('0123abcd {"v":99,"r":"')]));
        const again = await open(copy);
        expect(again.stats().tornBytes).toBe(22);
        expect(await dumpObjects(again)).toBe(state);
        await again.close();
        rmSync(copy, { recursive: true });
      }
      rmSync(directory, { recursive: true });
    }),
    { numRuns: 25 },
  );
});

test("resource versions continue after a restart, and an older watch must relist", async () => {
  const directory = join(root, String(directories++));
  const first = await open(directory);
  const before = bodyOf(await apply(first.client("test"), "a", { x: "1" }));
  await first.close();
  const second = await open(directory);
  const api = second.client("test");
  const after = bodyOf(await apply(api, "a", { x: "2" }));
  const version = (body: JsonRecord) => Number(textAt(body["metadata"], "resourceVersion"));
  expect(version(after)).toBeGreaterThan(version(before));
  const watch = await api.stream({
    method: "GET",
    path: pathOf(configMaps, "default"),
    query: { watch: true, resourceVersion: String(version(before) - 1), timeoutSeconds: 1 },
    signal: AbortSignal.timeout(10_000),
    deadlineMs: 5_000,
    idleMs: 5_000,
  });
  if (watch.kind === "failed") expect(watch.failure.status).toBe(410);
  else {
    const [first] = await Array.fromAsync(watch.items);
    expect(first).toMatchObject({ kind: "line", text: expect.stringContaining('"code":410') });
  }
  await second.close();
});

describe("dependants", () => {
  const ownedBy = (owner: JsonRecord) => ({
    ownerReferences: [
      {
        apiVersion: "v1",
        kind: "ConfigMap",
        name: textAt(owner["metadata"], "name"),
        uid: textAt(owner["metadata"], "uid"),
      },
    ],
  });

  test("are collected when their owner was deleted before a restart", async () => {
    const directory = join(root, String(directories++));
    const first = await open(directory);
    const api = first.client("test");
    const owner = bodyOf(await send(api, "POST", configMaps, undefined, configMap("owner", {})));
    await send(api, "POST", configMaps, undefined, configMap("child", {}, ownedBy(owner)));
    const file = join(directory, "journal.ndjson");
    const length = readFileSync(file).length;
    await send(api, "DELETE", configMaps, "owner");
    await first.waitForGarbageCollection();
    await first.close();
    // Only the owner's deletion was written before the crash.
    const bytes = readFileSync(file);
    writeFileSync(file, bytes.subarray(0, bytes.indexOf(0x0a, length) + 1));
    const second = await open(directory);
    await second.waitForGarbageCollection();
    expect((await send(second.client("test"), "GET", configMaps, "child")).kind).toBe("failed");
    await second.close();
  });

  test("keep their finalizers, and are deleted once those are removed", async () => {
    const server = await open(join(root, String(directories++)));
    const api = server.client("test");
    const owner = bodyOf(await send(api, "POST", configMaps, undefined, configMap("owner", {})));
    const held = { ...ownedBy(owner), finalizers: ["validatorswarm.io/test"] };
    const pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...held, name: "pod" },
      spec: { containers: [{ name: "c", image: "i" }] },
    };
    await send(api, "POST", pods, undefined, pod);
    await send(api, "DELETE", configMaps, "owner");
    await server.waitForGarbageCollection();
    const leaving = bodyOf(await send(api, "GET", pods, "pod"));
    expect(isRecord(leaving["metadata"]) && leaving["metadata"]["deletionTimestamp"]).toMatch(/^\d{4}-/);
    const released = { metadata: { finalizers: null } };
    await send(api, "PATCH", pods, "pod", released, "application/merge-patch+json");
    expect(await send(api, "GET", pods, "pod")).toMatchObject({ kind: "failed", failure: { status: 404 } });
    await server.close();
  });
});

test("a watch that is closed unread no longer counts against the limit", async ({ signal, onTestFinished }) => {
  const opened = await createApiServer({ directory: mkdtempSync(join(root, "w")), clock: systemClock, maxWatches: 1 });
  if (opened.kind === "failed") throw new Error(opened.message);
  onTestFinished(() => opened.server.close());
  const api = opened.server.client("test");
  const path = pathOf(configMaps, "default");
  const watch = { method: "GET", path, query: { watch: "true" }, signal, deadlineMs: 10_000, idleMs: 10_000 } as const;
  expect(await api.request(watch)).toMatchObject({ failure: { message: "the response is not a JSON object" } });
  expect(await api.stream(watch)).toMatchObject({ kind: "stream" });
  expect(await api.stream(watch)).toMatchObject({ failure: { status: 429 } });
});
