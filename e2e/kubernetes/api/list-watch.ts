/** List and watch against a server that compacts its history, is killed and comes back with empty caches. */
import assert from "node:assert/strict";
import { beforeAll } from "vitest";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import type { ApiClient } from "../../../operator/kube/api-client.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import type { Change } from "../../../operator/kube/informer-cache.ts";
import { configMaps } from "../../../operator/kube/kinds.ts";
import {
  type ListWatch,
  type ListWatchTuning,
  type Observation,
  startListWatch,
} from "../../../operator/kube/list-watch.ts";
import { arrayAt, isRecord, pathOf, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { namespace, pollUntil, type Suite } from "../api-clients-fixture.ts";

/** Excludes the namespace's other config maps, such as the cluster's certificate. */
const label = "validatorswarm.io/e2e";
const otherNamespace = "e2e-elsewhere";
const restarts = 2;
const watchers = 3;
const convergeTimeoutMs = 60_000;

export function defineListWatchScenarios(suite: Suite<ControlPlane>): void {
  beforeAll(async () => {
    await suite.kubectl(["create", "namespace", otherNamespace]);
  });

  scenario("an idle watch advances by bookmarks and resumes without a relist", () => testBookmarks(suite));
  scenario("a compacted resource version triggers a relist", () => testCompaction(suite));
  scenario("an expired continue token falls back to an unpaginated list", () => testExpiredContinueToken(suite));
  scenario("kill -9 of the API server under load: no change lost, no storm", () => testServerRestarts(suite));
}

interface Watcher {
  readonly listWatch: ListWatch;
  readonly observations: readonly Observation[];
  readonly changes: readonly Change[];
  readonly count: (kind: Observation["kind"]) => number;
  readonly stop: () => Promise<void>;
}

function startWatcher(api: ApiClient, group: string, tuning: Partial<ListWatchTuning> = {}): Watcher {
  const stop = new AbortController();
  const observations: Observation[] = [];
  const changes: Change[] = [];
  const listWatch = startListWatch({
    api,
    selection: { kind: configMaps, namespace, labelSelector: `${label}=${group}` },
    clock: systemClock,
    random: Math.random,
    signal: stop.signal,
    onChange: (change) => void changes.push(change),
    onObservation: (observation) => void observations.push(observation),
    tuning,
  });
  return {
    listWatch,
    observations,
    changes,
    count: (kind) => observations.filter((each) => each.kind === kind).length,
    async stop() {
      stop.abort();
      await listWatch.done;
    },
  };
}

async function testBookmarks(suite: Suite<ControlPlane>): Promise<string> {
  await upsertConfigMap(suite, "bookmarks", "quiet", 1);
  const watcher = startWatcher(suite.client("bookmarks"), "bookmarks", { watchSeconds: 4 });
  await watcher.listWatch.synced;
  const positions = () =>
    watcher.observations.flatMap((each) => (each.kind === "watching" ? [each.resourceVersion] : []));
  // Writes objects of the same resource outside this watch's selection, so that only bookmarks can report the new
  // version.
  let written = 0;
  await pollUntil("three watches from three positions", 60_000, async () => {
    bodyOf(await suite.create(configMaps, configMap(otherNamespace, "bookmarks", `noise-${written++}`, 0)));
    return new Set(positions()).size >= 3;
  });
  const lists = watcher.count("listed");
  assert(lists === 1, `${lists} lists`);
  assert(watcher.count("failed") === 0 && watcher.count("expired") === 0, JSON.stringify(watcher.observations));
  const changes = watcher.changes.length;
  assert(changes === 1, `${changes} changes of one object that did not change`);
  await watcher.stop();
  return `positions ${positions().join(", ")} with one list while ${written} objects changed elsewhere`;
}

async function testCompaction(suite: Suite<ControlPlane>): Promise<string> {
  await upsertConfigMap(suite, "compacted", "first", 1);
  const from = await versionOf(suite, "compacted");
  for (let value = 2; value <= 20; value++) await upsertConfigMap(suite, "compacted", "first", value);
  await suite.plane.killApiServer();
  await suite.plane.compact();
  await suite.plane.startApiServer();
  const answer = await suite.api.stream({
    method: "GET",
    path: pathOf(configMaps, namespace),
    query: { watch: true, resourceVersion: from, allowWatchBookmarks: true, timeoutSeconds: 5 },
    signal: new AbortController().signal,
    deadlineMs: 10_000,
    idleMs: 10_000,
  });
  // The server answers either with status 410 or with an event in the stream.
  let statusCode = answer.kind === "failed" ? answer.failure.status : 0;
  if (answer.kind === "stream")
    for await (const item of answer.items) {
      if (item.kind !== "line") break;
      const event: unknown = JSON.parse(item.text);
      if (isRecord(event) && event["type"] === "ERROR" && isRecord(event["object"]))
        statusCode = Number(event["object"]["code"]);
      break;
    }
  assert(statusCode === 410, `the server said ${statusCode}`);

  // The same case in the list/watch loop: it loses its server, and its resource version is compacted.
  const watcher = startWatcher(suite.client("compacted"), "compacted");
  await watcher.listWatch.synced;
  await suite.plane.killApiServer();
  await suite.plane.startApiServer();
  await upsertConfigMap(suite, "compacted", "first", 21);
  const ms = await pollUntil("the last value", convergeTimeoutMs, () => valueIn(watcher, "first") === 21);
  await watcher.stop();
  return `410 to a raw watch; the loop has the last value ${ms} ms after its write, ${watcher.count("expired")} expired, ${watcher.count("listed")} lists`;
}

async function testExpiredContinueToken(suite: Suite<ControlPlane>): Promise<string> {
  const total = 12;
  for (let i = 0; i < total; i++) await upsertConfigMap(suite, "halfway", `page-${i}`, 0);
  const inner = suite.client("halfway");
  let pages = 0;
  let refusals = 0;
  const api: ApiClient = {
    ...inner,
    async request(request) {
      const second = request.query?.["continue"] !== undefined && pages++ === 0;
      if (second) {
        // After the first page every object changes and the old versions are compacted.
        for (let i = 0; i < total; i++) await upsertConfigMap(suite, "halfway", `page-${i}`, 1);
        await suite.plane.killApiServer();
        await suite.plane.compact();
        await suite.plane.startApiServer();
      }
      const answer = await inner.request(request);
      if (answer.kind === "failed" && answer.failure.status === 410) refusals++;
      return answer;
    },
  };
  const watcher = startWatcher(api, "halfway", { pageSize: 5, deadlineMs: 120_000 });
  await watcher.listWatch.synced;
  const wrong = watcher.listWatch.store.list().filter(({ metadata }) => valueIn(watcher, metadata.name) !== 1);
  assert(watcher.listWatch.store.size() === total && wrong.length === 0, `${wrong.length} of ${total} are old`);
  assert(refusals > 0, "the continue token did not expire");
  await watcher.stop();
  return `${total} objects in pages of 5: page 2 refused with 410, then all in one piece`;
}

async function testServerRestarts(suite: Suite<ControlPlane>): Promise<string> {
  const followers = Array.from({ length: watchers }, (_, i) => startWatcher(suite.client(`killed-${i}`), "killed"));
  await Promise.all(followers.map(({ listWatch }) => listWatch.synced));
  let writing = true;
  let writes = 0;
  const writer = (async () => {
    for (let i = 0; writing; i++) writes += await mutateObject(suite, i);
  })();
  const down: string[] = [];
  for (let i = 0; i < restarts; i++) {
    const before = writes;
    await pollUntil("100 writes", convergeTimeoutMs, () => writes >= before + 100);
    const started = performance.now();
    await suite.plane.killApiServer();
    await suite.plane.startApiServer();
    down.push(`${((performance.now() - started) / 1_000).toFixed(1)} s`);
  }
  const before = writes;
  await pollUntil("100 writes after the last restart", convergeTimeoutMs, () => writes >= before + 100);
  writing = false;
  await writer;

  const expected = await listVersionKeys(suite, "killed");
  const equal = ({ listWatch }: Watcher) =>
    JSON.stringify(listWatch.store.list().map(versionKey).sort()) === JSON.stringify(expected);
  const ms = await pollUntil("every store equal to the server", convergeTimeoutMs, () => followers.every(equal));
  for (const follower of followers) {
    assertVersionsIncrease(follower.changes);
    const [failures, lists] = [follower.count("failed"), follower.count("listed")];
    // Waits double from a fraction of a second, so an outage of ten seconds causes only a handful of attempts.
    assert(failures <= restarts * 15, `${failures} failures in ${restarts} restarts`);
    assert(lists <= 1 + restarts * 2, `${lists} lists in ${restarts} restarts`);
    await follower.stop();
  }
  const attempts = followers.map((each) => each.count("failed")).join(", ");
  return `${writes} writes, down ${down.join(" and ")}; ${watchers} stores equal to the server ${ms} ms after the last write; failed attempts ${attempts}`;
}

/** Creates, changes and deletes in turn. Returns the number of writes that the server confirmed. */
async function mutateObject(suite: Suite, i: number): Promise<number> {
  const name = `load-${i % 20}`;
  const path = pathOf(configMaps, namespace, name);
  const round = Math.floor(i / 20) % 3;
  const answer =
    round === 0
      ? await suite.create(configMaps, configMap(namespace, "killed", name, i))
      : round === 1
        ? await suite.send("PATCH", path, { data: { value: String(i) } })
        : await suite.send("DELETE", path);
  // Sleeps while the server is down, to avoid a busy loop.
  if (answer.kind === "failed") await new Promise((resolve) => setTimeout(resolve, 20));
  return answer.kind === "ok" ? 1 : 0;
}

/** Checks that the versions of each object only grow: no old version was reported after a new one. */
function assertVersionsIncrease(changes: readonly Change[]): void {
  const last = new Map<string, bigint>();
  for (const { kind, id, object } of changes) {
    if (kind === "deleted") continue;
    const version = BigInt(object.metadata.resourceVersion);
    assert(version > (last.get(id) ?? 0n), `${id} went back to ${version} from ${last.get(id)}`);
    last.set(id, version);
  }
}

const versionKey = ({ metadata }: { readonly metadata: { readonly name: string; readonly resourceVersion: string } }) =>
  `${metadata.name}@${metadata.resourceVersion}`;

async function listVersionKeys(suite: Suite, group: string): Promise<readonly string[]> {
  const query = { labelSelector: `${label}=${group}` };
  const list = bodyOf(await suite.send("GET", pathOf(configMaps, namespace), undefined, query));
  return arrayAt(list, "items")
    .map((item) => (isRecord(item) ? item["metadata"] : undefined))
    .map((metadata) => `${textAt(metadata, "name")}@${textAt(metadata, "resourceVersion")}`)
    .sort();
}

async function versionOf(suite: Suite, group: string): Promise<string> {
  const query = { labelSelector: `${label}=${group}` };
  const list = bodyOf(await suite.send("GET", pathOf(configMaps, namespace), undefined, query));
  return textAt(list["metadata"], "resourceVersion");
}

/** Creates or changes an object. */
async function upsertConfigMap(suite: Suite, group: string, name: string, value: number): Promise<void> {
  const patched = await suite.send("PATCH", pathOf(configMaps, namespace, name), { data: { value: String(value) } });
  if (patched.kind === "failed") bodyOf(await suite.create(configMaps, configMap(namespace, group, name, value)));
}

function valueIn(follower: Watcher, name: string): number {
  return Number(textAt(follower.listWatch.store.get(`${namespace}/${name}`)?.["data"], "value"));
}

const configMap = (where: string, group: string, name: string, value: number) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace: where, labels: { [label]: group } },
  data: { value: String(value) },
});
