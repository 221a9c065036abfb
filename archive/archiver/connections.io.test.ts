import { once } from "node:events";
import { createServer, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { makeAuthority } from "../../lib/testing/certificates.ts";
import { type Connections, renewConnections } from "./connections.ts";

test("rounds share a connection until the validators or the certificates change, or the archiver stops", async () => {
  const sessions: ServerHttp2Session[] = [];
  const server = createServer((_, response) => response.writeHead(200, { "content-type": "application/proto" }).end());
  server.on("session", (session) => sessions.push(session.on("error", () => {})));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { cert: ca } = await makeAuthority();
  const stopping = new AbortController();
  let open: Connections | undefined;
  async function round(identity: string, cert: string): Promise<number> {
    const pems = { cert, key: "", ca };
    open = renewConnections(open, { validators: [{ identity, url }], mainArchivers: [] }, pems, stopping.signal);
    await open.own()[0]!.admin.reportArchive({});
    return sessions.length;
  }

  expect([await round("a", "first"), await round("a", "first")]).toEqual([1, 1]);
  expect([await round("a", "renewed"), await round("b", "renewed")]).toEqual([2, 3]);
  stopping.abort();
  await expect.poll(() => sessions.filter(({ destroyed }) => !destroyed).length).toBe(0);
  await expect(round("b", "renewed")).rejects.toThrow();
});
