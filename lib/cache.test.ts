import fc from "fast-check";
import { expect, test } from "vitest";
import { createCache } from "./cache.ts";

const key = fc.nat(8);
const event = fc.oneof(fc.record({ set: key, size: fc.nat(12) }), fc.record({ delete: key }));

test("it keeps the newest entries that fit, and at least one, whatever was put in and taken out between", () => {
  fc.assert(
    fc.property(fc.array(event, { maxLength: 200, size: "max" }), (events) => {
      const [map, plain] = [createCache<number, number>(10, (size) => size), new Map<number, number>()];
      for (const happened of events) {
        plain.delete("set" in happened ? happened.set : happened.delete);
        if ("set" in happened) {
          map.set(happened.set, happened.size);
          plain.set(happened.set, Math.max(1, happened.size));
        } else map.delete(happened.delete);
        for (const oldest of plain.keys())
          if (plain.size > 1 && plain.values().reduce((sum, size) => sum + size) > 10) plain.delete(oldest);
        expect([...map.rkeys()]).toEqual([...plain.keys()]);
      }
    }),
  );
});
