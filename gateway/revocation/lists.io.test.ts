/** A gateway follows the lists that two banks' `openssl ca` write, over HTTP. */
import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { type ClientHttp2Session, connect } from "node:http2";
import { text } from "node:stream/consumers";
import { Code } from "@connectrpc/connect";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { type Issued, makeAuthority, systemAccess } from "../../lib/testing/certificates.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { Feed } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import { probesForBanks } from "../http/probes.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { openFeed } from "../testing/grpc-client.ts";
import { catchUp, until } from "../testing/harness.ts";
import { createOpensslAuthority, hasOpenssl, serveList } from "../testing/openssl-authority.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { startTlsGateway } from "../testing/tls-gateway.ts";

const [bic, , , rival] = BANKS;
const day = 86_400_000;
const down = (response: ServerResponse) => response.writeHead(500).end();

const statusOf = async (session: ClientHttp2Session, path = "/institutions") =>
  (await once(session.request({ ":path": path }).resume(), "response"))[0][":status"];

async function setUp() {
  const [own, rivals] = [createOpensslAuthority(), createOpensslAuthority()];
  const [server, rivalsServer] = await Promise.all([serveList(own.list()), serveList(rivals.list())]);
  const authority = (certificate: string, url: string) => [{ name: "ca", certificate, revocationLists: [url] }];
  const access = {
    [bic]: { ...systemAccess(own.cert, "CN=payments"), authorities: authority(own.cert, server.url) },
    [rival]: { ...systemAccess(rivals.cert, "CN=rival"), authorities: authority(rivals.cert, rivalsServer.url) },
  };
  const swarm = await SteppedSwarm.start({ access });
  onTestFinished(() => swarm.close());
  const root = await makeAuthority();

  async function start(bankEndpoints = ["*"]) {
    const settings = { bankEndpoints, revocationListRefreshMs: 20 };
    const served = await startTlsGateway(temporaryFolder(), swarm, root, undefined, settings);
    onTestFinished(served.close);
    const { gateway, log, logged } = served;
    log.level = "warn";
    return {
      ...served,
      isReady: () => probesForBanks(gateway).ready() === "",
      open(issued: Issued, port = served.port) {
        const session = connect(`https://127.0.0.1:${port}`, { ca: root.cert, ...issued });
        onTestFinished(() => session.destroy());
        return session.on("error", () => {});
      },
      logs: (fault: string) => until(() => logged.some(({ faults }) => String(faults).includes(fault))),
      async gauge(name: string, of: string = bic) {
        const pattern = new RegExp(`gateway_revocation_list_${name}\\{bic="${of}",authority="ca"\\} (.+)`);
        return pattern.exec((await gateway.metrics.scrape()).text)?.[1];
      },
      async refusals(cause: string, of: string = bic) {
        const { values } = await gateway.metrics.gateway_revocation_list_refusals_total.get();
        return values.find(({ labels }) => labels.bic === of && labels.authority === "ca" && labels.cause === cause)
          ?.value;
      },
      async name(revocationLists: string[], certificate = own.cert, name = "ca") {
        const authorities = [{ name, certificate, revocationLists }];
        await swarm.govern({ kind: "grant-access", bic, authorities });
        await catchUp(gateway, swarm);
      },
    };
  }
  return { own, rivals, server, rivalsServer, start };
}

/** Retries until the test's own timeout. */
const soon = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 60_000, interval: 20 });

