import { expect, test } from "vitest";
import { loopDelayP99 } from "./scrape-validator-metrics.ts";

test("the event loop's delay does not include the time between its samples", () => {
  expect(loopDelayP99('nodejs_eventloop_lag_p99_seconds{seat="one"} 0.11\n')).toBeCloseTo(10);
});
