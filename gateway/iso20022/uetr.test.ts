import * as fc from "fast-check";
import { parse, v5 } from "uuid";
import { expect, test } from "vitest";
import { anyCodePoint } from "../../lib/testing/code-points.ts";
import { deriveUetr, uuidFromBytes, uuidToBytes } from "./uetr.ts";

test("a derived id is the UUIDv5 of its parts, however long they are", async () => {
  const namespace = "b6d2b7a4-6d0e-5c5b-9a53-0f6d2f3f7a11";
  const bic = "QSWADEFFXXX";
  await fc.assert(
    fc.property(fc.string({ unit: anyCodePoint, maxLength: 600, size: "max" }), (reference) => {
      expect(deriveUetr(bic, reference, "QSWADEFF")).toBe(v5(JSON.stringify([bic, reference]), namespace));
      expect(deriveUetr(bic, reference, "/1")).toBe(v5(JSON.stringify([bic, reference, "/1"]), namespace));
    }),
  );
});

test("a UUID in either case becomes its bytes, and those its text", async () => {
  await fc.assert(
    fc.property(fc.uuid(), (uuid) => {
      expect([...uuidToBytes(uuid)]).toEqual([...parse(uuid)]);
      expect([...uuidToBytes(uuid.toUpperCase())]).toEqual([...parse(uuid)]);
      expect(uuidFromBytes(parse(uuid))).toBe(uuid);
    }),
  );
});

test("a payment without an id leaves its place in a query empty", () => {
  expect(uuidToBytes("")).toHaveLength(0);
});
