import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { anySignal } from "./any-signal.ts";

test("aborts with the reason of the first signal that does, before or afterwards", () => {
  const [one, other] = [new AbortController(), new AbortController()];
  const before = anySignal(one.signal, other.signal);
  expect(before.aborted).toBe(false);
  other.abort("late");
  expect([before.reason, anySignal(one.signal, other.signal).reason]).toEqual(["late", "late"]);
});

test("lets go of a signal that has timed out", () => {
  const script = `
    import { setImmediate } from "node:timers/promises";
    import { anySignal } from ${JSON.stringify(import.meta.resolve("./any-signal.ts"))};
    async function combineExpired() {
      const signal = AbortSignal.timeout(1);
      while (!signal.aborted) await setImmediate();
      anySignal(signal);
      return new WeakRef(signal);
    }
    const expired = await combineExpired();
    await setImmediate();
    gc();
    console.log(expired.deref() ? "kept" : "collected");`;
  const flags = ["--expose-gc", "--input-type=module", "--eval"];
  expect(execFileSync(process.execPath, [...flags, script], { encoding: "utf8" })).toBe("collected\n");
});
