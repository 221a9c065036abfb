import { expect, test } from "vitest";
import { MAX_ANNOTATION_LENGTH, MAX_PLACES_LENGTH } from "../../client/shard-room.ts";
import { parseConfig } from "../../lib/service/config.ts";
import { gatewayProgram } from "../runtime/config.ts";
import { formatResume, lastCursorOfBlock, MAX_LANES } from "./feed-cursor.ts";
import { joinPlaces, splitPlaces } from "./linked-cursor.ts";
import { encodeRecords, type Records, recordName } from "./webhooks/records.ts";

const last = lastCursorOfBlock(1e11);
const namesOf = (count: number) => Array.from({ length: count }, (_, at) => `P${100 + at}`);
const bicsOf = (count: number) => Array.from({ length: count }, (_, at) => `QSWADEFF${100 + at}`);

function configure(shards: number, webhooks = 1) {
  const validators = [{ seat: "a", url: "http://127.0.0.1:1" }];
  const webhook = { url: "http://127.0.0.1:2", secretFile: "secret" };
  return parseConfig(gatewayProgram, {
    listen: { port: 0 },
    dataDir: "data",
    allowInsecureInstitutionHeader: true,
    validators,
    shards: namesOf(shards).map((name) => ({ name, validators })),
    institutions: bicsOf(webhooks).map((bic) => ({ bic, keyFile: "key", webhook })),
    webhookLease: { namespace: "banks", name: "webhooks" },
  });
}

test.for(["", "_p1.0", "0_p1", "0_p1.x", "0_hub.0", "0_p1.0_p1.0", "0_"])("%j is no cursor", (text) => {
  expect(splitPlaces(text)).toBeUndefined();
});

test("the cursor of the most shards that can be configured fits a URL, and with all lanes a request", () => {
  expect(() => configure(212)).toThrow("Use fewer shards or shorter names");
  const names = ["hub", ...configure(211).shards.map(({ name }) => name)];
  const places = new Map(names.map((name) => [name, `0123abcd-${last}`]));
  expect(joinPlaces(places).length).toBeLessThanOrEqual(MAX_PLACES_LENGTH);
  const behind = Array.from({ length: MAX_LANES }, (_, at) => [3_000 + at, last - 1n] as const);
  places.set("P100", `0123abcd-${formatResume({ cursor: last, behind })}`);
  expect(joinPlaces(places).length).toBeLessThan(14_000);
  expect(splitPlaces(joinPlaces(places))).toEqual(places);
});

test.for([
  [8, 115],
  [200, 5],
] as const)("with %i shards a Lease holds the cursors of %i webhooks", ([shards, webhooks]) => {
  expect(() => configure(shards, webhooks + 1)).toThrow(`the cursors of ${webhooks} webhooks`);
  const records: Records = new Map();
  const status = { entries: 1, blocks: 1, isFailing: false, isStopped: false };
  const record = { cursor: `0123abcd-${last}`, epoch: -Date.now(), revision: 9_999_999_999, status };
  for (const { bic } of configure(shards, webhooks).institutions)
    for (const chain of ["hub", ...namesOf(shards)])
      for (const feed of ["feed", "reports"]) records.set(recordName(bic, feed, chain), record);
  expect(encodeRecords(records, MAX_ANNOTATION_LENGTH).length).toBeLessThanOrEqual(MAX_ANNOTATION_LENGTH);
});
