import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { startWorkerServer } from "../../lib/testing/worker-server.ts";
import { type ApiRequest, createApiClient, encodeBody } from "./api-client.ts";
import { sleep, systemClock } from "./clock.ts";
import { plainConfig } from "./kube-config.ts";
import { listPages } from "./list-pages.ts";
import { configMaps, createFixture, type Fixture, putConfigMap } from "./testing/fixture.ts";
import { createManualTime } from "./testing/manual-clock.ts";

let fixture: Fixture;
beforeEach(async () => {
  fixture = await createFixture();
});
afterEach(() => fixture[Symbol.asyncDispose]());

const get = (signal: AbortSignal): ApiRequest => ({
  method: "GET",
  path: "/api/v1/namespaces/swarm/configmaps",
  signal,
  deadlineMs: 5_000,
});

/** Creates a client of the given address, whose time passes only when the test advances it. */
function clientOf(server: string, config = plainConfig(server), waitsForLogin = false) {
  const time = createManualTime();
  const clock = time.clock();
  return { time, clock, api: createApiClient({ config, clock, userAgent: "test", waitsForLogin }) };
}

test("a response that arrived while the event loop was stalled is not a timeout", async () => {
  const server = await startWorkerServer("http", "application/json", "{}");
  const config = plainConfig(server.url);
  const api = createApiClient({ config, clock: systemClock, userAgent: "test" });
  server.blockAtRequest(600);
  expect(await api.request({ ...get(fixture.stop.signal), deadlineMs: 300 })).toMatchObject({ kind: "ok" });
  api.close();
  await server.close();
});

test("reports a host that refuses connections on every address", async () => {
  const port = await findFreePort();
  const answer = await clientOf(`http://localhost:${port}`).api.request(get(fixture.stop.signal));
  expect(answer).toMatchObject({ kind: "failed", failure: { kind: "unreachable" } });
  expect(answer.kind === "failed" && answer.failure.message).toContain("ECONNREFUSED");
});

/** A client whose credentials arrive when `login` resolves. */
function clientAfter(login: Promise<object>, waitsForLogin: boolean) {
  const { config } = fixture.server;
  return clientOf("", { ...config, credentials: { ...config.credentials, get: () => login } }, waitsForLogin);
}

test("a person's login may take longer than the deadline", async () => {
  const login = Promise.withResolvers<object>();
  const { api, time } = clientAfter(login.promise, true);
  const answer = api.request(get(fixture.stop.signal));
  time.advance(60_000);
  login.resolve({});
  expect(await answer).toMatchObject({ kind: "ok" });
  api.close();
});

test("credentials that no request can carry are a failure, which does not quote them", async () => {
  const { api } = clientAfter(Promise.resolve({ authorization: "Bearer top\nsecret" }), false);
  const answer = await api.request(get(fixture.stop.signal));
  expect(answer).toMatchObject({ kind: "failed", failure: { kind: "unreachable", reason: "NoCredentials" } });
  expect(JSON.stringify(answer)).not.toContain("secret");
});

test("loading credentials is bounded by the deadline", async () => {
  const { api, time } = clientAfter(new Promise(() => {}), false);
  const answer = api.request(get(fixture.stop.signal));
  time.advance(5_000);
  expect(await answer).toMatchObject({ kind: "failed", failure: { kind: "timeout" } });
});

test("a server's Retry-After is capped", async () => {
  fixture.server.inject("list", { kind: "status", status: 429, retryAfterSeconds: 1e12 });
  const answer = await fixture.api.request(get(fixture.stop.signal));
  expect(answer).toMatchObject({ kind: "failed", failure: { status: 429, retryAfterMs: 300_000 } });
});

test("a long timer does not fire at once", async () => {
  const onTimer = vi.fn();
  const cancel = systemClock.after(1e12, onTimer);
  await sleep(systemClock, 20, fixture.stop.signal);
  cancel();
  expect(onTimer).not.toHaveBeenCalled();
});

const page = (version: string, items: readonly unknown[], next = "") => ({
  kind: "ok" as const,
  status: 200,
  body: { metadata: { resourceVersion: version, continue: next }, items },
});
const item = (name: string) => ({ metadata: { name, namespace: "swarm", uid: name, resourceVersion: "1" } });

/** Runs `listPages` against a server that answers with the given pages, in order. */
function listFrom(pages: readonly ReturnType<typeof page>[]) {
  const left = [...pages];
  return listPages({
    api: { ...fixture.api, request: async () => left.shift() ?? page("9", []) },
    selection: { kind: configMaps, namespace: "swarm" },
    pageSize: 1,
    deadlineMs: 1_000,
    signal: fixture.stop.signal,
  });
}

test.each([
  ["pages of two states", [page("5", [item("a")], "x"), page("6", [item("b")])], 410],
  ["pages in a circle", [page("5", [item("a")], "x"), page("5", [item("a")], "x")], 0],
  ["an entry that is no object", [page("5", [item("a"), { metadata: { name: "b" } }])], 0],
  ["an answer without a version", [page("", [])], 0],
])("%s are rejected", async (_, pages, status) => {
  expect(await listFrom(pages)).toMatchObject({ kind: "failed", failure: { kind: "malformed", status } });
});

test("pages of one state are one list", async () => {
  expect(await listFrom([page("5", [item("a")], "x"), page("5", [item("b")])])).toMatchObject({
    kind: "listed",
    resourceVersion: "5",
    pages: 2,
  });
});

test("an oversized response is not read to its end", async () => {
  putConfigMap(fixture, "large", { text: "x".repeat(5_000) });
  const { config } = fixture.server;
  const api = createApiClient({ config, clock: systemClock, userAgent: "small", maxAnswerBytes: 1_000 });
  expect(await api.request(get(fixture.stop.signal))).toMatchObject({ kind: "failed", failure: { kind: "too-large" } });
  api.close();
});

test("a body has no character that the API server's YAML parser refuses or changes", () => {
  expect(encodeBody("\x7f\x85\uffff ü😀 \ud83d")).toBe('"\\u007f\\u0085\\uffff ü😀 \ufffd"');
});
