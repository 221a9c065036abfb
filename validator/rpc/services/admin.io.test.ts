import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { Code, ConnectError } from "@connectrpc/connect";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  createClients,
  scriptedHost,
  scriptedServices,
  sha256,
  startTestServer,
  type status,
} from "../testing/servers.ts";

async function start({ hasChain = true } = {}) {
  const script = scriptedServices();
  const server = await startTestServer(scriptedHost(hasChain ? script.services : undefined));
  onTestFinished(() => server.rpc.close());
  return { script, server, admin: createClients(server.url).admin };
}

const refusal = (call: Promise<unknown>) =>
  call.then(
    () => "none",
    (error: unknown) => Code[ConnectError.from(error).code],
  );

describe("a watcher that asked for significant changes", () => {
  test("is notified at once that the chain has started", async () => {
    const { admin } = await start({ hasChain: false });
    const watch = admin.watchStatus({ intervalMs: 60_000, closestMs: 20, heightStep: 16 })[Symbol.asyncIterator]();
    expect((await watch.next()).value).toMatchObject({ role: "waiting" });
    await admin.provideGenesis({ genesis: new TextEncoder().encode("{}") });
    expect((await watch.next()).value).toMatchObject({ role: "validator" });
  });

  test("is notified of blocks only once they are many, and of everything else promptly", async () => {
    const { script, admin } = await start();
    const leave = new AbortController();
    const wanted = { intervalMs: 60_000, closestMs: 20, heightStep: 3 };
    const watch = admin.watchStatus(wanted, { signal: leave.signal })[Symbol.asyncIterator]();
    const updateStatus = (change: Partial<typeof status>) => {
      script.status = { ...script.status, ...change };
      script.changed();
    };
    expect((await watch.next()).value).toMatchObject({ finalizedHeight: 5n, liveMembers: ["one"] });
    await expect.poll(script.watching).toBe(1);
    for (const finalizedHeight of [6, 7]) updateStatus({ finalizedHeight, view: finalizedHeight + 2 });
    updateStatus({ liveMembers: [] });
    expect((await watch.next()).value).toMatchObject({ finalizedHeight: 7n, liveMembers: [] });
    for (const finalizedHeight of [8, 9, 10]) updateStatus({ finalizedHeight });
    expect((await watch.next()).value).toMatchObject({ finalizedHeight: 10n });
    leave.abort();
    await expect.poll(script.watching).toBe(0);
  });

  test("gets periodic updates while nothing changes", async () => {
    const { admin } = await start();
    const watch = admin.watchStatus({ intervalMs: 40, heightStep: 3 })[Symbol.asyncIterator]();
    for (let i = 0; i < 3; i++) expect((await watch.next()).value).toMatchObject({ view: 7n });
  });
});

test("a watcher that disconnects is not an error, with or without a reason", async () => {
  const { server } = await start();
  const session = connect(server.url);
  const headers = { ":method": "POST", ":path": "/validator.v1.AdminService/WatchStatus" };
  const watch = session.request({ ...headers, "content-type": "application/connect+proto" }).end(new Uint8Array(5));
  await once(watch, "response");
  watch.close();
  session.close();
  await expect.poll(async () => (await server.metrics.scrape()).text).toMatch(/rpc_requests_total\{.*"WatchStatus"/);
  expect(server.lines.filter(({ event }) => event === "rpc-failed")).toEqual([]);
});

test("a challenge is answered with a signature, and only one of its length", async () => {
  const { admin } = await start();
  expect((await admin.getIdentity({})).signature.length).toBe(0);
  expect((await admin.getIdentity({ challenge: new Uint8Array(32) })).signature.length).toBe(64);
  expect(await refusal(admin.getIdentity({ challenge: new Uint8Array(31) }))).toBe("InvalidArgument");
});

test("submitting a governance transaction to a full pool returns a retry delay", async () => {
  const { admin } = await start();
  const submitted = admin.submitGovernance({ transaction: Uint8Array.of(1, 2, 3) });
  const error = ConnectError.from(await submitted.catch((thrown: unknown) => thrown));
  expect([error.code, error.metadata.get("retry-after-ms")]).toEqual([Code.ResourceExhausted, "1000"]);
});

test("a transaction can be submitted with curl, at the address that docs/operations/governance.md names", async () => {
  const page = readFileSync(join(import.meta.dirname, "../../../docs/operations/governance.md"), "utf8");
  const [path = ""] = /\/validator\.v1\.\w+\/\w+/.exec(page) ?? [];
  const { server } = await start();
  const session = connect(server.url);
  const stream = session.request({ ":method": "POST", ":path": path, "content-type": "application/json" });
  const transaction = Uint8Array.of(1, 2);
  stream.end(JSON.stringify({ transaction: Buffer.from(transaction).toString("base64") }));
  const answer = JSON.parse(await text(stream));
  session.close();
  expect(answer).toEqual({ transactionHash: Buffer.from(sha256(transaction)).toString("base64") });
});

describe("a chain report", () => {
  test("starts at the epoch that the caller trusts", async () => {
    const { admin } = await start();
    expect((await admin.getChainReport({ trustedEpoch: 7n })).handovers).toEqual([Uint8Array.of(7)]);
  });

  test("leaves out the governance component that the caller has, but not its path", async () => {
    const { admin } = await start();
    const { governance, governancePath } = await admin.getChainReport({});
    const again = await admin.getChainReport({ knownGovernance: sha256(governance) });
    expect([governance.length, again.governance.length, again.governancePath]).toEqual([1, 0, governancePath]);
  });

  test("takes at most sixteen transaction hashes, and a valid epoch", async () => {
    const { admin } = await start();
    const hash = new Uint8Array(32);
    for (const request of [
      { transactions: Array.from({ length: 17 }, () => hash) },
      { transactions: [new Uint8Array(31)] },
      { trustedEpoch: 2n ** 53n },
    ])
      expect(await refusal(admin.getChainReport(request))).toBe("InvalidArgument");
  });

  test("waits for a chain", async () => {
    const { admin } = await start({ hasChain: false });
    expect(await admin.getStatus({})).toMatchObject({
      role: "waiting",
      notReady: "waits for its genesis document",
      protocolVersions: [1],
    });
    expect(await refusal(admin.getChainReport({}))).toBe("Unavailable");
  });
});
