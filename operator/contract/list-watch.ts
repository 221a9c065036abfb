/**
 * Paged lists and the watches that continue them: every change arrives once and in order, or the server says that some
 * are lost.
 */
import { expect, test } from "vitest";
import { configMaps, pods } from "../kube/kinds.ts";
import { arrayAt, textAt } from "../kube/object-types-and-accessors.ts";
import {
  bodyOf,
  failureOf,
  recordAt,
  type Session,
  versionOf,
  type WatchedEvent,
  watchEvents,
} from "./api-server-fixture.ts";

const nameOf = (object: unknown) => textAt(recordAt(object, "metadata"), "name");

export function testListAndWatch(session: () => Session): void {
  test("selectors choose by labels, names and fields", async () => {
    const { uniqueName, create, remove, send } = session();
    const set = uniqueName("set");
    const made: string[] = [];
    for (const [at, color] of ["red", "green", "blue"].entries()) {
      const name = uniqueName(`map-${at}`);
      made.push(name);
      await create(configMaps, name, { metadata: { labels: { set, color, ...(at === 0 ? { first: "" } : {}) } } });
    }
    const chosen = async (query: Readonly<Record<string, string>>) =>
      arrayAt(bodyOf(await send("GET", configMaps, undefined, { query })), "items").map(nameOf);
    const labelled = (rest: string) => chosen({ labelSelector: `set=${set},${rest}` });
    expect(await labelled("color=red")).toEqual([made[0]]);
    expect(await labelled("color!=red")).toEqual(made.slice(1));
    expect(await labelled("color in (red,blue)")).toEqual([made[0], made[2]]);
    expect(await labelled("color notin (red, blue)")).toEqual([made[1]]);
    expect(await labelled("first")).toEqual([made[0]]);
    expect(await labelled("!first")).toEqual(made.slice(1));
    expect(await chosen({ fieldSelector: `metadata.name=${made[1]}` })).toEqual([made[1]]);
    expect(await chosen({ labelSelector: `set=${set}`, fieldSelector: `metadata.name!=${made[1]}` })).toHaveLength(2);
    for (const query of [{ labelSelector: "color===" }, { fieldSelector: "data.a=1" }])
      expect(failureOf(await send("GET", configMaps, undefined, { query })).status).toBe(400);

    const pod = uniqueName("pod");
    await create(pods, pod, { spec: { containers: [{ name: "one", image: "example.org/none" }] } });
    const query = { fieldSelector: `spec.nodeName=,metadata.name=${pod}` };
    expect(arrayAt(bodyOf(await send("GET", pods, undefined, { query })), "items")).toHaveLength(1);
    bodyOf(await remove(pods, pod, { gracePeriodSeconds: 0 }));
  });

  test("pages form one consistent snapshot despite concurrent writes", async () => {
    const { uniqueName, create, merge, remove, send } = session();
    const set = uniqueName("set");
    const labels = { set };
    const names = ["a", "b", "c", "d", "e"].map((letter) => `${set}-${letter}`);
    for (const name of names) await create(configMaps, name, { metadata: { labels }, data: { at: "first" } });
    const labelSelector = `set=${set}`;
    const page = async (token: string | undefined) =>
      bodyOf(await send("GET", configMaps, undefined, { query: { labelSelector, limit: 2, continue: token } }));
    const first = await page(undefined);
    bodyOf(await remove(configMaps, names[3]!));
    bodyOf(await merge(configMaps, names[2]!, { data: { at: "later" } }));
    await create(configMaps, `${set}-f`, { metadata: { labels } });
    const pages = [first];
    for (let token = textAt(first["metadata"], "continue"); token !== "";) {
      const next = await page(token);
      pages.push(next);
      token = textAt(next["metadata"], "continue");
    }
    const items = pages.flatMap((each) => arrayAt(each, "items"));
    expect(items.map(nameOf)).toEqual(names);
    expect(items.map((item) => recordAt(item, "data")["at"])).toEqual(names.map(() => "first"));
    expect(new Set(pages.map(versionOf)).size).toBe(1);
    const now = bodyOf(await send("GET", configMaps, undefined, { query: { labelSelector } }));
    expect(arrayAt(now, "items").map(nameOf)).toEqual([...names.filter((_, at) => at !== 3), `${set}-f`]);
    expect(failureOf(await send("GET", configMaps, undefined, { query: { continue: "nonsense" } })).status).toBe(400);
  });

  testWatch(session);
  testWatchExpiry(session);
}

