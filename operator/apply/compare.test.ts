import { expect, test } from "vitest";
import { contains, sameJson } from "./compare.ts";

test("values that the API server drops or normalizes still match", () => {
  expect(contains({}, { env: [], annotations: {} })).toBe(true);
  expect(contains({ tolerations: [{ key: "a" }] }, { tolerations: [{ key: "a", value: "" }] })).toBe(true);
  expect(contains({}, { resources: { requests: {}, limits: {} } })).toBe(true);
  expect(contains({ limits: { cpu: "1", memory: "1Gi" } }, { limits: { cpu: "1000m", memory: "1024Mi" } })).toBe(true);
});

test("a string truncated inside a surrogate pair matches its stored form", () => {
  const cut = { message: "paid 💶".slice(0, 6) };
  const stored = { message: "paid \ufffd" };
  expect([sameJson(cut, stored), contains(stored, cut)]).toEqual([true, true]);
  expect([sameJson(cut, { message: "paid " }), contains({ message: "paid " }, cut)]).toEqual([false, false]);
});

test("different values do not match", () => {
  expect(contains({ env: [{ name: "A" }] }, { env: [] })).toBe(false);
  expect(contains({}, { env: [{ name: "A" }] })).toBe(false);
  expect(contains({ value: "a" }, { value: "" })).toBe(false);
  expect(contains({}, { automountServiceAccountToken: false, replicas: 0 })).toBe(false);
  expect(contains({ strategy: "a" }, { strategy: {} })).toBe(false);
  expect(contains({ limits: { cpu: "1" } }, { limits: { cpu: "1001m" } })).toBe(false);
  expect(contains({ limits: {} }, { limits: { cpu: "1" } })).toBe(false);
  // The value is a text that only looks like a quantity.
  expect(contains({ value: "1" }, { value: "1000m" })).toBe(false);
});
