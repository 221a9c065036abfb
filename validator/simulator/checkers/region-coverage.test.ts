import { expect, test } from "vitest";
import { sealBlock } from "../../../protocol/codec/block.ts";
import { checkCoverage, checkPrivates } from "./region-coverage.ts";
import { type Event, first, history, named } from "./testing/histories.ts";

const { bodyHash: _, reveal, ...header } = first.header;
const batches = [{ digest: named("batch"), payments: 1, bytes: 500, zone: "EU" }];
const paying = sealBlock(header, { ...first.body, batches }, reveal);

const healed: Event = { kind: "healed", message: "fresh" };
const final = (block = paying): Event => ({ kind: "final", node: 1, height: 1, block: block.hash });
const settled: Event = { kind: "settled", node: 2, height: 1, receipts: "", messages: [] };
const later: Event = { kind: "started", node: 0 };

/** A fact's time is its position in the list. */
const foundBeyond = (bound: Parameters<typeof checkCoverage>[1], ...events: readonly Event[]) =>
  checkCoverage(history(events, { blocks: new Map([first, paying].map((block) => [block.hash, block])) }), bound)
    .length;
const found = (...events: readonly Event[]) => foundBeyond({ ms: 2, blocks: -1, blockMs: 1 }, ...events);

test("a final block with payments settles within the bound, counted from healing", () => {
  expect(found(healed, final(), later, settled, later)).toBe(0);
  expect(found(final(), later, later, later, healed, later, settled)).toBe(0);
  expect(found(healed, final(), later, later, settled)).toBe(1);
});

test("a final block that never settles is found once the time is over, and one without payments is not", () => {
  expect(found(healed, final(), later, later)).toBe(0);
  expect(found(healed, final(), later, later, later)).toBe(1);
  expect(found(healed, final(first), later, later, later)).toBe(0);
});

test("a final block may wait longer while hardly any block becomes final", () => {
  const next: Event = { kind: "final", node: 1, height: 2, block: first.hash };
  const bound = { ms: 2, blocks: 0, blockMs: 1 };
  expect(foundBeyond(bound, healed, final(), later, later, settled)).toBe(0);
  expect(foundBeyond(bound, healed, final(), next, later, settled)).toBe(1);
});

test("fast blocks count in part, as they do before a region is suspected, and slow ones once", () => {
  const next = (height: number): Event => ({ kind: "final", node: 1, height, block: first.hash });
  const bound = { ms: 2, blocks: 1, blockMs: 2 };
  expect(foundBeyond(bound, healed, final(), next(2), next(3), settled)).toBe(0);
  expect(foundBeyond(bound, healed, final(), next(2), next(3), next(4), settled)).toBe(1);
  expect(foundBeyond(bound, healed, final(), later, later, later, next(2), settled)).toBe(0);
});

test("a member of the zone without a private payload is found", () => {
  const missing: Event = { kind: "private-missing", node: 2, message: "fresh" };
  expect(checkPrivates(history([healed, missing])).map(({ rule }) => rule)).toEqual(["private payloads"]);
  expect(checkPrivates(history([healed]))).toEqual([]);
});
