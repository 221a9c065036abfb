import * as fc from "fast-check";
import { expect, test } from "vitest";
import { createCache } from "./cache.ts";

const key = fc.nat(8);
const event = fc.oneof(fc.record({ set: key, size: fc.nat(12) }), fc.record({ delete: key }));

test("it keeps the newest entries that fit, and at least one, whatever was put in and taken out between", async () => {
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 200, size: "max" }), (events) => {
      const [map, model] = [createCache<number, number>(10, (size) => size), new Map<number, number>()];
      for (const step of events) {
        model.delete("set" in step ? step.set : step.delete);
        if ("set" in step) {
          map.set(step.set, step.size);
          model.set(step.set, Math.max(1, step.size));
        } else map.delete(step.delete);
        for (const oldest of model.keys())
          if (model.size > 1 && model.values().reduce((sum, size) => sum + size) > 10) model.delete(oldest);
        expect([...map.rkeys()]).toEqual([...model.keys()]);
      }
    }),
  );
});
