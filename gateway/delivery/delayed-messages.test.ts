/** A residency zone that fails between certifying a payment and its delivery delays no other entry of any feed. */
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { harness, until } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { startWebhookServer } from "../testing/webhook-server.ts";

const it = harness();
const bothFeeds = async () =>
  Promise.all([it.feedOf("QSWDSESSXXX", "?wait=5"), it.feedOf("QSWADEFFXXX", "?wait=5", "reports")]);

test("feeds go on past a payment whose zone is down, and have it under its cursor once the zone is back", async () => {
  const pushed = new Set<string>();
  const { url, close } = await startWebhookServer(({ headers }) => {
    pushed.add(`${headers["x-feed-cursor"]} ${headers["x-message-name"]}`);
    return 204;
  });
  onTestFinished(() => void close());
  const other = { dataDir: join(it.folder, "other") };
  await it.restart(other, url);
  await expect.poll(async () => (await it.get("/metrics")).text()).toContain("gateway_webhook_lag_blocks{");
  await it.restart();
  await it.post(writeFile());
  await it.settle();
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2), after: "" }] }));
  await it.settle();
  const whole = await bothFeeds();
  const [first, second] = whole[0]!.map(({ cursor }) => `${cursor} pacs.008.001.08`);

  // Another gateway comes to these blocks when seat d, the zone's only member, is down.
  it.swarm.forgePrivate = (content, seat) => {
    if (seat === "d") throw new ConnectError("down", Code.Unavailable);
    if (Buffer.from(content).includes("Invoice 7")) throw new ConnectError("not here", Code.NotFound);
    return content;
  };
  await it.restart(other, url);
  await expect.poll(() => it.settledHeight(), { timeout: 15_000 }).toBe(2);
  expect(await bothFeeds()).toMatchObject(
    whole.map(([zoned, next]) => [{ kind: "delayed", cursor: zoned!.cursor, from: "QSWADEFFXXX" }, next]),
  );
  await until(() => pushed.size > 0);
  expect([...pushed]).toEqual([second]);

  await it.restart(other, url);
  it.swarm.forgePrivate = undefined;
  await expect.poll(bothFeeds, { timeout: 15_000 }).toEqual(whole);
  await until(() => pushed.size > 1);
  expect([...pushed]).toEqual([second, first]);
});
