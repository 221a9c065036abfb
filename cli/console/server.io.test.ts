import { once } from "node:events";
import { request } from "node:http";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { consoleRoute } from "../../testkit/console-route.ts";
import type { ConsoleEvent, ConsoleSnapshot, ConsoleSource } from "./data-source.ts";
import { newPageToken, type PageServer } from "./page-server.ts";
import { startConsole } from "./server.ts";

const snapshot: ConsoleSnapshot = {
  swarm: {
    name: "test",
    chainId: "ab".repeat(32),
    faultModel: "Byzantine",
    totalPower: 4,
    faultPower: 1,
    quorum: 3,
    regions: [],
    hasArchive: false,
    gateway: "http://127.0.0.1:1",
  },
  seats: [],
  blocks: [],
  stats: [],
  payments: [],
  liquidity: null,
  audit: { trails: [], signedUntil: null },
  rollout: null,
};
const uetr = "846d3bc3-b6e3-4a8e-b329-1fce3ad2d4c3";
const release = `/desks/QSWADEFFXXX/${"0".repeat(32)}/release`;
const listeners = new Set<(event: ConsoleEvent) => void>();
const source: ConsoleSource = {
  snapshot: () => snapshot,
  watch: (listener) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
  proof: async (requested) => ({ kind: "none", reason: `none for ${requested}` }),
  proofBytes: async (requested) => (requested === uetr ? Uint8Array.of(1, 2, 3) : undefined),
};

let server: PageServer;
beforeEach(async () => {
  server = await startConsole(source, 0, { list: async () => [], decide: async () => "" });
});
afterEach(() => server.close());

test("only a console with desks accepts anything but GET and HEAD", async () => {
  expect((await fetch(consoleRoute(server.url, release), { method: "POST" })).status).toBe(200);
  const readOnly = await startConsole(source, 0);
  for (const method of ["POST", "PUT", "PATCH", "DELETE", "OPTIONS"])
    for (const path of [release, "/", "/desks", "/events", `/proof?uetr=${uetr}`])
      expect((await fetch(consoleRoute(readOnly.url, path), { method })).status, `${method} ${path}`).toBe(405);
  expect(await (await fetch(consoleRoute(readOnly.url, "/desks"))).json()).toEqual([]);
  await readOnly.close();
});

test("without its token no route gives data or takes a decision, and the page says where to find it", async () => {
  const { origin, searchParams } = new URL(server.url);
  const token = searchParams.get("token")!;
  expect(token).toMatch(/^[\w-]{32}$/);
  for (const query of ["", "token=", `token=${token.slice(1)}`, `token=${token}0`, `token=${newPageToken()}`]) {
    for (const path of ["/", "/events", "/desks", "/proof", "/proof.bin", "/a-route-of-tomorrow"])
      expect((await fetch(`${origin}${path}?uetr=${uetr}&${query}`)).status, `${path} ${query}`).toBe(401);
    expect((await fetch(`${origin}${release}?${query}`, { method: "POST" })).status).toBe(401);
  }
  expect(listeners.size).toBe(0);
  const page = await fetch(origin);
  expect(await page.text()).toContain("This console needs its token");
  expect((await fetch(server.url)).headers.get("referrer-policy")).toBe("no-referrer");
});

test.each([
  ["cross-site", "image", `/proof?uetr=${uetr}`, 403],
  ["same-site", "empty", "/events", 403],
  ["cross-site", "iframe", "/", 403],
  ["cross-site", "document", `/proof.bin?uetr=${uetr}`, 403],
  ["cross-site", "document", "/", 200],
])("a %s %s of %s gets %i", async (site, destination, path, status) => {
  const headers = { "sec-fetch-site": site, "sec-fetch-dest": destination };
  const [response] = await once(request(consoleRoute(server.url, path), { headers }).end(), "response");
  expect(response.resume().statusCode).toBe(status);
});

