/** Messages that take several entries. */
import { expect, test } from "vitest";
import { BANKS } from "../testing/directory-fixture.ts";
import { harness } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();
const [payer, , , payee] = BANKS;
const uetrs = Array.from({ length: 400 }, (_, at) => uetrAt(at + 1));
const payments = uetrs.map((uetr) => ({ uetr, amount: "0.01", endToEndId: '"'.repeat(35) }));

async function expectCut(bic: string, feed: "feed" | "reports", maxBytes: number) {
  const entries = await it.feedOf(bic, "?limit=1000", feed);
  expect(entries.flatMap((entry) => entry.uetrs)).toEqual(uetrs);
  expect(entries.flatMap(({ xml }) => xml.match(/(?<=UETR>)[\w-]{36}/g))).toEqual(uetrs);
  expect(new Set(entries.map(({ messageId }) => messageId)).size).toBe(entries.length);
  for (const entry of entries) expect(Buffer.byteLength(JSON.stringify(entry))).toBeLessThan(maxBytes);
  expect(await it.feedOf(bic, `?limit=1000&from=${entries[0]!.cursor}`, feed)).toEqual(entries.slice(1));
  return entries;
}

test("every gateway cuts deliveries and reports alike, and a search finds an entry after the size has changed", async () => {
  await it.post(writeFile({ payments }));
  await it.settle();
  const readBoth = (bytes: number) =>
    Promise.all([expectCut(payee, "feed", bytes), expectCut(payer, "reports", bytes)]);
  const feeds = await readBoth(100_000);
  await it.restart();
  expect(await readBoth(100_000)).toEqual(feeds);

  const second = feeds[0][1]!;
  const search = async () => (await it.get(`/payments?reference=${second.messageId}&limit=100`, payee)).json();
  const found = second.uetrs.toReversed().map((uetr) => ({ uetr }));
  expect(await search()).toMatchObject({ payments: found.map((one) => ({ ...one, deliveryId: second.messageId })) });
  await it.restartPayee({ maxEntryBytes: 16_000 });
  await expectCut(payee, "feed", 16_000);
  expect(await search()).toMatchObject({ payments: found });
});

test("the report on a withdrawn file is cut too", async () => {
  expect((await it.withdraw(writeFile({ payments }))).status).toBe(422);
  await expectCut(payer, "reports", 100_000);
});
