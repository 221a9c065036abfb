/** Abusive traffic from unauthenticated peers or banks does not affect other clients. */

import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { expect, test } from "vitest";
import { asSender, harness, until } from "../testing/harness.ts";
import { LARGE_FILES } from "../testing/large-files.ts";
import { loadContract, readCheckedStatus } from "../testing/openapi-client.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();

test("an invalid path gets a response", async () => {
  const [answer] = await once(request({ port: new URL(it.base).port, path: "//" }).end(), "response");
  expect(await readCheckedStatus(await loadContract(it.base), "GET", "//", answer)).toBe(400);
});

test("a bank that does not read its responses is throttled, and leaves capacity for the others", async () => {
  await it.restart({ limits: { maxTransactions: 30_000 } });
  // The kernel buffers about 4 MiB of an unread response.
  const file = LARGE_FILES["payments"]!(18 * 1024 * 1024, "LARGE").toString();
  expect((await it.post(file)).status).toBe(200);
  const unread = request(`${it.base}/messages/LARGE`, { headers: { ...asSender, accept: "application/xml" } }).end();
  unread.on("error", () => {});
  const [answer] = (await once(unread, "response")) as [IncomingMessage];
  expect(answer.statusCode).toBe(200);
  const statusOf = async () => (await it.get("/messages/LARGE")).status;
  expect(await statusOf()).toBe(429);
  const other = "QSWDSESSXXX";
  const payments = [{ debtorAgent: other, creditorAgent: "QSWADEFFXXX" }];
  expect((await it.post(writeFile({ instructingAgent: other, payments }), { "x-institution": other })).status).toBe(
    200,
  );
  expect((await it.get("/messages/FILE-1", other)).status).toBe(200);
  unread.destroy();
  await expect.poll(statusOf).toBe(200);
});

test("a bank's next large file waits while two others are in memory, and its single payments pass them", async () => {
  const large = (nth: number): string => {
    const payments = Array.from({ length: 200 }, (_, at) => ({ uetr: uetrAt(1_000 * nth + at) }));
    return writeFile({ messageId: `LARGE-${nth}`, payments });
  };
  await it.restart({ limits: { maxFileBytes: large(1).length }, submitTimeoutMs: 60_000 });
  const held = Promise.withResolvers<undefined>();
  let waiting = 2;
  const submit = ({ message }: { message: Uint8Array }) =>
    message.length > 10_000 && waiting-- > 0 ? held.promise : undefined;
  it.swarm.scriptAll({ submit });
  const first = [1, 2].map((nth) => it.post(large(nth)));
  await until(() => waiting <= 0);
  expect((await it.post(large(3))).status).toBe(429);
  expect((await it.post(writeFile())).status).toBe(200);
  held.resolve(undefined);
  expect((await Promise.all(first)).map(({ status }) => status)).toEqual([200, 200]);
  expect((await it.post(large(3))).status).toBe(200);
});

test("a payment that is throttled for too many in flight keeps its connection", async () => {
  await it.restart({ limits: { maxConcurrentFiles: 1 } });
  const slow = request(`${it.base}/iso20022`, { method: "POST", headers: { ...asSender, "content-length": 2 ** 20 } });
  slow.on("error", () => {});
  slow.write("<");
  await expect.poll(it.metrics).toMatch(/^gateway_files_in_flight 1$/m);
  const refused = await it.post(writeFile());
  expect([refused.status, refused.headers.get("connection")]).toEqual([429, "keep-alive"]);
  slow.destroy();
});
