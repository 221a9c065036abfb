import dns from "node:dns";
import { expect, test, vi } from "vitest";
import { serveList } from "../testing/openssl-authority.ts";
import { download, isAllowed, MAX_LIST_BYTES } from "./download.ts";

const never = AbortSignal.any([]);

test("an endpoint allows its own bank, and its origin or exactly its URL", () => {
  const endpoints = ["A:http://pki.example", "B:http://shared.example/b.crl"];
  const allows = (bic: string, url: string) => isAllowed(endpoints, bic, url);
  expect([allows("A", "http://pki.example/a.crl"), allows("B", "http://shared.example/b.crl")]).toEqual([true, true]);
  expect(allows("B", "http://pki.example/a.crl")).toBe(false);
  expect(allows("B", "http://shared.example/b.crl/../admin")).toBe(false);
  for (const url of ["http://pki.example.org/", "http://pki.example:81/"]) expect(allows("A", url)).toBe(false);
  expect([isAllowed([], "A", "http://a/"), isAllowed(["*"], "A", "http://a/")]).toEqual([false, true]);
});

test("a download is bounded in size and time, and follows no redirect", async () => {
  const server = await serveList(Buffer.alloc(MAX_LIST_BYTES));
  expect(await download(server.url, never)).toHaveLength(MAX_LIST_BYTES);
  server.answer = (response) => response.write(Buffer.alloc(MAX_LIST_BYTES + 1));
  expect(await download(server.url, never)).toMatchObject({ reason: expect.stringContaining("more than") });
  server.answer = (response) => response.write("a beginning");
  expect(await download(server.url, never, 100)).toMatchObject({ reason: "no complete response in time" });
  const other = await serveList(Buffer.of());
  server.answer = (response) => response.writeHead(302, { location: other.url }).end();
  expect(await download(server.url, never)).toMatchObject({ reason: "HTTP 302" });
  expect(other.requests).toBe(0);
  expect(await download("http://[", never)).toMatchObject({ kind: "unusable" });
});

test("a server cannot keep the gateway busy with interim responses", async () => {
  const server = await serveList((response) => response.writeProcessing());
  expect(await download(server.url, never)).toMatchObject({ reason: "HTTP 102" });
});

test("a bank's names that never resolve take one thread, however often they are tried", async () => {
  using system = vi.spyOn(dns, "lookup").mockImplementation((() => {}) as never);
  for (const host of ["a", "a", "b"]) await download(`http://${host}.bank.example/ca.crl`, never, 20);
  expect(system).toHaveBeenCalledTimes(1);
});

test("a server cannot keep the gateway busy with a response in tiny pieces", async () => {
  // Node's own server would join what is written at once.
  const pieces = `HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n${"1\r\nA\r\n".repeat(400_000)}0\r\n\r\n`;
  const server = await serveList((response) => response.socket!.end(pieces));
  expect(Object(await download(server.url, never)).reason).toContain("pieces");
});