function testWatch(session: () => Session): void {
  test("a watch delivers every change once and in order", async () => {
    const { uniqueName, create, merge, remove, send, server } = session();
    const list = bodyOf(await send("GET", configMaps, undefined, {}));
    const [first, second] = [uniqueName("map"), uniqueName("map")];
    const received = collectEvents(server, { resourceVersion: versionOf(list) }, 5);
    const made = await create(configMaps, first, { data: { a: "1" } });
    const changed = bodyOf(await merge(configMaps, first, { data: { a: "2" } }));
    bodyOf(await merge(configMaps, first, { data: { a: "2" } }));
    await create(configMaps, second, {});
    bodyOf(await remove(configMaps, first));
    bodyOf(await merge(configMaps, second, { data: { b: "1" } }));
    const found = await received;
    expect(found.map(({ type, object }) => [type, nameOf(object)])).toEqual([
      ["ADDED", first],
      ["MODIFIED", first],
      ["ADDED", second],
      ["DELETED", first],
      ["MODIFIED", second],
    ]);
    const versions = found.map(({ object }) => Number(versionOf(object)));
    expect(versions).toEqual([...versions].sort((a, b) => a - b));
    expect(versionOf(found[0]?.object)).toBe(versionOf(made));
    expect(versionOf(found[1]?.object)).toBe(versionOf(changed));
    expect(found[0]?.object).toMatchObject({ apiVersion: "v1", kind: "ConfigMap", data: { a: "1" } });
    // A watch from an earlier version replays the same events.
    const replayed = await collectEvents(server, { resourceVersion: versionOf(made) }, 4);
    expect(replayed.map(({ type, object }) => [type, versionOf(object)])).toEqual(
      found.slice(1).map(({ type, object }) => [type, versionOf(object)]),
    );
  });

  test("objects that start or stop matching a selector are reported as added and deleted", async () => {
    const { uniqueName, create, merge, send, server } = session();
    const set = uniqueName("set");
    const query = { labelSelector: `set=${set}` };
    const list = bodyOf(await send("GET", configMaps, undefined, { query }));
    const received = collectEvents(server, { ...query, resourceVersion: versionOf(list) }, 3);
    const name = uniqueName("map");
    await create(configMaps, name, {});
    bodyOf(await merge(configMaps, name, { metadata: { labels: { set } } }));
    bodyOf(await merge(configMaps, name, { data: { a: "1" } }));
    bodyOf(await merge(configMaps, name, { metadata: { labels: { set: null } } }));
    expect((await received).map(({ type }) => type)).toEqual(["ADDED", "MODIFIED", "DELETED"]);
  });

  test("a watch without a version starts with the existing objects", async () => {
    const { uniqueName, create, server } = session();
    const set = uniqueName("set");
    const name = uniqueName("map");
    await create(configMaps, name, { metadata: { labels: { set } } });
    const received = collectEvents(server, { labelSelector: `set=${set}` }, 2);
    await create(configMaps, `${name}-later`, { metadata: { labels: { set } } });
    expect((await received).map(({ type, object }) => [type, nameOf(object)])).toEqual([
      ["ADDED", name],
      ["ADDED", `${name}-later`],
    ]);
  });
}

function testWatchExpiry(session: () => Session): void {
  test("a watch ends after its timeout", async () => {
    const { send, server } = session();
    const list = bodyOf(await send("GET", configMaps, undefined, {}));
    const query = { resourceVersion: versionOf(list), timeoutSeconds: 1, labelSelector: "matches=nothing" };
    const found = await collectEvents(server, query, 1);
    expect(found).toEqual([]);
  });

  test("a compacted version is answered with 410, in a watch and between pages", async ({ skip }) => {
    const { uniqueName, create, merge, send, server } = session();
    if (!server.compact) return skip("this server cannot be compacted from a test");
    const name = uniqueName("map");
    const made = await create(configMaps, name, {});
    await create(configMaps, `${name}-more`, {});
    const first = bodyOf(await send("GET", configMaps, undefined, { query: { limit: 1 } }));
    bodyOf(await merge(configMaps, name, { data: { a: "1" } }));
    await server.compact();
    const [event] = await collectEvents(server, { resourceVersion: versionOf(made) }, 1);
    expect(event).toMatchObject({ type: "ERROR", object: { kind: "Status", code: 410, reason: "Expired" } });
    const query = { limit: 1, continue: textAt(first["metadata"], "continue") };
    const expired = failureOf(await send("GET", configMaps, undefined, { query }));
    expect(expired).toMatchObject({ status: 410, reason: "Expired" });
  });
}

type Query = Parameters<typeof watchEvents>[2];

/** Collects the first `count` events of config maps; fewer when the watch ends earlier. */
async function collectEvents(server: Session["server"], query: Query, count: number) {
  const found: WatchedEvent[] = [];
  for await (const event of watchEvents(server, configMaps, query, AbortSignal.timeout(20_000))) {
    if (event.type === "BOOKMARK") continue;
    found.push(event);
    if (found.length === count) break;
  }
  return found;
}