describe.skipIf(!hasOpenssl)("revocation lists (need openssl)", () => {
  test("a listed certificate loses its open connections, and no older or forged list brings it back", async () => {
    const { own, rivals, server, start } = await setUp();
    const [stolen, successor, before] = [own.issue("payments"), own.issue("payments"), server.answer];
    const { open, grpcPort, isReady, logs, name, quotas, gauge, refusals } = await start();
    await until(isReady);
    const thief = open(stolen);
    expect(await statusOf(thief)).toBe(200);
    const stream = thief.request({ ":path": `/institutions/${bic}/reports?follow=true` }).on("error", () => {});
    const ends = [new Promise((resolve) => stream.resume().once("close", resolve))];
    const { status } = openFeed(open(stolen, grpcPort), Feed.REPORTS);
    await until(() => quotas.waiting.used === 2);
    own.revoke(stolen);
    server.answer = own.toDer(own.list());
    await Promise.all(ends);
    expect([await status, await statusOf(thief)]).toEqual([Code.PermissionDenied, 403]);
    expect(await text(thief.request({ ":path": "/institutions" }))).toContain("revocation list");

    server.answer = rivals.list();
    await logs("has not signed");
    server.answer = before;
    await logs("older than");
    await soon(() => gauge("current")).toBe("0");
    await name([server.url]);
    const moved = await serveList(before);
    expect(await statusOf(thief)).toBe(403);
    await name([moved.url]);
    await logs(`${moved.url}: the list is older`);
    expect([await statusOf(open(stolen)), await statusOf(thief, `/institutions/${bic}/policy`)]).toEqual([403, 403]);
    const payment = open(successor).request({ ":method": "POST", ":path": "/iso20022" });
    payment.end(writeFile({ messageId: "F-1", payments: [{ uetr: uetrAt(1) }] }));
    expect((await once(payment.resume(), "response"))[0][":status"]).toBe(200);

    await name([]);
    await soon(() => gauge("current")).toBeUndefined();
    expect(await refusals("missing")).toBeUndefined();
  });

  test("the last list outlasts its server by a week, and then only its own bank is refused", async () => {
    const { own, rivals, server, rivalsServer, start } = await setUp();
    rivalsServer.answer = rivals.list("-crldays 30");
    const { open, isReady, logs, gauge } = await start();
    await until(isReady);
    const [system, other] = [open(own.issue("payments")), open(rivals.issue("rival"))];
    await soon(() => gauge("current")).toBe("1");
    server.answer = down;
    await logs("HTTP 500");
    await soon(() => gauge("current")).toBe("0");
    const end = 1_000 * Number(await gauge("end_timestamp_seconds"));
    expect((end - Date.now()) / day).toBeCloseTo(8, 1);
    using clock = vi.spyOn(Date, "now").mockReturnValue(end);
    expect(await statusOf(system)).toBe(200);
    clock.mockReturnValue(end + 1);
    expect([await statusOf(system), await statusOf(other), await gauge("current", rival)]).toEqual([503, 200, "1"]);
    server.answer = own.list("-crldays 30");
    await soon(() => statusOf(system)).toBe(200);
  });

  test("a gateway that cannot have a list admits none of that authority's certificates unchecked", async () => {
    const { own, rivals, server, rivalsServer, start } = await setUp();
    const waiting = Promise.withResolvers<ServerResponse>();
    rivalsServer.answer = waiting.resolve;
    const rivalsOnly = [`${rival}:${rivalsServer.url}`, `${rival}:${server.url}`];
    const { gateway, open, isReady, gauge, name, refusals } = await start(rivalsOnly);
    const response = await waiting.promise;
    expect(isReady()).toBe(false);
    response.end(rivals.list());
    await until(isReady);
    const [system, other] = [open(own.issue("payments")), open(rivals.issue("rival"))];
    expect([await statusOf(system), await statusOf(other), server.requests]).toEqual([503, 200, 0]);
    expect([await refusals("missing"), await refusals("distribution-point")]).toEqual([1, 0]);
    expect(await statusOf(system, `/institutions/${bic}/policy`)).toBe(200);
    await soon(() => gauge("end_timestamp_seconds")).toBe("0");
    expect(gateway.revocationLists.unreached()).toEqual([expect.stringContaining(`not allow this address for ${bic}`)]);

    const hanging = await serveList(() => {});
    await name([hanging.url, server.url]);
    const bankEndpoints = [hanging, server].map(({ url }) => `${bic}:${url}`);
    gateway.useValidators({ ...gateway.config, bankEndpoints });
    await soon(() => statusOf(system)).toBe(200);
    expect(isReady()).toBe(true);
  });

  test("a new gateway that can fetch no list is not ready, so it replaces none that has them", async () => {
    const { own, server, rivalsServer, start } = await setUp();
    [server.answer, rivalsServer.answer] = [down, down];
    const { gateway, isReady } = await start();
    await until(() => gateway.revocationLists.unreached().length === 2);
    expect(probesForBanks(gateway).ready()).toContain("no revocation list could be fetched");
    server.answer = own.list();
    await until(isReady);
    expect(gateway.revocationLists.unreached()).toEqual([expect.stringMatching(`${rival}'s authority ca: .*HTTP 500`)]);
  });

  test("renewing an authority's certificate brings no listed one back, under either name", async () => {
    const { own, server, start } = await setUp();
    const [stolen, successor, before] = [own.issue("payments"), own.issue("payments"), server.answer];
    own.revoke(stolen);
    server.answer = own.list();
    const { open, isReady, logs, name } = await start();
    await until(isReady);
    const statuses = () => Promise.all([stolen, successor].map((each) => statusOf(open(each))));
    server.answer = before;
    await logs("older than");
    await name([server.url], own.renew());
    expect(await statuses()).toEqual([403, 200]);

    // Both names vouch for each certificate, and only the second names a list.
    const moved = await serveList(down);
    await name([]);
    await name([moved.url], own.renew(), "renewed");
    expect(await statuses()).toEqual([503, 503]);
    // One current list is enough.
    await name([moved.url]);
    const current = await serveList(own.list());
    await name([current.url], own.renew(), "renewed");
    await soon(statuses).toEqual([403, 200]);
  });

  test("a list for one distribution point vouches only for its certificates, and no certificate causes a fetch", async () => {
    const { own, server, start } = await setUp();
    server.answer = own.list("", `issuingDistributionPoint = critical,@point\n[point]\nfullname = URI:${server.url}`);
    const elsewhere = await serveList(down);
    const { open, isReady } = await start();
    await until(isReady);
    const naming = (url: string, by = own) => open(by.issue("payments", `crlDistributionPoints = URI:${url}`));
    const callers = [naming(server.url), naming(elsewhere.url), naming(elsewhere.url, createOpensslAuthority())];
    expect(await Promise.all(callers.map((each) => statusOf(each)))).toEqual([200, 503, 403]);
    const rounds = server.requests;
    await until(() => server.requests > rounds + 1);
    expect(elsewhere.requests).toBe(0);
  });

  test("a list that stops covering a bank's certificates is current, so each refusal is counted and logged", async () => {
    const { own, server, start } = await setUp();
    const { open, grpcPort, isReady, logged, quotas, gauge, refusals } = await start();
    await until(isReady);
    const system = own.issue("payments");
    const { status } = openFeed(open(system, grpcPort), Feed.REPORTS);
    await until(() => quotas.waiting.used === 1);
    expect(await refusals("distribution-point")).toBe(0);
    server.answer = own.list("", `issuingDistributionPoint = critical,@point\n[point]\nfullname = URI:${server.url}`);
    expect([await status, await statusOf(open(system))]).toEqual([Code.Unavailable, 503]);
    await soon(() => gauge("current")).toBe("1");
    expect([await refusals("distribution-point"), await refusals("distribution-point", rival)]).toEqual([2, 0]);
    const line = { status: 503, bank: bic, reason: expect.stringContaining("ca is for another distribution point") };
    expect(logged.filter(({ outcome }) => outcome === "refused")).toMatchObject([
      { ...line, operation: expect.stringContaining("gRPC") },
      { ...line, operation: "GET /institutions" },
    ]);
  });
});
