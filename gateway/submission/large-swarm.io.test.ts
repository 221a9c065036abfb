import { expect, test } from "vitest";
import { acceptAndDrop } from "../../testkit/virtual-time/lying-proxy.ts";
import { harness, until } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness({ seats: Array.from({ length: 17 }, (_, n) => `seat-${n}`) });
const fileOf = (n: number) => writeFile({ messageId: `FILE-${n}`, payments: [{ uetr: uetrAt(n) }] });

test("payments go to few batch makers, and no longer to one that has dropped a payment", async () => {
  it.swarm.scriptAll(acceptAndDrop);
  await it.restart({ submitTimeoutMs: 20_000 });
  await it.submit(fileOf(0));
  it.swarm.scripts.clear();
  await it.swarm.pass(Date.now() + 10_000);
  await until(() => it.swarm.submissions.length === 2);
  await expect.poll(async () => (await it.statusOf("FILE-0")).status, { timeout: 20_000 }).toBe("ACSC");
  const before = it.swarm.submissions.length;
  for (let n = 1; n <= 12; n++) expect((await it.post(fileOf(n))).status).toBe(200);
  const used = new Set(it.swarm.submissions.slice(before).map(({ seat }) => seat));
  expect(used).not.toContain(it.swarm.submissions[0]?.seat);
  // The nearest changes with the first measurements, and a stalled host makes some look silent.
  expect(used.size).toBeLessThanOrEqual(6);
});
