import { createHmac } from "node:crypto";
import { writeFile as writeToDisk } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { runToCompletion } from "../../../lib/async/cooperative-scheduler.ts";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { failWith } from "../../../testkit/virtual-time/lying-proxy.ts";
import { harness, WEBHOOK_SECRET } from "../../testing/harness.ts";
import { writeFile } from "../../testing/pacs008-fixtures.ts";
import { startPushing, startWebhookServer } from "../../testing/webhook-server.ts";
import { postWebhook, signWebhook } from "./post.ts";
import { RecordFile } from "./records.ts";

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
  await startPushing(it.base);
  await expect.poll(it.metrics, { timeout: 20_000 }).toContain('{result="delivered"} 1');
  expect(seen[0]).toMatchObject({ isSigned: true, authorization: `Basic ${btoa("bank:s@fe")}` });
  expect(seen[1]).toEqual(seen[0]);
  const pushes = it.served.logged.filter(({ operation }) => operation === "webhook feed");
  expect(pushes.at(-1)).toMatchObject({ bank: "QSWDSESSXXX", address: new URL(url).origin, status: 200 });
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
  await expect(post(307)).resolves.toMatchObject({ reason: "HTTP 307" });
  await expect(post(404)).resolves.toMatchObject({ reason: "HTTP 404" });
  await writeToDisk(secretFile, "whsec_c2hvcnQ=");
  await expect(post(200)).resolves.toMatchObject({ reason: expect.stringContaining("at least 24 bytes") });
  expect(paths).toEqual(["/307", "/404"]);
});

test("an entry that is erased before its delivery is pushed as such, so that the bank hears of it", async () => {
  const pushed = Promise.withResolvers<object>();
  const { url, close } = await startWebhookServer(({ data }) => {
    pushed.resolve(data);
    return 204;
  });
  onTestFinished(close);
  await it.post(writeFile());
  it.swarm.forgePrivate = failWith("erased", Code.FailedPrecondition);
  await it.restart({}, url);
  await startPushing(it.base);
  expect(await pushed.promise).toMatchObject({ kind: "erased", height: 1, from: "QSWADEFFXXX" });
});

test("cursors that cannot be read are not replaced by new ones", async () => {
  await expect(new RecordFile(it.folder).load()).rejects.toThrow("EISDIR");
});
