import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import { createServer as createTlsServer, get as getDirectly } from "node:https";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { startPodInBank } from "../../../testkit/servers/pod-in-bank.ts";
import { startProxy } from "../../../testkit/servers/proxy.ts";
import { issueCertificate, makeAuthority } from "../../testing/certificates.ts";
import { findFreePort, listenLocally } from "../../testing/free-port.ts";
import { startPromptProxy } from "../../testing/prompt-proxy.ts";
import { temporaryFolder } from "../../testing/temporary-folder.ts";
import { createOutgoingAgent } from "./agent.ts";
import { readRoute } from "./settings.ts";

async function start() {
  const pod = await startPodInBank({ directory: temporaryFolder(), account: "gateway", roles: {} });
  const server = createServer(({ headers }, response) => response.end(JSON.stringify(headers)));
  onTestFinished(() => server.close().closeAllConnections());
  const port = await listenLocally(server);
  const agents = new Map(["http:", "https:"].map((each) => [each, createOutgoingAgent(each, { keepAlive: false })]));
  /** Returns the headers that the server has seen. */
  async function get(url: string) {
    const [response] = await once(request(url, { agent: agents.get(new URL(url).protocol) }).end(), "response");
    return JSON.parse(await text(response as IncomingMessage));
  }
  return { ...pod, port, get, url: await pod.network.publish("in.bank.example", port) };
}

test("HTTPS and plain HTTP go through the proxy, whose password the server never sees", async () => {
  const { network, get, url, port } = await start();
  network.proxy.routes.set("plain.bank.example:80", port);
  for (const each of [url, "http://plain.bank.example"])
    expect(await get(each)).toEqual({ host: new URL(each).host, connection: "close" });
  expect(network.proxy.tunnels).toEqual(["in.bank.example:443", "plain.bank.example:80"]);
});

test("a rotated authority and a rotated password apply from the next connection on", async () => {
  const { network, get, url, write } = await start();
  await get(url);
  const { cert: other } = await makeAuthority("CN=Other");
  write("ca.crt", other);
  await expect(get(url)).rejects.toThrow(
    "the certificate of in.bank.example is from an unknown authority (UNABLE_TO_VERIFY_LEAF_SIGNATURE): add it to spec.outgoing.trustedAuthorities",
  );
  write("ca.crt", "not PEM");
  await expect(get(url)).rejects.toThrow("spec.outgoing.trustedAuthorities[0] holds no certificate");
  write("ca.crt", `${other}\n${network.authority.cert}`);
  await get(url);

  const former = network.proxy.credentials.password;
  network.proxy.credentials.password = "next";
  const refusal = await get(url).catch((error: Error) => `${error.stack} ${JSON.stringify(error)}`);
  expect(refusal).toMatch(/refuses in.bank.example:443 \(407\).*spec.outgoing.proxy.credentialsSecret/);
  expect(refusal).not.toContain(former);
  write("password", "next");
  await get(url);
});

test("a proxy that refuses a server, or is away, is named", async () => {
  const { network, get, url, apply } = await start();
  const { host } = new URL(network.proxy.url);
  await expect(get("https://other.example")).rejects.toThrow(`the proxy ${host} refuses other.example:443 (403)`);
  apply({ proxy: { url: `http://127.0.0.1:${await findFreePort()}`, noProxy: [] } });
  await expect(get(url)).rejects.toThrow(/^the proxy 127.0.0.1:\d+ cannot be reached: ECONNREFUSED$/);
});

test("a certificate for another name is refused, also through the proxy", async () => {
  const { network, get } = await start();
  network.proxy.routes.set("else.bank.example:443", network.proxy.routes.get("in.bank.example:443")!);
  network.proxy.routes.set("192.0.2.1:443", network.proxy.routes.get("in.bank.example:443")!);
  for (const url of ["https://else.bank.example", "https://192.0.2.1"])
    await expect(get(url)).rejects.toMatchObject({ code: "ERR_TLS_CERT_ALTNAME_INVALID" });
});

test("a proxy may have a certificate of the private authority itself", async () => {
  const { network, get, url, apply, settings } = await start();
  using secure = await startProxy("127.0.0.1", await issueCertificate(network.authority, "CN=proxy"));
  Object.assign(secure.credentials, network.proxy.credentials);
  secure.routes.set("in.bank.example:443", network.proxy.routes.get("in.bank.example:443")!);
  apply({ proxy: { ...settings.proxy, url: secure.url } });
  await get(url);
  expect(secure.tunnels).toEqual(["in.bank.example:443"]);
});

test("a server behind the proxy may answer the greeting of TLS before the request has its socket", async () => {
  const authority = await makeAuthority();
  const { url, outrun } = await startPromptProxy(await issueCertificate(authority, "CN=in", "in.bank.example"));
  const route = () => ({ authorities: [authority.cert], proxy: { url, noProxy: [] } });
  const agent = createOutgoingAgent("https:", { route, keepAlive: false });
  outrun(agent);
  const [response] = await once(request("https://in.bank.example", { agent }).end(), "response");
  expect(await text(response as IncomingMessage)).toBe("answered");
});

test.each(["localhost", "minio", "otel.monitoring.svc", "a.b.svc.cluster.local.", "a.direct.example", "10.1.2.3"])(
  "%s is not asked of the proxy",
  async (host) => {
    const { network, apply, settings, port } = await start();
    apply({ proxy: { ...settings.proxy, noProxy: [".direct.example", "10.0.0.0/8"] } });
    // Only a direct connection has its socket at once. With a path, it sends nothing to that host.
    const agent = createOutgoingAgent("http:");
    const socket = agent.createConnection({ host, port, path: "/nonexistent" }, () => {});
    expect(socket).toBeDefined();
    socket?.on("error", () => {}).destroy();
    expect(network.proxy.refused).toEqual([]);
  },
);

test("the process's other connections do not trust the authority", async () => {
  const { network, get } = await start();
  const server = createTlsServer(await issueCertificate(network.authority, "CN=local"), (_, answer) => answer.end("1"));
  onTestFinished(() => server.close().closeAllConnections());
  const url = `https://127.0.0.1:${await listenLocally(server)}`;
  expect(await get(url)).toBe(1);
  await expect(once(getDirectly(url), "response")).rejects.toMatchObject({ code: "UNABLE_TO_VERIFY_LEAF_SIGNATURE" });
});

test("outside a pod, HTTPS_PROXY and NO_PROXY name the proxy", () => {
  expect(readRoute("https:", { HTTPS_PROXY: "ann:p%40ss@proxy:3128", no_proxy: "a,b" }).proxy).toEqual({
    url: "http://proxy:3128",
    noProxy: ["a", "b"],
    credentials: { username: "ann", password: "p@ss" },
  });
  expect(readRoute("http:", { HTTPS_PROXY: "proxy:3128" }).proxy).toBeUndefined();
  expect(readRoute("https:", { HTTPS_PROXY: "proxy:3128", SWARM_OUTGOING: "{}" }).proxy).toBeUndefined();
});