test("the page loads no external resources and has no inline scripts", async () => {
  const response = await fetch(server.url);
  const policy = response.headers.get("content-security-policy") ?? "";
  expect(policy).toMatch(/^default-src 'none'/);
  expect(policy).not.toContain("unsafe");
  const page = await response.text();
  const links = [...page.matchAll(/(?:src|href)="([^"]*)"/g)].map((match) => match[1]);
  expect(links.every((link) => link?.startsWith("/") || link?.startsWith("#"))).toBe(true);
  expect(page).not.toMatch(/ on\w+=| style=|<script>|<style/);
  for (const path of links.filter((link) => link?.startsWith("/")))
    expect((await fetch(consoleRoute(server.url, path!))).status).toBe(200);
});

describe("invalid and cross-site requests", () => {
  const requestStatus = async (path: string, options: { method?: string; host?: string; origin?: string } = {}) => {
    const url = new URL(consoleRoute(server.url, path));
    const headers = { host: options.host ?? url.host, origin: options.origin ?? url.origin };
    const [response] = await once(request(url, { method: options.method ?? "GET", headers }).end(), "response");
    return response.resume().statusCode;
  };

  test.each<[string, string, { method?: string; host?: string; origin?: string }, number]>([
    ["another site's name", "/", { host: "evil.example:80" }, 403],
    ["a name that begins like ours", "/", { host: "127.0.0.1.evil.example" }, 403],
    ["another site's page", "/", { origin: "https://evil.example" }, 403],
    ["another method", "/", { method: "POST" }, 405],
    ["another site's decision", release, { method: "POST", origin: "https://evil.example" }, 403],
    ["a decision by a link", release, {}, 404],
    ["another path", "/../package.json", {}, 404],
    ["an encoded path", "/%2e%2e/package.json", {}, 404],
    ["an invalid path", "/.//", {}, 400],
    ["no UETR", "/proof", {}, 400],
    ["half a UETR", "/proof.bin?uetr=846d3bc3", {}, 400],
    ["an unknown UETR", "/proof.bin?uetr=00000000-0000-4000-8000-000000000000", {}, 404],
  ])("%s", async (_, path, options, status) => {
    expect(await requestStatus(path, options)).toBe(status);
  });
});

test("proof lookup is case-insensitive, and the download is the raw proof", async () => {
  const answer = await fetch(consoleRoute(server.url, `/proof?uetr=${uetr.toUpperCase()}`));
  expect(await answer.json()).toEqual({ kind: "none", reason: `none for ${uetr}` });
  const bytes = await fetch(consoleRoute(server.url, `/proof.bin?uetr=${uetr}`));
  expect(bytes.headers.get("content-disposition")).toBe(`attachment; filename="${uetr}.proof"`);
  expect(new Uint8Array(await bytes.arrayBuffer())).toEqual(Uint8Array.of(1, 2, 3));
});

test("the event stream starts with a snapshot, sends live updates, and ends on disconnect", async () => {
  const disconnect = new AbortController();
  const response = await fetch(consoleRoute(server.url, "/events"), { signal: disconnect.signal });
  expect(response.headers.get("content-type")).toContain("text/event-stream");
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  const until = async (part: string) => {
    while (!text.includes(part)) text += (await reader.read()).value ?? "";
  };
  await until(`data: ${JSON.stringify({ kind: "snapshot", snapshot })}\n\n`);
  expect(listeners.size).toBe(1);
  const block = { height: 7, view: 9, time: 1, hash: "cd", payments: 2, interval: 0 };
  for (const listener of listeners) listener({ kind: "block", block });
  await until(`data: ${JSON.stringify({ kind: "block", block })}\n\n`);
  disconnect.abort();
  await expect.poll(() => listeners.size).toBe(0);
});

test("limits the number of concurrent event streams", async () => {
  const disconnect = new AbortController();
  const open = () => fetch(consoleRoute(server.url, "/events"), { signal: disconnect.signal });
  const responses = await Promise.all(Array.from({ length: 32 }, open));
  expect(responses.every(({ status }) => status === 200)).toBe(true);
  expect((await open()).status).toBe(503);
  disconnect.abort();
});
