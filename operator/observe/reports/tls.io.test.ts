import { afterEach, expect, test } from "vitest";
import { type Authority, type Issued, issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { scriptedServices, startTlsServer, type TestServer } from "../../../validator/rpc/testing/servers.ts";
import { createReportCollector } from "./report-collector.ts";

const open: { close: () => Promise<void> }[] = [];
afterEach(async () => {
  for (const each of open.splice(0).reverse()) await each.close();
});

const dns = "quickstart-eu-west-0-g1.quickstart-peers.default.svc";

/** Starts a validator's services, for the operator; without a name its certificate is for the loopback address. */
async function servePod(authority: Authority, name?: string): Promise<TestServer> {
  const own = await issueCertificate(authority, "CN=pod", name);
  const server = await startTlsServer(scriptedServices().services, own, authority.cert, { operators: ["CN=operator"] });
  open.push({ close: () => server.rpc.close() });
  return server;
}

/** Asks one pod over TLS; resolves at the first change, or when the connection has failed. */
async function queryPod(server: TestServer, ca: string, own: Partial<Issued>, servername?: string) {
  const { promise, resolve } = Promise.withResolvers<void>();
  const collector = createReportCollector({
    site: "00",
    onChange: () => resolve(),
    credentials: () => ({ ca, ...own }),
    statusEveryMs: 50,
  });
  open.push(collector);
  const target = { identity: "one", podUid: "uid", url: `https://127.0.0.1:${server.rpc.port}` };
  collector.setTargets([servername === undefined ? target : { ...target, servername }]);
  const refused = expect.poll(() => collector.lastError("one")).not.toBe("it has not answered yet");
  await Promise.race([promise, refused]);
  return collector;
}

test("malformed credentials affect only one swarm, until they are fixed", async () => {
  const authority = await makeAuthority("CN=authority");
  const operator = await issueCertificate(authority, "CN=operator");
  const server = await servePod(authority);
  let own: Issued = { cert: "x", key: operator.key };
  const credentials = () => ({ ca: authority.cert, ...own });
  const collector = createReportCollector({ site: "00", onChange: () => {}, credentials, retryMs: 50 });
  open.push(collector);
  collector.setTargets([{ identity: "one", podUid: "uid", url: `https://127.0.0.1:${server.rpc.port}` }]);
  await expect.poll(() => collector.lastError("one")).toContain("no start line");
  own = operator;
  await expect.poll(() => collector.lastError("one")).not.toContain("no start line");
  await expect.poll(() => collector.report("one")).toBeDefined();
});

test("a pod is asked over mutual TLS, under the name in its certificate", async () => {
  const [authority, untrusted] = await Promise.all([makeAuthority("CN=authority"), makeAuthority("CN=untrusted")]);
  const operator = await issueCertificate(authority, "CN=operator");
  const server = await servePod(authority, dns);

  const good = await queryPod(server, authority.cert, operator, dns);
  await expect.poll(() => good.report("one")).toMatchObject({ role: "validator", liveMembers: ["one"] });
  expect(await good.provideGenesis("one", Buffer.from("{}"))).toEqual({ kind: "done" });
  for (const bad of [
    await queryPod(server, authority.cert, operator),
    await queryPod(server, authority.cert, operator, "another.pod"),
    await queryPod(server, authority.cert, {}, dns),
    await queryPod(server, untrusted.cert, operator, dns),
  ]) {
    expect(bad.report("one")).toBeUndefined();
    expect(bad.lastError("one")).not.toBe("");
  }
});
