import { expect, test } from "vitest";
import { createSourceOrder } from "./source-order.ts";

test("a validator that answers just before each timeout costs little time, and is asked again later", () => {
  let now = 0;
  let slowCalls = 0;
  const sources = createSourceOrder(() => now)([{ name: "slow" }, { name: "fast" }]);
  for (let call = 0; call < 4_000; call++)
    for (const { name } of sources) {
      now += name === "slow" ? 119_000 : 1_000;
      slowCalls += Number(name === "slow");
      break;
    }
  expect(slowCalls).toBe(2);
});
