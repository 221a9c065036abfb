import { createHmac } from "node:crypto";
import { once } from "node:events";
import { writeFile as writeToDisk } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { Code } from "@connectrpc/connect";
import { pino } from "pino";
import { expect, onTestFinished, test } from "vitest";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import type { Lease } from "../runtime/lease-client.ts";
import { harness, until, WEBHOOK_SECRET } from "../testing/harness.ts";
import { writeFile } from "../testing/pacs008-fixtures.ts";
import { sendWhileLeader, sendWithLocalCursors } from "./webhook-cursors.ts";
import { postWebhook, signWebhook } from "./webhook-request.ts";

const it = harness();

async function listen(handle: RequestListener): Promise<string> {
  const server = createServer(handle);
  const port = await listenLocally(server);
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${port}/`;
}

test("the signature is that of the Standard Webhooks test vector, once for each secret", () => {
  const message = { id: "msg_p5jXN8AQM9LWM0D4loKWxJek", headers: {}, body: [Buffer.from('{"test": 2432232314}')] };
  const header = runToCompletion(
    signWebhook(`whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n${WEBHOOK_SECRET}`, message, 1614265330),
  );
  expect(header.split(" ")).toEqual(["v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", expect.stringMatching(/^v1,/)]);
});

test("a delivery is signed, has the credentials of its URL, and gets more time after a timeout", async () => {
  const seen: unknown[] = [];
  const url = await listen(async (request, response) => {
    const {
      "webhook-id": id,
      "webhook-timestamp": time,
      "webhook-signature": signature,
      authorization,
    } = request.headers;
    const mac = createHmac("sha256", Buffer.from(WEBHOOK_SECRET.slice(6), "base64")).update(
      `${id}.${time}.${await text(request)}`,
    );
    seen.push({ id, authorization, isSigned: signature === `v1,${mac.digest("base64")}` });
    setTimeout(() => response.end(), 700);
  });
  await it.post(writeFile());
  await it.restart({ submitTimeoutMs: 500 }, url.replace("//", "//bank:s%40fe@"));
  await it.settle();
  await expect
    .poll(async () => (await it.get("/metrics")).text(), { timeout: 20_000 })
    .toContain('{result="delivered"} 1');
  expect(seen[0]).toMatchObject({ isSigned: true, authorization: `Basic ${btoa("bank:s@fe")}` });
  expect(seen[1]).toEqual(seen[0]);
});

test("nothing is sent after a redirect or without a secret, and a failure has its reason", async () => {
  const paths: unknown[] = [];
  const url = await listen(({ url: path }, response) => {
    paths.push(path);
    response.writeHead(Number(path?.slice(1)), { location: "/200" }).end();
  });
  const secretFile = join(it.folder, "secret");
  const post = (status: number) =>
    postWebhook({ url: url + status, secretFile }, { id: "", headers: {}, body: [] }, new AbortController().signal);
  await expect(post(307)).rejects.toThrow();
  await expect(post(404)).rejects.toThrow("the answer is 404");
  await writeToDisk(secretFile, "whsec_c2hvcnQ=");
  await expect(post(200)).rejects.toThrow("at least 24 bytes");
  expect(paths).toEqual(["/307", "/404"]);
});

test("a sender that is cut off from the Lease stops before another one continues from its cursor", async () => {
  let lease: Lease = { metadata: { resourceVersion: "1" } };
  const events: string[] = [];
  const stop = new AbortController();
  const options = {
    metrics: it.gateway.metrics,
    log: pino({ level: "silent" }),
    signal: stop.signal,
    times: { duration: 400, renewDeadline: 200, interval: 10 },
  };
  const start = (name: string) => {
    const write = async ({ metadata, spec }: Lease) => {
      if (name === "a" && JSON.stringify(lease).includes("from a")) throw new Error("cut off");
      if (metadata.resourceVersion !== lease.metadata.resourceVersion) return "conflict";
      lease = { metadata: { ...metadata, resourceVersion: crypto.randomUUID() }, spec };
      return lease;
    };
    return sendWhileLeader(
      { ...options, client: { name, read: async () => lease, write } },
      async (cursors, signal) => {
        events.push(`${name} starts ${cursors.get("cursor") ?? "anew"}`);
        cursors.set("cursor", `from ${name}`);
        await once(signal, "abort");
        events.push(`${name} stops`);
      },
    );
  };
  const running = [start("a"), start("b")];
  await until(() => events.length >= 3);
  stop.abort();
  await Promise.all(running);
  expect(events).toEqual(["a starts anew", "a stops", "b starts from a", "b stops"]);
  expect(lease.spec?.holderIdentity).toBe("");
});

test("an entry that is erased before its delivery is counted as skipped", async () => {
  await it.restart({}, await listen((_, response) => response.end()));
  it.swarm.forgePrivate = failWith("erased", Code.FailedPrecondition);
  await it.post(writeFile());
  await it.settle();
  await expect
    .poll(async () => (await it.get("/metrics")).text(), { timeout: 20_000 })
    .toContain('{result="skipped"} 1');
});

test("cursors that cannot be read are not replaced by new ones", async () => {
  await expect(sendWithLocalCursors(it.folder, async () => {}, AbortSignal.abort())).rejects.toThrow("EISDIR");
});
