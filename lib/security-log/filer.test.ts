import { expect, test, vi } from "vitest";
import { Filer } from "./filer.ts";

test("after an outage the store gets what was kept: a flood has displaced only itself, and the gap is counted", async () => {
  const stored: { outcome: string; principal?: string; count: number }[] = [];
  const store = vi.fn(async (lines: string) =>
    stored.push(...lines.split("\n").flatMap((one) => (one ? JSON.parse(one) : []))),
  );
  const onFailure = vi.fn();
  const filer = new Filer({ store, fields: {}, onFailure, maxBytes: 10_000 });
  const add = (outcome: "answered" | "submitted", principal: string) =>
    filer.add({ outcome, principal, count: 1, since: 0, run: "", number: 0 }, principal);

  store.mockRejectedValueOnce(new Error("down")).mockRejectedValueOnce(new Error("down"));
  add("answered", "early");
  await filer.file();
  await filer.file();
  expect([onFailure.mock.calls.length, filer.failingSince]).toEqual([1, expect.any(Number)]);
  for (let n = 0; n < 1_000; n++) add("answered", "flooder");
  add("submitted", "flooder");
  add("answered", "late");
  await filer.close(60_000);

  const countOf = (outcome: string, principal?: string) =>
    stored.reduce((sum, line) => sum + (line.outcome === outcome && line.principal === principal ? line.count : 0), 0);
  expect([countOf("answered", "early"), countOf("submitted", "flooder"), countOf("answered", "late")]).toEqual([
    1, 1, 1,
  ]);
  expect(countOf("dropped")).toBeGreaterThan(800);
  expect(countOf("dropped") + countOf("answered", "flooder")).toBe(1_000);
  expect(filer.failingSince).toBeUndefined();
});
