/** What we change in the library's connections. e2e/kubernetes/plugin/kubeconfigs.ts compares the rest with kubectl. */
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { type Agent, createServer as createHttpServer } from "node:http";
import { createServer, get } from "node:https";
import { connect, createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";
import type { TLSSocket } from "node:tls";
import { inspect } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { startPromptProxy } from "../../../lib/testing/prompt-proxy.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { createPlaneAuthority, issueClient, issueServer } from "../../../testkit/control-plane/certificates.ts";
import type { JsonRecord } from "../object-types-and-accessors.ts";
import { openConnection } from "./connection.ts";

function open(server: string, cluster: JsonRecord, user: JsonRecord, proxy?: URL) {
  const selection = { names: { context: "", cluster: "", user: "" }, files: [], namespace: "", cluster, user };
  const connection = openConnection(new URL(server), selection, proxy);
  onTestFinished(connection.close);
  return connection;
}

function connectTo(server: string, cluster: JsonRecord, user: JsonRecord, proxy?: URL) {
  const connection = open(server, cluster, user, proxy);
  return async () => text((await once(get(server, await connection.options()), "response"))[0]);
}

test("requests share a connection until the certificate is renewed, and outlast a missing file", async () => {
  const authority = await createPlaneAuthority();
  const { certificate: cert, key } = await issueServer(authority, "api", [], ["127.0.0.1"]);
  const api = createServer({ cert, key, ca: authority.certificate, requestCert: true }, ({ socket }, response) =>
    response.end((socket as TLSSocket).getPeerCertificate().subject.CN),
  );
  onTestFinished(() => void api.close());
  let connections = 0;
  api.on("secureConnection", () => connections++);
  const folder = temporaryFolder();
  const user = { "client-certificate": join(folder, "crt"), "client-key": join(folder, "key") };
  async function renew(name: string): Promise<void> {
    const issued = await issueClient(authority, name);
    writeFileSync(user["client-certificate"], issued.certificate);
    writeFileSync(user["client-key"], issued.key);
  }
  const cluster = { "certificate-authority-data": btoa(authority.certificate) };
  const whoAmI = connectTo(`https://127.0.0.1:${await listenLocally(api)}`, cluster, user);

  await renew("ann");
  expect([await whoAmI(), await whoAmI(), connections]).toEqual(["ann", "ann", 1]);
  await renew("bob");
  expect([await whoAmI(), connections]).toEqual(["bob", 2]);
  rmSync(user["client-key"]);
  expect([await whoAmI(), connections]).toEqual(["bob", 2]);
});

test("a proxy is asked for an IPv6 address in brackets", async () => {
  const targets: unknown[] = [];
  const proxy = createHttpServer().on("connect", ({ url }, client) => {
    targets.push(url);
    client.end("HTTP/1.1 403 No\r\n\r\n");
  });
  onTestFinished(() => void proxy.close());
  const url = new URL(`http://127.0.0.1:${await listenLocally(proxy)}`);
  await expect(connectTo("https://[::1]:6443", {}, {}, url)()).rejects.toThrow("403");
  expect(targets).toEqual(["[::1]:6443"]);
});

/** Starts an API server that answers "ok", behind a proxy that speaks TLS and has only an address. */
async function startBehindProxy() {
  const authority = await createPlaneAuthority();
  const { certificate: cert, key } = await issueServer(authority, "api", [], ["127.0.0.1"]);
  const api = createServer({ cert, key }, (_, response) => response.end("ok"));
  const port = await listenLocally(api);
  const namesAskedFor: unknown[] = [];
  const proxy = createServer({ cert, key }).on("connect", (_, client: TLSSocket) => {
    namesAskedFor.push(client.servername);
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(client, connect(port, "127.0.0.1"), client, () => {});
  });
  onTestFinished(() => void [api.close(), proxy.close()]);
  const url = new URL(`https://127.0.0.1:${await listenLocally(proxy)}`);
  const cluster = { "certificate-authority-data": btoa(authority.certificate) };
  const connectAs = (user: JsonRecord) => connectTo(`https://127.0.0.1:${port}`, cluster, user, url);
  return { authority, namesAskedFor, connectAs };
}

test("behind a proxy, a key that does not fit its certificate fails the request and not the process", async () => {
  const { authority, connectAs } = await startBehindProxy();
  const [old, renewed] = await Promise.all([issueClient(authority, "ann"), issueClient(authority, "ann")]);
  const folder = temporaryFolder();
  const user = { "client-certificate": join(folder, "crt"), "client-key": join(folder, "key") };
  const ask = connectAs(user);

  writeFileSync(user["client-certificate"], renewed.certificate);
  writeFileSync(user["client-key"], old.key);
  await expect(ask()).rejects.toThrow("key values mismatch");
  writeFileSync(user["client-key"], renewed.key);
  expect(await ask()).toBe("ok");
});

test("a proxy's address is not sent as its name, which TLS forbids", async () => {
  const { namesAskedFor, connectAs } = await startBehindProxy();
  expect(await connectAs({})()).toBe("ok");
  expect(namesAskedFor).toEqual([false]);
});

test("a server behind a proxy may answer the greeting of TLS before the request has its socket", async () => {
  const authority = await createPlaneAuthority();
  const { certificate: cert, key } = await issueServer(authority, "api", [], ["127.0.0.1"]);
  const { url, outrun } = await startPromptProxy({ cert, key });
  const server = "https://127.0.0.1:6443";
  const cluster = { "certificate-authority-data": btoa(authority.certificate) };
  const options = await open(server, cluster, {}, new URL(url)).options();
  outrun(options.agent as Agent);
  expect(await text((await once(get(server, options), "response"))[0])).toBe("answered");
});

test.each(["http", "socks5"])("a failure of a proxy for %s names the proxy, but not its password", async (scheme) => {
  const proxy = createTcpServer((client) => client.destroy());
  onTestFinished(() => void proxy.close());
  const host = `127.0.0.1:${await listenLocally(proxy)}`;
  const ask = connectTo("https://api.example", {}, {}, new URL(`${scheme}://ann:secret@${host}`));
  const error = await ask().catch((thrown: unknown) => inspect(thrown, { showHidden: true, depth: null }));
  expect(error).toContain(`the proxy ${host} opens no tunnel: `);
  expect(error).not.toContain("secret");
});
